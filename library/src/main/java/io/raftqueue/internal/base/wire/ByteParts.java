package io.raftqueue.internal.base.wire;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.Checksum;

/** A sequence of bytes that consists of ranges of several arrays, for a gathering write. The arrays must not change. */
public final class ByteParts {
    private final List<ByteBuffer> parts;
    private final int size;

    ByteParts(List<ByteBuffer> parts) {
        this.parts = parts;
        int sum = 0;
        for (ByteBuffer part : parts) {
            sum = Math.addExact(sum, part.remaining());
        }
        this.size = sum;
    }

    public static ByteParts of(byte[] bytes) {
        return new ByteParts(List.of(ByteBuffer.wrap(bytes)));
    }

    public static ByteParts of(byte[] bytes, int offset, int length) {
        return new ByteParts(List.of(ByteBuffer.wrap(bytes, offset, length)));
    }

    public int size() {
        return size;
    }

    /** Returns these bytes followed by the others. */
    public ByteParts concat(ByteParts others) {
        List<ByteBuffer> all = new ArrayList<>(parts.size() + others.parts.size());
        all.addAll(parts);
        all.addAll(others.parts);
        return new ByteParts(all);
    }

    /** Copies the bytes from {@code offset} on, as many as fit. Returns the offset after the last copied byte. */
    public int copyTo(ByteBuffer target, int offset) {
        int next = offset;
        int start = 0;
        for (ByteBuffer part : parts) {
            int end = start + part.remaining();
            int count = Math.min(end - next, target.remaining());
            if (count > 0) {
                target.put(part.array(), part.arrayOffset() + part.position() + next - start, count);
                next += count;
            }
            start = end;
        }
        return next;
    }

    public void update(Checksum checksum) {
        for (ByteBuffer part : parts) {
            checksum.update(part.array(), part.arrayOffset() + part.position(), part.remaining());
        }
    }

    /** Returns a copy of all bytes. */
    public byte[] join() {
        ByteBuffer all = ByteBuffer.allocate(size);
        copyTo(all, 0);
        return all.array();
    }
}
