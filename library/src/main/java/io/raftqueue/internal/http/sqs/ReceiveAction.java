package io.raftqueue.internal.http.sqs;

import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.server.Call;
import io.raftqueue.internal.http.server.GiveBack;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.spi.RawQueues.Received;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One {@code ReceiveMessage}. A long poll holds no thread. If the client disconnects or does not get the whole response,
 * its messages are released and their delivery does not count. Confined to the I/O thread.
 */
final class ReceiveAction {
    private static final int MAX_MESSAGES = 10;

    /** About a second of {@link Call#runLater}. A full dead-letter queue must not hold up the response. */
    private static final int MAX_MOVE_CHECKS = 5;

    private final SqsRequest request;
    private final Call call;
    private final String queue;
    private @Nullable CompletableFuture<List<Received>> fetch;

    /** Why the messages are no longer wanted: the client disconnected, or its permission was revoked. */
    private Problem.@Nullable Rejection abortReason;

    private boolean shuttingDown;

    private ReceiveAction(SqsRequest request) {
        this.request = request;
        this.call = request.call();
        this.queue = request.queue();
    }

    static CompletableFuture<Response> receive(SqsRequest request) {
        return new ReceiveAction(request).start();
    }

    private CompletableFuture<Response> start() {
        Struct parameters = request.parameters();
        int max = parameters.number(Field.MAX_NUMBER_OF_MESSAGES, 1, MAX_MESSAGES, 1);
        int wait = parameters.number(Field.WAIT_TIME_SECONDS, 0, QueueAttribute.MAX_WAIT_SECONDS, -1);
        int visibility = parameters.number(Field.VISIBILITY_TIMEOUT, 0, QueueAttribute.MAX_VISIBILITY_SECONDS, -1);
        ReplicatedQueueStats known = request.queues().stats(queue);
        call.onDisconnect(
                wait != 0 && known != null && known.available(true) == 0,
                () -> abort(Problem.CLIENT_DISCONNECTED.reject(
                        "nothing was received: the client closed its side of the connection before the response")));
        call.onRevoke(this::abort);
        call.onAbandon(() -> abort(Problem.OUTCOME_UNKNOWN.reject("the request was abandoned")));
        call.onShutdown(() -> {
            shuttingDown = true;
            cancel();
        });
        return request.withQueue(queue, stats -> {
            Duration lease = visibility >= 0
                    ? Duration.ofSeconds(visibility)
                    : QueueAttribute.hasZeroVisibility(stats) ? Duration.ZERO : null;
            return fetch(stats, max, Duration.ofSeconds(wait >= 0 ? wait : QueueAttribute.waitSeconds(stats)), lease);
        });
    }

    private CompletableFuture<Response> fetch(
            ReplicatedQueueStats stats, int max, Duration wait, @Nullable Duration lease) {
        if (!wait.isZero()) {
            call.markLongPoll(queue);
        }
        call.setTimeout(SqsExchange.TIMEOUT.plus(wait));
        // Rejecting the request now for lack of memory is much cheaper than giving messages back.
        long expected = Math.min(max, stats.available(true));
        call.responseMemory().expectMessages(expected == 0 ? 0 : stats.bytes() / stats.totalMessages(), (int) expected);
        CompletableFuture<List<Received>> started = request.queues().receive(queue, max, wait, lease, null);
        fetch = started;
        if (shuttingDown || abortReason != null) {
            cancel();
        }
        return started.handleAsync(
                        (messages, failure) -> {
                            if (failure != null && !started.isCancelled()) {
                                throw new CompletionException(failure);
                            }
                            return failure == null ? messages : List.<Received>of();
                        },
                        call::execute)
                .thenCompose(messages -> messages.isEmpty() && wait.isZero()
                        ? deadLettersMoved(stats, MAX_MOVE_CHECKS).thenApply(moved -> respond(messages, stats))
                        : CompletableFuture.completedFuture(respond(messages, stats)));
    }

    /**
     * Waits for the leader to move what was dead-lettered during this receive. In SQS the receive itself moves it, so programs
     * look into the dead-letter queue right afterwards.
     */
    private CompletableFuture<Void> deadLettersMoved(ReplicatedQueueStats before, int checksLeft) {
        ReplicatedQueueStats now = request.latest(before);
        boolean moving = now.settings().deadLetterQueue() != null
                && now.deliveries().dead() > before.deliveries().dead();
        if (!moving || checksLeft == 0 || shuttingDown) {
            return CompletableFuture.completedFuture(null);
        }
        var later = new CompletableFuture<Void>();
        call.runLater(() -> later.complete(null));
        return later.thenCompose(unused -> deadLettersMoved(before, checksLeft - 1));
    }

    private Response respond(List<Received> messages, ReplicatedQueueStats stats) {
        List<String> receipts = messages.stream().map(Received::receipt).toList();
        try {
            if (abortReason != null) {
                throw abortReason;
            } else if (messages.isEmpty()) {
                var unused = request.known(queue); // it may have been deleted in the meantime
                return request.response(new Struct());
            }
            call.responseMemory()
                    .take(messages.stream()
                            .mapToLong(message ->
                                    message.body().size() + message.body().metadataLength())
                            .sum());
            var decoder =
                    new MessageDecoder(request.latest(stats), () -> Identifiers.region(call), request.parameters());
            Response response = request.response(new Struct()
                    .with(
                            Field.MESSAGES,
                            newGroupsFirst(messages).map(decoder::decode).toList()));
            fetch = null; // so that a slow client holds only the response
            call.responseMemory().shrinkTo(response.length());
            return response.onUndelivered(() -> giveBack(receipts));
        } catch (RuntimeException | Error e) {
            giveBack(receipts);
            throw e;
        }
    }

    /** As in SQS. A consumer that stops at its first failure then still serves the healthy groups. */
    private static Stream<Received> newGroupsFirst(List<Received> messages) {
        Set<String> repeated = new HashSet<>();
        for (Received message : messages) {
            if (message.deliveryCount() > 1) {
                repeated.add(groupOf(message));
            }
        }
        return messages.stream().sorted(Comparator.comparing(message -> repeated.contains(groupOf(message))));
    }

    private static String groupOf(Received message) {
        return Objects.requireNonNullElse(message.body().group(), "");
    }

    private void giveBack(List<String> receipts) {
        if (!receipts.isEmpty()) {
            var unused = GiveBack.retrying(call, () -> request.queues().release(queue, receipts));
        }
    }

    private void abort(Problem.Rejection reason) {
        abortReason = reason;
        cancel();
    }

    /** Ends the wait. The node gives back the messages of a lease that is in flight. */
    private void cancel() {
        if (fetch != null) {
            fetch.cancel(false);
        }
    }
}
