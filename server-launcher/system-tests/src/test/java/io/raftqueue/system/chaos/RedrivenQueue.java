package io.raftqueue.system.chaos;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.system.harness.HttpConnection.Response;
import io.raftqueue.system.traffic.RetryingClient;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * A queue whose messages are rejected, moved to a dead-letter queue and redriven, in rounds. Once the redrive has completed,
 * each message must be back exactly once. Its rate makes it last for seconds, so that faults interrupt it.
 */
final class RedrivenQueue {
    private static final String PATH = "/queues/redriven";
    private static final String DEAD_LETTERS = "redriven-dead";
    private static final int MESSAGES = 20;
    private static final int PER_SECOND = 5;
    private static final long PAUSE_MILLIS = 300;

    private final RetryingClient client;
    private final HistoryWriter history;
    private long rounds;

    RedrivenQueue(List<String> nodes, HistoryWriter history) {
        this.client = new RetryingClient(nodes, 200);
        this.history = history;
    }

    /** Does nothing while an upgrade keeps the cluster from redriving. */
    void runRound() {
        if (rounds == 0 && !create()) {
            Clients.pause(10 * PAUSE_MILLIS);
            return;
        }
        List<Long> sent = LongStream.range(0, MESSAGES)
                .mapToObj(i -> rounds * MESSAGES + i)
                .toList();
        String messages = sent.stream()
                .map(value -> "{\"payload\":%d,\"key\":\"%d\"}".formatted(value, value))
                .collect(Collectors.joining(",", "{\"messages\":[", "]}"));
        request("POST", PATH + "/messages:batch?timeout=5s", messages);
        settleAll("/reject?reason=unwanted");
        request("POST", PATH + "/redrives?all=true&rate=" + PER_SECOND, "");
        JsonNode redrive = newestRedrive();
        while (List.of("running", "waiting").contains(redrive.path("state").asText())) {
            Clients.pause(PAUSE_MILLIS);
            redrive = newestRedrive();
        }
        List<Long> returned = settleAll("/ack");
        if (!redrive.path("state").asText().equals("completed") || !returned.equals(sent)) {
            history.violation("the redrive " + redrive + " returned " + returned + " of " + sent);
        }
        history.stat("redrives completed", 1);
        rounds++;
    }

    private boolean create() {
        client.requestWithRetry("PUT", PATH, "{\"lease\":\"2s\",\"maxDeliveries\":1000}");
        Response redrives = client.requestWithRetry("GET", PATH + "/redrives", "");
        if (redrives.status() != 200 || !redrives.json().path("supported").asBoolean()) {
            return false;
        }
        request("PUT", "/queues/" + DEAD_LETTERS, "{}");
        request("PUT", PATH, "{\"lease\":\"2s\",\"maxDeliveries\":1000,\"deadLetterQueue\":\"" + DEAD_LETTERS + "\"}");
        return true;
    }

    private JsonNode newestRedrive() {
        return request("GET", PATH + "/redrives", "").json().path("redrives").path(0);
    }

    /** Settles messages until none waits or is leased, and returns their sorted payloads, one for each id. */
    private List<Long> settleAll(String action) {
        Map<String, Long> payloads = new HashMap<>();
        // Unlike the queue's statistics, a listing is linearizable.
        while (!request("GET", PATH + "/messages?timeout=5s&limit=1", "")
                .json()
                .path("messages")
                .isEmpty()) {
            Response leased = request("POST", PATH + "/lease?timeout=5s&wait=1s&max=5", "");
            if (leased.status() == 200) {
                for (JsonNode message : leased.json().path("messages")) {
                    payloads.put(
                            message.path("id").asText(), message.path("payload").asLong());
                    // If the delivery is stale, the message is leased again.
                    client.requestWithRetry(
                            "POST",
                            PATH + "/deliveries/" + message.path("receipt").asText() + action,
                            "");
                }
            }
        }
        return payloads.values().stream().sorted().toList();
    }

    private Response request(String method, String path, String body) {
        Response response = client.requestWithRetry(method, path, body);
        if (response.status() >= 300) {
            throw new IllegalStateException(method + " " + path + " returned " + response);
        }
        return response;
    }
}
