package io.raftqueue.internal.engine.membership;

import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.net.PeerMessage.MemberState;
import io.raftqueue.internal.model.backend.WorkerActivity;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a closing member may leave. If all members stop together, the idle ones would take the majority away, and the
 * busy ones could not acknowledge the jobs that they finish. So a voter that the majority needs stays while others drain.
 *
 * <p>A leaving member asks the others for their state, and counts only on those that answer that they are not leaving. It
 * never gives that answer itself from then on, so two members cannot both leave in reliance on each other. Owned by the Raft
 * thread.
 */
public final class Departure {
    /** The stop signals of one command reach the members at slightly different times. */
    static final long SIGNAL_SKEW_NANOS = TimeUnit.SECONDS.toNanos(1);

    static final long ASK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** Gives a departure access to the other members, and to this member's workers. */
    interface Surroundings {
        boolean isUp(Member member, long now);

        /** Whether the member runs a release that ignores a {@link MemberState}. */
        boolean isOlder(Member member);

        void send(UUID member, MemberState state);

        WorkerActivity workers();
    }

    private final UUID self;
    private final Surroundings surroundings;

    /** The latest state that each member has reported since this one began to leave. */
    private final Map<UUID, MemberState> states = new HashMap<>();

    private boolean leaving;
    private long since;
    private long askAt;
    private long longestDrainNanos;

    Departure(UUID self, Surroundings surroundings) {
        this.self = self;
        this.surroundings = surroundings;
    }

    /** Records that this member's workers have drained, and that nobody may count on its vote any longer. */
    public void begin(long now) {
        leaving = true;
        since = now;
        askAt = now;
    }

    void onState(UUID member, MemberState state) {
        if (leaving) {
            states.put(member, state);
            longestDrainNanos = Math.max(longestDrainNanos, TimeUnit.MILLISECONDS.toNanos(state.drainMillis()));
        } else if (state.leaving()) {
            WorkerActivity workers = surroundings.workers();
            long drainMillis = TimeUnit.NANOSECONDS.toMillis(workers.drainNanos());
            surroundings.send(member, new MemberState(false, workers.holdsLeases(), drainMillis));
        }
    }

    /** Asks the other members when that is due, and returns whether to leave now. Call it repeatedly after {@link #begin}. */
    public boolean mayLeave(@Nullable Configuration members, long now) {
        if (members == null) {
            return true;
        }
        List<Member> others = members.members().stream()
                .filter(member -> !member.incarnation().equals(self) && surroundings.isUp(member, now))
                .toList();
        if (now - askAt >= 0) {
            askAt = now + ASK_INTERVAL_NANOS;
            others.forEach(member -> surroundings.send(member.incarnation(), new MemberState(true, false, 0)));
        }
        return !isNeeded(members, others) || others.stream().noneMatch(member -> isAwaited(member, now - since));
    }

    /** Whether there is a majority with this member, and perhaps none without it. */
    private boolean isNeeded(Configuration members, List<Member> others) {
        Member me = members.member(self);
        List<Member> voters = others.stream().filter(Member::voter).toList();
        return me != null
                && me.voter()
                && voters.size() + 1 >= members.majority()
                && voters.stream().filter(this::stays).count() < members.majority();
    }

    private boolean stays(Member member) {
        MemberState state = states.get(member.incarnation());
        return state == null ? surroundings.isOlder(member) : !state.leaving();
    }

    /** Whether the member is draining, or may be about to. */
    private boolean isAwaited(Member member, long waitedNanos) {
        MemberState state = states.get(member.incarnation());
        if (state != null && state.drainMillis() > 0) {
            return waitedNanos - SIGNAL_SKEW_NANOS < longestDrainNanos;
        }
        return waitedNanos < SIGNAL_SKEW_NANOS && (state == null ? !surroundings.isOlder(member) : state.holdsLeases());
    }
}
