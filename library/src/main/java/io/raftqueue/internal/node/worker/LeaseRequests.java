package io.raftqueue.internal.node.worker;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The part of {@link WorkerMachine} that tracks its unanswered requests for messages, withdraws them, and backs off.
 *
 * @param <M> the message type
 */
final class LeaseRequests<M extends HeldMessage> {
    private static final long RETRY_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /** A longer delay after an authorization failure, which only an operator can fix. */
    private static final long NOT_ALLOWED_DELAY_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final Prefetch prefetch;
    private final RequestSizing sizing;
    private final Consumer<Effect<M>> effects;
    private final List<LeaseRequest> open = new ArrayList<>();
    private final Deadline backoff = new Deadline();

    /** When to stop waiting for the responses to unwanted requests. */
    private final Deadline cancellation = new Deadline();

    LeaseRequests(Prefetch prefetch, RequestSizing sizing, Consumer<Effect<M>> effects) {
        this.prefetch = prefetch;
        this.sizing = sizing;
        this.effects = effects;
    }

    boolean isEmpty() {
        return open.isEmpty();
    }

    int size() {
        return open.size();
    }

    /** Returns the number of messages that the unanswered requests ask for. */
    int messages() {
        int count = 0;
        for (int i = 0; i < open.size(); i++) {
            count += open.get(i).max;
        }
        return count;
    }

    void submit(LeaseRequest request) {
        open.add(request);
        effects.accept(new Effect.Lease<>(request));
    }

    void onOutcome(LeaseRequest request) {
        open.remove(request);
    }

    void backOff(long now) {
        backoff.setNoLaterThan(now + RETRY_DELAY_NANOS);
    }

    void backOffAfter(Failure failure, long now) {
        backoff.setNoLaterThan(now + (failure == Failure.NOT_ALLOWED ? NOT_ALLOWED_DELAY_NANOS : RETRY_DELAY_NANOS));
    }

    boolean isBackingOff() {
        return backoff.isSet();
    }

    /**
     * Withdraws all requests. The messages of a cancelled request return to the queue in the background. A lease from a
     * backlog is about to be answered, so it is awaited instead, and the worker knows when its messages are back.
     *
     * @param backlog whether the queue is known to have ready messages
     */
    void recall(boolean backlog, long now) {
        for (LeaseRequest request : open) {
            if (request.state == LeaseRequest.State.WANTED
                    && (backlog || (request.prefetches && sizing.hasBacklog()))) {
                request.state = LeaseRequest.State.UNWANTED;
                cancellation.setNoLaterThan(now + prefetch.patienceNanos());
            } else if (request.state == LeaseRequest.State.WANTED) {
                cancel(request);
            }
        }
    }

    void cancelAll() {
        open.forEach(this::cancel);
    }

    /** Cancels the requests that wait for messages. */
    void cancelWaiting() {
        for (int i = 0; i < open.size(); i++) {
            if (open.get(i).state == LeaseRequest.State.WANTED && open.get(i).waitNanos > 0) {
                cancel(open.get(i));
            }
        }
    }

    private void cancel(LeaseRequest request) {
        if (request.state != LeaseRequest.State.CANCELLED) {
            request.state = LeaseRequest.State.CANCELLED;
            effects.accept(new Effect.Cancel<>(request));
        }
    }

    void tick(long now) {
        backoff.expire(now);
        if (cancellation.expire(now)) {
            open.stream()
                    .filter(request -> request.state == LeaseRequest.State.UNWANTED)
                    .forEach(this::cancel);
        }
    }

    long untilDue(long now) {
        return Math.min(backoff.remaining(now), cancellation.remaining(now));
    }
}
