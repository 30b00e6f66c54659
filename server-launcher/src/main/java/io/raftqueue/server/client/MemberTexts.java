package io.raftqueue.server.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** Describes the response of {@code GET /members} for a terminal. */
public final class MemberTexts {
    private static final int MAX_CHANGES = 5;

    private MemberTexts() {}

    /** The field {@code role} has only the values that released clients know, so a standby is a learner there. */
    public static String role(JsonNode member) {
        String role = member.path("role").asText();
        return role.equals("Learner") && member.path("standby").asBoolean() ? "Standby" : role;
    }

    /** Returns who votes, and the latest changes with their reasons; nothing for a node without {@code -voters}. */
    public static List<String> voterLines(JsonNode response) {
        JsonNode voters = response.path("voters");
        if (voters.isMissingNode() || response.path("members").isEmpty()) {
            return List.of();
        }
        int tolerated = voters.path("toleratedFailures").asInt();
        List<String> lines = new ArrayList<>();
        lines.add("voters " + ids(response, member -> member.path("voter").asBoolean()) + " (target "
                + voters.path("target").asInt() + "): "
                + (tolerated < 0
                        ? "no majority, waiting for "
                                + ids(
                                        response,
                                        member -> member.path("voter").asBoolean()
                                                && !member.path("reachable").asBoolean())
                        : "tolerates " + tolerated + (tolerated == 1 ? " failure" : " failures")));
        JsonNode changes = voters.path("changes");
        for (int i = Math.max(0, changes.size() - MAX_CHANGES); i < changes.size(); i++) {
            lines.add(changes.get(i).path("at").asText().replaceFirst("\\.\\d+", "") + " "
                    + changes.get(i).path("description").asText());
        }
        return lines;
    }

    private static String ids(JsonNode response, Predicate<JsonNode> selected) {
        List<String> ids = new ArrayList<>();
        for (JsonNode member : response.path("members")) {
            if (selected.test(member)) {
                ids.add(member.path("id").asText());
            }
        }
        ids.sort(null);
        return String.join(", ", ids);
    }
}
