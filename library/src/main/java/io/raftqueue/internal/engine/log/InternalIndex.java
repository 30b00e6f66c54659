package io.raftqueue.internal.engine.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.base.wire.WireWriter;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.TreeSet;

/** The indexes of Raft's few internal entries, so that startup finds the configuration without scanning the log. */
final class InternalIndex {
    @GuardedBy("this")
    private final TreeSet<Long> indexes = new TreeSet<>();

    synchronized void add(long index) {
        indexes.add(index);
    }

    synchronized List<Long> within(long from, long to) {
        return from > to ? List.of() : List.copyOf(indexes.subSet(from, true, to, true));
    }

    synchronized void truncateFrom(long index) {
        indexes.tailSet(index).clear();
    }

    synchronized void removeBefore(long index) {
        indexes.headSet(index).clear();
    }

    void write(WireWriter out, long first, long last) {
        List<Long> found = within(first, last);
        out.putVarint(found.size());
        long previous = first;
        for (long index : found) {
            out.putVarint(index - previous);
            previous = index;
        }
    }

    void read(ByteBuffer in, long first) {
        long count = RunList.varint(in);
        long at = first;
        for (long i = 0; i < count; i++) {
            at += RunList.varint(in);
            add(at);
        }
    }
}
