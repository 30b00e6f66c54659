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
 * Takes or leases the messages for one request. If the client hangs up, or does not receive the whole answer, the
 * messages go back to their old places. A client that only closed its side may still read: it is told that nothing was
 * removed, once a removal in flight has ended and its messages are back.
 *
 * <p>When the server closes, only the wait ends, by closing the waiting handle. A removal in flight is finished.
 * Otherwise the queue is asked once more, without a wait.
 *
 * @param <B> the type that has the messages
 */
final class Receiver<B> {
    /** Takes or leases messages, and waits up to {@code wait} for the first. */
    interface Asking<B> {
        CompletableFuture<B> ask(RaftQueue<EncodedMessage> queue, int max, Duration wait);
    }

    /** Puts back messages that nobody needs any more; completes when others can receive them. */
    interface GivingBack<B> {
        CompletableFuture<?> giveBack(B messages);
    }

    /** Short, so that the server closes quickly even without a leader. */
    private static final Duration LAST_TIMEOUT = Duration.ofSeconds(2);

    /** Messages are kept beside the answer, because they may have to be put back. */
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

    /** Why the messages are not wanted any more: the client hung up, or may not receive them. */
    private volatile Problem.@Nullable Refusal gone;

    private volatile boolean givenUp;
    private volatile @Nullable CompletableFuture<?> current;

    /**
     * A receiver of up to {@code max} messages.
     *
     * @param wait how long the request will wait for the first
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
     * Receives messages, and waits up to {@code wait} for the first. Memory for the answer is reserved first, and the
     * request is refused if there is none: that costs much less than to put messages back.
     */
    CompletableFuture<B> take(Duration wait) {
        memory.expect(COPIES * likelyBytes.getAsLong());
        if (wait.isZero()) {
            return cancellable(asking.ask(queue, max, wait)).thenCompose(this::wanted);
        }
        memory.release(); // nothing is kept during a long wait
        return cancellable(asking.ask(waiting, max, wait))
                .exceptionallyCompose(failure -> {
                    Problem.Refusal why = gone;
                    return closing && why == null && isClosed(failure)
                            ? cancellable(asking.ask(lastAsked, max, Duration.ZERO))
                            : CompletableFuture.failedFuture(why != null && isClosed(failure) ? why : failure);
                })
                .thenCompose(this::wanted);
    }

    /** Makes the answer. The messages are put back if that fails, or if the client does not get all of it. */
    static Response answer(
            Call call, TakenMessages<EncodedMessage> taken, Function<List<EncodedMessage>, Response> made) {
        return answer(call, taken.messages().stream().map(Message::payload).toList(), taken::putBack, made);
    }

    /** As above, for messages that {@code giveBack} puts back. */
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

    /** Returns the messages, or puts them back if the client does not get them. */
    private CompletableFuture<B> wanted(B messages) {
        Problem.Refusal why = gone;
        return why != null
                ? givingBack.giveBack(messages).thenCompose(back -> CompletableFuture.failedFuture(why))
                : CompletableFuture.completedFuture(messages);
    }

    private static Problem.Refusal hungUpRefusal() {
        return Problem.HUNG_UP.refuse("nothing was removed: the client closed its side of the connection before"
                + " there was an answer; keep it open until the answer has come");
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

    /** Ends the wait. A removal in flight is finished, because only its result tells whether anything was removed. */
    private void unwanted(Problem.Refusal why) {
        gone = why;
        waiting.close();
    }

    /** The client has its answer: messages that still come are put back. */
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
