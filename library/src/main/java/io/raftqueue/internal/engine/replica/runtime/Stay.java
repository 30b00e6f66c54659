package io.raftqueue.internal.engine.replica.runtime;

import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.engine.replica.ReplicaFacade;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a closing replica running until it has handed over its vote, and for as long as
 * {@link io.raftqueue.internal.engine.membership.Departure} says. Thread-safe.
 */
final class Stay {
    private static final Logger LOG = LoggerFactory.getLogger(Stay.class);
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /** A Raft thread that is blocked for this long is of no use to the other members. */
    private static final long BLOCKED_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** A stay that lasts longer than the answers of the others usually take is logged. */
    private static final long NOTICE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final String id;
    private final ReplicaFacade core;
    private final RaftThread raft;
    private final Clock clock;
    private final ScheduledExecutorService timer;
    private volatile @Nullable Long deadline;

    Stay(String id, ReplicaFacade core, RaftThread raft, Clock clock, ScheduledExecutorService timer) {
        this.id = id;
        this.core = core;
        this.raft = raft;
        this.clock = clock;
        this.timer = timer;
    }

    void limit(long deadlineNanos) {
        deadline = deadlineNanos;
    }

    /** Blocks until no other member needs this one. An interrupt does not end the wait, and is kept. */
    void untilNotNeeded() {
        if (core.status().view().cluster().voters().target() > 0) {
            awaitHandover();
        }
        // Not earlier, or the handover would use up the time in which the others must answer.
        raft.execute(core::beginDeparture, () -> {});
        if (core.allQueueStats().stream().allMatch(queue -> queue.deliveries().leased() == 0)) {
            // There is nothing to wait for, but the question tells the others that this is no failure.
            raft.execute(core::mayLeave, () -> {});
            return;
        }
        long start = clock.nanoTime();
        boolean logged = false;
        while (!isOver() && !ask(core::mayLeave)) {
            if (!logged && clock.nanoTime() - start >= NOTICE_NANOS) {
                logged = true;
                LOG.info("node {} keeps running while other members finish their jobs: they need its vote", id);
            }
            pause();
        }
    }

    /** The handover has a time limit of its own. */
    private void awaitHandover() {
        raft.execute(core::announceClosing, () -> {});
        while (!ask(core::hasHandedOver)) {
            pause();
        }
        raft.execute(this::warnIfStillVoting, () -> {});
    }

    private void warnIfStillVoting() {
        if (core.isUnlistedVoter()) {
            LOG.warn(
                    "node {} closes with its vote, because no standby has taken it: keep its directory until it runs"
                            + " again, or another instance has replaced it",
                    id);
        }
    }

    private void pause() {
        var paused = new CompletableFuture<Boolean>();
        var unused = timer.schedule(() -> paused.complete(true), POLL_NANOS, TimeUnit.NANOSECONDS);
        paused.join();
    }

    private boolean isOver() {
        Long limit = deadline;
        return limit != null && clock.nanoTime() - limit >= 0;
    }

    /** Asks the Raft thread whether a wait is over. It is if that thread has stopped or is blocked. */
    private boolean ask(BooleanSupplier over) {
        var answer = new CompletableFuture<Boolean>();
        raft.execute(() -> answer.complete(over.getAsBoolean()), () -> answer.complete(true));
        Future<?> timeout = timer.schedule(() -> answer.complete(true), BLOCKED_NANOS, TimeUnit.NANOSECONDS);
        boolean may = answer.join();
        timeout.cancel(false);
        return may;
    }
}
