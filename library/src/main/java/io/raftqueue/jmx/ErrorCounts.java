package io.raftqueue.jmx;

import io.raftqueue.internal.text.ErrorPattern;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Counts errors by their {@link ErrorPattern}, as {@code queue errors} does, in bounded memory. Not thread-safe. */
final class ErrorCounts {
    static final int MAX_GROUPS = 1_000;

    private final Map<String, Family> families = new LinkedHashMap<>();
    private long total;

    private record Group(ErrorPattern pattern, long count) {}

    private static final class Family {
        final ErrorPattern pattern;
        final Map<ErrorPattern, Long> members = new LinkedHashMap<>();
        long count;

        Family(ErrorPattern pattern) {
            this.pattern = pattern;
        }

        void add(ErrorPattern member) {
            count++;
            if (!isOneGroup()) {
                members.merge(member, 1L, Long::sum);
            }
        }

        /** The family's id selects all its members, so a member with that id cannot be shown apart from the others. */
        boolean isOneGroup() {
            return members.size() > ErrorPattern.MAX_GROUPS_OF_FAMILY || members.containsKey(pattern);
        }

        Stream<Group> groups() {
            return isOneGroup()
                    ? Stream.of(new Group(pattern, count))
                    : members.entrySet().stream().map(member -> new Group(member.getKey(), member.getValue()));
        }
    }

    void add(String error) {
        total++;
        ErrorPattern pattern = ErrorPattern.of(error);
        ErrorPattern family = pattern.family();
        families.computeIfAbsent(family.id(), id -> new Family(family)).add(pattern);
        if (families.size() > 2 * MAX_GROUPS) {
            // The rarest make room: otherwise many unique errors would hide a frequent one that starts later.
            families.values().stream()
                    .sorted(Comparator.comparingLong(each -> -each.count))
                    .skip(MAX_GROUPS)
                    .toList()
                    .forEach(rare -> families.remove(rare.pattern.id()));
        }
    }

    /** Returns the groups as a table, the largest first. */
    List<String> table() {
        List<Group> groups = families.values().stream()
                .flatMap(Family::groups)
                .sorted(Comparator.comparingLong(group -> -group.count()))
                .limit(MAX_GROUPS)
                .toList();
        var table = new TextTable("ERROR", "COUNT", "TEXT");
        groups.forEach(group ->
                table.add(group.pattern().id(), group.count(), group.pattern().text()));
        long omitted = total - groups.stream().mapToLong(Group::count).sum();
        if (omitted > 0) {
            table.add("-", omitted, "rarer errors");
        }
        return table.lines();
    }
}
