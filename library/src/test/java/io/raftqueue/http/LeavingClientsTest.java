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
 * Tests every way to disconnect, with every amount of pipelined data, while the node waits for a message, writes its
 * response, or has no leader. No message may be lost or stay leased. Uses real nodes.
 */
@Timeout(240)
class LeavingClientsTest {
    /** How a client disconnects. It reads nothing afterwards. */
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
        /** Leaves the connection open, like a machine that has lost power. */
        SILENCE {
            @Override
            void leave(RawHttp client) {}
        };

        abstract void leave(RawHttp client) throws IOException;
    }

    /** A silent client cannot be detected until it fails to read a response. */
    private static final Set<End> NOTICED = EnumSet.complementOf(EnumSet.of(End.SILENCE));

    private static final String NEXT = "GET /livez HTTP/1.1\r\nHost: x\r\n\r\n";

    /** The data that a client pipelines after its request, either with it or shortly afterwards. */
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

    /** One combination, with its own queue. */
    private record Visit(String queue, String verb, End end, String behind, boolean later) {}

    /**
     * @param responseTimeout the time after which a client that does not read is dropped
     */
    private void standalone(Duration toReadAnAnswer) {
        nodes.add(RaftNode.temporary());
        http = serve(nodes.get(0))
                .tuned(l -> new Limits(
                        l.bodyBytes(), l.bodyMemory(), l.requests(), l.connections(), l.bodyDeadline(), toReadAnAnswer))
                .start();
    }

    /** Starts two members, the second of which can be stopped. */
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

    /** Returns every combination, each with a queue that holds these messages. */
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

    /** Sends the request once the node has noticed that the previous client is gone. */
    private RawHttp askAlone(Visit visit, String parameters) throws IOException {
        await().until(() -> http.underWay() == 0);
        return ask(visit, parameters);
    }

    /** Sends all requests, and disconnects once all of them are waiting. */
    private void askAndLeave(List<Visit> table, String parameters) throws IOException {
        var clients = new ArrayList<RawHttp>();
        for (Visit visit : table) {
            clients.add(ask(visit, parameters));
        }
        for (int i = 0; i < table.size(); i++) {
            table.get(i).end().leave(clients.get(i));
        }
    }

    /** Returns the combinations whose queue does not have all its messages ready. */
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
        // Sequential, with responses of megabytes, so the verbs alternate instead of being combined with every
        // disconnect.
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

    /** Releasing a lease of hours must outlast an outage, here of just over a minute. */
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

    /** Pipelined requests are served in order, even if they overflow the disconnect watcher's buffer. */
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
