package io.raftqueue.server;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.server.client.NodeClient;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Checks that all members have the same access file. Each node reads its own copy, so the copies can drift apart. */
final class AccessFiles {
    private static final String DIGEST = "access_digest";

    private AccessFiles() {}

    /** Queries the members that {@code seenBy} can reach. Returns a warning, or null if no file differs. */
    static @Nullable String difference(NodeClient client, JsonNode seenBy, JsonNode members)
            throws InterruptedException {
        String digest = seenBy.path(DIGEST).asText("");
        if (digest.isEmpty()) {
            return null; // the node does not require tokens
        }
        var digests = new TreeMap<String, String>();
        String localId = seenBy.path("id").asText();
        digests.put(localId, digest);
        for (JsonNode member : members) {
            String http = member.path("httpAddress").asText("");
            if (member.path("reachable").asBoolean() && !member.path("self").asBoolean() && !http.isEmpty()) {
                try {
                    NodeClient.Response response = client.get(HostPort.parse(http, HostPort.Use.CONNECT), "/stats");
                    if (response.status() == 200) {
                        digests.put(
                                member.path("id").asText(),
                                response.json().path(DIGEST).asText());
                    } else if (response.status() == 401 || response.status() == 403) {
                        digests.put(member.path("id").asText(), "refuses this token");
                    }
                } catch (IOException | IllegalArgumentException e) {
                    // Unreachable from this machine. The node may still serve other clients, and the table shows its
                    // state.
                }
            }
        }
        return difference(localId, digests);
    }

    /**
     * @param digests the digest of each member's file, by member id; empty for a member without a file
     */
    static @Nullable String difference(String localId, Map<String, String> digests) {
        String digest = digests.getOrDefault(localId, "");
        String others = digests.entrySet().stream()
                .filter(member -> !member.getValue().equals(digest))
                .map(Map.Entry::getKey)
                .reduce((one, next) -> one + ", " + next)
                .orElse("");
        return others.isEmpty()
                ? null
                : "the access file of " + others + " differs from that of " + localId + ": give all nodes the same one";
    }
}
