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
 * Messages of one queue that were removed and have not reached a caller yet: they are on their way to one, or back to
 * their old places. It shares the lock of its {@link WaitingCallers}; what must run outside its lock is added to {@code outside}.
 */
final class Handovers {
    private final WaitingCallers callers;
    private final LocalConsumers consumers;

    @GuardedBy("callers")
    private final Map<Caller<?>, List<FetchedMessage>> offered = new LinkedHashMap<>();
    /** Callers whose messages are being put back, and who fail once it is known whether that worked. */
    @GuardedBy("callers")
    private final Set<Caller<?>> recalled = new HashSet<>();

    @GuardedBy("callers")
    private int returning;

    Handovers(WaitingCallers callers, LocalConsumers consumers) {
        this.callers = callers;
        this.consumers = consumers;
    }

    void offer(Caller<?> caller, List<FetchedMessage> messages, List<Runnable> outside) {
        synchronized (callers) {
            offered.put(caller, messages);
            outside.add(() -> caller.answers.execute(() -> {
                if (!caller.accept(messages, () -> handedOver(caller, messages))) {
                    callers.leave(caller);
                }
            }));
        }
    }

    private void handedOver(Caller<?> caller, List<FetchedMessage> messages) {
        synchronized (callers) {
            offered.remove(caller);
        }
        consumers.memory.release(FetchedMessage.size(messages)); // callbacks may take more
    }

    /** Puts back the messages on their way to a caller that left; false if there are none. */
    boolean takeBack(Caller<?> caller, List<Runnable> outside) {
        synchronized (callers) {
            List<FetchedMessage> messages = offered.remove(caller);
            if (messages == null) {
                return false;
            }
            putBack(messages, outside);
            return true;
        }
    }

    void putBack(List<FetchedMessage> messages, List<Runnable> outside) {
        putBack(messages, outside, back -> {});
    }

    /**
     * Puts back messages of one take, before anything that is proposed later. Their memory stays reserved until then.
     *
     * @param done see {@link Returns#putBack}
     */
    void putBack(List<FetchedMessage> messages, List<Runnable> outside, Consumer<Boolean> done) {
        synchronized (callers) {
            if (messages.isEmpty()) {
                return;
            }
            returning += messages.size();
            outside.add(consumers.returns.putBack(messages, back -> {
                consumers.memory.release(FetchedMessage.size(messages));
                synchronized (callers) {
                    returning -= messages.size();
                }
                callers.next();
                done.accept(back);
            }));
        }
    }

    /**
     * Puts back messages that callers have not accepted yet because their threads are busy. Then these callers fail.
     *
     * @param why the failure when the messages are back
     * @param unknown the failure when that is not known
     */
    void recall(Supplier<RuntimeException> why, Supplier<RuntimeException> unknown, List<Runnable> outside) {
        synchronized (callers) {
            for (Iterator<Map.Entry<Caller<?>, List<FetchedMessage>>> all =
                            offered.entrySet().iterator();
                    all.hasNext(); ) {
                Map.Entry<Caller<?>, List<FetchedMessage>> each = all.next();
                Caller<?> caller = each.getKey();
                if (caller.decide()) { // else it is just accepting them, or leaving
                    all.remove();
                    recalled.add(caller);
                    putBack(each.getValue(), outside, back -> tell(caller, back ? why : unknown));
                }
            }
        }
    }

    private void tell(Caller<?> caller, Supplier<RuntimeException> why) {
        synchronized (callers) {
            if (!recalled.remove(caller)) {
                return;
            }
        }
        caller.end(why.get());
    }

    /** The node closes: it is unknown whether messages on their way back will get there. */
    void abandon(Supplier<RuntimeException> unknown, List<Runnable> outside) {
        synchronized (callers) {
            recalled.forEach(caller -> outside.add(() -> caller.end(unknown.get())));
            recalled.clear();
        }
    }

    /** How many messages are on their way back. */
    int returning() {
        synchronized (callers) {
            return returning;
        }
    }

    boolean isEmpty() {
        synchronized (callers) {
            return offered.isEmpty() && returning == 0 && recalled.isEmpty();
        }
    }

    int messages() {
        synchronized (callers) {
            return returning + offered.values().stream().mapToInt(List::size).sum();
        }
    }
}
