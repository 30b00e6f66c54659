package io.raftqueue.server.chaos;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.server.chaos.DeliveryChecker.Delivery;
import io.raftqueue.server.chaos.DeliveryChecker.End;
import io.raftqueue.server.chaos.HttpConnection.Answer;
import io.raftqueue.server.chaos.HttpConnection.NotConnectedException;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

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
    private static final int PATIENCE_MILLIS = 15_000;
    private static final long PAUSE_MILLIS = 100;
    /** One in this many messages always fails. */
    private static final int POISON = 40;

    /** Senders pause above this depth; otherwise the slow workers would never catch up. */
    private static final int MOST_WAITING = 200;

    private static final String NOT_APPLIED = "\"urn:raftqueue:not-applied:";
    private static final Answer NOT_CONNECTED = new Answer(503, NOT_APPLIED);
    private static final ObjectMapper JSON = new ObjectMapper();

    private final DeliveryChecker checker = new DeliveryChecker(MAX_DELIVERIES);
    private final AtomicLong values = new AtomicLong();
    private final List<String> nodes;
    private final HistoryWriter history;
    private volatile long waiting;

    LeasedQueue(List<String> nodes, HistoryWriter history) {
        this.nodes = nodes;
        this.history = history;
    }

    /** One thread's connections. */
    private final class Client {
        private final List<HttpConnection> connections =
                nodes.stream().map(HttpConnection::new).toList();
        private final Random random;
        /** Whether the last request was retried after it may already have been applied. */
        private boolean repeated;

        Client(long seed) {
            random = new Random(seed);
        }

        /** Sends the request once; returns null if the outcome is unknown. */
        private @Nullable Answer once(String method, String path, String body) {
            try {
                Answer answer = connections
                        .get(random.nextInt(connections.size()))
                        .exchange(method, path, body, PATIENCE_MILLIS);
                return answer.status() < 500 || isRefused(answer) ? answer : null;
            } catch (NotConnectedException e) {
                return NOT_CONNECTED;
            } catch (IOException e) {
                return null;
            }
        }

        /** Retries the request until it definitely succeeds or fails permanently. */
        private Answer certainly(String method, String path, String body) {
            repeated = false;
            Answer answer = once(method, path, body);
            while (answer == null || isRefused(answer)) {
                repeated |= answer == null;
                Clients.pause(PAUSE_MILLIS);
                answer = once(method, path, body);
            }
            return answer;
        }
    }

    /** Whether the request was not applied and can be retried. */
    private static boolean isRefused(Answer answer) {
        return (answer.status() >= 500 || answer.status() == 429)
                && answer.body().contains(NOT_APPLIED);
    }

    void create() {
        new Client(0)
                .certainly(
                        "PUT",
                        PATH,
                        "{\"lease\":\"%ds\",\"maxDeliveries\":%d,\"retryDelay\":\"100ms\",\"maxRetryDelay\":\"500ms\"}"
                                .formatted(LEASE_SECONDS, MAX_DELIVERIES));
    }

    /** Returns a sender that assigns half of its messages to one of its groups. */
    Clients.Turn sender(int number) {
        var client = new Client(number);
        return () -> {
            if (waiting > MOST_WAITING || client.random.nextInt(20) == 0) {
                Answer queue = client.once("GET", PATH, "");
                waiting = queue == null || queue.status() != 200
                        ? waiting
                        : json(queue).path("depth").asLong();
            }
            if (waiting > MOST_WAITING) {
                Clients.pause(PAUSE_MILLIS);
                return;
            }
            long value = values.incrementAndGet();
            String group = client.random.nextBoolean() ? null : number + "-" + client.random.nextInt(4);
            checker.sendBegins(value, group);
            String message = "{\"messages\":[{\"payload\":%d,\"key\":\"%d\"%s}]}"
                    .formatted(value, value, group == null ? "" : ",\"group\":\"" + group + "\"");
            Answer answer = client.certainly("POST", PATH + "/messages:batch?timeout=5s", message);
            if (answer.status() == 201) {
                checker.sent(value, json(answer).path("ids").path(0).asText());
            } else {
                history.wrong("a send with a key returned " + answer);
            }
            Clients.pause(PAUSE_MILLIS);
        };
    }

    Clients.Turn worker(int number) {
        var client = new Client(100 + number);
        return () -> lease(client, false);
    }

    /**
     * @param alwaysAck whether to acknowledge every message that is not poison
     */
    private void lease(Client client, boolean diligent) {
        checker.leaseBegins();
        long asked = System.nanoTime();
        Answer answer =
                client.once("POST", PATH + "/lease?timeout=5s&wait=1s&max=" + (1 + client.random.nextInt(3)), "");
        long answered = System.nanoTime();
        Map<Delivery, JsonNode> leased = new HashMap<>();
        if (answer != null && answer.status() == 200) {
            for (JsonNode message : json(answer).path("messages")) {
                leased.put(
                        checker.leased(
                                message.path("payload").asLong(),
                                message.path("id").asText(),
                                message.path("deliveryCount").asInt(),
                                asked,
                                answered,
                                LEASE_NANOS),
                        message);
            }
        } else if (answer != null && isRefused(answer)) {
            Clients.pause(PAUSE_MILLIS);
        } else if (answer != null && answer.status() != 204) {
            history.wrong("a lease returned " + answer);
        }
        checker.leaseEnded(answer != null);
        leased.forEach((delivery, message) -> work(client, delivery, message, diligent));
    }

    private void work(Client client, Delivery delivery, JsonNode message, boolean diligent) {
        String receipt = message.path("receipt").asText();
        if (message.path("payload").asLong() % POISON == 0) {
            settle(client, delivery, receipt, End.NACK, "/nack?error=poison");
            return;
        }
        int mood = diligent ? 0 : client.random.nextInt(100);
        if (mood < 75) {
            settle(client, delivery, receipt, End.ACK, "/ack");
        } else if (mood < 82) {
            settle(client, delivery, receipt, End.NACK, "/nack?delay=0s");
        } else if (mood < 87) {
            settle(client, delivery, receipt, End.RELEASE, "/release");
        } else if (mood < 89) {
            settle(client, delivery, receipt, End.REJECT, "/reject?reason=unwanted");
        } else if (mood < 94) {
            long asked = System.nanoTime();
            Answer answer = client.once("POST", PATH + "/deliveries/" + receipt + "/extend", "");
            if (answer != null && answer.status() == 204) {
                checker.extended(delivery, asked, LEASE_NANOS);
            }
            Clients.pause(TimeUnit.SECONDS.toMillis(LEASE_SECONDS) / 2);
            settle(client, delivery, receipt, End.ACK, "/ack");
        } // otherwise the message is abandoned, and redelivered when its lease expires
    }

    private void settle(Client client, Delivery delivery, String receipt, End end, String how) {
        String path = PATH + "/deliveries/" + receipt + how;
        checker.settles(delivery, end);
        Answer answer = client.certainly("POST", path, "");
        boolean stale = answer.status() == 409;
        if (!stale && answer.status() != 204) {
            history.wrong("a delivery was settled by " + how + " and returned " + answer);
        } else if (!stale
                || !client.repeated) { // a retry of a request that was applied without a response may be reported as
                                       // stale
            checker.settled(delivery, stale, System.nanoTime());
        }
    }

    /**
     * Processes messages until only dead letters are left, then reports the violations. Senders and workers must have
     * stopped.
     */
    void finish() {
        var client = new Client(1);
        JsonNode queue = json(client.certainly("GET", PATH, ""));
        while (queue.path("depth").asLong()
                        + queue.path("leased").asLong()
                        + queue.path("delayed").asLong()
                > 0) {
            lease(client, true);
            queue = json(client.certainly("GET", PATH, ""));
        }
        Map<Long, Integer> dead = new HashMap<>();
        JsonNode some = dead(client);
        while (!some.isEmpty()) {
            for (JsonNode message : some) {
                dead.put(
                        message.path("payload").asLong(),
                        message.path("deliveryCount").asInt());
                client.certainly(
                        "DELETE", PATH + "/messages/" + message.path("id").asText(), "");
            }
            some = dead(client);
        }
        checker.end(dead, queue.path("sent").asLong()).forEach(history::wrong);
        checker.figures().forEach(history::figure);
        history.figure("messages dead-lettered", dead.size());
    }

    private static JsonNode dead(Client client) {
        return json(client.certainly("GET", PATH + "/messages?state=dead&limit=100", ""))
                .path("messages");
    }

    private static JsonNode json(Answer answer) {
        try {
            return JSON.readTree(answer.body());
        } catch (IOException e) {
            throw new IllegalStateException("not JSON: " + answer, e);
        }
    }
}
