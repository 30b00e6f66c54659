package io.raftqueue.internal.engine.replica.runtime;

import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.engine.replica.ReplicaFacade;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Blocks the closing thread for a {@link Stay}. An interrupt does not end a wait, and is kept. */
final class BlockingStay implements Stay.RaftTasks {
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /** A Raft thread that is blocked for this long is of no use to the other members. */
    private static final long BLOCKED_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final RaftThread raft;
    private final ScheduledExecutorService timer;
    private final Stay stay;

    BlockingStay(String id, ReplicaFacade core, RaftThread raft, Clock clock, ScheduledExecutorService timer) {
        this.raft = raft;
        this.timer = timer;
        this.stay = new Stay(id, core, this, clock::nanoTime);
    }

    void limit(long deadlineNanos) {
        stay.limit(deadlineNanos);
    }

    /** Blocks until no other member needs this one. Call it once. */
    void untilNotNeeded() {
        while (!stay.tryLeave()) {
            var paused = new CompletableFuture<Boolean>();
            var unused = timer.schedule(() -> paused.complete(true), POLL_NANOS, TimeUnit.NANOSECONDS);
            paused.join();
        }
    }

    @Override
    public void execute(Runnable task) {
        raft.execute(task, () -> {});
    }

    @Override
    public boolean ask(BooleanSupplier over) {
        var answer = new CompletableFuture<Boolean>();
        raft.execute(() -> answer.complete(over.getAsBoolean()), () -> answer.complete(true));
        Future<?> timeout = timer.schedule(() -> answer.complete(true), BLOCKED_NANOS, TimeUnit.NANOSECONDS);
        boolean may = answer.join();
        timeout.cancel(false);
        return may;
    }
}
