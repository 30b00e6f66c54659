package io.raftqueue.internal.spi;

import io.raftqueue.Handler;
import io.raftqueue.RaftQueue;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import java.time.Duration;

/** What the {@code work} command needs from the workers of a client. */
public interface WorkerControl {
    /** Returns the control for a queue of this library's client or node. */
    static WorkerControl of(RaftQueue<?> queue) {
        return (WorkerControl) queue.node();
    }

    /** Returns a view of the queue whose workers lease for this duration instead of the queue's. */
    <T> RaftQueue<T> withWorkerLease(RaftQueue<T> queue, Duration lease);

    /**
     * Starts a worker that {@linkplain Worker#isPaused pauses} when it is idle: all its messages are settled, and a
     * lease after that found nothing.
     */
    <T> Worker subscribeUntilIdle(RaftQueue<T> queue, WorkerOptions options, Handler<T> handler);
}
