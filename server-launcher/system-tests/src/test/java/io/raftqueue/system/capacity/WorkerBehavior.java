package io.raftqueue.system.capacity;

import io.raftqueue.Delivery;
import io.raftqueue.RaftQueue;
import io.raftqueue.Settlement;
import io.raftqueue.codec.PayloadCodec;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * What a worker does with the messages that it has leased. The value in a shape is a weight. Without any, workers take
 * their messages instead.
 */
enum WorkerBehavior implements Dimension {
    ACKS {
        @Override
        CompletableFuture<?> handle(Job job) {
            return job.settle(Settlement.ack()).thenRun(job::finished);
        }
    },
    STORES_RESULTS {
        @Override
        CompletableFuture<?> handle(Job job) {
            byte[] result = job.delivery().payload();
            job.ledger().addSideBytes(result.length);
            return job.queue()
                    .ackAsync(job.delivery().receipt(), result, PayloadCodec.bytes(), none -> {})
                    .thenRun(job::finished);
        }
    },
    /** Sends the message to its queue again with the ack, which leaves an ack record. */
    FORWARDS {
        @Override
        CompletableFuture<?> handle(Job job) {
            return job.queue()
                    .ackAsync(
                            job.delivery().receipt(),
                            sends -> sends.send(job.queue(), job.delivery().payload()));
        }
    },
    FAILS {
        @Override
        CompletableFuture<?> handle(Job job) {
            return job.settle(Settlement.nack(Duration.ofHours(1), job.newError()));
        }
    },
    REJECTS {
        @Override
        CompletableFuture<?> handle(Job job) {
            return job.settle(Settlement.reject(job.newError()));
        }
    },
    /** Reports progress of 1 to 4,096 bytes, and then postpones the message, which keeps it. */
    REPORTS_PROGRESS {
        @Override
        CompletableFuture<?> handle(Job job) {
            byte[] progress = new byte[1 << (job.delivery().id() % 13)];
            job.ledger().addSideBytes(progress.length);
            return Parallel.call(() -> {
                job.delivery().progress(progress, PayloadCodec.bytes());
                job.delivery().release(Duration.ofHours(1));
            });
        }
    },
    /** Is cancelled by its ID while it runs, and ends when its lease expires. */
    IS_CANCELLED {
        @Override
        CompletableFuture<?> handle(Job job) {
            return Parallel.call(() -> job.queue().cancel(job.delivery().id())).thenRun(job::cancelled);
        }
    },
    HANGS {
        @Override
        CompletableFuture<?> handle(Job job) {
            return CompletableFuture.completedFuture(null);
        }
    };

    /** A message that is not reported as {@link Job#finished} must arrive in the drain. */
    abstract CompletableFuture<?> handle(Job job);

    /** One leased message. */
    record Job(RaftQueue<byte[]> queue, Delivery<byte[]> delivery, Ledger ledger) {
        CompletableFuture<?> settle(Settlement settlement) {
            return queue.settleAsync(List.of(delivery.receipt()), settlement);
        }

        String newError() {
            String error = "no customer " + delivery.id();
            ledger.addSideBytes(error.length());
            return error;
        }

        void cancelled() {
            ledger.cancelledWhileLeased(queue.name(), delivery.payload());
        }

        void finished() {
            ledger.arrived(queue.name(), delivery.payload());
        }
    }
}
