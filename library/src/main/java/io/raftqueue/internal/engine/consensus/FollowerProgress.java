package io.raftqueue.internal.engine.consensus;

import java.util.ArrayDeque;

/** The leader's view of one follower's replication progress, including the entries in flight to it. */
final class FollowerProgress {
    /** How the leader replicates to the follower. */
    enum State {
        /** The leader searches for the last matching index, one small probe at a time. */
        PROBE,
        /** The leader pipelines entries without waiting for each response. */
        REPLICATE,
        /** The entries that the follower needs have been compacted, so it receives a snapshot. */
        SNAPSHOT
    }

    private record InFlightBatch(long lastIndex, int entries, long bytes) {}

    private final ArrayDeque<InFlightBatch> inFlight = new ArrayDeque<>();
    private int inFlightEntries;
    private long inFlightBytes;

    Member member;
    State state = State.PROBE;
    /**
     * The highest index known to be durable on the follower and to match the leader's log. Never decreases within a
     * term.
     */
    long match;
    /** The number of consecutive rejections of entries that the follower had already acknowledged. */
    int rejections;
    /** The index of the next entry to send. */
    long next;
    /** Whether a probe is in flight, sent at {@link #lastProgressAt}. */
    boolean probing;
    /**
     * Whether the follower has received entries since the last probe, so that all rejections of earlier requests have
     * arrived.
     */
    boolean receivedSinceProbe;
    /** When entries were last sent or acknowledged. The resend timeout is measured from here. */
    long lastProgressAt;

    boolean hasResponded;
    /** When the follower's last message arrived; initially the start of the term. */
    long lastContactAt;
    /** When it last reported a further durable entry, or the whole log; initially the start of the term. */
    long storedAt;
    /** Whether {@link #storedAt} is the time of such a report. */
    boolean hasStored;
    /** Whether entries were sent in this term. Until then, {@link #match} rises only to what the follower had before. */
    boolean entriesSent;

    /** Whether the connection was lost, at {@link #disconnectedAt}, with no message since. */
    private boolean disconnected;

    private long disconnectedAt;
    /** The latest heartbeat round that the follower acknowledged. */
    long ackedRound;
    /** The commit index last sent to the follower. */
    long commitSent;
    /**
     * The index of the configuration that removed the follower, or 0. The leader stops tracking it once it has received
     * that entry.
     */
    long removedBy;

    FollowerProgress(Member member, long next, long now) {
        this.member = member;
        this.next = next;
        this.lastContactAt = now;
        this.lastProgressAt = now;
        this.storedAt = now;
    }

    void recordContact(long now) {
        hasResponded = true;
        lastContactAt = now;
        disconnected = false;
    }

    void markDisconnected(long now) {
        if (!disconnected) {
            disconnected = true;
            disconnectedAt = now;
        }
    }

    /** Whether the connection has been down for this long, in which case the follower is presumed dead. */
    boolean isDisconnectedFor(long now, long nanos) {
        return disconnected && now - disconnectedAt >= nanos;
    }

    void recordSent(long lastIndex, int entries, long bytes, long now) {
        if (inFlight.isEmpty()) {
            lastProgressAt = now;
        }
        entriesSent = true;
        inFlight.add(new InFlightBatch(lastIndex, entries, bytes));
        inFlightEntries += entries;
        inFlightBytes += bytes;
        next = lastIndex + 1;
    }

    boolean windowOpen(int windowEntries, long windowBytes) {
        return inFlightEntries < windowEntries && inFlightBytes < windowBytes;
    }

    boolean idle() {
        return inFlight.isEmpty();
    }

    int inFlightEntries() {
        return inFlightEntries;
    }

    /**
     * Records that the follower's log matches the leader's up to {@code verified} and is durable up to {@code durable}.
     *
     * @param isAppendResponse whether this responds to an AppendRequest; a follower with a full disk responds only to
     *     heartbeats
     */
    void recordAck(long verified, long durable, boolean isAppendResponse, long now) {
        match = Math.max(match, durable);
        rejections = isAppendResponse ? 0 : rejections;
        while (!inFlight.isEmpty() && inFlight.getFirst().lastIndex() <= verified) {
            InFlightBatch done = inFlight.removeFirst();
            inFlightEntries -= done.entries();
            inFlightBytes -= done.bytes();
            receivedSinceProbe = true;
            lastProgressAt = now;
        }
        if (state == State.PROBE && isAppendResponse && verified >= next - 1) {
            state = State.REPLICATE;
            probing = false;
            lastProgressAt = now;
        }
        if (state == State.REPLICATE) {
            if (verified >= next) {
                next = verified + 1;
            } else if (inFlight.isEmpty() && verified < next - 1) {
                becomeProbe(Math.max(match, verified) + 1); // the follower restarted and must verify its log again
            }
        }
    }

    /** Returns to the probe state, to find the last matching index below {@code from}. */
    void becomeProbe(long from) {
        state = State.PROBE;
        probing = false;
        receivedSinceProbe = false;
        next = from;
        inFlight.clear();
        inFlightEntries = 0;
        inFlightBytes = 0;
    }

    void becomeSnapshot() {
        becomeProbe(next);
        state = State.SNAPSHOT;
    }
}
