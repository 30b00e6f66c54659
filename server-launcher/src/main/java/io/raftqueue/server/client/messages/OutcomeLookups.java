package io.raftqueue.server.client.messages;

import io.raftqueue.ErrorCode;
import io.raftqueue.internal.base.text.ErrorPattern;
import io.raftqueue.internal.http.json.MessageJson;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.NodeClient;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.Output;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * Looks up the outcomes of one queue over the HTTP API, which every proxy forwards.
 *
 * @param asJson whether they are printed as that API shows them; otherwise the exact bytes of results are fetched
 */
record OutcomeLookups(ClusterClient cluster, String queue, boolean asJson) {
    static final String EXIT_CODES =
            "3 if its outcome is unknown; 4 if it is not finished; 5 if it is dead; 6 if it expired; 7 if it was cancelled; 8 if it was taken or moved.";

    private static final int PENDING = 4;

    /** Shorter than the read timeouts of proxies. */
    private static final long MAX_POLL_MILLIS = 20_000;

    private static final long RETRY_DELAY_MILLIS = 200;

    /** @param fields still as JSON, because a result may exceed the limits of a parser */
    record Outcome(String json, Map<String, byte[]> fields) {
        /** Returns an empty string for a missing field. */
        String text(String field) {
            byte[] value = fields.get(field);
            try {
                return value == null ? "" : MessageJson.text(field, value);
            } catch (IOException e) {
                throw unreadable(e);
            }
        }

        int exitCode() {
            return switch (text("state")) {
                case "done" -> 0;
                case "ready", "delayed", "leased" -> PENDING;
                case "dead" -> 5;
                case "expired" -> 6;
                case "cancelled" -> 7;
                case "taken" -> 8;
                default -> CommandFailure.NOT_FOUND;
            };
        }

        String summary() {
            String moved = text("movedTo").isEmpty()
                    ? ""
                    : ", and is now message " + text("movedId") + " of queue " + text("movedTo");
            return text("id").isEmpty()
                    ? "no message was sent with this key, or the queue has forgotten it"
                    : "message " + text("id") + " is " + (exitCode() == PENDING ? "still " : "") + text("state") + moved
                            + (fields.containsKey("cancelled") ? ", but was cancelled" : "")
                            + (text("error").isEmpty() ? "" : ": " + Output.escapeControls(text("error"))) + attempts();
        }

        /** A message without progress keeps the line that scripts may compare. */
        private String attempts() {
            if (!fields.containsKey("progressBase64")) {
                return "";
            }
            String progress = new String(Base64.getDecoder().decode(text("progressBase64")), StandardCharsets.UTF_8);
            return Output.escapeControls(", with progress " + progress
                    + (text("lastError").isEmpty()
                            ? ""
                            : "; its last error was " + ErrorPattern.summary(text("lastError"))));
        }
    }

    /** Throws unless the outcome of a send could be looked up. */
    void checkAvailable() throws InterruptedException {
        var unused = get(cluster, keyPath(UUID.randomUUID().toString()), 0);
    }

    Outcome byId(long id, Duration wait) throws InterruptedException {
        return await(idPath(Long.toString(id)), wait);
    }

    Outcome byKey(String key, Duration wait) throws InterruptedException {
        return await(keyPath(key), wait);
    }

    private static String idPath(String id) {
        return "/messages/" + id + "/outcome?";
    }

    private static String keyPath(String key) {
        return "/messages:outcome?key=" + ClusterClient.encoded(key) + "&";
    }

    /** Once a server has responded, the wait outlasts any outage. It continues by id, because a key expires. */
    private Outcome await(String path, Duration wait) throws InterruptedException {
        long deadline = System.nanoTime() + wait.toNanos();
        Outcome outcome = get(cluster, path, 0);
        ClusterClient once = cluster.retryingFor(Duration.ZERO);
        while (outcome.exitCode() == PENDING && deadline - System.nanoTime() > 0) {
            long millis = Duration.ofNanos(deadline - System.nanoTime()).toMillis() + 1;
            try {
                outcome = get(once, idPath(outcome.text("id")), Math.max(1, Math.min(millis, MAX_POLL_MILLIS)));
            } catch (CommandFailure e) {
                if (!e.isTemporary() || deadline - System.nanoTime() <= 0) {
                    throw e;
                }
                Thread.sleep(RETRY_DELAY_MILLIS);
            }
        }
        return outcome;
    }

    private Outcome get(ClusterClient via, String path, long waitMillis) throws InterruptedException {
        ClusterClient.Request request = via.get(ClusterClient.queue(queue) + path + "wait=" + waitMillis + "ms"
                        + (asJson ? "" : "&payload=exact"))
                .extendTimeout(Duration.ofMillis(waitMillis));
        NodeClient.Response response = request.execute();
        if (response.status() == 404 && response.problem() != null && response.code() != ErrorCode.NO_SUCH_QUEUE) {
            throw CommandFailure.runtime(
                    via.server() + " keeps no outcomes: they require release 0.5.0 or later on all nodes");
        } else if (!response.isSuccess()) {
            throw request.toFailure(response);
        }
        try {
            return new Outcome(
                    response.body().strip(), MessageJson.members(response.body().getBytes(StandardCharsets.UTF_8)));
        } catch (IOException e) {
            throw unreadable(e);
        }
    }

    private static CommandFailure unreadable(IOException cause) {
        return CommandFailure.runtime("cannot parse the outcome in a response (" + CommandFailure.oneLine(cause)
                + "): use the same release as the nodes");
    }

    /**
     * Prints the JSON; or else the result, and on stderr why there is none. Returns the exit code.
     *
     * @param resultPrinter prints the bytes of the result
     */
    int print(Outcome outcome, Output out, Consumer<byte[]> resultPrinter) {
        String result = outcome.text("resultBase64");
        if (asJson) {
            out.printResult(outcome.json());
        } else if (!result.isEmpty()) {
            resultPrinter.accept(Base64.getDecoder().decode(result));
        } else if (outcome.exitCode() != 0) {
            out.note(outcome.summary());
        }
        return outcome.exitCode();
    }
}
