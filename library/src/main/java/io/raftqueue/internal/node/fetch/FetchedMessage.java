package io.raftqueue.internal.node.fetch;

import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.internal.queue.MessageBody;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.replica.QueueBackend;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A message that this node removed from its queue or leased, on its way to a caller.
 *
 * @param body null if it could not be read
 * @param unreadable why it could not
 * @param lease null if it was removed
 */
public record FetchedMessage(
        String queue,
        long queueUid,
        long id,
        @Nullable MessageBody body,
        @Nullable Throwable unreadable,
        @Nullable Lease lease) {

    /**
     * The lease of a message.
     *
     * @param entry of the delivery, see {@link io.raftqueue.internal.queue.DeliveryCommand.Delivery}
     * @param nanos how long it lasts in all
     * @param endsNanos the {@link System#nanoTime()} until which it surely lasts
     */
    public record Lease(int deliveryCount, long entry, long nanos, long endsNanos) {}

    /**
     * The messages that one command took or leased.
     *
     * @param places their ids, and where their bodies are
     */
    record Run(Result.Taken places, @Nullable Lease lease) {
        /**
         * Null when the command brought nothing.
         *
         * @param asked when it was submitted
         */
        static @Nullable Run of(@Nullable Result result, long asked) {
            if (result instanceof Result.Taken taken && taken.count() > 0) {
                return new Run(taken, null);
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
                        new Lease(leased.deliveryCount(), leased.entry(), nanos, asked + nanos));
            }
            return null;
        }

        int count() {
            return places.count();
        }
    }

    /**
     * Reads the messages. Call this at once, because the log does not keep removed ones for long.
     *
     * @param waits whether to wait for the disk; if not, the list is empty unless all can be read without it
     */
    static List<FetchedMessage> read(String queue, Run run, QueueBackend backend, boolean waits) {
        Result.Taken taken = run.places();
        var messages = new ArrayList<FetchedMessage>(taken.count());
        for (int i = 0; i < taken.count(); i++) {
            long at = taken.firstBody() + i;
            MessageBody body = null;
            Throwable unreadable = null;
            try {
                body = waits ? backend.body(taken.bodyQueue(), at) : backend.bodyAtHand(taken.bodyQueue(), at);
            } catch (RuntimeException | Error e) { // as without memory: those behind it must not wait for ever
                unreadable = e;
            }
            if (body == null && !waits) {
                return List.of();
            }
            messages.add(
                    new FetchedMessage(queue, taken.queueUid(), taken.firstId() + i, body, unreadable, run.lease()));
        }
        backend.wereRead(taken);
        return messages;
    }

    /** About how many bytes of memory it uses. */
    public int size() {
        return body == null ? 0 : body.payload().length;
    }

    static long size(List<FetchedMessage> messages) {
        long size = 0;
        for (FetchedMessage message : messages) {
            size += message.size();
        }
        return size;
    }

    /** For a codec. */
    public EncodedMessage encoded() {
        if (body == null) {
            throw new OutcomeUnknownException(
                    "message " + id + " was " + (lease == null ? "removed from" : "leased from") + " queue " + queue
                            + ", and cannot be read any more: "
                            + Objects.requireNonNull(unreadable).getMessage(),
                    unreadable);
        }
        return encoded(id, body);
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
