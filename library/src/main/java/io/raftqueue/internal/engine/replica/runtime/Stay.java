package io.raftqueue.internal.engine.replica.runtime;

import io.raftqueue.internal.engine.replica.ReplicaFacade;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a closing replica running until it has handed over its vote, and for as long as
 * {@link io.raftqueue.internal.engine.membership.Departure} says. It has no thread or timer, so that simulations can run it
 * too; {@link BlockingStay} does the waiting. Owned by the closing thread, except for {@link #limit}.
 */
public final class Stay {
    private static final Logger LOG = LoggerFactory.getLogger(Stay.class);

    /** A stay that lasts longer than the answers of the others usually take is logged. */
    private static final long NOTICE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** Runs tasks on the Raft thread, in order. */
    public interface RaftTasks {
        void execute(Runnable task);

        /** Asks the Raft thread whether a wait is over. It is if that thread has stopped or is blocked. */
        boolean ask(BooleanSupplier over);
    }

    private enum Phase {
        NEW,
        HANDOVER,
        DEPARTURE
    }

    private final String id;
    private final ReplicaFacade core;
    private final RaftTasks raft;
    private final LongSupplier nanoTime;
    private volatile @Nullable Long deadline;
    private Phase phase = Phase.NEW;
    private long departingSince;
    private boolean logged;

    public Stay(String id, ReplicaFacade core, RaftTasks raft, LongSupplier nanoTime) {
        this.id = id;
        this.core = core;
        this.raft = raft;
        this.nanoTime = nanoTime;
    }

    /** Limits the departure. The handover has a time limit of its own. */
    void limit(long deadlineNanos) {
        deadline = deadlineNanos;
    }

    /** Performs one step, and returns whether no other member needs this one. Call it until it returns true. */
    public boolean tryLeave() {
        return switch (phase) {
            case NEW -> core.status().view().cluster().voters().target() > 0 ? beginHandover() : beginDeparture();
            case HANDOVER -> continueHandover();
            case DEPARTURE -> continueDeparture();
        };
    }

    private boolean beginHandover() {
        phase = Phase.HANDOVER;
        raft.execute(core::announceClosing);
        return continueHandover();
    }

    private boolean continueHandover() {
        if (!raft.ask(core::hasHandedOver)) {
            return false;
        }
        raft.execute(this::warnIfStillVoting);
        // Not earlier, or the handover would use up the time in which the others must answer.
        return beginDeparture();
    }

    private void warnIfStillVoting() {
        if (core.isUnlistedVoter()) {
            LOG.warn(
                    "node {} closes with its vote, because no standby has taken it: keep its directory until it runs"
                            + " again, or another instance has replaced it",
                    id);
        }
    }

    private boolean beginDeparture() {
        phase = Phase.DEPARTURE;
        departingSince = nanoTime.getAsLong();
        raft.execute(core::beginDeparture);
        if (core.allQueueStats().stream().allMatch(queue -> queue.deliveries().leased() == 0)) {
            // There is nothing to wait for, but the question tells the others that this is no failure.
            raft.execute(core::mayLeave);
            return true;
        }
        return continueDeparture();
    }

    private boolean continueDeparture() {
        if (isPastDeadline() || raft.ask(core::mayLeave)) {
            return true;
        }
        if (!logged && nanoTime.getAsLong() - departingSince >= NOTICE_NANOS) {
            logged = true;
            LOG.info("node {} keeps running while other members finish their jobs: they need its vote", id);
        }
        return false;
    }

    private boolean isPastDeadline() {
        Long limit = deadline;
        return limit != null && nanoTime.getAsLong() - limit >= 0;
    }
}
