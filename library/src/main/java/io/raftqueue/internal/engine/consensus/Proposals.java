package io.raftqueue.internal.engine.consensus;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/** Buffers a leader's proposals. They are written in one append before any is sent to followers (paper, 5.3). */
final class Proposals {
    private record Size(long index, int bytes) {}

    private final Server server;
    private final long term;
    private final ArrayDeque<Size> uncommitted = new ArrayDeque<>();
    private List<Entry> buffer = new ArrayList<>();
    private long bufferBytes;
    private long uncommittedBytes;

    Proposals(Server server, long term) {
        this.server = server;
        this.term = term;
    }

    long add(boolean internal, byte[] payload) {
        long index = server.storage.lastIndex() + buffer.size() + 1;
        buffer.add(new Entry(index, term, internal, server.time.last(), payload));
        uncommitted.add(new Size(index, payload.length));
        uncommittedBytes += payload.length;
        bufferBytes += payload.length;
        return index;
    }

    boolean awaitFlush() {
        return !buffer.isEmpty();
    }

    /** Appends all buffered proposals. Returns false, and appends none, if the disk is full. */
    boolean flush() {
        if (buffer.isEmpty()) {
            return true;
        }
        List<Entry> entries = buffer;
        if (!server.storage.hasSpaceFor(bufferBytes) || !server.engine.append(entries)) {
            return false;
        }
        buffer = new ArrayList<>();
        bufferBytes = 0;
        server.appended(entries);
        return true;
    }

    void committed(long index) {
        while (!uncommitted.isEmpty() && uncommitted.getFirst().index() <= index) {
            uncommittedBytes -= uncommitted.removeFirst().bytes();
        }
    }

    long bufferBytes() {
        return bufferBytes;
    }

    long uncommittedBytes() {
        return uncommittedBytes;
    }
}
