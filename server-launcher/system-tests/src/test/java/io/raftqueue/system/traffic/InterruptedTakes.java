package io.raftqueue.system.traffic;

import io.raftqueue.simulation.FifoChecker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Feeds a history to a {@link FifoChecker}, and explains missing and late messages by takes that were interrupted.
 *
 * <p>It is unknown whether an interrupted take removed a message. Each may have removed one, but only the one at the
 * head of the queue while the take was in flight. So every acknowledged message that was never delivered needs its own
 * interrupted take, which started before any later message was delivered and not long before the earlier messages were
 * requested. The same holds for a message delivered late: the node removed it in order for a caller who was told that
 * the outcome is unknown, and gave it to the next caller.
 *
 * <p>A caller that abandoned its take and was told that nothing was removed loses no message. A message taken on its
 * behalf goes to another caller or back to its old position, so it may be delivered late and is invisible in the
 * meantime. If the caller's process is killed before that confirmation, the message may be lost with it, and the take
 * counts as interrupted. Once requeued, the message is the head again, so an interrupted take may remove it although
 * later messages were delivered in the meantime.
 */
public final class InterruptedTakes {
    /** Time within which even a busy machine requeues a message taken for an abandoned call. */
    private static final long REQUEUE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private record Interval(long from, long to) {}

    private record Taken(long number, Interval take) {}

    private final FifoChecker history = new FifoChecker();
    private final Map<Long, Interval> sends = new HashMap<>();
    private final Map<Long, Interval> unknownSends = new HashMap<>();
    private final Map<Long, Interval> takes = new HashMap<>();
    /** Deliveries in the order they were recorded, including duplicates. */
    private final List<Taken> deliveries = new ArrayList<>();

    private final List<Long> interrupted = new ArrayList<>();
    private final List<Interval> abandoned = new ArrayList<>();
    private final List<Interval> empties = new ArrayList<>();
    private final long appendWindowNanos;

    /**
     * @param appendWindow how long after a call a node may still append it: its timeout plus a margin for the clock
     */
    public InterruptedTakes(Duration appendWindow) {
        this.appendWindowNanos = appendWindow.toNanos();
    }

    public void recordSent(long number, long called, long returned) {
        sends.put(number, new Interval(called, returned));
        history.sent(number, called, returned);
    }

    /** Records a send with an unknown outcome. Its message is never missing or late, but it may overtake another. */
    public void recordMaybeSent(long number, long called) {
        unknownSends.put(number, new Interval(called, Long.MAX_VALUE));
        history.maybeSent(number, called);
    }

    public void recordTaken(long number, long called, long returned) {
        var take = new Interval(called, returned);
        takes.put(number, take);
        deliveries.add(new Taken(number, take));
    }

    public void recordInterrupted(long called) {
        interrupted.add(called);
        history.maybeTaken();
    }

    /** Records a take that was cancelled or rejected as not applied. */
    public void recordAbandoned(long called, long returned) {
        abandoned.add(new Interval(called, returned + REQUEUE_NANOS));
    }

    public void recordEmpty(long called, long returned) {
        empties.add(new Interval(called, returned));
    }

