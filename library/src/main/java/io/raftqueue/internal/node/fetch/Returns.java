package io.raftqueue.internal.node.fetch;

import io.raftqueue.ClosedException;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.NodeFailedException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.internal.base.lifecycle.Lifecycle;
import io.raftqueue.internal.base.text.Causes;
import io.raftqueue.internal.model.backend.QueueBackend;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.node.async.Calls;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Returns taken or leased messages that reached no caller to their original positions. Retries until it succeeds or the
 * node closes, but not after an unknown outcome, because another caller may have received the message since.
 */
final class Returns {
    private static final Logger LOG = LoggerFactory.getLogger(Returns.class);
    private static final long RETRY_DELAY_MILLIS = 100;

    /** The backend keeps retrying for as long as it runs. */
    private static final long NO_DEADLINE_NANOS = TimeUnit.DAYS.toNanos(3_650);

    private final QueueBackend backend;
    private final ScheduledExecutorService timer;
    private final Lifecycle lifecycle;

    /** The completion callback and message count of each in-flight return of taken messages. */
    private final Map<Consumer<Boolean>, Integer> pending = new ConcurrentHashMap<>();

    /** The last failure that prevented a return, by queue. */
    private final Map<String, Throwable> lastFailures = new ConcurrentHashMap<>();

    Returns(QueueBackend backend, ScheduledExecutorService timer, Lifecycle lifecycle) {
        this.backend = backend;
        this.timer = timer;
        this.lifecycle = lifecycle;
    }

    /**
     * Returns the messages of one take to the queue, ahead of any later submission.
     *
     * @param done called with true when the messages are back, or with false if the outcome will never be known or the
     *     node closes first
     * @return an action to run outside the caller's locks
     */
    Runnable putBack(List<FetchedMessage> messages, Consumer<Boolean> done) {
        if (messages.get(0).lease() != null) {
            return submit(messages, done); // if the node closes, their leases expire anyway
        }
        Consumer<Boolean> once = new Consumer<>() {
            @Override
            public void accept(Boolean returned) {
                if (pending.remove(this) != null) {
                    done.accept(returned);
                }
            }
        };
        pending.put(once, messages.size());
        return submit(messages, once);
    }

    private Runnable submit(List<FetchedMessage> messages, Consumer<Boolean> done) {
        Command command = command(messages);
        if (command == null) {
            return () -> done.accept(true);
        }
        var resolved = new AtomicBoolean();
        CompletableFuture<Result> result = Calls.start(() ->
                backend.submit(command, backend.clock().nanoTime() + NO_DEADLINE_NANOS, (@Nullable Result late) -> {
                    if (resolved.compareAndSet(false, true)) {
                        onResult(messages, done, late);
                    }
                }));
        return () -> Calls.whenDone(result, (response, failure) -> {
            if ((failure != null && Causes.unwrap(failure) instanceof OutcomeUnknownException)
                    || !resolved.compareAndSet(false, true)) {
                return; // the late-result callback handles the outcome
            }
            if (failure == null) {
                onResult(messages, done, response);
            } else {
                onFailure(messages, done, Causes.unwrap(failure));
            }
        });
    }

    private void onResult(List<FetchedMessage> messages, Consumer<Boolean> done, @Nullable Result response) {
        if (response instanceof Result.Refused) {
            retry(messages, done); // they are resent as new messages, which need capacity
            return;
        }
        lastFailures.remove(messages.get(0).queue());
        if (response instanceof Result.PutBack returned && returned.count() < messages.size()) {
            LOG.info(
                    "{} of {} messages that were returned to queue {} were dropped: it was purged or "
                            + "deleted since they were taken, or their bodies could not be read",
                    messages.size() - returned.count(),
                    messages.size(),
                    messages.get(0).queue());
        }
        if (response == null && messages.get(0).lease() == null) {
            LOG.warn(
                    "{} messages that were taken from queue {} reached no caller; whether they are back "
                            + "in it is not known: the response was lost",
                    messages.size(),
                    messages.get(0).queue());
        }
        done.accept(response != null);
    }

    private @Nullable Command command(List<FetchedMessage> messages) {
        if (messages.get(0).lease() != null) {
            return release(messages);
        }
        List<FetchedMessage> readable =
                messages.stream().filter(message -> message.body() != null).toList();
        if (readable.size() < messages.size()) {
            LOG.warn(
                    "{} messages that were taken from queue {} reached no caller and cannot be put back: their bodies"
                            + " cannot be read any more",
                    messages.size() - readable.size(),
                    messages.get(0).queue());
        }
        if (readable.isEmpty()) {
            return null;
        }
        String queue = readable.get(0).queue();
        long queueUid = readable.get(0).queueUid();
        Command putBack = new Command.PutBack(
                queue,
                queueUid,
                readable.stream()
                        .sorted(Comparator.comparingLong(FetchedMessage::id))
                        .map(message -> new Command.Returned(message.id(), body(message)))
                        .toList());
        if (backend.formatLevel() >= putBack.level()) {
            return putBack;
        }
        ReplicatedQueueStats stats = backend.queueStats(queue);
        return stats == null || stats.uid() != queueUid
                ? null // deleted in the meantime
                : new Command.SendAll(
                        queue, readable.stream().map(Returns::body).toList());
    }

    private static Command release(List<FetchedMessage> messages) {
        return new DeliveryCommand.Nack(
                messages.get(0).queue(),
                messages.get(0).queueUid(),
                messages.stream()
                        .map(message -> new DeliveryCommand.Delivery(
                                message.id(),
                                Objects.requireNonNull(message.lease()).entry()))
                        .toList(),
                DeliveryCommand.NackType.RELEASE,
                -1,
                null);
    }

    private static MessageBody body(FetchedMessage message) {
        return Objects.requireNonNull(message.body());
    }

    private void onFailure(List<FetchedMessage> messages, Consumer<Boolean> done, Throwable failure) {
        if (failure instanceof MessageTooLargeException && messages.size() > 1) {
            int half = messages.size() / 2;
            var remaining = new AtomicInteger(2);
            var allReturned = new AtomicBoolean(true);
            Consumer<Boolean> onHalfDone = returned -> {
                allReturned.compareAndSet(true, returned);
                if (remaining.decrementAndGet() == 0) {
                    done.accept(allReturned.get());
                }
            };
            submit(messages.subList(0, half), onHalfDone).run();
            submit(messages.subList(half, messages.size()), onHalfDone).run();
        } else if (!(failure instanceof ClosedException || failure instanceof NodeFailedException)) {
            lastFailures.put(messages.get(0).queue(), failure);
            retry(messages, done);
        } else if (lifecycle.isClosed()) { // otherwise close() reports it
            done.accept(false);
        }
    }

    private void retry(List<FetchedMessage> messages, Consumer<Boolean> done) {
        var unused = timer.schedule(() -> submit(messages, done).run(), RETRY_DELAY_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Returns why the last attempt to return messages to this queue failed, or null if it succeeded. */
    @Nullable
    Throwable lastFailure(String queue) {
        return lastFailures.get(queue);
    }

    /** Called when the node closes. Logs the messages that could not be returned, and notifies their callbacks. */
    void close() {
        int remaining = pending.values().stream().mapToInt(messages -> messages).sum();
        List.copyOf(pending.keySet()).forEach(done -> done.accept(false));
        if (remaining > 0) {
            LOG.warn(
                    "{} messages that were taken reached no caller, and could not be returned before node"
                            + " {} stopped: they are lost",
                    remaining,
                    backend.id());
        }
    }
}
