package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftNodeBuilder;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.http.server.Limits;
import io.raftqueue.simulation.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Clients that leave: each way to end, after each number of bytes that came behind the request, while the node waits for
 * a message, writes its answer, or has no leader. No message is lost, and none stays leased. On real nodes.
 */
@Timeout(240)
class LeavingClientsTest {
    /** How a client ends, after which it reads nothing. */
    private enum End {
        CLOSE {
            @Override
            void leave(RawHttp client) throws IOException {
                client.close();
            }
        },
        RESET {
            @Override
            void leave(RawHttp client) throws IOException {
                client.socket.setSoLinger(true, 0);
                client.close();
            }
        },
        HALF_CLOSE_THEN_CLOSE {
            @Override
            void leave(RawHttp client) throws IOException {
                client.socket.shutdownOutput();
                client.close();
            }
        },
        /** It stays connected, as a machine does that lost its power. */
        SILENCE {
            @Override
            void leave(RawHttp client) {}
        };

        abstract void leave(RawHttp client) throws IOException;
    }

    /** Nobody can know of silence before there is an answer that is not read. */
    private static final Set<End> NOTICED = EnumSet.complementOf(EnumSet.of(End.SILENCE));

    private static final String NEXT = "GET /livez HTTP/1.1\r\nHost: x\r\n\r\n";

    /** What a client sent behind its request, with the request or a moment later. */
    private static final Map<String, String> BEHIND = new TreeMap<>(Map.of(
            "nothing", "",
            "a byte", "\r",
            "an empty line", "\r\n",
            "the next request", NEXT,
            "more than a buffer", NEXT.repeat(1_000)));

    private static final List<String> VERBS = List.of("receive", "lease");

    @TempDir
    Path directory;

    private final List<RaftNode> nodes = new ArrayList<>();
    private final List<String> raftAddresses = List.of("localhost:" + FreePorts.one(), "localhost:" + FreePorts.one());
    private HttpAdapter http;

    /** Overridden for TLS. */
    HttpAdapterBuilder serve(RaftNode served) {
        return HttpAdapter.builder(served).address("localhost:0");
    }

    @AfterEach
    void stop() {
        http.close();
        nodes.forEach(RaftNode::close);
    }

    /** One cell of the table, with a queue of its own. */
    private record Visit(String queue, String verb, End end, String behind, boolean later) {}

    /** @param toReadAnAnswer after which a client that does not read is given up */
    private void standalone(Duration toReadAnAnswer) {
        nodes.add(RaftNode.temporary());
        http = serve(nodes.get(0))
                .tuned(l -> new Limits(
                        l.bodyBytes(), l.bodyMemory(), l.requests(), l.connections(), l.bodyDeadline(), toReadAnAnswer))
                .start();
    }

    /** Two members, of which the second can be stopped. */
    private void pair() throws IOException {
        nodes.add(member(0).bootstrap().start());
        nodes.add(member(1).awaitJoin().start());
        nodes.get(0).join("node1", raftAddresses.get(1), Duration.ofSeconds(30)).join();
        http = serve(nodes.get(0)).start();
    }

    private RaftNodeBuilder member(int number) {
        String id = "node" + number;
        return RaftNode.builder().id(id).directory(directory.resolve(id)).raftAddress(raftAddresses.get(number));
    }

    private void loseTheLeader() {
        nodes.remove(1).close();
        await().until(() -> nodes.get(0).status().leaderId() == null);
    }

    private void findALeader() throws InterruptedException {
        nodes.add(member(1).start());
        nodes.get(0).awaitReady(Duration.ofSeconds(30));
    }

    /** Every cell, each with a queue that has these messages. */
    private List<Visit> table(Set<End> ends, List<String> messages) {
        var table = new ArrayList<Visit>();
        for (String verb : VERBS) {
            for (End end : ends) {
                for (String behind : BEHIND.keySet()) {
                    for (boolean later : List.of(false, true)) {
                        String queue = "q" + table.size();
                        make(queue, messages);
                        table.add(new Visit(queue, verb, end, behind, later));
                    }
                }
            }
        }
        return table;
    }

    private void make(String queue, List<String> messages) {
        nodes.get(0)
                .configureQueue(queue, settings -> settings, Duration.ofSeconds(10))
                .join();
        nodes.get(0).queue(queue, PayloadCodec.string()).sendAll(messages);
    }

    private RawHttp ask(Visit visit, String parameters) throws IOException {
        var client = new RawHttp(http.address());
        int before = http.underWay();
        String request = "POST /queues/" + visit.queue() + "/" + visit.verb() + parameters
                + " HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n";
        String behind = BEHIND.get(visit.behind());
        client.write(visit.later() ? request : request + behind);
        await().until(() -> http.underWay() > before);
        if (visit.later()) {
            client.write(behind);
        }
        return client;
    }

