package io.raftqueue.system.delivery;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Checks the journal of {@link OrderedWorkerProcess}es. Messages are numbered from 0 in the order of their sends, and take
 * turns in the groups.
 *
 * <pre>
 * start INVOCATION NUMBER...   a handler has received these messages
 * end INVOCATION NUMBER...     it has processed or rejected these, and has not settled any yet
 * leased INVOCATION            the leases that it had at its start lasted until its end
 * </pre>
 */
final class OrderHistory {
    private static final int CONTEXT_LINES = 12;

    private record Event(String type, String invocation, List<Integer> numbers) {
        static Event parse(String line) {
            String[] words = line.split(" ", -1);
            return new Event(
                    words[0],
                    words[1],
                    Stream.of(words).skip(2).map(Integer::valueOf).toList());
        }
    }

    private OrderHistory() {}

    /** Returns the messages that were lost, overtook an earlier one, or started while another handler had their group. */
    static List<String> violations(List<String> journal, int messages, int groups) {
        List<Event> events = journal.stream().map(Event::parse).toList();
        Set<String> leasedThroughout = events.stream()
                .filter(event -> event.type.equals("leased"))
                .map(Event::invocation)
                .collect(Collectors.toSet());
        List<String> violations = new ArrayList<>();
        var done = new BitSet();
        Map<Integer, String> holders = new HashMap<>();
        for (int line = 0; line < events.size(); line++) {
            Event event = events.get(line);
            if (event.type.equals("end")) {
                event.numbers.forEach(done::set);
                holders.values().removeIf(event.invocation::equals);
            } else if (event.type.equals("start")) {
                List<String> context = journal.subList(Math.max(0, line - CONTEXT_LINES), line + 1);
                for (int position = 0; position < event.numbers.size(); position++) {
                    int number = event.numbers.get(position);
                    int previous = number - groups;
                    if (previous >= 0
                            && !done.get(previous)
                            && !event.numbers.subList(0, position).contains(previous)) {
                        violations.add(number + " started before " + previous + " had succeeded: " + context);
                    }
                    String holder = leasedThroughout.contains(event.invocation)
                            ? holders.put(number % groups, event.invocation)
                            : null;
                    if (holder != null && !holder.equals(event.invocation)) {
                        violations.add(number + " started while " + holder + " had its group: " + context);
                    }
                }
            }
        }
        IntStream.range(0, messages)
                .filter(number -> !done.get(number))
                .forEach(number -> violations.add(number + " was lost"));
        return violations;
    }
}
