package io.raftqueue.internal.node.fetch;

import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.RaftQueueException;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.internal.model.backend.BodyUnavailableException;
import io.raftqueue.internal.model.backend.HeaderSizes;
import io.raftqueue.internal.model.backend.QueueBackend;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A message that this node has taken or leased, in flight to a caller.
 *
 * @param body null if it could not be read
 * @param unreadable the read failure, if any
 * @param lease null if the message was taken
 * @param progress what an earlier delivery has stored, or null
 */
public record FetchedMessage(
        String queue,
        long queueUid,
        long id,
        @Nullable MessageBody body,
        @Nullable Throwable unreadable,
        @Nullable Lease lease,
        @Nullable MessageBody progress) {

    /**
     * The lease of a message.
     *
     * @param entry identifies the delivery; see {@link io.raftqueue.internal.model.command.DeliveryCommand.Delivery}
     * @param nanos the full lease duration
     * @param endsNanos the time until which the lease is guaranteed to last
     * @param firstDeliveredAtMillis 0 unless the lease {@linkplain FetchMode#recordsTime records it}
     * @param expirations see {@link Result.Leased#expirations}
     * @param runEnd see {@link Result.Leased#runEnd}
     */
    public record Lease(
            int deliveryCount,
            long entry,
            long nanos,
            long endsNanos,
            long firstDeliveredAtMillis,
            int expirations,
            long runEnd) {}

    /**
     * Messages with consecutive ids that a command took or leased.
     *
     * @param locations their ids and body locations
     */
    record Run(Result.Taken locations, @Nullable Lease lease, Result.@Nullable Checkpoint progress) {
        /**
         * Returns the runs of a result, or none if the command fetched nothing.
         *
         * @param submittedAt when the command was submitted
         */
        static List<Run> of(Result result, long submittedAt) {
            List<Run> runs = new ArrayList<>(1);
            for (Result part : result.parts()) {
                Run run = ofPart(part, submittedAt);
                if (run != null) {
                    runs.add(run);
                }
            }
            return runs;
        }

        private static @Nullable Run ofPart(Result result, long submittedAt) {
            if (result instanceof Result.Taken taken && taken.count() > 0) {
                return new Run(taken, null, null);
            }
            if (result instanceof Result.Leased leased && leased.count() > 0) {
                long nanos = TimeUnit.MILLISECONDS.toNanos(leased.leaseMillis());
                return new Run(
                        new Result.Taken(
                                leased.queueUid(),
                                leased.firstId(),
                                leased.count(),
                                leased.bodyQueue(),
                                leased.firstBody()),
                        new Lease(
                                leased.deliveryCount(),
                                leased.entry(),
                                nanos,
                                submittedAt + nanos,
                                leased.firstDeliveredAtMillis(),
                                leased.expirations(),
                                leased.runEnd()),
                        leased.progress());
            }
            return null;
        }

        private void releaseBodies(QueueBackend backend) {
            backend.releaseBodies(locations);
            if (progress != null) {
                backend.releaseBodies(new Result.Taken(
                        locations.queueUid(), locations.firstId(), 1, progress.bodyQueue(), progress.body()));
            }
        }

        static int count(List<Run> runs) {
            int count = 0;
            for (Run run : runs) {
                count += run.locations.count();
            }
            return count;
        }
    }

    /**
     * Reads the messages. Must be called promptly, because the log retains removed messages only briefly.
     *
     * @param blocking whether to read from disk; if false, the list is empty unless all bodies are cached
     * @param excess receives the leased messages that a member does not read, because they exceed the limit in bytes, or
     *     from the first whose body awaits a repair
     */
    static List<FetchedMessage> read(
            String queue, List<Run> runs, QueueBackend backend, boolean blocking, List<FetchedMessage> excess) {
        var messages = new ArrayList<FetchedMessage>(Run.count(runs));
        var tally = new HeaderSizes.Tally();
        boolean awaitsRepair = false;
        for (Run run : runs) {
            Result.Taken taken = run.locations();
            boolean releasable = blocking && run.lease() != null;
            for (int i = 0; i < taken.count(); i++) {
                boolean wanted = !releasable || !(awaitsRepair || (tally.isFull() && !backend.prefetchesBodies()));
                FetchedMessage message = wanted ? readOne(queue, run, i, backend, blocking) : null;
                awaitsRepair |= releasable && message != null && message.awaitsRepair();
                if (message == null || (releasable && awaitsRepair)) {
                    excess.add(new FetchedMessage(
                            queue, taken.queueUid(), taken.firstId() + i, null, null, run.lease(), null));
                    continue;
                }
                MessageBody body = message.body();
                if (body != null) {
                    tally.add(body);
                } else if (!blocking) {
                    return List.of();
                }
                messages.add(message);
            }
        }
        backend.headerSizes().onFetched(queue, tally);
        runs.forEach(run -> run.releaseBodies(backend));
        return messages;
    }

    private boolean awaitsRepair() {
        return unreadable != null && BodyUnavailableException.caused(unreadable);
    }

    private static FetchedMessage readOne(String queue, Run run, int position, QueueBackend backend, boolean blocking) {
        Result.Taken taken = run.locations();
        long at = taken.firstBody() + position;
        MessageBody body = null;
        MessageBody progress = null;
        Throwable unreadable = null;
        try {
            Result.Checkpoint checkpoint = run.progress();
            progress = checkpoint == null ? null : readAt(checkpoint.bodyQueue(), checkpoint.body(), backend, blocking);
            // Without its progress, a job would silently start over.
            body = checkpoint != null && progress == null ? null : readAt(taken.bodyQueue(), at, backend, blocking);
        } catch (RuntimeException | Error e) { // such as OutOfMemoryError; later messages must not be stuck
            unreadable = e;
        }
        return new FetchedMessage(
                queue, taken.queueUid(), taken.firstId() + position, body, unreadable, run.lease(), progress);
    }

    private static @Nullable MessageBody readAt(long bodyQueue, long body, QueueBackend backend, boolean blocking) {
        return blocking ? backend.body(bodyQueue, body) : backend.cachedBody(bodyQueue, body);
    }

    /** Returns the approximate memory use of the payload, the headers and the progress, in bytes. */
    public int size() {
        return body == null ? 0 : body.size() + (int) HeaderSizes.of(body) + (progress == null ? 0 : progress.size());
    }

    /** Whether a few hundred such messages could fill a small heap. */
    boolean isLarge() {
        return body != null && body.size() >= FetchedBytes.LARGE_BYTES;
    }

    static long size(List<FetchedMessage> messages) {
        long size = 0;
        for (FetchedMessage message : messages) {
            size += message.size();
        }
        return size;
    }

    /** Returns the message in the form that codecs decode. */
    public EncodedMessage encoded() {
        return encoded(id, readBody());
    }

    /** Returns the body, or throws if it could not be read. */
    public MessageBody readBody() {
        if (body == null) {
            Throwable failure = Objects.requireNonNull(unreadable);
            // Our own exceptions advise a retry of the read, but repeating this call would fetch the next message.
            Throwable reason = failure instanceof RaftQueueException ? failure.getCause() : failure;
            throw new OutcomeUnknownException(
                    "message " + id + " was " + (lease == null ? "removed from" : "leased from") + " queue " + queue
                            + ", and cannot be read any more" + (reason == null ? "" : ": " + reason.getMessage()),
                    failure);
        }
        return body;
    }

    public static EncodedMessage encoded(long id, MessageBody body) {
        return new EncodedMessage(
                id,
                body.payload(),
                body.contentType(),
                body.headers(),
                Instant.ofEpochMilli(body.sentAtMillis()),
                body.key());
    }
}
