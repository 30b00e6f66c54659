package io.raftqueue.internal.replica;

import io.raftqueue.internal.consensus.Configuration;
import io.raftqueue.internal.consensus.Member;
import io.raftqueue.internal.consensus.RaftRole;
import io.raftqueue.internal.log.ClockNote;
import io.raftqueue.internal.net.PeerMessage;
import io.raftqueue.internal.queue.CommandCodec;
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
 */
final class ClusterWallClock {
    /** How often the time is persisted while a lease or a delay is pending. */
    private static final long NOTE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** The leader's time is trusted if its last message is newer than this. */
    private static final long LIVE_MILLIS = 500;

    /**
     * The record is rewritten if the offset to the wall clock changes by more than this, by a clock step or by drift.
     */
    private static final long SET_MILLIS = 500;

    private static final long FORGET_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** Another member's clock reading, and when it was received by this machine's monotonic clock. */
    private record Told(long millis, long at) {
        long millis(long now) {
            return millis + TimeUnit.NANOSECONDS.toMillis(now - at);
        }
    }

    /** The record that this process last wrote, and when. */
    private record Noted(ClockNote note, long at) {}

    private final ReplicaCore core;
    private final Map<UUID, Told> others = new HashMap<>();
    /** Written only by the Raft thread. */
    private volatile @Nullable ClockNote latest;

    private @Nullable Noted noted;
    private volatile boolean noting;

    /** The last record known to survive a power failure. */
    private @Nullable ClockNote kept;

    private long seenAhead;

    ClusterWallClock(ReplicaCore core) {
        this.core = core;
    }

    /** Loads the record persisted by the previous run. Call it after the consensus module has started. */
    void start() {
        latest = core.log.clock();
        kept = latest;
        if (latest != null) {
            core.consensus.timeHeard(latest.term(), latest.time());
        }
    }

    /** Returns the latest clock record, or null if there is none yet. Thread-safe. */
    @Nullable
    ClockNote latest() {
        return latest;
    }

    /** Returns the cluster wall clock in milliseconds, as known to this member. */
    long millis() {
        return core.consensus.clusterTime() + core.state().calendarAhead();
    }

    /** Sends this member's time to a candidate. */
    void tell(UUID candidate) {
        if (latest != null && shared()) {
            core.membership.send(candidate, new PeerMessage.Calendar(measured(latest)));
        }
    }

    void told(UUID member, long millis, long now) {
        others.put(member, new Told(millis, now));
    }

    private long wallMillis() {
        return core.stalls.latest().wallMillis();
    }

    private long measured(ClockNote note) {
        return wallMillis() - note.wallAhead();
    }

    /** Whether all current and future members support the cluster wall clock. */
    boolean shared() {
        return core.membership.formatLevel() >= CommandCodec.THIRD_LEVEL || (latest != null && latest.shared());
    }

    /** Returns the latest time that a majority of these members has reached, or -1 if it is unknown. */
    long agreed(Configuration members, long now) {
        others.values().removeIf(told -> now - told.at() > FORGET_NANOS);
        if (!shared()) {
            return -1;
        }
        long[] times = new long[members.members().size()];
        int known = 0;
        for (Member member : members.voters()) {
            Told told = others.get(member.incarnation());
            if (told != null) {
                times[known++] = told.millis(now);
            } else if (latest != null
                    && member.incarnation().equals(core.world.self().incarnation())) {
                times[known++] = measured(latest);
            }
        }
        Arrays.sort(times, 0, known);
        return known < members.majority() ? -1 : times[known - members.majority()];
    }

    void tick(long now) {
        long silent = core.consensus.leaderSilentMillis(now);
        if (silent < 0 || silent >= LIVE_MILLIS || !isKnown()) {
            return;
        }
        long time = core.consensus.clusterTime();
        // The leader's clock has advanced since its last message.
        long calendar = time + core.state().calendarAhead() + silent;
        long wallAhead = believed(wallMillis() - calendar);
        ClockNote note = new ClockNote(core.consensus.term(), time, wallAhead, shared());
        latest = note;
        if (!noting && isNews(note, now)) {
            noted = new Noted(note, now);
            write(note);
        }
    }

    /**
     * Filters out spurious offset changes. To a follower, a heartbeat delayed by a stall looks like a step of its wall
     * clock, so the old offset is kept until two ticks without a recent stall agree. A leader does not take its time
     * from messages, so any two ticks suffice; otherwise a slow disk would hide a real clock step from it.
     */
    private long believed(long wallAhead) {
        boolean fresh = !core.stalls.recentlyStalled() || core.consensus.role() == RaftRole.LEADER;
        boolean steady = fresh && Math.abs(wallAhead - seenAhead) <= SET_MILLIS;
        seenAhead = wallAhead;
        return steady || latest == null ? wallAhead : latest.wallAhead();
    }

    /** Whether this member has applied the entry in which its leader set the cluster wall clock. */
    private boolean isKnown() {
        return core.consensus.role() == RaftRole.LEADER
                ? core.ready()
                : core.log.termAt(core.state().appliedIndex()) == core.consensus.term();
    }

    private boolean isNews(ClockNote note, long now) {
        return noted == null
                || corrects(note, noted.note())
                || (core.state().nextDue() < Long.MAX_VALUE && now - noted.at() >= NOTE_NANOS);
    }

    private static boolean corrects(ClockNote note, ClockNote older) {
        return note.shared() != older.shared() || Math.abs(note.wallAhead() - older.wallAhead()) > SET_MILLIS;
    }

    private void write(ClockNote note) {
        boolean forGood = kept == null || corrects(note, kept);
        kept = forGood ? note : kept;
        noting = true;
        core.world.background().execute(() -> {
            try {
                if (forGood) {
                    core.log.noteClockForGood(note);
                } else {
                    core.log.noteClock(note);
                }
            } finally {
                noting = false;
            }
        });
    }

    /** Persists the latest time durably. Call it after the Raft thread has stopped. */
    void close() {
        if (latest
                == null) { // a first run may stop before its next tick, and without a record its downtime would not
                           // count
            noting = true; // suppresses the background write; the record is written below
            tick(core.now());
        }
        if (latest != null) {
            core.log.noteClockForGood(latest);
        }
    }
}
