package io.raftqueue.internal.node.fetch;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Messages of one queue that were removed but have not reached a caller: they are being handed to one, or returned to
 * their original positions. Shares the lock of its {@link WaitingCallers}; actions that must run outside that lock are
 * added to {@code outside}.
 */
final class MessagesInTransit {
    private final WaitingCallers callers;
    private final FetchMode mode;
    private final LocalConsumers consumers;
    private final QueueConsumers.Member totals;

    @GuardedBy("callers")
    private final Map<Caller<?>, List<FetchedMessage>> offered = new LinkedHashMap<>();
    /** Callers whose messages are being returned. They fail once the outcome of the return is known. */
    @GuardedBy("callers")
    private final Set<Caller<?>> recalled = new HashSet<>();

    @GuardedBy("callers")
    private int returning;

    MessagesInTransit(WaitingCallers callers, FetchMode mode, LocalConsumers consumers, QueueConsumers.Member totals) {
        this.totals = totals;
        this.callers = callers;
        this.mode = mode;
        this.consumers = consumers;
    }

    void offer(Caller<?> caller, List<FetchedMessage> messages, List<Runnable> outside) {
        synchronized (callers) {
            offered.put(caller, messages);
            totals.addInFlight(messages.size());
            outside.add(() -> caller.completionExecutor.execute(() -> {
                if (!caller.accept(messages, () -> onHandedOver(caller, messages))) {
                    callers.leave(caller);
                }
            }));
        }
    }

    private void onHandedOver(Caller<?> caller, List<FetchedMessage> messages) {
        withdrawOffer(caller);
        if (mode.forWorker()) {
            consumers.unsettled.addAll(messages); // first, or the release would admit another fetch
        }
        consumers.memory.release(FetchedMessage.size(messages)); // before the callbacks, which may fetch more
    }

    /** Returns the messages offered to a caller that has withdrawn. The result is false if there are none. */
    boolean takeBack(Caller<?> caller, List<Runnable> outside) {
        synchronized (callers) {
            List<FetchedMessage> messages = withdrawOffer(caller);
            putBack(messages, outside);
            return !messages.isEmpty();
        }
    }

    /** Removes the messages offered to a caller, if any. They must then be put back. */
    List<FetchedMessage> withdrawOffer(Caller<?> caller) {
        synchronized (callers) {
            List<FetchedMessage> messages = offered.remove(caller);
            if (messages == null) {
                return List.of();
            }
            totals.addInFlight(-messages.size());
            return messages;
        }
    }

    void putBack(List<FetchedMessage> messages, List<Runnable> outside) {
        putBack(messages, outside, returned -> {});
    }

    /**
     * Returns the messages of one take to the queue, ahead of any later proposal. Their memory stays reserved until
     * then.
     *
     * @param done see {@link Returns#putBack}
     */
    void putBack(List<FetchedMessage> messages, List<Runnable> outside, Consumer<Boolean> done) {
        synchronized (callers) {
            if (messages.isEmpty()) {
                return;
            }
            returning += messages.size();
            totals.addInFlight(messages.size());
            outside.add(consumers.returns.putBack(messages, returned -> {
                consumers.memory.release(FetchedMessage.size(messages));
                synchronized (callers) {
                    returning -= messages.size();
                    totals.addInFlight(-messages.size());
                }
                callers.reevaluate();
                done.accept(returned);
            }));
        }
    }

    /**
     * Returns messages that callers have not yet accepted because their threads are busy, and then fails these callers.
     *
     * @param failure the exception if the messages were returned
     * @param unknown the exception if the outcome is unknown
     */
    void recall(Supplier<RuntimeException> failure, Supplier<RuntimeException> unknown, List<Runnable> outside) {
        synchronized (callers) {
            for (Iterator<Map.Entry<Caller<?>, List<FetchedMessage>>> all =
                            offered.entrySet().iterator();
                    all.hasNext(); ) {
                Map.Entry<Caller<?>, List<FetchedMessage>> entry = all.next();
                Caller<?> caller = entry.getKey();
                if (caller.decide()) { // otherwise it is concurrently accepting them or withdrawing
                    all.remove();
                    totals.addInFlight(-entry.getValue().size());
                    recalled.add(caller);
                    putBack(entry.getValue(), outside, returned -> failRecalled(caller, returned ? failure : unknown));
                }
            }
        }
    }

    private void failRecalled(Caller<?> caller, Supplier<RuntimeException> failure) {
        synchronized (callers) {
            if (!recalled.remove(caller)) {
                return;
            }
        }
        caller.failDecided(failure.get());
    }

    /** Called when the node closes, leaving the outcome of in-flight returns unknown. */
    void abandon(Supplier<RuntimeException> unknown, List<Runnable> outside) {
        synchronized (callers) {
            recalled.forEach(caller -> outside.add(() -> caller.failDecided(unknown.get())));
            recalled.clear();
        }
    }

    /** Returns the number of messages that are being returned. */
    int returning() {
        synchronized (callers) {
            return returning;
        }
    }

    /** Returns the size of the large messages that are being handed over. */
    long largeBytes() {
        synchronized (callers) {
            return offered.values().stream()
                    .flatMap(List::stream)
                    .filter(FetchedMessage::isLarge)
                    .mapToLong(FetchedMessage::size)
                    .sum();
        }
    }

    boolean isEmpty() {
        synchronized (callers) {
            return offered.isEmpty() && returning == 0 && recalled.isEmpty();
        }
    }
}
