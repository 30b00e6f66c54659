package io.raftqueue.internal.model.spi;

import io.raftqueue.internal.model.command.Feature;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StartRedrive;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A node's queues for adapters of other protocols: stored messages instead of payloads, and operations that never create
 * a queue by themselves. Thread-safe and non-blocking.
 *
 * <p>Futures complete on the node's own threads, so their callbacks must not block. They fail with the exceptions of the
 * public API, with IllegalArgumentException for invalid input, and with {@link RefusedRequest} for a missing queue.
 */
public interface RawQueues {
    /** Whether all members support the feature. The commands behind these methods need {@link Feature#SQS}. */
    boolean supports(Feature feature);

    /** Returns this node's limit on a payload, which applies in addition to that of a queue. */
    int maxMessageBytes();

    /** Completes when everything acknowledged anywhere before this call shows in {@link #stats}. */
    CompletableFuture<Void> readBarrier();

    /** Returns the stats of a queue from local state, or null if it does not exist there. */
    @Nullable
    ReplicatedQueueStats stats(String queue);

    /** Returns the stats of all queues from local state, sorted by name. */
    List<ReplicatedQueueStats> allStats();

    /**
     * A change of settings and labels. What it does not name stays as it is.
     *
     * @param deadLetterQueue null to leave it unchanged, empty for none
     */
    record Change(
            Map<Setting, Long> settings,
            @Nullable String deadLetterQueue,
            Map<String, String> putLabels,
            Set<String> removeLabels) {}

    /** Creates a queue. Completes with false if it exists; nothing is changed then, and {@link #stats} is current. */
    CompletableFuture<Boolean> create(String queue, Change change);

    CompletableFuture<Void> update(String queue, Change change);

    /** Like {@link #update}, but a longer TTL also applies to the stored messages, from level 8 on. */
    CompletableFuture<Void> updateAndExtend(String queue, Change change);

    /** Completes with {@link Result.Redrives} or {@link Result.Refused}. */
    CompletableFuture<Result> startRedrive(StartRedrive start);

    /** Completes with the final progress of that redrive, or with none if it is unknown. */
    CompletableFuture<Result.Redrives> cancelRedrive(String queue, long id);

    CompletableFuture<Void> purge(String queue);

    CompletableFuture<Void> delete(String queue);

    /**
     * Sends messages atomically, and returns their ids. A known key returns its first id, whatever the content.
     *
     * @param retryId see {@link io.raftqueue.internal.model.command.SendingCommand.SendMode}; ignored if a message has a key
     */
    CompletableFuture<List<Long>> send(String queue, List<OutgoingMessage> messages, @Nullable String retryId);

    /**
     * A leased message.
     *
     * @param firstDeliveredAtMillis the wall clock time of its first delivery by {@link #receive}
     */
    record Received(long id, MessageBody body, int deliveryCount, long firstDeliveredAtMillis, String receipt) {}

    /**
     * Leases up to {@code max} messages, waiting up to {@code wait} for the first. Cancelling the future ends the wait
     * and releases them. A missing queue is an empty one.
     *
     * @param lease 1 s to 12 h; zero to make the messages ready again in the same step; null for the queue's setting
     * @param consumer the name that operators see as the holder, or null
     */
    CompletableFuture<List<Received>> receive(
            String queue, int max, Duration wait, @Nullable Duration lease, @Nullable String consumer);

    /** What happened for one receipt. */
    enum Settled {
        DONE,
        /** The message has been redelivered, dead-lettered or removed, or belongs to another queue. */
        STALE,
        /** Stale, and the message is still in the queue. Only an ack that accepts {@link Accept#ANY} tells the two apart. */
        KEPT,
        /** This cluster did not issue the receipt. */
        INVALID
    }

    /** Which receipts of a message are accepted. */
    enum Accept {
        LATEST,
        /** Only the latest, and for an ack only until its lease expires. Needs level 8. */
        UNEXPIRED,
        /** See {@link io.raftqueue.internal.model.command.DeliveryCommand.SettleAnyDelivery}. Before level 8, only the latest. */
        ANY
    }

    CompletableFuture<List<Settled>> ack(String queue, List<String> receipts, Accept accept);

    /** Returns messages that reached no consumer. Their deliveries do not count. */
    CompletableFuture<List<Settled>> release(String queue, List<String> receipts);

    /** Makes leases end after this time, 0 to 12 h, even if that is earlier than before. The receipts stay valid. */
    CompletableFuture<List<Settled>> setLease(String queue, List<String> receipts, Duration fromNow, Accept accept);
}
