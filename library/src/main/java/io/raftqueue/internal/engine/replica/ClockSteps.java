package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.base.text.TimeText;
import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Consensus;
import io.raftqueue.internal.engine.log.ClockCheckpoint;
import io.raftqueue.internal.engine.queue.RunningDelays;
import io.raftqueue.internal.model.command.ShortenDelays;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes delays follow the wall clock of a node that is the only member. Cluster time stands still while its machine
 * sleeps, and no other member can tell how long that took, so the node sees only a forward step of its wall clock. If
 * the step lasts, the delays that were running are shortened by it.
 *
 * <p>Owned by the Raft thread.
 */
final class ClockSteps {
    private static final Logger LOG = LoggerFactory.getLogger(ClockSteps.class);

    /** Smaller steps are ignored, like drift. */
    private static final long MIN_STEP_MILLIS = 5_000;

    /** A step that is taken back within this time has no effect. */
    private static final long LASTING_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** @param delays those that were running at the step */
    private record Step(long millis, long at, List<RunningDelays> delays) {}

    private record Shortening(RunningDelays delays, long millis) {}

    private final String nodeName;
    private final Consensus consensus;
    private final CurrentState state;
    private final ClusterWallClock wallClock;
    private final OwnCommand shortening;
    private final Deque<Step> unconfirmed = new ArrayDeque<>();
    private final Deque<Shortening> confirmed = new ArrayDeque<>();

    /** Whether {@link #wallAhead} is known. */
    private boolean watching;

    /** How far the wall clock was ahead of the cluster wall clock at the previous sample. */
    private long wallAhead;

    /** The backward steps that no forward step has taken back. Correcting a slow clock must not shorten a delay. */
    private long behindMillis;

    ClockSteps(
            String nodeName,
            Consensus consensus,
            CurrentState state,
            ClusterWallClock wallClock,
            OwnCommand shortening) {
        this.nodeName = nodeName;
        this.consensus = consensus;
        this.state = state;
        this.wallClock = wallClock;
        this.shortening = shortening;
    }

    /** Called for every sample, so that a step is seen before any message that is sent after it. */
    void onSample(ClockSample sample) {
        Configuration members = consensus.configuration();
        boolean alone = members != null && members.members().size() == 1;
        if (!alone) {
            unconfirmed.clear();
        }
        if (!alone
                || !state.isReadyToLead()
                || consensus.isNoOpDue()) { // that entry adds a stall or downtime to the clock
            watching = false;
            return;
        }
        long ahead = sample.wallMillis() - wallClock.millis();
        if (!watching) {
            // The clock may have been reset while the node was down. A forward step has been counted as downtime.
            ClockCheckpoint recorded = wallClock.latest();
            wallAhead = recorded == null ? ahead : Math.max(ahead, recorded.wallAhead());
            watching = true;
        }
        long step = ahead - wallAhead;
        wallAhead = ahead;
        if (step >= MIN_STEP_MILLIS) {
            onForward(step, sample.nanos());
        } else if (step <= -MIN_STEP_MILLIS) {
            onBackward(-step);
        }
    }

    private void onForward(long millis, long now) {
        long beyond = millis - behindMillis;
        behindMillis = Math.max(0, -beyond);
        if (beyond >= MIN_STEP_MILLIS) {
            unconfirmed.add(new Step(beyond, now, state.get().runningDelays()));
        }
    }

    private void onBackward(long millis) {
        behindMillis += millis;
        while (behindMillis > 0 && !unconfirmed.isEmpty()) {
            Step last = unconfirmed.removeLast();
            long left = last.millis - behindMillis;
            behindMillis = Math.max(0, -left);
            if (left >= MIN_STEP_MILLIS) {
                unconfirmed.add(new Step(left, last.at, last.delays));
            }
        }
    }

    /** Whether a step has yet to last, or to shorten its delays. */
    boolean isPending() {
        return !unconfirmed.isEmpty() || !confirmed.isEmpty();
    }

    void tick(long now) {
        Step oldest = unconfirmed.peek();
        if (oldest != null && now - oldest.at >= LASTING_NANOS) {
            unconfirmed.remove();
            oldest.delays.forEach(delays -> confirmed.add(new Shortening(delays, oldest.millis)));
            LOG.warn(
                    "the clock of {} moved ahead by {}, as when its machine has slept: the delays that were running end"
                            + " that much earlier; times to live, idempotency keys and leases do not",
                    nodeName,
                    TimeText.rounded(oldest.millis));
        }
        // A command is not repeated after a failure, because it may have been applied: a delay may end late, not early.
        while (shortening.isDone() && !confirmed.isEmpty()) {
            ShortenDelays next = confirmed.element().delays.next(state.get(), confirmed.element().millis);
            if (next == null) {
                confirmed.remove();
            } else {
                shortening.submit(next, now);
            }
        }
    }
}
