package io.raftqueue.server.client.messages;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.NodeClient;
import io.raftqueue.server.client.terminal.Output;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * Selects the dead letters that were moved to a queue's dead-letter queue. Their ids are those of that queue, so commands
 * that take ids, or print them for a script, include them only on request.
 */
public final class MovedOption {
    /** The query parameter that selects them. */
    static final String PARAMETER = "moved=true";

    @Option(
            names = "--moved",
            description = "Use the dead letters that wait in the queue's deadLetterQueue, by their ids there.")
    private boolean moved;

    public boolean isSet() {
        return moved;
    }

    /** Returns the queue's dead-letter queue if that has waiting messages and can be read, otherwise null. */
    public static @Nullable String holder(ClusterClient client, String queue, Output out) throws InterruptedException {
        ClusterClient.Request request = probe(client, queue);
        NodeClient.Response response = request.execute();
        if (response.status() == 403) {
            out.note("the dead-letter queue of " + queue + " is left out: this token may not browse it");
            return null;
        } else if (response.rejectsParameter("moved")) {
            noteOlderNode(client, queue, out);
            return null;
        } else if (response.status() == 400 || response.status() == 404 || response.status() == 405) {
            return null; // there is none, or the node is older than dead-letter queues
        } else if (!response.isSuccess()) {
            throw request.toFailure(response);
        }
        JsonNode page = response.json();
        return page.path("total").asLong() == 0
                ? null
                : page.path("deadLetterQueue").asText();
    }

    /** Returns the queue's dead-letter queue, or throws with the reason why its dead letters cannot be read. */
    public static String requireHolder(ClusterClient client, String queue) throws InterruptedException {
        return probe(client, queue)
                .executeSince("0.4.0")
                .json()
                .path("deadLetterQueue")
                .asText();
    }

    private static ClusterClient.Request probe(ClusterClient client, String queue) {
        return client.get(ClusterClient.queue(queue) + "/errors?scan=1&" + PARAMETER);
    }

    private static void noteOlderNode(ClusterClient client, String queue, Output out) throws InterruptedException {
        JsonNode holder = client.get(ClusterClient.queue(queue)).json().at("/settings/deadLetterQueue");
        if (holder.isTextual()) {
            out.note("the dead-letter queue of " + queue
                    + " is left out, because the node is older than release 0.4.0: \"queue peek " + holder.asText()
                    + "\" shows it");
        }
    }

    /** Like {@link #holder}, but also null if the token may not change that queue. */
    static @Nullable String changeableHolder(ClusterClient client, String queue, Output out)
            throws InterruptedException {
        String holder = holder(client, queue, out);
        if (holder == null) {
            return null;
        }
        JsonNode overview =
                client.get("/overview?queue=" + ClusterClient.encoded(holder)).json();
        JsonNode own = overview.path("queues").path(0).path("may");
        for (JsonNode role : own.isMissingNode() ? overview.path("may") : own) {
            if (role.asText().equals("admin")) {
                return holder;
            }
        }
        out.note("the dead-letter queue of " + queue + " is left out: this token lacks the role admin for it");
        return null;
    }

    /** Returns the line that points to the dead letters that a command has left out. */
    public static String hint(String queue, String holder) {
        return "dead letters of " + queue + " are moved to " + holder + ": --moved selects those, by their ids there";
    }
}
