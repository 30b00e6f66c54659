package io.raftqueue.server.client.messages;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.raftqueue.internal.text.ErrorPattern;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Adds up the error groups of the parts of scans, in bounded memory. */
final class ErrorTally {
    static final int MAX_GROUPS = 1_000;

    private final Map<String, ObjectNode> groups = new LinkedHashMap<>();
    private long omitted;

    void addPage(JsonNode page) {
        for (JsonNode part : page.path("errors")) {
            if (page.has("deadLetterQueue")) {
                ((ObjectNode) part).set("exampleQueue", page.path("deadLetterQueue"));
            }
            add((ObjectNode) part);
        }
        mergeLargeFamilies();
        // The rarest make room: otherwise many unique errors would hide a frequent one that starts later.
        for (ObjectNode rare : mostFrequentFirst().stream().skip(MAX_GROUPS).toList()) {
            groups.remove(rare.path("id").asText());
            omitted += rare.path("count").asLong();
        }
    }

    List<ObjectNode> mostFrequentFirst() {
        return groups.values().stream()
                .sorted(Comparator.comparingLong(group -> -group.path("count").asLong()))
                .toList();
    }

    /** Returns the number of messages for whose groups there was no room. */
    long omitted() {
        return omitted;
    }

    private void add(ObjectNode part) {
        ObjectNode group = groups.putIfAbsent(part.path("id").asText(), part);
        if (group != null) {
            merge(group, part);
        }
    }

    private void mergeLargeFamilies() {
        Map<String, List<ObjectNode>> families = groups.values().stream()
                .filter(group -> group.has("familyId"))
                .collect(Collectors.groupingBy(group -> group.path("familyId").asText()));
        families.forEach((id, members) -> {
            if (members.size() > ErrorPattern.MAX_GROUPS_OF_FAMILY || groups.containsKey(id)) {
                for (ObjectNode member : members) {
                    groups.remove(member.path("id").asText());
                    member.set("id", member.remove("familyId"));
                    member.set("pattern", member.remove("familyPattern"));
                    add(member);
                }
            }
        });
    }

    private static void merge(ObjectNode group, JsonNode part) {
        group.put("count", group.path("count").asLong() + part.path("count").asLong());
        mergeTime(group, part, "firstDiedAt", Comparator.naturalOrder());
        mergeTime(group, part, "lastDiedAt", Comparator.reverseOrder());
    }

    /** Keeps the time that comes first in the order. */
    private static void mergeTime(ObjectNode group, JsonNode part, String field, Comparator<Instant> order) {
        if (part.has(field)
                && (!group.has(field)
                        || order.compare(
                                        Instant.parse(part.path(field).asText()),
                                        Instant.parse(group.path(field).asText()))
                                < 0)) {
            group.set(field, part.path(field));
        }
    }
}