    public int count() {
        return interrupted.size();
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
    public List<String> violations() {
        reportTakes(explained(true));
        List<String> violations = new ArrayList<>(history.violations());
        if (!unexplained().isEmpty()) {
            violations.add("lost: " + this);
        }
        return violations;
    }

    /** Returns the violations in a history whose queue was not drained, so undelivered messages prove nothing. */
    public List<String> violationsWithoutDrain() {
        reportTakes(explained(false));
        for (int i = missing(); i > 0; i--) {
            history.maybeTaken();
        }
        return history.violations();
    }

    /**
     * Reports the takes to the checker. A message that an interrupted take removed and a later caller received left the
     * queue during the interrupted take.
     */
    private void reportTakes(Map<Long, Long> removedBy) {
        for (Taken taken : deliveries) {
            Interval take = taken.take();
            history.taken(taken.number(), removedBy.getOrDefault(taken.number(), take.from()), take.to());
        }
        NavigableMap<Long, Long> requeuedBy = requeuedBy();
        for (Interval empty : empties) {
            if (requeuedBy.floorEntry(empty.to()).getValue() < empty.from()) {
                history.foundEmpty(empty.from(), empty.to());
            }
        }
    }

    /** The floor entry of a time tells by when the abandoned takes started until then have requeued their messages. */
    private NavigableMap<Long, Long> requeuedBy() {
        var ends = new TreeMap<>(Map.of(Long.MIN_VALUE, Long.MIN_VALUE));
        abandoned.stream()
                .sorted(Comparator.comparingLong(Interval::from))
                .forEach(take -> ends.put(
                        take.from(), Math.max(take.to(), ends.lastEntry().getValue())));
        return ends;
    }

    /** Maps each missing or late message to the interrupted or abandoned call that may have removed it. */
    public Map<Long, Long> explained() {
        return explained(true);
    }

    private Map<Long, Long> explained(boolean alsoMissing) {
        Set<Long> late = late();
        var windows = new TreeMap<Long, Interval>();
        sends.forEach((number, send) -> {
            if (late.contains(number)) {
                windows.put(number, firstRemoval(send, late));
            } else if (alsoMissing && !takes.containsKey(number)) {
                windows.put(number, finalRemoval(send, late));
            }
        });
        var explained = new HashMap<Long, Long>();
        explain(abandoned.stream().map(Interval::from).toList(), late, windows, explained);
        explain(interrupted, sends.keySet(), windows, explained);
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
        var deliveredAfter = new TreeMap<Long, Long>();
        allSends()
                .filter(e -> takes.containsKey(e.getKey()))
                .sorted(Comparator.comparingLong(
                        (Map.Entry<Long, Interval> e) -> -e.getValue().from()))
                .forEach(e -> deliveredAfter.put(
                        e.getValue().from(),
                        Math.min(
                                takes.get(e.getKey()).to(),
                                deliveredAfter.isEmpty()
                                        ? Long.MAX_VALUE
                                        : deliveredAfter.firstEntry().getValue())));
        return takes.entrySet().stream()
                .filter(take -> {
                    Interval send = sends.get(take.getKey());
                    Map.Entry<Long, Long> later = send == null ? null : deliveredAfter.higherEntry(send.to());
                    return later != null && later.getValue() < take.getValue().from();
                })
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }

    /** Returns the interval in which the first take that removed this message must have been called. */
    private Interval firstRemoval(Interval send, Set<Long> late) {
        long head = takesInOrder(other -> other.to() < send.from(), late)
                .mapToLong(Interval::from)
                .reduce(send.from(), Math::max);
        return new Interval(head - appendWindowNanos, overtakenAt(send, Long.MIN_VALUE, late));
    }

    /** Like {@link #firstRemoval}, but extended for as long as abandoned takes may have held and requeued the message. */
    private Interval finalRemoval(Interval send, Set<Long> late) {
        NavigableMap<Long, Long> requeuedBy = requeuedBy();
        Interval first = firstRemoval(send, late);
        long to = Math.min(first.to(), foundEmptyAt(send.to()));
        long previous;
        do {
            previous = to;
            long requeued = requeuedBy.floorEntry(previous).getValue();
            to = Math.min(overtakenAt(send, requeued, late), foundEmptyAt(Math.max(requeued, send.to())));
        } while (to > previous);
        return new Interval(first.from(), to);
    }

    /** Returns when a take that was called after {@code since} first returned a later message than this one. */
    private long overtakenAt(Interval send, long since, Set<Long> late) {
        return takesInOrder(other -> other.from() > send.to(), late)
                .filter(take -> take.from() > since)
                .mapToLong(Interval::to)
                .reduce(Long.MAX_VALUE, Math::min);
    }

    /** Returns when a take that was called after {@code since} first found the queue empty. */
    private long foundEmptyAt(long since) {
        return empties.stream()
                .filter(take -> take.from() > since)
                .mapToLong(Interval::to)
                .reduce(Long.MAX_VALUE, Math::min);
    }

    /** Returns the takes of the messages whose send matches and that were delivered in order. */
    private Stream<Interval> takesInOrder(Predicate<Interval> sent, Set<Long> late) {
        return allSends()
                .filter(send -> sent.test(send.getValue()) && !late.contains(send.getKey()))
                .map(send -> takes.get(send.getKey()))
                .filter(Objects::nonNull);
    }

    private Stream<Map.Entry<Long, Interval>> allSends() {
        return Stream.concat(sends.entrySet().stream(), unknownSends.entrySet().stream());
    }

    @Override
    public String toString() {
        Set<Long> late = late();
        List<Long> lost = unexplained();
        String summary = ("%d acknowledged but not delivered, %d late; %d interrupted takes, each of which may explain"
                        + " one; unexplained: %s")
                .formatted(missing(), late.size(), count(), lost);
        if (lost.isEmpty()) {
            return summary;
        }
        Interval window = finalRemoval(sends.get(lost.get(0)), late);
        return "%s; %d needs one that started between %d and %d ms, and they started at %s ms"
                .formatted(
                        summary,
                        lost.get(0),
                        TimeUnit.NANOSECONDS.toMillis(window.from()),
                        TimeUnit.NANOSECONDS.toMillis(window.to()),
                        interrupted.stream()
                                .sorted()
                                .map(TimeUnit.NANOSECONDS::toMillis)
                                .toList());
    }
}
