package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Consensus;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.consensus.RaftRole;
import io.raftqueue.internal.engine.log.ClockCheckpoint;
import io.raftqueue.internal.engine.log.SegmentedLog;
import io.raftqueue.internal.engine.membership.Membership;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.model.command.Feature;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The clock for delays, TTLs and deduplication windows. While there is a leader, it advances with cluster time. While
 * there is none, or all members are down, each member measures the elapsed time with its own wall clock and reports it
 * to candidates. The next leader writes the time that a majority has reached into its first entry, so a single wrong
 * clock cannot expire anything early. Leases use only cluster time, which is paused without a leader.
 *
 * <p>Each member persists both clocks in its data directory, so time also advances if members run only briefly.
 *
 * <p>Owned by the Raft thread.
 *
 * <p>After an outage, reads wait up to a second for messages that became due during it. In normal operation, a delay or a TTL
 * ends at most 200 ms late.
 */
final class ClusterWallClock {
    /** How often the time is persisted while a lease or a delay is pending. */
    private static final long PERSIST_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** The leader's time is trusted if its last message is newer than this. */
    private static final long MAX_LEADER_SILENCE_MILLIS = 500;

    /**
     * The record is rewritten if the offset to the wall clock changes by more than this, by a clock step or by drift.
     */
    private static final long CLOCK_STEP_MILLIS = 500;

    private static final long PEER_TIME_TTL_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** Another member's clock reading, and when it was received by this machine's monotonic clock. */
    private record PeerTime(long millis, long at) {
        long millis(long now) {
            return millis + TimeUnit.NANOSECONDS.toMillis(now - at);
        }
    }

    /** The record that this process last wrote, and when. */
    private record WrittenRecord(ClockCheckpoint note, long at) {}

    private final Environment env;
    private final SegmentedLog log;
    private final Consensus consensus;
    private final Membership membership;
    private final CurrentState state;
    private final StallDetector stalls;
    private final Map<UUID, PeerTime> peerTimes = new HashMap<>();
    /** Written only by the Raft thread. */
    private volatile @Nullable ClockCheckpoint latest;

    private @Nullable WrittenRecord lastWritten;
    private volatile boolean writing;

    /** The last record known to survive a power failure. */
    private @Nullable ClockCheckpoint lastDurable;

    private long lastOffset;

    ClusterWallClock(
            Environment env, Consensus consensus, Membership membership, CurrentState state, StallDetector stalls) {
        this.env = env;
        this.log = env.log();
        this.consensus = consensus;
        this.membership = membership;
        this.state = state;
        this.stalls = stalls;
    }

    /** Loads the record persisted by the previous run. Call it after the consensus module has started. */
    void start() {
        latest = log.clock();
        lastDurable = latest;
        if (latest != null) {
            consensus.restoreLeaderTime(latest.term(), latest.time());
        }
    }

    /** Returns the latest clock record, or null if there is none yet. Thread-safe. */
    @Nullable
    ClockCheckpoint latest() {
        return latest;
    }

    /** Returns the cluster wall clock in milliseconds, as known to this member. */
    long millis() {
        return consensus.clusterTime() + state.get().wallClockOffset();
    }

    /** Sends this member's time to a candidate. */
    void sendTimeTo(UUID candidate) {
        if (latest != null && isSupportedByAll()) {
            membership.send(candidate, new PeerMessage.WallClockTime(estimateTime(latest)));
        }
    }

    void recordPeerTime(UUID member, long millis, long now) {
        peerTimes.put(member, new PeerTime(millis, now));
    }

    private long wallMillis() {
        return stalls.latest().wallMillis();
    }

    private long estimateTime(ClockCheckpoint note) {
        return wallMillis() - note.wallAhead();
    }

    /** Whether all current and future members support the cluster wall clock. */
    boolean isSupportedByAll() {
        return Feature.CLUSTER_WALL_CLOCK.isIn(membership.formatLevel()) || (latest != null && latest.shared());
    }

