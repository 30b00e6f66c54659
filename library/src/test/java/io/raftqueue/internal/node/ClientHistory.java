package io.raftqueue.internal.node;

import io.raftqueue.RaftQueueException;
import io.raftqueue.RaftQueueException.Retry;
import io.raftqueue.simulation.FifoChecker;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** What clients did to one queue and what they were told, for {@link FifoChecker} to judge. Thread-safe. */
final class ClientHistory {
    private static final AtomicLong CLOCK = new AtomicLong();

    /**
     * The replacement of the cluster by one that was restored from a backup.
     *
     * @param values what the backup has in this queue
     * @param lostAt when the old cluster had stopped
     */
    record Restore(Set<Long> values, long lostAt) {}

    private record Send(
            Thread caller,
            long called,
            long returned,
            @Nullable RaftQueueException failure) {}

    private record Take(
            @Nullable Long value,
            long called,
            long returned,
            @Nullable RaftQueueException failure) {}

    /** By value. Each caller's values increase. */
    private final Map<Long, Send> sends = new ConcurrentSkipListMap<>();

    private final Queue<Take> takes = new ConcurrentLinkedQueue<>();

    /** Returns a logical time that is later than all previous ones. */
    static long now() {
        return CLOCK.incrementAndGet();
    }

    /** @param failure null if the send was acknowledged */
    void sendReturned(long value, Thread caller, long called, @Nullable RaftQueueException failure) {
        sends.put(value, new Send(caller, called, now(), failure));
    }

    /** @param value null if the queue was empty */
    void taken(@Nullable Long value, long called) {
        takes.add(new Take(value, called, now(), null));
    }

    void takeFailed(long called, RaftQueueException failure) {
        takes.add(new Take(null, called, now(), failure));
    }

    List<Long> acknowledgedBefore(long time) {
        return sends.entrySet().stream()
                .filter(send ->
                        send.getValue().failure() == null && send.getValue().returned() < time)
                .map(Map.Entry::getKey)
                .toList();
    }

    /**
     * Returns the violations. The queue must have been drained.
     *
     * @param restore null if the cluster was never replaced
     * @param ordered false if the consumers do not promise an order
     */
    List<String> violations(@Nullable Restore restore, boolean ordered) {
        long epoch = restore == null ? 0 : restore.lostAt();
        var checker = new FifoChecker();
        var lastAcknowledged = new HashMap<Thread, Long>();
        sends.forEach((value, send) -> {
            boolean survives = send.called() > epoch || restore.values().contains(value);
            if (send.failure() != null && send.failure().retry() != Retry.MAY_HAVE_BEEN_APPLIED) {
                checker.notSent(value);
                return;
            }
            Long previous = lastAcknowledged.get(send.caller());
            if (previous != null) {
                checker.sentInOrder(previous, value);
            }
            if (send.failure() == null && survives) {
                checker.sent(value, send.called(), send.returned());
                lastAcknowledged.put(send.caller(), value);
            } else {
                checker.maybeSent(value, send.called());
            }
        });
        boolean putBack = false;
        for (Take take : takes) {
            if (take.returned() < epoch) {
                continue; // undone by the restore, or reflected in the backup
            }
            RaftQueueException failure = take.failure();
            putBack |= failure != null;
            if (failure != null) {
                if (failure.retry() == Retry.MAY_HAVE_BEEN_APPLIED) {
                    checker.maybeTaken();
                }
            } else if (take.called() < epoch) {
                checker.maybeTaken(); // from either cluster
            } else if (take.value() == null) {
                checker.foundEmpty(take.called(), take.returned());
            } else {
                checker.taken(take.value(), take.called(), take.returned());
            }
        }
        List<String> violations = new ArrayList<>(checker.violations());
        if (!ordered || putBack) { // a message that is put back is invisible for a moment, and can be overtaken
            violations.removeIf(violation -> violation.startsWith("order") || violation.startsWith("empty"));
        }
        return violations;
    }

    /** Returns the failure of this value's send, for the report of a violation. */
    String describe(long value) {
        return value + ": " + sends.get(value);
    }

    @Override
    public String toString() {
        var outcomes = new HashMap<String, Integer>();
        sends.values()
                .forEach(send -> outcomes.merge(
                        send.failure() == null
                                ? "acknowledged"
                                : send.failure().retry().name(),
                        1,
                        Integer::sum));
        return "sends " + outcomes + ", " + takes.size() + " takes, of which "
                + takes.stream().filter(take -> take.failure() != null).count() + " failed";
    }
}
