package io.raftqueue.simulation;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Checks that a history of sends and takes is linearizable with respect to a FIFO queue (Henzinger, Sezgin, Vafeiadis:
 * Aspect-oriented linearizability proofs, 2013). Exact for unique values, in O(n log n). Each operation has a call time
 * and a return time on any monotonic scale. Drain the queue at the end, or lost messages cannot be told from waiting
 * ones.
 */
public final class FifoChecker {
    private static final long NEVER = Long.MAX_VALUE;

    private record Send(long value, long called, long returned) {}

    private record Take(long value, long called, long returned) {}

    private record Succession(long earlier, long later) {}

    private record Interval(long from, long to) {}

    private final List<Send> sends = new ArrayList<>();
    private final List<Take> takes = new ArrayList<>();
    private final List<Interval> empties = new ArrayList<>();
    private final Set<Long> rejected = new HashSet<>();
    private final List<Succession> successions = new ArrayList<>();
    private int unknownTakes;

    /** A send that was acknowledged. */
    public void sent(long value, long called, long returned) {
        sends.add(new Send(value, called, returned));
    }

    /** A send whose outcome is unknown: it may be in the queue or not. */
    public void maybeSent(long value, long called) {
        sends.add(new Send(value, called, NEVER));
    }

    /** A send that was reported as not applied. */
    public void notSent(long value) {
        rejected.add(value);
    }

    /** Two sends of one caller, which are ordered even if they overlap, as asynchronous sends do. */
    public void sentInOrder(long earlier, long later) {
        successions.add(new Succession(earlier, later));
    }

    /** A take that returned a value. */
    public void taken(long value, long called, long returned) {
        takes.add(new Take(value, called, returned));
    }

    /** A take or peek that found the queue empty. */
    public void foundEmpty(long called, long returned) {
        empties.add(new Interval(called, returned));
    }

    /** A take whose outcome is unknown: it may explain one missing message. */
    public void maybeTaken() {
        unknownTakes++;
    }

    public int operations() {
        return sends.size() + takes.size() + empties.size() + unknownTakes;
    }

    /** Returns the violations in the history. */
    public List<String> violations() {
        List<String> violations = new ArrayList<>();
        Map<Long, Take> takeOf = takesByValue(violations);
        List<Send> missing = new ArrayList<>();
        List<Send> seen = new ArrayList<>();
        for (Send s : sends) {
            if (takeOf.containsKey(s.value())) {
                seen.add(s);
            } else if (s.returned() != NEVER) {
                missing.add(s);
            }
        }
        if (missing.size() > unknownTakes) {
            violations.add("lost: " + missing.size() + " acknowledged messages were never delivered (" + unknownTakes
                    + " takes have an unknown outcome), the first is " + missing.get(0));
        }
        checkOrder(seen, takeOf, violations);
        checkSuccessions(takeOf, violations);
        checkEmpty(seen, missing.size() > unknownTakes ? missing : List.of(), takeOf, violations);
        return violations;
    }

    private Map<Long, Take> takesByValue(List<String> violations) {
        Map<Long, Send> sendOf = new HashMap<>();
        for (Send s : sends) {
            if (sendOf.put(s.value(), s) != null) {
                throw new IllegalArgumentException("value " + s.value() + " was sent twice: values must be unique");
            }
        }
        Map<Long, Take> takeOf = new HashMap<>();
        Set<Long> repeated = new HashSet<>();
        for (Take t : takes) {
            Send s = sendOf.get(t.value());
            if (rejected.contains(t.value())) {
                violations.add("applied: " + t + " was delivered, although its send was reported as not applied");
            } else if (s == null || t.returned() < s.called()) {
                violations.add("fresh: " + t + " was delivered before it was sent: " + s);
            }
            Take other = takeOf.putIfAbsent(t.value(), t);
            if (other != null && repeated.add(t.value())) {
                violations.add("doubled: " + t + " was already delivered by " + other);
            }
        }
        return takeOf;
    }

    /**
     * A violation: the send of a returned before that of b started, and the take of b returned before that of a
     * started.
     */
    private static void checkOrder(List<Send> seen, Map<Long, Take> takeOf, List<String> violations) {
        List<Send> byReturn = new ArrayList<>(seen);
        byReturn.sort(Comparator.comparingLong(Send::returned));
        // By time: of the sends that had returned by then, the one whose take started last.
        var takenLast = new TreeMap<Long, Send>();
        Send latest = null;
        for (Send s : byReturn) {
            if (latest == null || takeCall(s, takeOf) > takeCall(latest, takeOf)) {
                latest = s;
                takenLast.put(s.returned(), s);
            }
        }
        for (Send b : seen) {
            Take takeB = takeOf.get(b.value());
            Map.Entry<Long, Send> before = takenLast.lowerEntry(b.called());
            if (before != null && takeCall(before.getValue(), takeOf) > takeB.returned()) {
                Send a = before.getValue();
                violations.add("order: " + a + " was sent before " + b + ", but delivered after it: "
                        + takeOf.get(a.value()) + " after " + takeB);
                return;
            }
        }
    }

    private void checkSuccessions(Map<Long, Take> takeOf, List<String> violations) {
        for (Succession pair : successions) {
            Take earlier = takeOf.get(pair.earlier());
            Take later = takeOf.get(pair.later());
            if (earlier != null && later != null && later.returned() < earlier.called()) {
                violations.add("order: one caller sent " + pair + ", but " + earlier + " came after " + later);
                return;
            }
        }
    }

    /** A violation: the queue was found empty, although it certainly held a message throughout that call. */
    private void checkEmpty(List<Send> seen, List<Send> missing, Map<Long, Take> takeOf, List<String> violations) {
        List<Interval> full = new ArrayList<>();
        for (List<Send> list : List.of(seen, missing)) {
            for (Send s : list) {
                long until = takeCall(s, takeOf);
                if (s.returned() < until) {
                    full.add(new Interval(s.returned(), until));
                }
            }
        }
        full.sort(Comparator.comparingLong(Interval::from));
        var union = new TreeMap<Long, Long>(); // the end of each interval, by its start
        for (Interval i : full) {
            boolean overlaps = !union.isEmpty() && i.from() < union.lastEntry().getValue();
            long start = overlaps ? union.lastKey() : i.from();
            union.merge(start, i.to(), Math::max);
        }
        for (Interval e : empties) {
            Map.Entry<Long, Long> before = union.lowerEntry(e.from());
            if (before != null && before.getValue() > e.to()) {
                var neverEmpty = new Interval(before.getKey(), before.getValue());
                violations.add("empty: found empty in " + e + ", though it was never empty in " + neverEmpty);
                return;
            }
        }
    }

    private static long takeCall(Send s, Map<Long, Take> takeOf) {
        Take t = takeOf.get(s.value());
        return t == null ? NEVER : t.called();
    }
}