    /** When the node has noticed that the one before is gone. */
    private RawHttp askAlone(Visit visit, String parameters) throws IOException {
        await().until(() -> http.underWay() == 0);
        return ask(visit, parameters);
    }

    /** All clients ask, and when all wait, they leave. */
    private void askAndLeave(List<Visit> table, String parameters) throws IOException {
        var clients = new ArrayList<RawHttp>();
        for (Visit visit : table) {
            clients.add(ask(visit, parameters));
        }
        for (int i = 0; i < table.size(); i++) {
            table.get(i).end().leave(clients.get(i));
        }
    }

    /** The cells whose queue has not all its messages ready in the end. */
    private Map<String, String> missing(List<Visit> visits, int messages) {
        var missing = new TreeMap<String, String>();
        for (Visit visit : visits) {
            QueueStats queue = nodes.get(0).queueStats(visit.queue());
            if (queue.depth() != messages) {
                missing.put(visit.toString(), queue.depth() + " ready, " + queue.leased() + " leased");
            }
        }
        return missing;
    }

    private void allIsThere(List<Visit> visits, int messages) {
        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> assertThat(missing(visits, messages)).isEmpty());
    }

    @Test
    void whileTheNodeWaitsForAMessage() throws IOException {
        standalone(Duration.ofMillis(500));
        List<Visit> table = table(NOTICED, List.of());
        askAndLeave(table, "?wait=60s");
        for (Visit visit : table) {
            nodes.get(0).queue(visit.queue(), PayloadCodec.string()).send("for somebody who is there");
        }
        await().until(() -> http.underWay() == 0);
        allIsThere(table, 1);
    }

    @Test
    @Tag("slow")
    void whileTheNodeWritesItsAnswer() throws IOException {
        standalone(Duration.ofMillis(100));
        List<String> large =
                Stream.of("a", "b", "c", "d").map(each -> each.repeat(900_000)).toList();
        // One after the other, with answers of megabytes: so each way to leave comes with one of the verbs, in turn.
        List<Visit> table = table(EnumSet.allOf(End.class), List.of());
        int half = table.size() / VERBS.size();
        for (int i = 0; i < half; i++) {
            Visit visit = table.get((i + i / 2) % 2 == 0 ? i : half + i);
            make(visit.queue(), large);
            RawHttp client = askAlone(visit, "?max=4");
            await().until(() -> nodes.get(0).queueStats(visit.queue()).depth() == 0);
            visit.end().leave(client);
            allIsThere(List.of(visit), 4);
            client.close();
            nodes.get(0).deleteQueue(visit.queue(), Duration.ofSeconds(10)).join();
        }
    }

    @Test
    @Tag("slow")
    void whileThereIsNoLeader() throws Exception {
        pair();
        List<Visit> table = table(NOTICED, List.of("m"));
        loseTheLeader();
        askAndLeave(table, "?timeout=60s");
        findALeader();
        await().until(() -> http.underWay() == 0);
        allIsThere(table, 1);
    }

    /** The release of a lease of hours has to outlast an outage: here one of a little more than a minute. */
    @Test
    @Tag("campaign")
    void whileItsAnswerIsWrittenAndTheLeaderIsGoneForLong() throws Exception {
        pair();
        for (String verb : VERBS) {
            make(
                    verb,
                    Stream.of("a", "b", "c", "d")
                            .map(each -> each.repeat(900_000))
                            .toList());
        }
        List<Visit> visits = VERBS.stream()
                .map(verb -> new Visit(verb, verb, End.RESET, "nothing", false))
                .toList();
        var clients = new ArrayList<RawHttp>();
        for (Visit visit : visits) {
            clients.add(ask(visit, "?max=4" + (visit.verb().equals("lease") ? "&lease=1h" : "")));
            await().until(() -> nodes.get(0).queueStats(visit.queue()).depth() == 0);
        }
        loseTheLeader();
        for (RawHttp client : clients) {
            End.RESET.leave(client);
        }
        Thread.sleep(70_000);
        findALeader();
        allIsThere(visits, 4);
    }

    /** The next request may come early: it is answered in its turn, also if there are more than the watch can see. */
    @Test
    void whoStaysGetsEveryAnswer() throws IOException {
        standalone(Duration.ofMillis(500));
        make("q", List.of());
        for (String behind : BEHIND.keySet()) {
            try (RawHttp client = askAlone(new Visit("q", "receive", End.CLOSE, behind, true), "?wait=60s")) {
                nodes.get(0).queue("q", PayloadCodec.string()).send("hello");
                assertThat(client.read().text()).contains("hello");
                for (int i = 0; i < BEHIND.get(behind).length() / NEXT.length(); i++) {
                    assertThat(client.read().text()).isEqualTo("ok\n");
                }
            }
        }
    }
}
