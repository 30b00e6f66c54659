package io.raftqueue.internal.engine.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.base.wire.WireWriter;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** The terms of all entries. Only the entries at which the term changes are stored. */
final class TermIndex {
    @GuardedBy("this")
    private final TreeMap<Long, Long> terms = new TreeMap<>();
    /** The term of the last entry; -1 if there are none. */
    @GuardedBy("this")
    private long lastTerm = -1;

    synchronized void add(long index, long term) {
        if (term != lastTerm) {
            terms.put(index, term);
            lastTerm = term;
        }
    }

    /** The term of an entry; -1 before the first one. The index must not be after the last entry. */
    synchronized long at(long index) {
        Map.Entry<Long, Long> change = terms.floorEntry(index);
        return change == null ? -1 : change.getValue();
    }

    synchronized void truncateFrom(long index) {
        terms.tailMap(index).clear();
        lastTerm = at(Long.MAX_VALUE);
    }

    /** Drops the term changes that are not needed for entries from this index on. */
    synchronized void removeBefore(long index) {
        Long needed = terms.floorKey(index);
        if (needed != null) {
            terms.headMap(needed).clear();
        }
    }

    synchronized void write(WireWriter out, long first, long last) {
        Long from = terms.floorKey(first);
        Map<Long, Long> within = terms.subMap(from == null ? first : from, last + 1);
        out.putVarint(within.size());
        long before = first;
        for (Map.Entry<Long, Long> change : within.entrySet()) {
            long start = Math.max(first, change.getKey());
            out.putVarint(start - before).putVarint(change.getValue());
            before = start;
        }
    }

    void read(ByteBuffer in, long first) {
        long count = RunList.varint(in);
        long at = first;
        for (long i = 0; i < count; i++) {
            at += RunList.varint(in);
            add(at, RunList.varint(in));
        }
    }

    synchronized void addAll(TermIndex other) {
        other.copy().forEach(this::add);
    }

    private synchronized SortedMap<Long, Long> copy() {
        return new TreeMap<>(terms);
    }
}
