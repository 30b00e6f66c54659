package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftNodeBuilder;
import io.raftqueue.codec.PayloadCodec;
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
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests every way to disconnect, with every amount of pipelined data, while the node waits for a message, writes its
 * response, or has no leader. No message may be lost or stay leased. Uses real nodes.
 */
class ClientDisconnectTest {
    /** How a client disconnects. It reads nothing afterwards. */
    private enum Disconnect {
        CLOSE,
        RESET,
        HALF_CLOSE_THEN_CLOSE,
        /** Leaves the connection open, like a machine that has lost power. */
        SILENCE;

        void disconnect(RawHttp client) throws IOException {
            if (this == RESET) {
                client.socket.setSoLinger(true, 0);
            } else if (this == HALF_CLOSE_THEN_CLOSE) {
                client.socket.shutdownOutput();
            }
            if (this != SILENCE) {
                client.close();
            }
        }
    }

    /** A silent client cannot be detected until it fails to read a response. */
    private static final Set<Disconnect> DETECTABLE = EnumSet.complementOf(EnumSet.of(Disconnect.SILENCE));

    private static final String NEXT = "GET /livez HTTP/1.1\r\nHost: x\r\n\r\n";

    /** The data that a client pipelines after its request, either with it or shortly afterwards. */
    private static final Map<String, String> PIPELINED = new TreeMap<>(Map.of(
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
    private record Scenario(String queue, String verb, Disconnect end, String pipelined, boolean later) {}

    /**
     * @param responseTimeout the time after which a client that does not read is dropped
     */
    private void standalone(Duration responseTimeout) {
        nodes.add(RaftNode.temporary());
        http = serve(nodes.get(0))
                .tuned(Tuning.responseTimeout(responseTimeout))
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

    private void restoreLeader() throws InterruptedException {
        nodes.add(member(1).start());
        nodes.get(0).awaitReady(Duration.ofSeconds(30));
    }

    /** Returns every combination, each with a queue that holds these messages. */
    private List<Scenario> table(Set<Disconnect> ends, List<String> messages) {
        var table = new ArrayList<Scenario>();
        for (String verb : VERBS) {
            for (Disconnect end : ends) {
                for (String pipelined : PIPELINED.keySet()) {
                    for (boolean later : List.of(false, true)) {
                        String queue = "q" + table.size();
                        createQueue(queue, messages);
                        table.add(new Scenario(queue, verb, end, pipelined, later));
                    }
                }
            }
        }
        return table;
    }

    private void createQueue(String queue, List<String> messages) {
        nodes.get(0)
                .configureQueue(queue, settings -> settings, Duration.ofSeconds(10))
                .join();
        nodes.get(0).queue(queue, PayloadCodec.string()).sendAll(messages);
    }

    private RawHttp sendRequest(Scenario scenario, String parameters) throws IOException {
        var client = new RawHttp(http.address());
        int before = http.inFlightCount();
        String request = "POST /queues/" + scenario.queue() + "/" + scenario.verb() + parameters
                + " HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n";
        String pipelined = PIPELINED.get(scenario.pipelined());
        client.write(scenario.later() ? request : request + pipelined);
        await().until(() -> http.inFlightCount() > before);
        if (scenario.later()) {
            client.write(pipelined);
        }
        return client;
    }

    /** Sends the request once the node has noticed that the previous client is gone. */
    private RawHttp sendRequestWhenIdle(Scenario scenario, String parameters) throws IOException {
        await().until(() -> http.inFlightCount() == 0);
        return sendRequest(scenario, parameters);
    }

    /** Sends all requests, and disconnects once all of them are waiting. */
    private void requestAndDisconnect(List<Scenario> table, String parameters) throws IOException {
        var clients = new ArrayList<RawHttp>();
        for (Scenario scenario : table) {
            clients.add(sendRequest(scenario, parameters));
        }
        for (int i = 0; i < table.size(); i++) {
            table.get(i).end().disconnect(clients.get(i));
        }
    }

    /** Returns the combinations whose queue does not have all its messages ready. */
    private Map<String, String> missing(List<Scenario> scenarios, int messages) {
        var missing = new TreeMap<String, String>();
        for (Scenario scenario : scenarios) {
            QueueStats queue = nodes.get(0).queueStats(scenario.queue());
            if (queue.depth() != messages) {
                missing.put(scenario.toString(), queue.depth() + " ready, " + queue.leased() + " leased");
            }
        }
        return missing;
    }

    private void awaitAllReady(List<Scenario> scenarios, int messages) {
        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> assertThat(missing(scenarios, messages)).isEmpty());
    }

    @Test
    void whileTheNodeWaitsForAMessage() throws IOException {
        standalone(Duration.ofMillis(500));
        List<Scenario> table = table(DETECTABLE, List.of());
        requestAndDisconnect(table, "?wait=60s");
        for (Scenario scenario : table) {
            nodes.get(0).queue(scenario.queue(), PayloadCodec.string()).send("for somebody who is there");
        }
        await().until(() -> http.inFlightCount() == 0);
        awaitAllReady(table, 1);
    }

    @Test
    @Tag("slow")
    void whileTheNodeWritesItsResponse() throws IOException {
        standalone(Duration.ofSeconds(10));
        for (Scenario scenario : withAlternatingVerbs(DETECTABLE)) {
            createQueue(scenario.queue(), largeMessages());
            RawHttp client = sendRequestWhenIdle(scenario, "?max=4");
            await().until(() -> nodes.get(0).queueStats(scenario.queue()).depth() == 0);

            client.raw.shutdownInput(); // closing a TLS socket reads on while data arrives, possibly the whole response
            scenario.end().disconnect(client);

            awaitAllReady(List.of(scenario), 4);
            nodes.get(0).deleteQueue(scenario.queue(), Duration.ofSeconds(10)).join();
        }
    }

    /** The messages are away too briefly to observe, so the status line of the response shows that they were taken. */
    @Test
    @Tag("slow")
    void whileTheNodeWritesToASilentClient() throws IOException {
        standalone(Duration.ofMillis(100));
        for (Scenario scenario : withAlternatingVerbs(EnumSet.of(Disconnect.SILENCE))) {
            try (RawHttp client = sendRequestWhenIdle(scenario, "?max=4&wait=60s")) {
                createQueue(scenario.queue(), largeMessages());
                assertThat(client.socket.getInputStream().readNBytes(12))
                        .asString()
                        .isEqualTo("HTTP/1.1 200");

                awaitAllReady(List.of(scenario), 4);
            }
            nodes.get(0).deleteQueue(scenario.queue(), Duration.ofSeconds(10)).join();
        }
    }

    /** Returns half of the combinations, for tests that run them one by one with responses of megabytes. */
    private List<Scenario> withAlternatingVerbs(Set<Disconnect> ends) {
        List<Scenario> table = table(ends, List.of());
        int half = table.size() / VERBS.size();
        return IntStream.range(0, half)
                .mapToObj(i -> table.get((i + i / 2) % 2 == 0 ? i : half + i))
                .toList();
    }

    private static List<String> largeMessages() {
        return Stream.of("a", "b", "c", "d")
                .map(letter -> letter.repeat(900_000))
                .toList();
    }

    @Test
    @Tag("slow")
    void whileThereIsNoLeader() throws Exception {
        pair();
        List<Scenario> table = table(DETECTABLE, List.of("m"));
        loseTheLeader();
        requestAndDisconnect(table, "?timeout=60s");
        restoreLeader();
        await().until(() -> http.inFlightCount() == 0);
        awaitAllReady(table, 1);
    }

    /** Releasing a lease of hours must outlast an outage, here of just over a minute. */
    @Test
    @Tag("campaign")
    void whileResponseIsWrittenDuringLongOutage() throws Exception {
        pair();
        for (String verb : VERBS) {
            createQueue(verb, largeMessages());
        }
        List<Scenario> scenarios = VERBS.stream()
                .map(verb -> new Scenario(verb, verb, Disconnect.RESET, "nothing", false))
                .toList();
        var clients = new ArrayList<RawHttp>();
        for (Scenario scenario : scenarios) {
            clients.add(sendRequest(scenario, "?max=4" + (scenario.verb().equals("lease") ? "&lease=1h" : "")));
            await().until(() -> nodes.get(0).queueStats(scenario.queue()).depth() == 0);
        }
        loseTheLeader();
        for (RawHttp client : clients) {
            Disconnect.RESET.disconnect(client);
        }
        Thread.sleep(70_000);
        restoreLeader();
        awaitAllReady(scenarios, 4);
    }

    /** Pipelined requests are served in order, even if they overflow the disconnect watcher's buffer. */
    @Test
    void connectedClientGetsEveryResponse() throws IOException {
        standalone(Duration.ofMinutes(1));
        createQueue("q", List.of());
        for (String pipelined : PIPELINED.keySet()) {
            try (RawHttp client =
                    sendRequestWhenIdle(new Scenario("q", "receive", Disconnect.CLOSE, pipelined, true), "?wait=60s")) {
                nodes.get(0).queue("q", PayloadCodec.string()).send("hello");
                assertThat(client.read().text()).contains("hello");
                for (int i = 0; i < PIPELINED.get(pipelined).length() / NEXT.length(); i++) {
                    assertThat(client.read().text()).isEqualTo("ok\n");
                }
            }
        }
    }
}
