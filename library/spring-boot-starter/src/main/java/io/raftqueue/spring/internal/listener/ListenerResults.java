package io.raftqueue.spring.internal.listener;

import io.raftqueue.CodecException;
import io.raftqueue.Delivery;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueException;
import io.raftqueue.Settlement;
import io.raftqueue.internal.model.settings.QueueSetting;
import io.raftqueue.internal.node.worker.LeasedDelivery;
import io.raftqueue.spring.internal.support.Loggers;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Makes the values that one listener returns the results of their messages. Thread-safe. */
final class ListenerResults {
    private static final Logger LOG = Loggers.of(ListenerResults.class);
    private static final QueueSetting KEEP_OUTCOMES = QueueSetting.named("keepOutcomes");

    private final String listener;
    private final RaftQueue<?> queue;
    private final AtomicBoolean warned = new AtomicBoolean();

    ListenerResults(String listener, RaftQueue<?> queue) {
        this.listener = listener;
        this.queue = queue;
    }

    /** Throws if the value stands for a failure, or if the message would succeed without a result that its queue keeps. */
    void store(Delivery<?> delivery, @Nullable Object returned) throws Exception {
        Object result = isSettled(delivery) ? null : ReturnValues.unwrap(returned);
        if (result == null) {
            return;
        }
        if (ReturnValues.isDeferred(result.getClass())) { // the declared type may be Object
            delivery.reject(listener + " is invalid: "
                    + ReturnValues.refusalOf(result.getClass())); // a retry would repeat the work
            return;
        }
        try {
            delivery.setResult(result);
        } catch (CodecException | MessageTooLargeException e) {
            if (!discardsResults(e)) {
                throw e;
            }
            if (!warned.getAndSet(true)) {
                LOG.warn(
                        "{} has returned a {} that is too large or cannot be encoded: its messages will fail once queue {} keeps outcomes",
                        listener,
                        result.getClass().getName(),
                        queue.name(),
                        e.getCause());
            }
        }
    }

    /** Asks the cluster, because the local settings may be outdated. */
    private boolean discardsResults(RuntimeException failure) {
        try {
            return KEEP_OUTCOMES.defaultText().equals(queue.settings().get(KEEP_OUTCOMES.name()));
        } catch (RaftQueueException | UnsupportedOperationException e) {
            failure.addSuppressed(e);
            return false;
        }
    }

    /** A listener that has settled its message still has to return something. An ack that has failed does not count. */
    private static boolean isSettled(Delivery<?> delivery) {
        if (!(delivery instanceof LeasedDelivery<?> leased)) {
            return false;
        }
        LeasedDelivery.Attempt<?> attempt = leased.lastAttempt();
        return attempt == null
                ? leased.isSettled()
                : attempt.settlement().kind() != Settlement.Kind.ACK
                        || !attempt.done().isCompletedExceptionally();
    }
}
