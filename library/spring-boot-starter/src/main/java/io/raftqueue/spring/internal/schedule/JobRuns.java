package io.raftqueue.spring.internal.schedule;

import io.raftqueue.Delivery;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueException;
import io.raftqueue.SendOptions;
import io.raftqueue.internal.node.worker.LeasedDelivery;
import io.raftqueue.spring.internal.support.Loggers;
import java.time.Duration;
import org.slf4j.Logger;

/**
 * Lets a run that succeeds after it has lost its lease end its tick. Its acknowledgement is refused, because the runs form a
 * group. So it leaves a named message in the timer queue, and the next delivery of the tick finds that instead of running.
 */
public final class JobRuns {
    private static final Logger LOG = Loggers.of(JobRuns.class);
    private static final String SUCCEEDED = "succeeded-";
    private static final Duration RETENTION = Duration.ofDays(1);

    @FunctionalInterface
    public interface Run {
        void run() throws Exception;
    }

    private JobRuns() {}

    /**
     * Runs the method, unless an earlier delivery of the tick has succeeded.
     *
     * @param timers the job's timer queue, whose holder removes a message when its delay is over
     */
    public static void run(RaftQueue<String> timers, Delivery<?> tick, Run method) throws Exception {
        String success = SUCCEEDED + tick.id();
        if (tick.deliveryCount() > 1 && timers.cancel(success).cancelled()) {
            return;
        }
        method.run();
        if (tick instanceof LeasedDelivery<?> leased
                && leased.isLeftToWorker()
                && tick.leaseRemaining().isZero()
                && !Thread.currentThread().isInterrupted()) { // which the worker takes for a failure
            try {
                timers.send("", SendOptions.none().name(success).delay(RETENTION));
            } catch (RaftQueueException e) {
                LOG.warn("{} succeeded after its lease had expired, and may run again: {}", tick, e.toString());
            }
        }
    }
}
