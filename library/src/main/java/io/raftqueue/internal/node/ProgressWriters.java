package io.raftqueue.internal.node;

import io.raftqueue.ClosedException;
import io.raftqueue.internal.base.text.Causes;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.model.backend.LimitedWarnings;
import io.raftqueue.internal.model.backend.QueueBackend;
import io.raftqueue.internal.model.backend.UpgradeRequired;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.Feature;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.StoreProgress;
import io.raftqueue.internal.model.spi.JobReceipts;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The deliveries of one node or client whose latest progress may not be stored yet. Thread-safe. */
final class ProgressWriters {

    private static final Logger LOG = LoggerFactory.getLogger(ProgressWriters.class);

    private record Key(String queue, DeliveryCommand.Delivery delivery) {}

    private final Map<Key, ProgressWriter> active = new ConcurrentHashMap<>();
    private final LimitedWarnings failures = new LimitedWarnings(1, LOG::warn);

    ProgressWriter create(ReplicatedQueue<?> queue, LeasedMessage<?> message) {
        return new Job(queue, message).writer;
    }

    /** Submits the latest progress of these deliveries ahead of this thread's next command. */
    void flush(String queue, List<DeliveryCommand.Delivery> deliveries) {
        for (int i = 0; i < deliveries.size() && !active.isEmpty(); i++) {
            ProgressWriter writer = active.get(new Key(queue, deliveries.get(i)));
            if (writer != null) {
                writer.flush();
            }
        }
    }

    void flushAll() {
        active.values().forEach(ProgressWriter::flush);
    }

    private final class Job implements ProgressWriter.Target {
        private final ReplicatedQueue<?> queue;
        private final LeasedMessage<?> message;
        private final ProgressWriter writer;

        Job(ReplicatedQueue<?> queue, LeasedMessage<?> message) {
            this.queue = queue;
            this.message = message;
            this.writer = new ProgressWriter(this, queue.node.threads.timer);
        }

        @Override
        public boolean isOpen() {
            return !message.hasEnded() && !message.isCancelled();
        }

        /** Bypasses the handle, because a handler's ack need not wait for its progress. */
        @Override
        public CompletableFuture<?> write(MessageBody value) {
            return submit(value).handle((result, failure) -> {
                if (failure == null) {
                    onResult(result);
                } else if (isWorthRetrying(Causes.unwrap(failure))) {
                    throw new CompletionException(failure);
                }
                return true;
            });
        }

        /** Fails at once while a member cannot store progress: a command that waited for its upgrade would hold up the acks. */
        private CompletableFuture<Result> submit(MessageBody value) {
            QueueBackend backend = queue.node.backend;
            if (!backend.assumesSupport(Feature.LONG_JOBS)) {
                return CompletableFuture.failedFuture(
                        UpgradeRequired.of(CommandCodec.HAS_PROGRESS, queue.node.toString()));
            }
            var command = new StoreProgress(queue.name(), message.queueUid(), message.deliveryId(), value);
            return backend.submit(command, queue.deadline());
        }

        private void onResult(Result result) {
            JobReceipts.Status status = LongJobs.status(result);
            if (status == JobReceipts.Status.CANCELLED) {
                message.onCancelled();
            } else if (status == JobReceipts.Status.STALE) {
                message.onStale();
            }
        }

        /** Logs the failure. Retries end with the lease, in case the application has dropped the delivery. */
        private boolean isWorthRetrying(Throwable cause) {
            Clock clock = queue.node.clock;
            failures.add(
                    "the progress of " + message + " may not be stored: " + Causes.oneLine(cause), clock.nanoTime());
            return !(cause instanceof ClosedException) && message.leaseDeadline() - clock.leaseNanoTime() > 0;
        }

        @Override
        public void setActive(boolean isActive) {
            var key = new Key(queue.name(), message.deliveryId());
            if (isActive) {
                active.put(key, writer);
            } else {
                active.remove(key, writer);
            }
        }
    }
}
