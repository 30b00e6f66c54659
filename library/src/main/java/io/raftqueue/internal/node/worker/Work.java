package io.raftqueue.internal.node.worker;

import io.raftqueue.BatchHandler;
import io.raftqueue.Handler;
import io.raftqueue.internal.base.text.TimeText;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.node.async.Calls;
import java.time.Duration;
import java.util.List;
import java.util.Objects;

/**
 * A worker's handler and its batching parameters.
 *
 * @param maxBatchSize the maximum number of messages per invocation
 * @param fillNanos how long to wait for more messages after the first
 * @param pausesWhenIdle whether the worker pauses when it holds nothing and finds nothing to lease
 * @param <T> the payload type
 */
public record Work<T>(int maxBatchSize, long fillNanos, boolean pausesWhenIdle, Invoker<T> handler) {

    /** Passes the messages of one invocation to the user's handler. */
    @FunctionalInterface
    public interface Invoker<T> {
        void handle(WorkSource<T> source, List<LeasedDelivery<T>> messages) throws Exception;
    }

    public static <T> Work<T> oneByOne(Handler<T> handler) {
        Objects.requireNonNull(handler, "handler");
        return new Work<>(1, 0, false, (source, messages) -> handler.handle(messages.get(0)));
    }

    public static <T> Work<T> batches(int max, Duration fill, Duration maxRun, BatchHandler<T> handler) {
        Objects.requireNonNull(handler, "handler");
        if (max < 1 || max > DeliveryCommand.MAX_DELIVERIES) {
            throw new IllegalArgumentException("max is " + max + ": it must be 1 to " + DeliveryCommand.MAX_DELIVERIES);
        }
        if (fill.isNegative() || fill.compareTo(maxRun) >= 0) {
            throw new IllegalArgumentException("fill is " + TimeText.of(fill)
                    + ": it must not be negative, and must be shorter than maxRun, " + TimeText.of(maxRun));
        }
        return new Work<>(
                max, Calls.nanos(fill), false, (source, messages) -> handler.handle(source.asBatch(messages)));
    }

    public Work<T> pausingWhenIdle() {
        return new Work<>(maxBatchSize, fillNanos, true, handler);
    }
}
