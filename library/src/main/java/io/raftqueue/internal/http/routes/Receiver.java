package io.raftqueue.internal.http.routes;

import io.raftqueue.ClosedException;
import io.raftqueue.Message;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.TakenMessages;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.json.MessageJson;
import io.raftqueue.internal.http.server.Call;
import io.raftqueue.internal.http.server.ResponseMemory;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.LongSupplier;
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
    interface Asking<B> {
        CompletableFuture<B> ask(RaftQueue<EncodedMessage> queue, int max, Duration wait);
    }

    /** Returns unwanted messages to the queue; completes when others can receive them. */
    interface GivingBack<B> {
        CompletableFuture<?> giveBack(B messages);
    }

    /** Short, so that the server shuts down quickly even without a leader. */
    private static final Duration LAST_TIMEOUT = Duration.ofSeconds(2);

    /** Messages are retained alongside the response, because they may have to be returned. */
    private static final int COPIES = 2;

    private final ResponseMemory memory;
    private final int max;
    private final LongSupplier likelyBytes;
    private final Asking<B> asking;
    private final GivingBack<B> givingBack;
    private final RaftQueue<EncodedMessage> queue;
    private final RaftQueue<EncodedMessage> lastAsked;

    /** A handle for this request alone, so that closing it ends only this wait. */
    private final RaftQueue<EncodedMessage> waiting;

    private volatile boolean closing;

    /** Why the messages are no longer wanted: the client disconnected, or its permission was revoked. */
    private volatile Problem.@Nullable Refusal gone;

    private volatile boolean givenUp;
    private volatile @Nullable CompletableFuture<?> current;

    /**
     * Creates a receiver for up to {@code max} messages.
     *
     * @param wait how long the request will wait for the first message
     */
    Receiver(
            Call call,
            RaftNode node,
            String name,
            int max,
            Duration timeout,
            Duration wait,
            Asking<B> asking,
            GivingBack<B> givingBack) {
        if (!wait.isZero()) {
            call.waits();
        }
        this.memory = call.responseMemory();
        this.max = max;
        this.likelyBytes = () -> likelyBytes(node.queueStats(name), max);
        this.asking = asking;
        this.givingBack = givingBack;
        queue = node.queue(name, PayloadCodec.raw()).withTimeout(timeout);
        lastAsked = queue.withTimeout(timeout.compareTo(LAST_TIMEOUT) < 0 ? timeout : LAST_TIMEOUT);
        waiting = node.queue(name, PayloadCodec.raw()).withTimeout(timeout);
        call.whenHungUp(!wait.isZero(), () -> unwanted(hungUpRefusal()));
        call.whenGivenUp(this::cancel);
        call.whenClosing(this::stopWaiting);
        call.whenRefused(this::unwanted);
    }

    private static long likelyBytes(@Nullable QueueStats queue, int max) {
        if (queue == null || queue.depth() == 0) {
            return 0;
        }
        long one = queue.bytes() / queue.depth();
        return Math.max(one, Math.min(one * max, QueueRoutes.ANSWER_BYTES));
    }

    /**
     * Receives messages, waiting up to {@code wait} for the first. Reserves memory for the response first, and rejects
     * the request if there is none, which is much cheaper than returning messages.
     */
    CompletableFuture<B> take(Duration wait) {
        memory.expect(COPIES * likelyBytes.getAsLong());
        if (wait.isZero()) {
            return cancellable(asking.ask(queue, max, wait)).thenCompose(this::wanted);
        }
        memory.release(); // hold no memory during a long poll
        return cancellable(asking.ask(waiting, max, wait))
                .exceptionallyCompose(failure -> {
                    Problem.Refusal why = gone;
                    return closing && why == null && isClosed(failure)
                            ? cancellable(asking.ask(lastAsked, max, Duration.ZERO))
                            : CompletableFuture.failedFuture(why != null && isClosed(failure) ? why : failure);
                })
                .thenCompose(this::wanted);
    }

    /**
     * Builds the response. The messages are returned to the queue if that fails, or if the client does not receive all
     * of it.
     */
    static Response answer(
            Call call, TakenMessages<EncodedMessage> taken, Function<List<EncodedMessage>, Response> made) {
        return answer(call, taken.messages().stream().map(Message::payload).toList(), taken::putBack, made);
    }

    /** Builds the response for messages that {@code giveBack} returns to the queue. */
    static Response answer(
            Call call,
            List<EncodedMessage> messages,
            Supplier<CompletableFuture<?>> giveBack,
            Function<List<EncodedMessage>, Response> made) {
        try {
            call.responseMemory().take(MessageJson.bytes(messages));
            return made.apply(messages).orElse(() -> {
                var unused = giveBack.get();
            });
        } catch (RuntimeException | Error e) {
            var unused = giveBack.get();
            throw e;
        }
    }

    /** Passes the messages on, or returns them to the queue if they are no longer wanted. */
    private CompletableFuture<B> wanted(B messages) {
        Problem.Refusal why = gone;
        return why != null
                ? givingBack.giveBack(messages).thenCompose(back -> CompletableFuture.failedFuture(why))
                : CompletableFuture.completedFuture(messages);
    }

    private static Problem.Refusal hungUpRefusal() {
        return Problem.HUNG_UP.refuse(
                "nothing was removed: the client closed its side of the connection before the response; keep it "
                        + "open until the response arrives");
    }

    private static boolean isClosed(Throwable failure) {
        return failure instanceof ClosedException
                || (failure instanceof CompletionException && failure.getCause() instanceof ClosedException);
    }

    private <V extends @Nullable Object> CompletableFuture<V> cancellable(CompletableFuture<V> future) {
        current = future;
        if (givenUp) {
            future.cancel(false);
        }
        return future;
    }

    /** Ends the wait. A removal in flight completes, because only its result shows whether anything was removed. */
    private void unwanted(Problem.Refusal why) {
        gone = why;
        waiting.close();
    }

    /** Called after the client has got a response: messages that arrive later are returned to the queue. */
    private void cancel() {
        givenUp = true;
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
