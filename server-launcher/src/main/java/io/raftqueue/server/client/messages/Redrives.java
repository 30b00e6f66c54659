package io.raftqueue.server.client.messages;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.NodeClient;
import io.raftqueue.server.client.ServerOptions;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.Output;
import io.raftqueue.server.client.terminal.Progress;
import java.time.Duration;
import java.util.Set;
import java.util.UUID;

/** The redrives of a queue on the server. */
record Redrives(ClusterClient client, String queue, Output out) {
    private static final long FIRST_POLL_MILLIS = 25;
    private static final long MAX_POLL_MILLIS = 400;

    /** Requests are retried, so that a command follows its redrive through a failover. */
    static Redrives connect(ServerOptions server, String queue) {
        ClusterClient.checkQueue(queue);
        return new Redrives(server.connect().retryingFor(QueueClient.RETRY_TIMEOUT), queue, server.output());
    }

    private String path() {
        return ClusterClient.queue(queue) + "/redrives";
    }

    /** Whether all nodes can redrive. Any other failure is left to the next request. */
    boolean areSupported() throws InterruptedException {
        NodeClient.Response response = client.get(path()).execute();
        return response.isSuccess() && response.json().path("supported").asBoolean();
    }

    JsonNode list() throws InterruptedException {
        return execute(client.get(path())).path("redrives");
    }

    /** The request is numbered, so that a retry does not redrive the messages that have failed again. */
    JsonNode start(String query) throws InterruptedException {
        // An upgrade takes longer than the retries, which would only delay the refusal.
        ClusterClient sender = areSupported() ? client : client.retryingFor(Duration.ZERO);
        return execute(sender.skipUnresponsive()
                .post(path() + "?" + query)
                .header("Raftqueue-Session", UUID.randomUUID().toString())
                .header("Raftqueue-Request", "1")
                .idempotent());
    }

    JsonNode cancel(long id) throws InterruptedException {
        return execute(
                client.skipUnresponsive().post(path() + "/" + id + "/cancel").idempotent());
    }

    private static JsonNode execute(ClusterClient.Request request) throws InterruptedException {
        return request.executeSince("0.4.0").json();
    }

    /** Shows the progress of a redrive, and returns its final status. Throws unless it completes. */
    JsonNode follow(JsonNode started) throws InterruptedException {
        String id = started.path("id").asText();
        var progress = new Progress("messages redriven");
        JsonNode status = started;
        boolean explained = false;
        try {
            for (long pause = FIRST_POLL_MILLIS; isActive(status); pause = Math.min(MAX_POLL_MILLIS, 2 * pause)) {
                if (status.has("reason") && !explained) {
                    explained = true;
                    progress.clear();
                    out.note("redrive " + id + " waits, because "
                            + status.path("reason").asText() + "; " + cancelHint(id));
                }
                Thread.sleep(pause);
                status = find(id);
                progress.update(status.path("redriven").asLong());
            }
        } finally {
            progress.clear();
        }
        if (!status.path("state").asText().equals("completed")) {
            throw CommandFailure.runtime(summary(status));
        } else if (status.path("skipped").asLong() > 0) {
            out.note(
                    status.path("skipped").asLong()
                            + " dead letters stayed, because they, or earlier ones of their group, are leased or too large for the target");
        }
        return status;
    }

    private JsonNode find(String id) throws InterruptedException {
        try {
            for (JsonNode status : list()) {
                if (status.path("id").asText().equals(id)) {
                    return status;
                }
            }
        } catch (CommandFailure e) {
            throw CommandFailure.runtime("redrive " + id + " may still be running, see \"queue redrive " + queue
                    + " --list\": " + CommandFailure.oneLine(e));
        }
        throw CommandFailure.runtime("redrive " + id + " has ended, and later ones have replaced its result");
    }

    /** Users of SQS name the dead-letter queue, whereas a redrive belongs to the queue in which the messages died. */
    void suggestSources() throws InterruptedException {
        for (JsonNode source : client.get("/queues").json().path("queues")) {
            if (source.path("settings").path("deadLetterQueue").asText().equals(queue)) {
                String name = source.path("name").asText();
                out.note(queue + " is the dead-letter queue of " + name + ": \"queue redrive " + name
                        + "\" returns those dead letters");
            }
        }
    }

    static boolean isActive(JsonNode status) {
        return Set.of("running", "waiting").contains(status.path("state").asText());
    }

    String cancelHint(String id) {
        return "\"queue redrive " + queue + " --cancel=" + id + "\" stops it";
    }

    static String summary(JsonNode status) {
        return "redrive " + status.path("id").asText() + " "
                + status.path("state").asText() + ": " + status.path("redriven").asLong() + " dead letters redriven"
                + (status.has("reason") ? "; " + status.path("reason").asText() : "");
    }
}
