package io.raftqueue.internal.model.backend;

/**
 * What the workers of a member still need the cluster for.
 *
 * @param holdsLeases whether a worker that is not closing holds messages
 * @param drainNanos how much longer, at most, closing workers wait for their handlers and settlements; 0 if none does
 */
public record WorkerActivity(boolean holdsLeases, long drainNanos) {
    public static final WorkerActivity IDLE = new WorkerActivity(false, 0);

    /** Returns the activity of both sets of workers. */
    public WorkerActivity and(WorkerActivity other) {
        return new WorkerActivity(holdsLeases || other.holdsLeases, Math.max(drainNanos, other.drainNanos));
    }
}
