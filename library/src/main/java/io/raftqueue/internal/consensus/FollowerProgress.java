package io.raftqueue.internal.consensus;

import io.raftqueue.internal.consensus.FollowerStatus.State;
import java.util.ArrayDeque;

/** The state of one follower, as its leader knows it, and the entries in flight to it. */
final class FollowerProgress {
    private record Sent(long lastIndex, int entries, long bytes) {}

    private final ArrayDeque<Sent> inFlight = new ArrayDeque<>();
    private int inFlightEntries;
    private long inFlightBytes;

    Member member;
    State state = State.PROBE;
    /** Up to this index, the follower has the leader's log on disk. Never decreases within a term. */
    long match;
    /** How often in a row it refused entries that it had acknowledged. */
    int refusals;
    /** The next entry to send. */
    long next;
    /** A probe is in flight, sent at {@link #movedAt}. */
    boolean probing;
    /** It has received entries since the last probe, so its refusals of earlier requests have all arrived. */
    boolean receives;
    /** When entries were last sent or acknowledged. Resends are measured from here. */
    long movedAt;

    boolean heard;
    /** When its last message arrived; until then, when the term began. */
    long heardAt;
    /** The connection to it broke, at {@link #lostAt}, and no message arrived since. */
    private boolean lost;

    private long lostAt;
    /** The newest heartbeat round that it answered. */
    long roundAnswered;
    /** The commit index that was last sent to it. */
    long commitSent;
    /** Index of the configuration that removed it, or 0. It is dropped after it has received that entry. */
    long removedBy;

    FollowerProgress(Member member, long next, long now) {
        this.member = member;
        this.next = next;
        this.heardAt = now;
        this.movedAt = now;
    }

    void heard(long now) {
        heard = true;
        heardAt = now;
        lost = false;
    }

    void lost(long now) {
        if (!lost) {
            lost = true;
            lostAt = now;
        }
    }

    /** Whether its connection has been broken for this time: then it counts as dead without a longer wait. */
    boolean gone(long now, long nanos) {
        return lost && now - lostAt >= nanos;
    }

    void sent(long lastIndex, int entries, long bytes, long now) {
        if (inFlight.isEmpty()) {
            movedAt = now;
        }
        inFlight.add(new Sent(lastIndex, entries, bytes));
        inFlightEntries += entries;
        inFlightBytes += bytes;
        next = lastIndex + 1;
    }

    boolean windowOpen(ConsensusOptions options) {
        return inFlightEntries < options.windowEntries() && inFlightBytes < options.windowBytes();
    }

    boolean idle() {
        return inFlight.isEmpty();
    }

    int inFlightEntries() {
        return inFlightEntries;
    }

    long inFlightBytes() {
        return inFlightBytes;
    }

    /**
     * The follower's log equals the leader's up to {@code verified}, and is on disk up to {@code durable}.
     *
     * @param toAppend whether it answers an AppendRequest; followers without room for entries answer only heartbeats
     */
    void answered(long verified, long durable, boolean toAppend, long now) {
        match = Math.max(match, durable);
        refusals = toAppend ? 0 : refusals;
        while (!inFlight.isEmpty() && inFlight.getFirst().lastIndex() <= verified) {
            Sent done = inFlight.removeFirst();
            inFlightEntries -= done.entries();
            inFlightBytes -= done.bytes();
            receives = true;
            movedAt = now;
        }
        if (state == State.PROBE && toAppend && verified >= next - 1) {
            state = State.REPLICATE;
            probing = false;
            movedAt = now;
        }
        if (state == State.REPLICATE) {
            if (verified >= next) {
                next = verified + 1;
            } else if (inFlight.isEmpty() && verified < next - 1) {
                probe(Math.max(match, verified) + 1); // it restarted, and has to compare its log again
            }
        }
    }

    /** Looks again for the index at which the logs agree, beginning before {@code from}. */
    void probe(long from) {
        state = State.PROBE;
        probing = false;
        receives = false;
        next = from;
        inFlight.clear();
        inFlightEntries = 0;
        inFlightBytes = 0;
    }

    void awaitSnapshot() {
        probe(next);
        state = State.SNAPSHOT;
    }
}
