package io.raftqueue.internal.node.worker;

import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The part of {@link WorkerMachine} that tracks its tasks: those that wait for a thread, and those that run a handler.
 *
 * @param <M> the message type
 */
final class HandlerTasks<M extends HeldMessage> {
    private static final int MAX_RESUBMISSIONS = 5;
    private static final long RESUBMIT_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private final Set<Task<M>> queued = new LinkedHashSet<>();
    private final Set<Task<M>> running = new LinkedHashSet<>();

    /** The queued task that is being submitted. One at a time, so that quick handlers wake few threads. */
    private @Nullable Task<M> submitting;

    /** The number of consecutive tasks that the executor rejected. */
    private int rejections;

    private final Deadline backoff = new Deadline();

    /** Returns the tasks that run a handler. The caller does not change them. */
    Collection<Task<M>> running() {
        return running;
    }

    int queued() {
        return queued.size();
    }

    boolean maySubmit() {
        return submitting == null && !backoff.isSet();
    }

    Task<M> submit(long now) {
        var task = new Task<M>(now);
        submitting = task;
        queued.add(task);
        return task;
    }

    void onAccepted(Task<M> task) {
        if (submitting == task) {
            submitting = null;
        }
    }

    /** Returns whether the task was still wanted. */
    boolean dequeue(Task<M> task) {
        onAccepted(task);
        return queued.remove(task);
    }

    /**
     * Delays the next submission after a rejection, unless there were too many in a row. A pool without a queue rejects a
     * task until the thread of the previous one is idle again.
     */
    boolean tryBackOff(long now) {
        if (rejections >= MAX_RESUBMISSIONS) {
            return false;
        }
        backoff.setNoLaterThan(now + (RESUBMIT_DELAY_NANOS << rejections++));
        return true;
    }

    void onStarted(Task<M> task) {
        running.add(task);
        rejections = 0;
    }

    void onEnded(Task<M> task) {
        running.remove(task);
        task.invocation = null;
    }

    /** Forgets the tasks that have waited this long. An executor may block a submission, or silently drop a task. */
    void dropQueued(long minAgeNanos, long now) {
        submitting = null;
        queued.removeIf(task -> now - task.createdAt >= minAgeNanos);
    }

    void dropAllQueued() {
        submitting = null;
        queued.clear();
    }

    void tick(long now) {
        backoff.expire(now);
    }

    long untilDue(long now) {
        return backoff.remaining(now);
    }
}
