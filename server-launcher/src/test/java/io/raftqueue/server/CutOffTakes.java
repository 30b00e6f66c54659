package io.raftqueue.server;

import io.raftqueue.simulation.FifoChecker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Explains missing and late messages by takes that were interrupted. It is unknown whether an interrupted take removed
 * a message. Each may have removed one, but only the one at the head of the queue while the take was in flight. So
 * every acknowledged message that was never delivered needs its own interrupted take, which started before any later
 * message was delivered and not long before the earlier messages were requested. The same holds for a message delivered
 * late: the node removed it in order for a caller who was told that the outcome is unknown, and gave it to the next
 * caller.
 *
 * <p>A caller that abandoned its take and was told that nothing was removed loses no message. A message taken on its
 * behalf goes to another caller or back to its old position, so it may be delivered late and is invisible in the
 * meantime. If the caller's process is killed before that confirmation, the message may be lost with it, and the take
 * counts as interrupted.
 */
public final class CutOffTakes {
    /** Time within which even a busy machine requeues a message taken for an abandoned call. */
    private static final long ON_ITS_WAY_NANOS = TimeUnit.SECONDS.toNanos(1);

    private record Interval(long from, long to) {}

    private record Taken(long number, Interval take) {}

    private final Map<Long, Interval> sends = new HashMap<>();
    private final Map<Long, Interval> takes = new HashMap<>();
    /** Deliveries in the order they were recorded, including duplicates. */
    private final List<Taken> out = new ArrayList<>();

    private final List<Long> cutOff = new ArrayList<>();
    private final List<Interval> givenUp = new ArrayList<>();
    private final List<Interval> empties = new ArrayList<>();
    private final long workedAtNanos;

    /**
     * @param appendWindow how long after a call a node may still append it: its timeout plus a margin for the clock
     */
    public CutOffTakes(Duration workedAt) {
        this.workedAtNanos = workedAt.toNanos();
    }

    public void sent(long number, long called, long returned) {
        sends.put(number, new Interval(called, returned));
    }

    public void taken(long number, long called, long returned) {
        var take = new Interval(called, returned);
        takes.put(number, take);
        out.add(new Taken(number, take));
    }

    public void cutOff(long called) {
        cutOff.add(called);
    }

    /** Records a take that was cancelled or rejected as not applied. */
    public void gaveUp(long called, long returned) {
        givenUp.add(new Interval(called, returned + ON_ITS_WAY_NANOS));
    }

    public void foundEmpty(long called, long returned) {
        empties.add(new Interval(called, returned));
    }

    public int count() {
        return cutOff.size();
    }

    public int missing() {
        return (int) sends.keySet().stream()
                .filter(number -> !takes.containsKey(number))
                .count();
    }

    /** Returns the acknowledged messages that were never delivered and that no interrupted take can have removed. */
    public List<Long> unexplained() {
        Map<Long, Long> explained = explained();
        return sends.keySet().stream()
                .filter(number -> !takes.containsKey(number) && !explained.containsKey(number))
                .sorted()
                .toList();
    }

    /**
     * Returns the violations in a history whose queue was drained at the end. Reports the takes to the checker, which
     * has already recorded everything else, and adds the losses that merely counting interrupted takes would miss.
     */
    public List<String> verdicts(FifoChecker history) {
        tell(history, explained(true));
        List<String> verdicts = new ArrayList<>(history.verdicts());
        if (!unexplained().isEmpty()) {
            verdicts.add("lost: " + this);
        }
        return verdicts;
    }

    /** Returns the violations in a history whose queue was not drained, so undelivered messages prove nothing. */
    public List<String> verdictsUndrained(FifoChecker history) {
        tell(history, explained(false));
        for (int i = missing(); i > 0; i--) {
            history.maybeTaken();
        }
        return history.verdicts();
    }

