package io.raftqueue.system.chaos;

import static io.raftqueue.system.traffic.RetryingClient.isRetryable;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.system.chaos.DeliveryChecker.Delivery;
import io.raftqueue.system.chaos.DeliveryChecker.Settlement;
import io.raftqueue.system.harness.HttpConnection.Response;
import io.raftqueue.system.traffic.RetryingClient;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A queue whose messages are sent with idempotency keys and leased by workers that acknowledge, release, fail or
 * abandon them, or extend their leases. Some messages always fail. Senders and workers retry through any node until
 * they know the outcome.
 */
final class LeasedQueue {
    private static final String PATH = "/queues/leased";
    private static final int MAX_DELIVERIES = 5;
    private static final int LEASE_SECONDS = 2;
    private static final long LEASE_NANOS = TimeUnit.SECONDS.toNanos(LEASE_SECONDS);
    private static final long PAUSE_MILLIS = 100;
    /** One in this many messages always fails. */
    private static final int POISON = 40;

    /** Senders pause above this depth; otherwise the slow workers would never catch up. */
    private static final int MAX_DEPTH = 200;

    private final DeliveryChecker checker = new DeliveryChecker(MAX_DELIVERIES);
    private final AtomicLong values = new AtomicLong();
    private final List<String> nodes;
    private final HistoryWriter history;
    private volatile long depth;

    LeasedQueue(List<String> nodes, HistoryWriter history) {
        this.nodes = nodes;
        this.history = history;
    }

    void create() {
        new RetryingClient(nodes, 0)
                .requestWithRetry(
                        "PUT",
                        PATH,
                        "{\"lease\":\"%ds\",\"maxDeliveries\":%d,\"retryDelay\":\"100ms\",\"maxRetryDelay\":\"500ms\"}"
                                .formatted(LEASE_SECONDS, MAX_DELIVERIES));
    }

    /** Returns a sender that assigns half of its messages to one of its groups. */
    Clients.Step sender(int number) {
        var client = new RetryingClient(nodes, number);
        return () -> {
            if (depth > MAX_DEPTH || client.random.nextInt(20) == 0) {
                Response queue = client.tryRequest("GET", PATH, "");
                depth = queue == null || queue.status() != 200
                        ? depth
                        : queue.json().path("depth").asLong();
            }
            if (depth > MAX_DEPTH) {
                Clients.pause(PAUSE_MILLIS);
                return;
            }
            long value = values.incrementAndGet();
            String group = client.random.nextBoolean() ? null : number + "-" + client.random.nextInt(4);
            checker.onSendStart(value, group);
            String message = "{\"messages\":[{\"payload\":%d,\"key\":\"%d\"%s}]}"
                    .formatted(value, value, group == null ? "" : ",\"group\":\"" + group + "\"");
            Response response = client.requestWithRetry("POST", PATH + "/messages:batch?timeout=5s", message);
            if (response.status() == 201) {
                checker.onSent(value, response.json().path("ids").path(0).asText());
            } else {
                history.violation("a send with a key returned " + response);
            }
            Clients.pause(PAUSE_MILLIS);
        };
    }

    Clients.Step worker(int number) {
        var client = new RetryingClient(nodes, 100 + number);
        return () -> lease(client, false);
    }

    /**
     * @param alwaysAck whether to acknowledge every message that is not poison
     */
    private void lease(RetryingClient client, boolean alwaysAck) {
        checker.onLeaseStart();
        long requestedAt = System.nanoTime();
        Response response =
                client.tryRequest("POST", PATH + "/lease?timeout=5s&wait=1s&max=" + (1 + client.random.nextInt(3)), "");
        long respondedAt = System.nanoTime();
        Map<Delivery, JsonNode> leased = new HashMap<>();
        if (response != null && response.status() == 200) {
            for (JsonNode message : response.json().path("messages")) {
                leased.put(
                        checker.onDelivery(
                                message.path("payload").asLong(),
                                message.path("id").asText(),
                                message.path("deliveryCount").asInt(),
                                requestedAt,
                                respondedAt,
                                LEASE_NANOS),
                        message);
            }
        } else if (response != null && isRetryable(response)) {
            Clients.pause(PAUSE_MILLIS);
        } else if (response != null && response.status() != 204) {
            history.violation("a lease returned " + response);
        }
        checker.onLeaseEnd(response != null);
        leased.forEach((delivery, message) -> work(client, delivery, message, alwaysAck));
    }

    private void work(RetryingClient client, Delivery delivery, JsonNode message, boolean alwaysAck) {
        String receipt = message.path("receipt").asText();
        if (message.path("payload").asLong() % POISON == 0) {
            settle(client, delivery, receipt, Settlement.NACK, "/nack?error=poison");
            return;
        }
        int roll = alwaysAck ? 0 : client.random.nextInt(100);
        if (roll < 75) {
            settle(client, delivery, receipt, Settlement.ACK, "/ack");
        } else if (roll < 82) {
            settle(client, delivery, receipt, Settlement.NACK, "/nack?delay=0s");
        } else if (roll < 87) {
            settle(client, delivery, receipt, Settlement.RELEASE, "/release");
        } else if (roll < 89) {
            settle(client, delivery, receipt, Settlement.REJECT, "/reject?reason=unwanted");
        } else if (roll < 94) {
            long requestedAt = System.nanoTime();
            Response response = client.tryRequest("POST", PATH + "/deliveries/" + receipt + "/extend", "");
            if (response != null && response.status() == 204) {
                checker.onExtended(delivery, requestedAt, LEASE_NANOS);
            }
            Clients.pause(TimeUnit.SECONDS.toMillis(LEASE_SECONDS) / 2);
            settle(client, delivery, receipt, Settlement.ACK, "/ack");
        } // otherwise the message is abandoned, and redelivered when its lease expires
    }

    private void settle(RetryingClient client, Delivery delivery, String receipt, Settlement end, String action) {
        String path = PATH + "/deliveries/" + receipt + action;
        checker.onSettleStart(delivery, end);
        Response response = client.requestWithRetry("POST", path, "");
        boolean stale = response.status() == 409;
        if (!stale && response.status() != 204) {
            history.violation("a delivery was settled by " + action + " and returned " + response);
        } else if (!stale
                // A retry of a request that was applied without a response may be reported as stale.
                || !client.retried) {
            checker.onSettled(delivery, stale, System.nanoTime());
        }
    }

    /**
     * Processes messages until only dead letters are left, then reports the violations. Senders and workers must have
     * stopped.
     */
    void finish() {
        var client = new RetryingClient(nodes, 1);
        JsonNode queue = client.requestWithRetry("GET", PATH, "").json();
        while (queue.path("depth").asLong()
                        + queue.path("leased").asLong()
                        + queue.path("delayed").asLong()
                > 0) {
            lease(client, true);
            queue = client.requestWithRetry("GET", PATH, "").json();
        }
        Map<Long, Integer> dead = new HashMap<>();
        JsonNode page = dead(client);
        while (!page.isEmpty()) {
            for (JsonNode message : page) {
                dead.put(
                        message.path("payload").asLong(),
                        message.path("deliveryCount").asInt());
                client.requestWithRetry(
                        "DELETE", PATH + "/messages/" + message.path("id").asText(), "");
            }
            page = dead(client);
        }
        checker.finish(dead, queue.path("sent").asLong()).forEach(history::violation);
        checker.stats().forEach(history::stat);
        history.stat("messages dead-lettered", dead.size());
    }

    private static JsonNode dead(RetryingClient client) {
        return client.requestWithRetry("GET", PATH + "/messages?state=dead&limit=100", "")
                .json()
                .path("messages");
    }
}
