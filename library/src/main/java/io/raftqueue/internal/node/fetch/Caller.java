package io.raftqueue.internal.node.fetch;

import io.raftqueue.internal.lifecycle.Lifecycle;
import io.raftqueue.internal.node.fetch.Fetches.Fetch;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A local caller that wants messages of one queue, and the future of its answer. A caller that cancels or completes
 * this future itself wants no message any more.
 *
 * @param <R> the type of its answer
 */
public final class Caller<R extends @Nullable Object> extends CompletableFuture<R> {
    /** Of the queue handle through which it came. */
    final Lifecycle owner;

    /** How many messages it wants at most. */
    final int max;

    /** How long it waits for the cluster, after its wait for a message. */
    final long timeoutNanos;

    /** Completes this future, and so runs its callbacks. */
    final Executor answers;

    private final Function<List<FetchedMessage>, R> answer;

    /** Removes it from the line, and puts back messages that are on their way to it. */
    volatile Runnable leaving = () -> {};

    // The fields below belong to the WaitingCallers that it entered, which guards them.

    /** Whether it waits for a message to come. If not, it wants one that is there, or the answer that there is none. */
    boolean waits;

    /** When its wait for a message ends or, if it does not wait, its time for the cluster. */
    long due;

    /** Whether a read barrier is about to show if the queue is empty. */
    boolean checking;

    /** Whether the replica was given more time to answer it. */
    boolean overdue;

    /** The newest fetch that was proposed for it. */
    @Nullable
    Fetch fetch;

    /** Why it fails if the fetch in flight brings nothing; null if it goes on. */
    @Nullable
    Supplier<RuntimeException> stopped;

    /** Fields of {@link CallerLine}: its number in the order of arrival, and its neighbours. */
    long number;

    boolean inLine;

    @Nullable
    Caller<?> before;

    @Nullable
    Caller<?> after;

    /** Fields of {@link Deadlines}. */
    boolean timed;

    long timeEnds;

    /** Whether its outcome is decided: it gets an answer, or it leaves. */
    private final AtomicBoolean decided = new AtomicBoolean();

    /** @param answer converts the messages to the answer, on {@code answers} */
    public Caller(
            Lifecycle owner, int max, long timeoutNanos, Executor answers, Function<List<FetchedMessage>, R> answer) {
        this.owner = owner;
        this.max = max;
        this.timeoutNanos = timeoutNanos;
        this.answers = answers;
        this.answer = answer;
    }

    /** Whether it still waited for a message at that time, or does now. */
    boolean waitedAfter(long when) {
        return waits || due - timeoutNanos - when > 0;
    }

    /** Tells it that there is no message. */
    void none() {
        answers.execute(() -> accept(List.of(), () -> {}));
    }

    void fail(Throwable failure) {
        if (decide()) {
            end(failure);
        }
    }

    /** As {@link #fail}, after {@link #decide}. */
    void end(Throwable failure) {
        answers.execute(() -> super.completeExceptionally(failure));
    }

    /** Decides the outcome. True only for the first call: nobody else may answer or fail it after that. */
    boolean decide() {
        return decided.compareAndSet(false, true);
    }

    boolean isGone() {
        return decided.get() || isDone();
    }

    /**
     * Completes this future with the answer, or with the failure to make one.
     *
     * @param first runs when it will surely get the messages, before the callbacks of this future
     * @return false when it has gone, and the messages must go back
     */
    boolean accept(List<FetchedMessage> messages, Runnable first) {
        Runnable completion;
        try {
            R value = answer.apply(messages);
            completion = () -> super.complete(value);
        } catch (RuntimeException | Error e) {
            completion = () -> super.completeExceptionally(e);
        }
        if (isDone() || !decide()) {
            return false;
        }
        first.run();
        completion.run();
        return true;
    }

    // A caller that calls these wants no message any more. Before they return, its messages are on their way back:
    // otherwise its next call would overtake them.

    @Override
    public boolean cancel(boolean mayInterruptIfRunning) {
        return leaves() ? super.cancel(mayInterruptIfRunning) : isCancelled();
    }

    @Override
    public boolean complete(R value) {
        return leaves() && super.complete(value);
    }

    @Override
    public boolean completeExceptionally(Throwable failure) {
        return leaves() && super.completeExceptionally(failure);
    }

    private boolean leaves() {
        boolean first = decide();
        if (first) {
            leaving.run();
        }
        return first;
    }
}
