package io.raftqueue.internal.http.routes;

import io.raftqueue.ClosedException;
import io.raftqueue.Message;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftQueue;
import io.raftqueue.TakenMessages;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.json.MessageJson;
import io.raftqueue.internal.http.server.Call;
import io.raftqueue.internal.http.server.ResponseMemory;
import io.raftqueue.internal.model.spi.InternalNode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Takes or leases the messages for one request. If the client disconnects or does not receive the complete response,
 * the messages are returned to their original positions. A client that only half-closed the connection may still be
 * reading: once any removal in flight has completed and its messages are returned, it is told that nothing was removed.
 *
 * <p>On server shutdown only the wait is ended, by closing the waiting handle. A removal in flight completes; otherwise
 * the queue is polled once more without waiting.
 *
 * @param <B> the type that holds the messages
 */
final class Receiver<B> {
    /** Takes or leases messages, and waits up to {@code wait} for the first. */
    interface Fetcher<B> {
        CompletableFuture<B> fetch(RaftQueue<EncodedMessage> queue, int max, Duration wait);
    }

    /** Returns unwanted messages to the queue; completes when others can receive them. */
    interface Returner<B> {
        CompletableFuture<?> returnMessages(B messages);
    }

    /** Short, so that the server shuts down quickly even without a leader. */
    static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(2);

    private final ResponseMemory memory;
    private final int max;
    private final Supplier<@Nullable QueueStats> stats;
    private final Fetcher<B> fetcher;
    private final Returner<B> returner;
    private final RaftQueue<EncodedMessage> queue;
    private final Duration shutdownTimeout;

    /** A handle for this request alone, so that closing it ends only this wait. */
    private final RaftQueue<EncodedMessage> waiting;

    private volatile boolean closing;

    /** Why the messages are no longer wanted: the client disconnected, or its permission was revoked. */
    private volatile Problem.@Nullable Rejection abortReason;

    private volatile boolean abandoned;
    private volatile @Nullable CompletableFuture<?> current;

    /**
     * Creates a receiver for up to {@code max} messages.
     *
     * @param wait how long the request will wait for the first message
     */
    Receiver(
            Call call,
            InternalNode node,
            String name,
            int max,
            Duration timeout,
            Duration wait,
            Fetcher<B> fetcher,
            Returner<B> returner) {
        if (!wait.isZero()) {
            call.markLongPoll(name);
        }
        this.memory = call.responseMemory();
        this.max = max;
        this.stats = () -> node.queueStats(name);
        this.fetcher = fetcher;
        this.returner = returner;
        queue = node.queue(name, PayloadCodec.raw()).withTimeout(timeout);
        shutdownTimeout = timeout.compareTo(SHUTDOWN_TIMEOUT) < 0 ? timeout : SHUTDOWN_TIMEOUT;
        waiting = node.queue(name, PayloadCodec.raw()).withTimeout(timeout);
        call.onDisconnect(!wait.isZero(), () -> abort(disconnectedRejection()));
        call.onAbandon(this::cancel);
        call.onShutdown(this::stopWaiting);
        call.onRevoke(this::abort);
    }

    /** The queue's bytes include those of its leased and delayed messages. */
    private void reserveMemory() {
        QueueStats queue = stats.get();
        if (queue == null || queue.depth() == 0) {
            memory.expect(0);
        } else {
            long averageBytes = queue.bytes() / (queue.depth() + queue.leased() + queue.delayed());
            memory.expectMessages(averageBytes, (int) Math.min(max, queue.depth()));
        }
    }

    /**
     * Receives messages, waiting up to {@code wait} for the first. Reserves memory for the response first, and rejects
     * the request if there is none, which is much cheaper than returning messages.
     */
    CompletableFuture<B> take(Duration wait) {
        reserveMemory();
        if (wait.isZero()) {
            return cancellable(fetcher.fetch(queue, max, wait)).thenCompose(this::deliverOrReturn);
        }
        memory.release(); // hold no memory during a long poll
        return cancellable(fetcher.fetch(waiting, max, wait))
                .exceptionallyCompose(failure -> {
                    Problem.Rejection reason = abortReason;
                    return closing && reason == null && isClosed(failure)
                            ? cancellable(fetcher.fetch(queue.withTimeout(shutdownTimeout), max, Duration.ZERO))
                            : CompletableFuture.failedFuture(reason != null && isClosed(failure) ? reason : failure);
                })
                .thenCompose(this::deliverOrReturn);
    }

    /**
     * Builds the response. The messages are returned to the queue if that fails, or if the client does not receive all
     * of it.
     */
    static Response respond(
            Call call, TakenMessages<EncodedMessage> taken, Function<List<EncodedMessage>, Response> builder) {
        return respond(call, taken.messages().stream().map(Message::payload).toList(), taken::putBack, builder);
    }

    /** Builds the response for messages that {@code giveBack} returns to the queue. */
    static Response respond(
            Call call,
            List<EncodedMessage> messages,
            Supplier<CompletableFuture<?>> giveBack,
            Function<List<EncodedMessage>, Response> builder) {
        try {
            call.responseMemory().take(MessageJson.bytes(messages));
            return builder.apply(messages).onUndelivered(() -> {
                var unused = giveBack.get();
            });
        } catch (RuntimeException | Error e) {
            var unused = giveBack.get();
            throw e;
        }
    }

    /** Passes the messages on, or returns them to the queue if they are no longer wanted. */
    private CompletableFuture<B> deliverOrReturn(B messages) {
        Problem.Rejection reason = abortReason;
        return reason != null
                ? returner.returnMessages(messages).thenCompose(returned -> CompletableFuture.failedFuture(reason))
                : CompletableFuture.completedFuture(messages);
    }

    private static Problem.Rejection disconnectedRejection() {
        return Problem.CLIENT_DISCONNECTED.reject(
                "nothing was removed: the client closed its side of the connection before the response; keep it "
                        + "open until the response arrives");
    }

    private static boolean isClosed(Throwable failure) {
        return failure instanceof ClosedException
                || (failure instanceof CompletionException && failure.getCause() instanceof ClosedException);
    }

    private <V extends @Nullable Object> CompletableFuture<V> cancellable(CompletableFuture<V> future) {
        current = future;
        if (abandoned) {
            future.cancel(false);
        }
        return future;
    }

    /** Ends the wait. A removal in flight completes, because only its result shows whether anything was removed. */
    private void abort(Problem.Rejection reason) {
        abortReason = reason;
        waiting.close();
    }

    /** Called after the client has got a response: messages that arrive later are returned to the queue. */
    private void cancel() {
        abandoned = true;
        CompletableFuture<?> pending = current;
        if (pending != null) {
            pending.cancel(false);
        }
    }

    private void stopWaiting() {
        closing = true;
        waiting.close();
    }
}
