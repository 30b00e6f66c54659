package io.raftqueue.internal.engine.replica.runtime;

import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.base.lifecycle.Supervisor;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.model.backend.OpenCalls;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * Times out a member's calls independently of the Raft thread. It ticks only while there are calls, and all of them share
 * one timer task. Thread-safe.
 */
final class CallTimeouts {
    private static final long TICK_MILLIS = 20;

    private final OpenCalls calls;
    private final ScheduledExecutorService timer;
    private final Supervisor supervisor;
    private final Runnable timeOut;
    private final AtomicBoolean scheduled = new AtomicBoolean();

    /** @param state describes the node, for error messages */
    CallTimeouts(
            OpenCalls calls,
            Supplier<String> state,
            Clock clock,
            ScheduledExecutorService timer,
            Supervisor supervisor) {
        this.calls = calls;
        this.timer = timer;
        this.supervisor = supervisor;
        this.timeOut = DaemonThreads.repeatable(() -> calls.tick(clock.nanoTime(), state));
    }

    /** Schedules a tick, unless one is pending. Call it after a call was added. */
    void schedule() {
        if (!scheduled.get() && scheduled.compareAndSet(false, true)) {
            try {
                var unused = timer.schedule(this::tick, TICK_MILLIS, TimeUnit.MILLISECONDS);
            } catch (VirtualMachineError e) {
                supervisor.report(e); // the recovery calls restart
            }
        }
    }

    /** Schedules a tick, because the pending one may have been lost. If it was not, the two soon merge. */
    void restart() {
        scheduled.set(false);
        schedule();
    }

    private void tick() {
        scheduled.set(false); // first, because the code below may miss later calls
        timeOut.run();
        if (!calls.isEmpty()) {
            schedule();
        }
    }
}
