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
 * The clock of delays, times to live and the windows of keys. While there is a leader, it runs with the cluster's time.
 * While there is none, or no member runs at all, each member measures by its own wall clock how much time passes. It tells
 * that whoever wants to lead, and the next leader writes into its first entry what a majority has measured at least: so one
 * wrong clock ends nothing early. Leases go by the cluster's time alone, which stands still meanwhile.
 *
 * <p>The member notes both clocks in its directory. So time also passes if all members run for moments only.
 *
 * <p>Owned by the raft thread.
 */
final class ClusterWallClock {
    /** How often the time is noted while a lease or a delay runs. */
    private static final long NOTE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** What members heard of their leader less long ago is the time. */
    private static final long LIVE_MILLIS = 500;

    /** The wall clock was set by more than this, or the calendar went slower or faster: then the note is renewed. */
    private static final long SET_MILLIS = 500;

    private static final long FORGET_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** What another member's clock showed at a time of this machine's monotonic clock. */
    private record Told(long millis, long at) {
        long millis(long now) {
            return millis + TimeUnit.NANOSECONDS.toMillis(now - at);
        }
    }

    /** What this start noted last. */
    private record Noted(ClockNote note, long at) {}

    private final ReplicaCore core;
    private final Map<UUID, Told> others = new HashMap<>();
    /** Written by the raft thread alone. */
    private volatile @Nullable ClockNote latest;

    private @Nullable Noted noted;
    private volatile boolean noting;

    /** The note that a power cut would leave, at worst. */
    private @Nullable ClockNote kept;

    private long seenAhead;

    ClusterWallClock(ReplicaCore core) {
        this.core = core;
    }

    /** Reads what this member noted before its last end. Call it when the consensus has started. */
    void start() {
        latest = core.log.clock();
        kept = latest;
        if (latest != null) {
            core.consensus.timeHeard(latest.term(), latest.time());
        }
    }

    /** What this member knows of the clocks; null if nothing yet. From any thread. */
    @Nullable
    ClockNote latest() {
        return latest;
    }

    /** In milliseconds, as far as this member knows. */
    long millis() {
        return core.consensus.clusterTime() + core.state().calendarAhead();
    }

    /** A member wants to lead: tells it what time it is here. */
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

    /** Whether every member can read the calendar, now and in future. */
    boolean shared() {
        return core.membership.formatLevel() >= CommandCodec.THIRD_LEVEL || (latest != null && latest.shared());
    }

    /** The time that a majority of these members has measured at least; -1 if that is not known. */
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
        // The clock of the leader went on since its last message.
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
     * To a follower, a heartbeat that was delayed by a stall looks as if its wall clock had been set. So the older value
     * stands until two ticks without a recent stall agree. A leader takes its time from no message, so any two ticks do:
     * otherwise a slow disk would hide from it that its clock was set.
     */
    private long believed(long wallAhead) {
        boolean fresh = !core.stalls.recentlyStalled() || core.consensus.role() == RaftRole.LEADER;
        boolean steady = fresh && Math.abs(wallAhead - seenAhead) <= SET_MILLIS;
        seenAhead = wallAhead;
        return steady || latest == null ? wallAhead : latest.wallAhead();
    }

    /** Whether this member has applied the entry with which its leader told the calendar. */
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

    /** Notes the last time for good. The raft thread has ended. */
    void close() {
        if (latest == null) { // a first run may end before its next tick, and no time would pass after it
            noting = true; // below, not in the background
            tick(core.now());
        }
        if (latest != null) {
            core.log.noteClockForGood(latest);
        }
    }
}
