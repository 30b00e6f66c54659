package io.raftqueue.internal.http.sqs;

import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.spi.RawQueues.Accept;
import io.raftqueue.internal.model.spi.RawQueues.Settled;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The actions that take receipt handles: deleting messages and changing their visibility.
 *
 * <p>Requeueing dead letters in a standard queue invalidates the earlier handles, and a message that another interface sent in
 * a group accepts only the latest. A delete with an invalidated handle gets an error.
 */
final class ReceiptActions {
    private record Visibility(String receipt, Duration timeout) {
        static Visibility of(Struct entry) {
            String receipt = receiptOf(entry);
            int seconds = entry.number(Field.VISIBILITY_TIMEOUT, 0, QueueAttribute.MAX_VISIBILITY_SECONDS, -1);
            if (seconds < 0) {
                throw Struct.missing(Field.VISIBILITY_TIMEOUT);
            }
            return new Visibility(receipt, Duration.ofSeconds(seconds));
        }
    }

    private ReceiptActions() {}

    static CompletableFuture<Response> delete(SqsRequest request) {
        String name = request.queue();
        String receipt = receiptOf(request.parameters());
        return request.withQueue(
                name,
                queue -> request.respond(
                        request.queues().ack(name, List.of(receipt), accepted(queue)),
                        results -> emptyResult(deleteError(queue, receipt, results.get(0)))));
    }

    static CompletableFuture<Response> deleteBatch(SqsRequest request) {
        return request.withQueue(request.queue(), queue -> {
            var batch = new Batch(request.parameters());
            List<Batch.Entry<String>> valid = batch.parse(ReceiptActions::receiptOf);
            List<String> receipts = valid.stream().map(Batch.Entry::value).toList();
            CompletableFuture<List<Settled>> acked = receipts.isEmpty()
                    ? CompletableFuture.completedFuture(List.of())
                    : request.queues().ack(queue.name(), receipts, accepted(queue));
            return request.respond(acked, results -> {
                for (int i = 0; i < valid.size(); i++) {
                    report(batch, valid.get(i).id(), deleteError(queue, receipts.get(i), results.get(i)));
                }
                return batch.result();
            });
        });
    }

    static CompletableFuture<Response> changeVisibility(SqsRequest request) {
        String name = request.queue();
        Visibility change = Visibility.of(request.parameters());
        return request.withQueue(
                name,
                queue -> request.respond(
                        request.queues().setLease(name, List.of(change.receipt()), change.timeout(), accepted(queue)),
                        results -> emptyResult(visibilityError(change.receipt(), results.get(0)))));
    }

    /** Takes one command for each distinct timeout, which is usually one. */
    static CompletableFuture<Response> changeVisibilityBatch(SqsRequest request) {
        return request.withQueue(request.queue(), queue -> {
            var batch = new Batch(request.parameters());
            Map<Duration, List<Batch.Entry<Visibility>>> byTimeout = new LinkedHashMap<>();
            for (Batch.Entry<Visibility> entry : batch.parse(Visibility::of)) {
                byTimeout
                        .computeIfAbsent(entry.value().timeout(), unused -> new ArrayList<>())
                        .add(entry);
            }
            CompletableFuture<Batch> all = CompletableFuture.completedFuture(batch);
            for (var group : byTimeout.entrySet()) {
                List<Batch.Entry<Visibility>> entries = group.getValue();
                List<String> receipts =
                        entries.stream().map(entry -> entry.value().receipt()).toList();
                all = all.thenCombine(
                        request.queues().setLease(queue.name(), receipts, group.getKey(), accepted(queue)),
                        (same, results) -> {
                            for (int i = 0; i < entries.size(); i++) {
                                report(same, entries.get(i).id(), visibilityError(receipts.get(i), results.get(i)));
                            }
                            return same;
                        });
            }
            return request.respond(all, Batch::result);
        });
    }

    private static String receiptOf(Struct entry) {
        return entry.required(Field.RECEIPT_HANDLE);
    }

    /** If only the latest handle counted, a handler that outlasts the visibility timeout would run again without end. */
    private static Accept accepted(ReplicatedQueueStats queue) {
        if (!QueueAttribute.isFifo(queue)) {
            return Accept.ANY;
        }
        // The consumers of a queue from 0.3.0 may rely on late deletes until it is switched.
        return queue.settings().get(Setting.PIPELINED_RECEIVES) == 1 ? Accept.UNEXPIRED : Accept.LATEST;
    }

    /** In a standard queue, any receipt of a message that has left it succeeds. Repeating a delete always does. */
    private static @Nullable SqsException deleteError(ReplicatedQueueStats queue, String receipt, Settled result) {
        return result == Settled.KEPT || (result == Settled.STALE && QueueAttribute.isFifo(queue))
                ? Struct.invalid(Field.RECEIPT_HANDLE, receipt, "The receipt handle has expired.")
                : handleError(receipt, result);
    }

    private static @Nullable SqsException visibilityError(String receipt, Settled result) {
        return result == Settled.STALE
                ? Struct.invalid(
                        Field.RECEIPT_HANDLE,
                        receipt,
                        "Message does not exist or is not available for visibility timeout change.")
                : handleError(receipt, result);
    }

    private static @Nullable SqsException handleError(String receipt, Settled result) {
        return result == Settled.INVALID
                ? SqsError.RECEIPT_HANDLE_IS_INVALID.exception(
                        "The input receipt handle \"" + Text.excerpt(receipt) + "\" is not a valid receipt handle.")
                : null;
    }

    private static Struct emptyResult(@Nullable SqsException error) {
        if (error != null) {
            throw error;
        }
        return new Struct();
    }

    private static void report(Batch batch, String id, @Nullable SqsException error) {
        if (error == null) {
            batch.succeed(id, new Struct());
        } else {
            batch.fail(id, error);
        }
    }
}
