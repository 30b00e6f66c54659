package io.raftqueue.internal.node.fetch;

import java.util.PriorityQueue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Delayed;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** A timer without a thread, whose tasks run when the test advances time. */
final class ManualTimer extends ScheduledThreadPoolExecutor {
    private final class Task extends FutureTask<Void> implements ScheduledFuture<Void> {
        private final long when;
        private final long number = ++tasks;

        Task(Runnable task, long when) {
            super(task, null);
            this.when = when;
        }

        void join() {
            try {
                get();
            } catch (CancellationException expected) {
                // the task cancelled itself
            } catch (InterruptedException | ExecutionException e) {
                throw new IllegalStateException(e);
            }
        }

        @Override
        public long getDelay(TimeUnit unit) {
            return unit.convert(when - now, TimeUnit.NANOSECONDS);
        }

        @Override
        public int compareTo(Delayed other) {
            var that = (Task) other;
            return when == that.when ? Long.compare(number, that.number) : Long.signum(when - that.when);
        }
    }

    private final PriorityQueue<Task> waiting = new PriorityQueue<>();
    private long tasks;
    long now;

    ManualTimer(long now) {
        super(0);
        this.now = now;
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
        var scheduled = new Task(task, now + Math.max(0, unit.toNanos(delay)));
        waiting.add(scheduled);
        return scheduled;
    }

    /** Advances time to the next due task, but not beyond {@code end}, and runs it. Returns false if none was due. */
    boolean advanceUntil(long end) {
        Task next = waiting.peek();
        while (next != null && next.isDone()) {
            waiting.remove();
            next = waiting.peek();
        }
        if (next == null || next.when - end > 0) {
            now = end;
            return false;
        }
        now = next.when - now > 0 ? next.when : now;
        Task task = waiting.remove();
        task.run();
        task.join();
        return true;
    }
}
