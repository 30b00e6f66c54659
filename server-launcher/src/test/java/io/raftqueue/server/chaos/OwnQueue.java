package io.raftqueue.server.chaos;

import io.raftqueue.server.chaos.HttpConnection.Answer;
import io.raftqueue.server.chaos.HttpConnection.NotConnectedException;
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
final class OwnQueue {
    private static final int PATIENCE_MILLIS = 70_000;
    private static final int MANY = 20;
    /** A queue that is always empty. */
    private static final String FORSAKEN = "/queues/forsaken";

    private final List<HttpConnection> nodes;
    private final HistoryWriter history;
    private final String owner;
    private final Random random;
    private final Deque<String> waiting = new ArrayDeque<>();
    private final Deque<String> left = new ArrayDeque<>();
    private long number;
    private int queues;
    private boolean there;

    OwnQueue(String owner, List<String> nodes, HistoryWriter history) {
        this.owner = owner;
        this.nodes = nodes.stream().map(HttpConnection::new).toList();
        this.history = history;
        this.random = new Random(owner.hashCode());
    }

    private String path() {
        return "/queues/" + owner + "-" + queues;
    }

    /** Makes one request and checks its response. */
    void once() {
        int turn = waiting.size() > MANY ? 60 : random.nextInt(100);
        try {
            if (turn < 50) {
                send();
            } else if (turn < 80) {
                receive(1 + random.nextInt(5));
            } else if (turn < 88) {
                look(1 + random.nextInt(5));
            } else if (turn < 92) {
                purge();
            } else if (turn < 95) {
                delete();
            } else if (turn < 98) {
                hangUp();
            } else {
                deleteLeft();
            }
        } catch (IOException outcomeUnknown) {
            leave();
        }
    }

    private void leave() {
        left.add(path());
        queues++;
        there = false;
        waiting.clear();
    }

    private void send() throws IOException {
        String text = Texts.of(++number);
        Answer answer = ask("POST", path() + "/messages", text);
        if (answer != null) {
            expect(answer.status() == 201, "a send returned", answer);
            there = true;
            waiting.add(text);
        }
    }

    private void receive(int most) throws IOException {
        Answer answer = ask("POST", path() + "/receive?max=" + most, "");
        if (answer != null && begins(answer, most, 204)) {
            Texts.in(answer).forEach(received -> waiting.remove());
        }
    }

    private void look(int most) throws IOException {
        Answer answer = ask("GET", path() + "/messages?limit=" + most, "");
        if (answer != null) {
            begins(answer, most, 200);
        }
    }

    /**
     * Checks that the response holds the first waiting messages. It may hold fewer than requested, but at least one if
     * any is waiting.
     *
     * @param emptyStatus the expected status if the queue is empty
     */
    private boolean begins(Answer answer, int most, int ofNone) throws IOException {
        List<String> texts = Texts.in(answer);
        List<String> first = waiting.stream().limit(texts.size()).toList();
        boolean right = texts.equals(first)
                && texts.size() <= most
                && answer.status() == (!there ? 404 : waiting.isEmpty() ? ofNone : 200)
                && texts.isEmpty() == waiting.isEmpty();
        return expect(
                right,
                "%d were waiting%s, the response was".formatted(waiting.size(), there ? "" : " and there was no queue"),
                new Answer(answer.status(), brief(texts) + " instead of " + brief(new ArrayList<>(waiting))));
    }

    private static String brief(List<String> texts) {
        return texts.stream().limit(6).map(Texts::brief).toList().toString();
    }

    private void purge() throws IOException {
        Answer answer = ask("DELETE", path() + "/messages", "");
        if (answer != null) {
            boolean right = there
                    ? answer.body().strip().equals("{\"purged\":" + waiting.size() + "}")
                    : answer.status() == 404;
            expect(right, waiting.size() + " were waiting, a purge returned", answer);
            waiting.clear();
        }
    }

    private void delete() throws IOException {
        Answer answer = ask("DELETE", path(), "");
        if (answer != null) {
            expect(answer.status() == (there ? 204 : 404), "a delete returned", answer);
            there = false;
            waiting.clear();
            queues += random.nextInt(2);
        }
    }

    private void deleteLeft() throws IOException {
        if (!left.isEmpty() && ask("DELETE", left.peek(), "") != null) {
            left.remove();
        }
    }

    /** Starts a long poll and disconnects. */
    private void hangUp() throws IOException {
        if (ask("PUT", FORSAKEN, "{}") != null) {
            any().abandon("POST", FORSAKEN + "/receive?wait=30s");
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
    private @Nullable Answer ask(String method, String path, String body) throws IOException {
        Answer answer;
        try {
            answer = any().exchange(method, path, body, PATIENCE_MILLIS);
        } catch (NotConnectedException e) {
            return null;
        }
        if (answer.status() < 300 || answer.status() == 404) {
            return answer;
        }
        if (answer.body().contains("\"urn:raftqueue:not-applied:")) {
            Clients.pause(100);
            return null;
        }
        throw new IOException(answer.toString());
    }

    private boolean expect(boolean right, String what, Answer answer) {
        if (!right) {
            history.wrong(path() + ": " + what + " " + answer.status() + " "
                    + answer.body().substring(0, Math.min(800, answer.body().length())));
            leave();
        }
        return right;
    }
}