    /**
     * Reports the takes to the checker. A message that an interrupted take removed and a later caller received left the
     * queue during the interrupted take.
     */
    private void tell(FifoChecker history, Map<Long, Long> removedBy) {
        for (Taken taken : out) {
            Interval take = taken.take();
            history.taken(taken.number(), removedBy.getOrDefault(taken.number(), take.from()), take.to());
        }
        var lastEnd = new TreeMap<Long, Long>();
        givenUp.stream()
                .sorted(Comparator.comparingLong(Interval::from))
                .forEach(i -> lastEnd.put(
                        i.from(),
                        Math.max(
                                i.to(),
                                lastEnd.isEmpty() ? i.to() : lastEnd.lastEntry().getValue())));
        for (Interval empty : empties) {
            Map.Entry<Long, Long> before = lastEnd.floorEntry(empty.to());
            if (before == null || before.getValue() < empty.from()) {
                history.foundEmpty(empty.from(), empty.to());
            }
        }
    }

    /** Maps each missing or late message to the interrupted or abandoned call that may have removed it. */
    public Map<Long, Long> explained() {
        return explained(true);
    }

    private Map<Long, Long> explained(boolean alsoMissing) {
        Set<Long> late = late();
        var windows = new TreeMap<Long, Interval>();
        sends.forEach((number, send) -> {
            if ((alsoMissing && !takes.containsKey(number)) || late.contains(number)) {
                windows.put(number, window(send, late));
            }
        });
        var explained = new HashMap<Long, Long>();
        explain(givenUp.stream().map(Interval::from).toList(), late, windows, explained);
        explain(cutOff, sends.keySet(), windows, explained);
        return explained;
    }

    /** Matches each call to at most one of these messages. */
    private static void explain(
            List<Long> calls, Set<Long> messages, Map<Long, Interval> windows, Map<Long, Long> explained) {
        for (long call : calls.stream().sorted().toList()) {
            windows.entrySet().stream()
                    .filter(e -> messages.contains(e.getKey())
                            && e.getValue().from() <= call
                            && call <= e.getValue().to())
                    .min(Comparator.comparingLong(e -> e.getValue().to()))
                    .ifPresent(e -> {
                        explained.put(e.getKey(), call);
                        windows.remove(e.getKey());
                    });
        }
    }

    /** Returns the messages whose take started after a later message had already been delivered. */
    private Set<Long> late() {
        var outAfter = new TreeMap<Long, Long>();
        sends.entrySet().stream()
                .filter(e -> takes.containsKey(e.getKey()))
                .sorted(Comparator.comparingLong(
                        (Map.Entry<Long, Interval> e) -> -e.getValue().from()))
                .forEach(e -> outAfter.put(
                        e.getValue().from(),
                        Math.min(
                                takes.get(e.getKey()).to(),
                                outAfter.isEmpty()
                                        ? Long.MAX_VALUE
                                        : outAfter.firstEntry().getValue())));
        return takes.entrySet().stream()
                .filter(take -> {
                    Interval send = sends.get(take.getKey());
                    Map.Entry<Long, Long> later = send == null ? null : outAfter.higherEntry(send.to());
                    return later != null && later.getValue() < take.getValue().from();
                })
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }

    /** Returns the interval in which the take that removed this message must have been called. */
    private Interval window(Interval send, Set<Long> late) {
        long from = send.from();
        long to = Long.MAX_VALUE;
        for (Map.Entry<Long, Interval> other : sends.entrySet()) {
            Interval take = late.contains(other.getKey()) ? null : takes.get(other.getKey());
            if (take != null && other.getValue().to() < send.from()) {
                from = Math.max(from, take.from());
            }
            if (take != null && other.getValue().from() > send.to()) {
                to = Math.min(to, take.to());
            }
        }
        return new Interval(from - workedAtNanos, to);
    }

    @Override
    public String toString() {
        return ("%d acknowledged but not delivered, %d late; %d interrupted takes, each of which may explain one;"
                        + " unexplained: %s")
                .formatted(missing(), late().size(), count(), unexplained());
    }
}
