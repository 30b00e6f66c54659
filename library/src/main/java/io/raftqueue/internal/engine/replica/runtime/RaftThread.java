package io.raftqueue.internal.engine.replica.runtime;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.base.heap.MemoryLimits;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.engine.replica.BatchProcessor;
import io.raftqueue.internal.engine.replica.ClockSample;
import io.raftqueue.internal.model.backend.OpenCalls;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The thread that runs a {@link BatchProcessor}. Other threads submit tasks, which it runs in batches. An exception
 * terminates it: the node has then failed, and sends nothing more.
 *
 * <p>While it is idle, a thread that has read a message or finished an fsync may run one batch inline. That saves two
 * thread switches per commit. Batches never overlap, so the rest of the code treats that thread as the Raft thread.
 *
 * <p>Ticks are 10 ms apart, or as far as {@link BatchProcessor#sleepNanos} allows. A task that is not a peer's message is
 * always followed by a tick within 10 ms, so it may leave work to that tick.
 *
 * <p>Queued peer messages are limited in bytes: above the limit the reader threads block, so that TCP applies
 * backpressure to the sender. {@link OpenCalls} limits the calls.
 */
final class RaftThread {
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private record Work(Runnable task, Runnable whenDropped) {}

    final Clock clock;
    private final long maxPeerBytes;
    private final Consumer<Throwable> onFailure;
    private volatile @Nullable Thread thread;
    private volatile boolean stopping;

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition taskAdded = lock.newCondition();
    private final Condition drained = lock.newCondition();

    @GuardedBy("lock")
    private List<Work> waiting = new ArrayList<>();

    @GuardedBy("lock")
    private List<Work> spare = new ArrayList<>();

    @GuardedBy("lock")
    private long peerBytes;

    @GuardedBy("lock")
    private boolean terminated;

    /** The core while the thread is idle and no inline batch is running; otherwise null. */
    @GuardedBy("lock")
    private @Nullable BatchProcessor idle;

    @GuardedBy("lock")
    private long wakeAt;

    /** The commands that may be queued before the next batch, which would only make them wait for each other. */
    @GuardedBy("lock")
    private int awaitedCommands = 1;

    /** The commands in {@link #waiting}. Any other task counts as all that are awaited. */
    @GuardedBy("lock")
    private long queuedCommands;

    /** Whether {@link #waiting} has a task that is not a peer's message. */
    @GuardedBy("lock")
    private boolean hasLocalTask;

    /** The exception thrown by an inline batch. */
    @GuardedBy("lock")
    private @Nullable Throwable failure;

    // Confined to the thread that runs the current batch.
    private long tickedAt;
    private boolean stalledSinceTick;
    private boolean tickDeferred;
    private boolean tickNeeded;

    /**
     * @param onFailure called once, on the Raft thread, which then terminates
     */
    RaftThread(Clock clock, MemoryLimits limits, Consumer<Throwable> onFailure) {
        this.maxPeerBytes = limits.raftInbox();
        this.clock = clock;
        this.onFailure = onFailure;
    }

    void start(ThreadFactory threads, BatchProcessor core) {
        Thread raft = threads.newThread(() -> run(core));
        thread = raft;
        raft.start();
    }

    /** Stops the thread after its current batch. */
    void stop() {
        stopping = true;
        execute(() -> {}, () -> {});
        Thread raft = thread;
        if (raft != null && raft != Thread.currentThread()) {
            boolean interrupted = false;
            while (raft.isAlive()) {
                try {
                    raft.join();
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /**
     * Runs the task on the Raft thread.
     *
     * @param whenDropped runs instead if that thread terminates before the task starts; on the calling thread if it has
     *     already terminated
     */
    void execute(Runnable task, Runnable whenDropped) {
        submit(task, whenDropped, Integer.MAX_VALUE);
    }

    /**
     * Like {@link #execute}, for a task that only submits commands. While the core lingers for more, the thread is not
     * woken for each.
     */
    void submit(Runnable task, Runnable whenDropped, int commands) {
        queue(task, whenDropped, commands, true);
    }

    private void queue(Runnable task, Runnable whenDropped, int commands, boolean local) {
        lock.lock();
        try {
            if (!terminated) {
                hasLocalTask |= local;
                boolean wasDue = hasDueTasks();
                waiting.add(new Work(task, whenDropped));
                queuedCommands += commands;
                if (!wasDue && hasDueTasks() && idle != null) {
                    taskAdded.signal();
                }
                return;
            }
        } finally {
            lock.unlock();
        }
        whenDropped.run();
    }

    @GuardedBy("lock")
    private boolean hasDueTasks() {
        return queuedCommands >= awaitedCommands;
    }

    /**
     * Like {@link #execute}, for a peer's message. Blocks while too many bytes from peers are queued.
     *
     * @param mayRunInline whether the calling thread can afford to run the batch, even if it blocks on the disk
     */
    void executeForPeer(Runnable task, int bytes, boolean mayRunInline) {
        BatchProcessor core;
        lock.lock();
        try {
            while (peerBytes > maxPeerBytes && !terminated) {
                drained.await();
            }
            core = claimOrQueue(task, bytes, mayRunInline, false);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return;
        } finally {
            lock.unlock();
        }
        if (core != null) {
            runInline(core, task);
        }
    }

    /** Like {@link #execute}, for a thread that can afford to run the batch, even if it blocks on the disk. */
    void executeInline(Runnable task) {
        BatchProcessor core;
        lock.lock();
        try {
            core = claimOrQueue(task, 0, true, true);
        } finally {
            lock.unlock();
        }
        if (core != null) {
            runInline(core, task);
        }
    }

    /** Returns the core if the calling thread is to run the task. Otherwise queues it, and returns null. */
    @GuardedBy("lock")
    private @Nullable BatchProcessor claimOrQueue(Runnable task, int bytes, boolean mayRunInline, boolean local) {
        BatchProcessor core = idle;
        if (core == null || !mayRunInline || failure != null || !waiting.isEmpty()) {
            peerBytes += bytes;
            queue(task, () -> {}, Integer.MAX_VALUE, local);
            return null;
        }
        idle = null;
        tickNeeded |= local;
        return core;
    }

    private void runInline(BatchProcessor core, Runnable task) {
        Throwable failed = null;
        long next = clock.nanoTime();
        int awaited = 1;
        try {
            sampleClocks(core);
            task.run();
            next = endBatch(core);
            awaited = core.awaitedCommands();
        } catch (Throwable e) {
            failed = e;
        }
        lockWithoutFailing();
        try {
            idle = core;
            failure = failed;
            awaitedCommands = awaited;
            if (hasDueTasks() || next - wakeAt < 0 || clock.nanoTime() - wakeAt >= 0) {
                taskAdded.signal();
            }
            wakeAt = next;
        } finally {
            lock.unlock();
        }
    }

    /** Waiting for the lock allocates memory. If that failed after an inline batch, the Raft thread would wait forever. */
    private void lockWithoutFailing() {
        try {
            lock.lock();
        } catch (OutOfMemoryError e) {
            while (!lock.tryLock()) {
                Thread.onSpinWait();
            }
        }
    }

    private void run(BatchProcessor core) {
        Iterator<Work> work = Collections.emptyIterator();
        try {
            core.start();
            tickedAt = clock.nanoTime();
            long next = tickedAt;
            int awaited = 1;
            while (!stopping) {
                work = take(core, next, awaited).iterator();
                long now = sampleClocks(core);
                long sleepNanos = work.hasNext() || tickNeeded || stalledSinceTick ? 0 : core.prolongSleep();
                if (sleepNanos > 0) {
                    next = now + sleepNanos;
                    awaited = 1; // an inline batch may have ended the lingering since this thread's last batch
                    continue;
                }
                while (work.hasNext()) {
                    work.next().task().run();
                }
                next = endBatch(core);
                awaited = core.awaitedCommands();
            }
        } catch (Throwable e) {
            // From here on this node appends, acknowledges, votes and applies nothing.
            report(core, e);
        } finally {
            List<Work> remaining = terminate();
            work.forEachRemaining(w -> w.whenDropped().run());
            remaining.forEach(w -> w.whenDropped().run());
        }
    }

    private void report(BatchProcessor core, Throwable error) {
        Throwable cause = error;
        try {
            cause = core.explain(error);
        } finally {
            onFailure.accept(cause);
        }
    }

    private long sampleClocks(BatchProcessor core) {
        ClockSample sample = core.sampleClocks();
        stalledSinceTick |= sample.stall() != ClockSample.Stall.NONE;
        return sample.nanos();
    }

    /** Returns when the next batch is due, even without tasks. */
    private long endBatch(BatchProcessor core) {
        // A task may have blocked on the disk. The commands that are proposed next must not lose that time.
        long now = sampleClocks(core);
        if (now - tickedAt >= TICK_NANOS) {
            // After a stall, heartbeats are waiting in the queue or in a socket. Process them before the tick, or the
            // election timer would fire. Never defer twice in a row: on a slow disk, every batch is a stall.
            tickDeferred = stalledSinceTick && !tickDeferred;
            stalledSinceTick = false;
            tickedAt = now;
            tickNeeded = tickDeferred;
            if (!tickDeferred) {
                core.tick();
            }
        }
        core.endOfBatch();
        long sleepNanos = tickNeeded ? 0 : core.sleepNanos();
        long end = clock.nanoTime();
        return end + Math.min(Math.max(TICK_NANOS, sleepNanos - (end - now)), core.idleNanos());
    }

    /**
     * Waits until there are tasks or a batch is due, and returns all tasks. The list is valid until the next call.
     *
     * @throws Throwable the exception thrown by an inline batch
     */
    private List<Work> take(BatchProcessor core, long due, int awaited) throws Throwable {
        lock.lock();
        try {
            idle = core;
            wakeAt = due;
            awaitedCommands = awaited;
            try {
                while (wakeAt - clock.nanoTime() > 0 && !hasDueTasks()) {
                    clock.awaitUntil(taskAdded, wakeAt);
                }
            } finally {
                while (idle == null) {
                    wakeAt = clock.nanoTime(); // so that the inline batch signals this thread
                    taskAdded.awaitUninterruptibly();
                }
                idle = null;
            }
            if (failure != null) {
                throw failure;
            }
            List<Work> taken = waiting;
            spare.clear();
            waiting = spare;
            spare = taken;
            peerBytes = 0;
            queuedCommands = 0;
            tickNeeded |= hasLocalTask;
            hasLocalTask = false;
            drained.signalAll();
            return taken;
        } finally {
            lock.unlock();
        }
    }

    /** Rejects later tasks, and returns those still queued. */
    private List<Work> terminate() {
        lock.lock();
        try {
            terminated = true;
            drained.signalAll();
            return waiting;
        } finally {
            lock.unlock();
        }
    }
}
