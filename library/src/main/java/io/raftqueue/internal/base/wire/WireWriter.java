package io.raftqueue.internal.base.wire;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Encodes values into a growing array. Varints are LEB128, fixed-width numbers are big-endian, and strings are UTF-8
 * prefixed with their length in bytes.
 */
public final class WireWriter {
    private static final int CHUNK_SIZE = 8 << 10;

    /** Copying a smaller array costs less than tracking it. */
    private static final int MIN_SHARED_BYTES = 4 << 10;

    /** An array that belongs before this position of the buffer. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Shared(int position, byte[] bytes) {}

    /** Receives the output in chunks. */
    public interface ChunkSink {
        /** Accepts the first {@code count} bytes as the next chunk. The array is reused afterwards. */
        void accept(byte[] bytes, int count);
    }

    private byte[] bytes;
    private int size;
    private final @Nullable ChunkSink sink;
    private @Nullable List<Shared> shared;

    /** @param capacity the expected number of bytes; if it is exact, nothing is copied */
    public WireWriter(int capacity) {
        this(capacity, null);
    }

    private WireWriter(int capacity, @Nullable ChunkSink sink) {
        this.bytes = new byte[capacity];
        this.sink = sink;
    }

    /** Streams the output of {@code content} to the sink, holding at most one chunk in memory. */
    public static void writeChunked(Consumer<WireWriter> content, ChunkSink sink) {
        WireWriter out = new WireWriter(CHUNK_SIZE, sink);
        content.accept(out);
        sink.accept(out.bytes, out.size);
    }

    public static int varintSize(long value) {
        // ceil(significant bits / 7), at least 1; Long.numberOfLeadingZeros(0) is 64, hence the | 1
        return (70 - Long.numberOfLeadingZeros(value | 1)) / 7;
    }

    public static int stringSize(String text) {
        int utf8 = utf8Size(text);
        return varintSize(utf8) + utf8;
    }

    public WireWriter putByte(int value) {
        ensure(1);
        bytes[size++] = (byte) value;
        return this;
    }

    public WireWriter putFlag(boolean value) {
        return putByte(value ? 1 : 0);
    }

    /** Writes an unsigned 16-bit value. */
    public WireWriter putShort(int value) {
        if (value < 0 || value > 0xFFFF) {
            throw new IllegalArgumentException(value + " does not fit in 16 bits");
        }
        ensure(2);
        bytes[size++] = (byte) (value >>> 8);
        bytes[size++] = (byte) value;
        return this;
    }

    public WireWriter putInt(int value) {
        ensure(4);
        setInt(size, value);
        size += 4;
        return this;
    }

    public WireWriter putLong(long value) {
        ensure(8);
        for (int shift = 56; shift >= 0; shift -= 8) {
            bytes[size++] = (byte) (value >>> shift);
        }
        return this;
    }

    public WireWriter putUuid(UUID uuid) {
        return putLong(uuid.getMostSignificantBits()).putLong(uuid.getLeastSignificantBits());
    }

    /** Writes any long as a varint; small unsigned values are short. */
    public WireWriter putVarint(long value) {
        ensure(varintSize(value));
        long rest = value;
        while ((rest & ~0x7FL) != 0) {
            bytes[size++] = (byte) ((rest & 0x7F) | 0x80);
            rest >>>= 7;
        }
        bytes[size++] = (byte) rest;
        return this;
    }

    /** Writes any long as a zigzag varint; values near zero are short, including negative ones. */
    public WireWriter putSigned(long value) {
        return putVarint((value << 1) ^ (value >> 63));
    }

    public WireWriter putBytes(byte[] source) {
        return putBytes(source, 0, source.length);
    }

    public WireWriter putBytes(byte[] source, int from, int count) {
        ensure(count);
        System.arraycopy(source, from, bytes, size, count);
        size += count;
        return this;
    }

    /**
     * Like {@link #putBytes}, but keeps a reference to a large array instead of copying it. Only {@link #toParts} returns
     * such arrays, and {@link #size} does not count them.
     */
    public WireWriter putShared(byte[] source) {
        if (source.length < MIN_SHARED_BYTES) {
            return putBytes(source);
        }
        if (shared == null) {
            shared = new ArrayList<>();
        }
        shared.add(new Shared(size, source));
        return this;
    }

    /** Returns the capacity that {@link #putShared} needs for this array. */
    public static int copiedSize(byte[] source) {
        return source.length < MIN_SHARED_BYTES ? source.length : 0;
    }

    /** Writes a string with a varint length prefix. */
    public WireWriter putString(String text) {
        int utf8 = utf8Size(text);
        putVarint(utf8);
        if (utf8 != text.length()) {
            return putBytes(text.getBytes(StandardCharsets.UTF_8));
        }
        ensure(utf8);
        for (int i = 0; i < utf8; i++) {
            bytes[size++] = (byte) text.charAt(i);
        }
        return this;
    }

    /** Writes a string with a two-byte length prefix. */
    public WireWriter putShortString(String text) {
        byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
        return putShort(utf8.length).putBytes(utf8);
    }

    /** Reserves bytes to be filled in later by {@link #setInt}. */
    public void skip(int count) {
        ensure(count);
        size += count;
    }

    public void setInt(int position, int value) {
        bytes[position] = (byte) (value >>> 24);
        bytes[position + 1] = (byte) (value >>> 16);
        bytes[position + 2] = (byte) (value >>> 8);
        bytes[position + 3] = (byte) value;
    }

    public int size() {
        return size;
    }

    /** Returns the written bytes. Do not use the writer afterwards. */
    public byte[] toByteArray() {
        return size == bytes.length ? bytes : Arrays.copyOf(bytes, size);
    }

    /** Returns the written bytes, including shared arrays, without copying. Do not use the writer afterwards. */
    public ByteParts toParts() {
        if (shared == null) {
            return new ByteParts(List.of(ByteBuffer.wrap(bytes, 0, size)));
        }
        List<ByteBuffer> parts = new ArrayList<>();
        int from = 0;
        for (Shared next : shared) {
            parts.add(ByteBuffer.wrap(bytes, from, next.position() - from));
            parts.add(ByteBuffer.wrap(next.bytes()));
            from = next.position();
        }
        parts.add(ByteBuffer.wrap(bytes, from, size - from));
        return new ByteParts(parts);
    }

    /** Returns the internal array without copying. It is valid up to {@link #size()}, until the next write. */
    public byte[] backing() {
        return bytes;
    }

    private static int utf8Size(String text) {
        int length = text.length();
        int utf8 = length;
        for (int i = 0; i < length; i++) {
            char c = text.charAt(i);
            if (c >= 0x80) {
                // a surrogate pair is two chars and four bytes: one more for each half
                utf8 += c < 0x800 || Character.isSurrogate(c) ? 1 : 2;
            }
        }
        return utf8;
    }

    private void ensure(int more) {
        if (sink != null && bytes.length - size < more) {
            sink.accept(bytes, size);
            size = 0;
        }
        if (bytes.length - size < more) {
            bytes = Arrays.copyOf(bytes, Math.max(size + more, bytes.length + (bytes.length >> 1)));
        }
    }
}
