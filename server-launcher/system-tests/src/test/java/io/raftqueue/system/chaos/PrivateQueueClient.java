package io.raftqueue.system.chaos;

import io.raftqueue.system.harness.HttpConnection;
import io.raftqueue.system.harness.HttpConnection.NotConnectedException;
import io.raftqueue.system.harness.HttpConnection.Response;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * A client with a private queue, so it can predict every response from any node. The queue is created, deleted, purged
 * and browsed, and its messages have any size. After an unknown outcome the client switches to a new queue and deletes
 * the old one later.
 */
final class PrivateQueueClient {
    private static final int TIMEOUT_MILLIS = 70_000;
    private static final int MAX_DEPTH = 20;
    /** A queue that is always empty. */
    private static final String EMPTY_QUEUE = "/queues/forsaken";

    private final List<HttpConnection> nodes;
    private final HistoryWriter history;
    private final String owner;
    private final Random random;
    private final Deque<String> waiting = new ArrayDeque<>();
    private final Deque<String> abandoned = new ArrayDeque<>();
    private long number;
    private int queues;
    private boolean exists;

    PrivateQueueClient(String owner, List<String> nodes, HistoryWriter history) {
        this.owner = owner;
        this.nodes = nodes.stream().map(HttpConnection::new).toList();
        this.history = history;
        this.random = new Random(owner.hashCode());
    }

    private String path() {
        return "/queues/" + owner + "-" + queues;
    }

    /** Makes one request and checks its response. */
    void runOnce() {
        int roll = waiting.size() > MAX_DEPTH ? 60 : random.nextInt(100);
        try {
            if (roll < 50) {
                send();
            } else if (roll < 80) {
                receive(1 + random.nextInt(5));
            } else if (roll < 88) {
                browse(1 + random.nextInt(5));
            } else if (roll < 92) {
                purge();
            } else if (roll < 95) {
                delete();
            } else if (roll < 98) {
                hangUp();
            } else {
                deleteAbandoned();
            }
        } catch (IOException outcomeUnknown) {
            abandonQueue();
        }
    }

    private void abandonQueue() {
        abandoned.add(path());
        queues++;
        exists = false;
        waiting.clear();
    }

    private void send() throws IOException {
        String text = TestPayloads.of(++number);
        Response response = request("POST", path() + "/messages", text);
        if (response != null) {
            expect(response.status() == 201, "a send returned", response);
            exists = true;
            waiting.add(text);
        }
    }

    private void receive(int max) throws IOException {
        Response response = request("POST", path() + "/receive?max=" + max, "");
        if (response != null && checkHead(response, max, 204)) {
            TestPayloads.in(response).forEach(received -> waiting.remove());
        }
    }

    private void browse(int max) throws IOException {
        Response response = request("GET", path() + "/messages?limit=" + max, "");
        if (response != null) {
            checkHead(response, max, 200);
        }
    }

    /**
     * Checks that the response holds the first waiting messages. It may hold fewer than requested, but at least one if
     * any is waiting.
     *
     * @param emptyStatus the expected status if the queue is empty
     */
    private boolean checkHead(Response response, int max, int emptyStatus) throws IOException {
        List<String> texts = TestPayloads.in(response);
        List<String> first = waiting.stream().limit(texts.size()).toList();
        boolean valid = texts.equals(first)
                && texts.size() <= max
                && response.status() == (!exists ? 404 : waiting.isEmpty() ? emptyStatus : 200)
                && texts.isEmpty() == waiting.isEmpty();
        return expect(
                valid,
                "%d were waiting%s, the response was"
                        .formatted(waiting.size(), exists ? "" : " and there was no queue"),
                new Response(response.status(), brief(texts) + " instead of " + brief(new ArrayList<>(waiting))));
    }

    private static String brief(List<String> texts) {
        return texts.stream().limit(6).map(TestPayloads::brief).toList().toString();
    }

    private void purge() throws IOException {
        Response response = request("DELETE", path() + "/messages", "");
        if (response != null) {
            boolean valid = exists
                    ? response.body().strip().equals("{\"purged\":" + waiting.size() + "}")
                    : response.status() == 404;
            expect(valid, waiting.size() + " were waiting, a purge returned", response);
            waiting.clear();
        }
    }

    private void delete() throws IOException {
        Response response = request("DELETE", path(), "");
        if (response != null) {
            expect(response.status() == (exists ? 204 : 404), "a delete returned", response);
            exists = false;
            waiting.clear();
            queues += random.nextInt(2);
        }
    }

    private void deleteAbandoned() throws IOException {
        if (!abandoned.isEmpty() && request("DELETE", abandoned.peek(), "") != null) {
            abandoned.remove();
        }
    }

    /** Starts a long poll and disconnects. */
    private void hangUp() throws IOException {
        if (request("PUT", EMPTY_QUEUE, "{}") != null) {
            any().abandon("POST", EMPTY_QUEUE + "/receive?wait=30s");
        }
    }

    private HttpConnection any() {
        return nodes.get(random.nextInt(nodes.size()));
    }

    /**
     * Sends a request; returns null if it was definitely not applied.
     *
     * @throws IOException if the outcome is unknown
     */
    private @Nullable Response request(String method, String path, String body) throws IOException {
        Response response;
        try {
            response = any().exchange(method, path, body, TIMEOUT_MILLIS);
        } catch (NotConnectedException e) {
            return null;
        }
        if (response.status() < 300 || response.status() == 404) {
            return response;
        }
        if (response.isNotApplied()) {
            Clients.pause(100);
            return null;
        }
        throw new IOException(response.toString());
    }

    private boolean expect(boolean valid, String description, Response response) {
        if (!valid) {
            history.violation(path() + ": " + description + " " + response.status() + " "
                    + response.body().substring(0, Math.min(800, response.body().length())));
            abandonQueue();
        }
        return valid;
    }
}