    /** Returns the latest time that a majority of these members has reached, or -1 if it is unknown. */
    long majorityTime(Configuration members, long now) {
        peerTimes.values().removeIf(peerTime -> now - peerTime.at() > PEER_TIME_TTL_NANOS);
        if (!isSupportedByAll()) {
            return -1;
        }
        long[] times = new long[members.members().size()];
        int known = 0;
        for (Member member : members.voters()) {
            PeerTime peerTime = peerTimes.get(member.incarnation());
            if (peerTime != null) {
                times[known++] = peerTime.millis(now);
            } else if (latest != null && member.incarnation().equals(env.self().incarnation())) {
                times[known++] = estimateTime(latest);
            }
        }
        Arrays.sort(times, 0, known);
        return known < members.majority() ? -1 : times[known - members.majority()];
    }

    void tick(long now) {
        long silenceMillis = consensus.millisSinceLeaderContact(now);
        if (silenceMillis < 0 || silenceMillis >= MAX_LEADER_SILENCE_MILLIS || !isInitialized()) {
            return;
        }
        long time = consensus.clusterTime();
        // The leader's clock has advanced since its last message.
        long clusterWallMillis = time + state.get().wallClockOffset() + silenceMillis;
        long wallAhead = stableOffset(wallMillis() - clusterWallMillis);
        ClockCheckpoint note = new ClockCheckpoint(consensus.term(), time, wallAhead, isSupportedByAll());
        latest = note;
        if (!writing && shouldPersist(note, now)) {
            lastWritten = new WrittenRecord(note, now);
            write(note);
        }
    }

    /**
     * Filters out spurious offset changes. To a follower, a heartbeat delayed by a stall looks like a step of its wall
     * clock, so the old offset is kept until two ticks without a recent stall agree. A leader does not take its time
     * from messages, so any two ticks suffice; otherwise a slow disk would hide a real clock step from it.
     */
    private long stableOffset(long wallAhead) {
        boolean fresh = !stalls.recentlyStalled() || consensus.role() == RaftRole.LEADER;
        boolean steady = fresh && Math.abs(wallAhead - lastOffset) <= CLOCK_STEP_MILLIS;
        lastOffset = wallAhead;
        return steady || latest == null ? wallAhead : latest.wallAhead();
    }

    /** Whether this member has applied the entry in which its leader set the cluster wall clock. */
    private boolean isInitialized() {
        return consensus.role() == RaftRole.LEADER
                ? state.isReadyToLead() && !consensus.isNoOpDue()
                : log.termAt(state.get().appliedIndex()) == consensus.term();
    }

    private boolean shouldPersist(ClockCheckpoint note, long now) {
        return lastWritten == null
                || corrects(note, lastWritten.note())
                || (state.get().nextDue() < Long.MAX_VALUE && now - lastWritten.at() >= PERSIST_INTERVAL_NANOS);
    }

    private static boolean corrects(ClockCheckpoint note, ClockCheckpoint older) {
        return note.shared() != older.shared() || Math.abs(note.wallAhead() - older.wallAhead()) > CLOCK_STEP_MILLIS;
    }

    private void write(ClockCheckpoint note) {
        boolean durable = lastDurable == null || corrects(note, lastDurable);
        lastDurable = durable ? note : lastDurable;
        writing = true;
        env.background().execute(() -> {
            try {
                if (durable) {
                    log.saveClockDurably(note);
                } else {
                    log.saveClock(note);
                }
            } finally {
                writing = false;
            }
        });
    }

    /** Persists the latest time durably. Call it after the Raft thread has stopped. */
    void close() {
        // A first run may stop before its next tick, and without a record its downtime would not count.
        if (latest == null) {
            writing = true; // suppresses the background write; the record is written below
            tick(stalls.latest().nanos());
        }
        if (latest != null) {
            log.saveClockDurably(latest);
        }
    }
}
