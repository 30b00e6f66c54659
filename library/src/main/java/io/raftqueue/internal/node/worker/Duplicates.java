package io.raftqueue.internal.node.worker;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The part of {@link WorkerMachine} that holds back redeliveries of messages whose handler is overdue. Otherwise one
 * message that hangs its handler would take every slot, one per {@code maxRun}.
 *
 * @param <M> the message type
 */
final class Duplicates<M extends HeldMessage> {
    private record Key(long queueUid, long id) {
        Key(HeldMessage message) {
            this(message.queueUid(), message.id());
        }
    }

    private final Set<Key> overdue = new LinkedHashSet<>();

    /** The latest redelivery of each overdue message. Earlier ones are stale. */
    private final Map<Key, Invocation<M>> held = new LinkedHashMap<>();

    /** Starts holding back redeliveries of the messages that the invocation's handler has not settled. */
    void watch(Invocation<M> invocation) {
        invocation.messages.stream().filter(each -> !each.isSettled()).forEach(each -> overdue.add(new Key(each)));
    }

    /** Holds the message back if an overdue handler has it, and returns whether it did. */
    boolean tryHold(M message, long now) {
        if (overdue.isEmpty() || !overdue.contains(new Key(message))) {
            return false;
        }
        held.put(new Key(message), new Invocation<>(message, 0, false, now, now));
        return true;
    }

    /**
     * Stops watching an invocation whose handler has returned, and returns the deliveries to settle. If it succeeded, a
     * redelivery is acked in place of the stale original. Otherwise the redelivery is given up, so that it returns in its
     * place in a run, and through the quarantine.
     */
    List<M> resolve(Invocation<M> invocation, List<M> unsettled, boolean acked, List<M> givenUp) {
        List<M> current = new ArrayList<>(unsettled);
        for (M message : invocation.messages) {
            overdue.remove(new Key(message));
            Invocation<M> duplicate = held.remove(new Key(message));
            if (duplicate != null) {
                int index = acked ? current.indexOf(message) : -1;
                if (index >= 0) {
                    duplicate.messages.get(0).adoptResultOf(message);
                    current.set(index, duplicate.messages.get(0));
                } else {
                    givenUp.addAll(duplicate.messages);
                }
            }
        }
        return current;
    }

    Collection<Invocation<M>> held() {
        return held.values();
    }

    List<M> removeAll() {
        List<M> all = new ArrayList<>();
        held.values().forEach(invocation -> all.addAll(invocation.messages));
        held.clear();
        return all;
    }
}
