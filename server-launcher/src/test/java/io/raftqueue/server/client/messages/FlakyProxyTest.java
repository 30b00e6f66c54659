package io.raftqueue.server.client.messages;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.raftqueue.Message;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.internal.text.HostPort;
import io.raftqueue.server.Main;
import io.raftqueue.server.client.ClientCredentials;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.CommandRun;
import io.raftqueue.server.client.NodeClient;
import io.raftqueue.server.client.NodeClient.Response;
import io.raftqueue.server.client.ServerOptions;
import io.raftqueue.server.client.terminal.CommandFailure;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests commands whose only server is a proxy that drops, truncates or duplicates traffic. */
@Timeout(60)
class FlakyProxyTest {
    private static final Duration TIME = Duration.ofSeconds(30);

    private static RaftNode node;
    private static HttpAdapter http;

    private final String name = "q" + UUID.randomUUID();
    private final RaftQueue<String> queue = node.queue(name, PayloadCodec.string());
    private final HttpServer proxy = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    private final HostPort address =
            new HostPort("127.0.0.1", proxy.getAddress().getPort());

    /** The sessions of the numbered requests that reached the proxy. */
    private final List<String> sessions = new CopyOnWriteArrayList<>();

    FlakyProxyTest() throws IOException {}

    /** What the proxy does with one request. */
    private interface Fault {
        Response respond(Callable<Response> forward) throws Exception;
    }

    @BeforeAll
    static void start() throws InterruptedException {
        node = RaftNode.temporary();
        node.awaitReady(TIME);
        http = HttpAdapter.builder(node).address("localhost:0").start();
    }

    @AfterAll
    static void stop() {
        http.close();
        node.close();
    }

    @AfterEach
    void stopProxy() {
        proxy.stop(0);
    }

    /**
     * Applies these faults to the first requests whose path has the suffix, one each. All other requests are forwarded.
     */
    private void startProxy(String pathSuffix, Fault... faults) {
        var matched = new AtomicInteger();
        proxy.createContext("/", exchange -> {
            var headers = new ArrayList<String>();
            exchange.getRequestHeaders().forEach((header, values) -> {
                if (header.startsWith("Raftqueue")) {
                    headers.addAll(List.of(header, values.get(0)));
                }
            });
            sessions.addAll(exchange.getRequestHeaders().getOrDefault("Raftqueue-Session", List.of()));
            String target = exchange.getRequestURI().toString();
            byte[] body = exchange.getRequestBody().readAllBytes();
            HostPort upstream = HostPort.parse(http.address(), HostPort.Use.CONNECT);
            Callable<Response> forward = () -> Response.of(
                    new NodeClient(TIME).send(upstream, exchange.getRequestMethod(), target, headers, body, TIME));
            int turn =
                    exchange.getRequestURI().getPath().endsWith(pathSuffix) ? matched.getAndIncrement() : faults.length;
            try (exchange) {
                Response response = turn < faults.length ? faults[turn].respond(forward) : forward.call();
                exchange.getResponseHeaders().add("Content-Type", "application/json");
                exchange.sendResponseHeaders(response.status(), response.status() == 204 ? -1 : 0);
                exchange.getResponseBody().write(response.body().getBytes(UTF_8));
            } catch (Exception e) {
                throw new IOException(e);
            }
        });
        proxy.start();
    }

    private static Fault rejectWith(int status) {
        return forward -> new Response(status, "no", Optional.empty());
    }

    private static Response dropResponse(Callable<Response> forward) throws Exception {
        forward.call();
        return rejectWith(502).respond(forward);
    }

    private static Response duplicate(Callable<Response> forward) throws Exception {
        forward.call();
        return forward.call();
    }

    /** Retries the request after the cluster has forgotten the first response. */
    private static Response duplicateLate(Callable<Response> forward) throws Exception {
        forward.call();
        String problem =
                "{\"type\":\"urn:raftqueue:may-have-been-applied:session-over\",\"detail\":\"start a new session\"}";
        return new Response(410, problem, Optional.empty());
    }

    private CommandRun run(String... arguments) {
        return CommandRun.queue(Map.of(ServerOptions.SERVER, address.toString(), "HOME", "/nonexistent"), arguments);
    }

    private static List<String> stored(String queue) {
        return node.queue(queue, PayloadCodec.string()).browse(999).stream()
                .map(Message::payload)
                .toList();
    }

    private void assertLinesStoredOnce(int count) {
        List<String> lines = IntStream.range(0, count).mapToObj(i -> "m" + i).toList();
        assertThat(runWithStdin(lines, "send", name).lines()).containsExactly("{\"sent\":" + count + "}");
        assertThat(stored(name)).isEqualTo(lines);
    }

    private CommandRun runWithStdin(List<String> lines, String... arguments) {
        InputStream originalStdin = System.in;
        System.setIn(new ByteArrayInputStream(String.join("\n", lines).getBytes(UTF_8)));
        try {
            return run(arguments);
        } finally {
            System.setIn(originalStdin);
        }
    }

    @Test
    void duplicatedBatchIsStoredOnce() {
        startProxy(":batch", FlakyProxyTest::duplicate);

        assertLinesStoredOnce(40);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 40})
    void linesAreStoredOnceDespiteLostResponses(int count) {
        startProxy(":batch", FlakyProxyTest::dropResponse, FlakyProxyTest::dropResponse);

        assertLinesStoredOnce(count);
    }

    @Test
    @Tag("slow")
    void sendIsStoredOnceWithShortDeduplicationWindow() {
        queue.configure(settings -> settings.deduplicationWindow(Duration.ofSeconds(1)));
        startProxy(":batch", forward -> {
            Response lost = dropResponse(forward);
            await().pollDelay(Duration.ofMillis(1_500))
                    .until(() -> true); // the end of a deduplication window is not observable
            return lost;
        });

        assertLinesStoredOnce(1);
    }

    /** The cluster would replay its rejection for a request with the same sequence number. */
    @Test
    void sendWaitsForCapacity() {
        queue.configure(settings -> settings.maxMessages(1));
        queue.send("in the way");
        startProxy(":batch", FlakyProxyTest::dropResponse, forward -> {
            queue.take();
            return forward.call();
        });

        assertLinesStoredOnce(1);
    }

    /** The cluster keeps a limited number of sessions, and would evict those of other clients. */
    @Test
    void sendKeepsSessionWhileWaitingForCapacity() {
        queue.configure(settings -> settings.maxMessages(1));
        queue.send("in the way");
        startProxy(":batch", Callable::call, Callable::call, forward -> {
            queue.take();
            return forward.call();
        });

        assertLinesStoredOnce(1);
        assertThat(Set.copyOf(sessions)).hasSize(1);
    }

    @Test
    void expiredSessionIsReportedAsUnknownOutcome() {
        startProxy(":batch", FlakyProxyTest::duplicateLate);

        CommandRun sent = runWithStdin(List.of("a"), "send", name);

        assertThat(stored(name)).containsExactly("a");
        assertThat(sent.code()).isEqualTo(1);
        assertThat(sent.err())
                .startsWith("lines 1 to 1 may or may not be stored")
                .doesNotContain("start a new session");
    }

    @ParameterizedTest
    @ValueSource(strings = {"1", "{\"queue\":\"q\",\"state\":\"ready\",\"id\":\"1\",\"key\":\"k\",\"payload\":1}"})
    void importIsStoredOnceWithoutDeduplicationWindow(String line) {
        queue.configure(settings -> settings.deduplicationWindow(Duration.ZERO));
        startProxy(":batch", FlakyProxyTest::dropResponse);

        assertThat(runWithStdin(List.of(line), "import", "--to=" + name).code()).isZero();
        assertThat(stored(name)).containsExactly("1");
    }

    /** An import retries after its client's retry timeout has expired. */
    @ParameterizedTest
    @ValueSource(strings = {"no", "{\"type\":\"urn:raftqueue:not-applied:storage-full\"}"})
    void failedBatchKeepsSequenceNumber(String errorBody) throws InterruptedException {
        startProxy(":batch", forward -> {
            forward.call();
            return new Response(507, errorBody, Optional.empty());
        });
        var sender = new BatchSender(new ClusterClient(List.of(address), ClientCredentials.NONE), name);
        List<byte[]> batch = Collections.nCopies(40, "{\"payload\":1}".getBytes(UTF_8));
        assertThatThrownBy(() -> sender.send(batch)).isInstanceOf(CommandFailure.class);

        sender.send(batch);
        assertThat(stored(name)).hasSize(40);

        sender.send(batch);
        assertThat(stored(name))
                .as("after a response, the same messages are a new batch")
                .hasSize(80);
    }

    /** An import gives up after more than ten minutes, when the keys of everything that it stored have expired. */
    @Test
    void failedImportReportsRerunWindow() {
        startProxy(":batch", rejectWith(404));

        assertThat(runWithStdin(List.of("1"), "import", "--to=" + name).err()).contains("10 minutes");
    }

    /** The proxy completes its response normally although the node's response broke off. */
    @ParameterizedTest
    @ValueSource(ints = {0, 9})
    void truncatedResponseIsRetried(int length) {
        startProxy(
                ":batch", forward -> new Response(201, forward.call().body().substring(0, length), Optional.empty()));

        assertLinesStoredOnce(3);
    }

    @Test
    void requeueCountsAttemptWithLostResponse() throws InterruptedException {
        queue.send("a");
        queue.lease().reject("no");
        startProxy(":requeue", FlakyProxyTest::dropResponse);

        assertThat(run("requeue", name).lines()).containsExactly("{\"requeued\":1}");
    }

    @Test
    void requeueReportsUnknownOutcome() throws InterruptedException {
        queue.send("a");
        queue.lease().reject("no");
        startProxy(":requeue", FlakyProxyTest::dropResponse, rejectWith(404));

        assertThat(run("requeue", name).err()).startsWith("messages may or may not have been requeued");
        assertThat(stored(name)).containsExactly("a");
    }

    @Test
    void requeueOfMissingQueueOrMessageExitsWithThree() {
        queue.send("a");
        startProxy(":requeue", FlakyProxyTest::dropResponse);

        CommandRun noQueue = run("requeue", name + "-not");

        assertThat(noQueue.code()).isEqualTo(3);
        assertThat(noQueue.err()).startsWith("there is no queue");
        assertThat(run("requeue", name, "7").code()).isEqualTo(3);
    }

    @ParameterizedTest
    @ValueSource(ints = {408, 429, 500})
    void workSurvivesTransientProxyErrors(int status) {
        queue.send("a");
        startProxy("/lease", rejectWith(status));

        assertThat(run("work", name, "--until-empty", "--", "true").code()).isZero();
        assertThat(stored(name)).isEmpty();
    }

    @Test
    void failedExtensionIsRetried() throws InterruptedException {
        queue.send("a");
        var extended = new CompletableFuture<Response>();
        startProxy("/extend", rejectWith(502), forward -> {
            extended.complete(forward.call());
            return extended.join();
        });
        var leases =
                new HeldLeases(new ClusterClient(List.of(address), ClientCredentials.NONE), name, TIME, Duration.ZERO);

        leases.extend(leases.lease(1, Duration.ZERO));

        assertThat(extended).isCompletedWithValueMatching(Response::isSuccess);
    }

    @Test
    void moveContinuesAfterFailedLeaseRequest() {
        queue.sendAll(List.of("a", "b"));
        startProxy("/lease", rejectWith(502));

        assertThat(run("move", name, name + "-to").err()).isEmpty();
        assertThat(stored(name + "-to")).containsExactly("a", "b");
    }

    @Test
    void moveReportsUnknownOutcomeOfLastMessage() {
        queue.sendAll(List.of("a", "b"));
        startProxy("/ack", FlakyProxyTest::dropResponse, rejectWith(404));

        assertThat(run("move", name, name + "-to").err()).startsWith("0 or 1 messages were moved");
        assertThat(stored(name + "-to")).containsExactly("a");
    }

    @Test
    void moveReportsProgressWhenLeasingFails() {
        queue.send("a");
        startProxy("/lease", Callable::call, rejectWith(404));

        assertThat(run("move", name, name + "-to").err()).startsWith("1 messages were moved");
    }

    @Test
    void receiveWarnsOfRedeliveryWhenAckFails() {
        queue.send("a");
        startProxy(":ack", rejectWith(404));

        assertThat(run("receive", name).err()).startsWith("the last printed messages may be redelivered");
    }

    @Test
    void proxySizeLimitIsNotReportedAsWrongAddress() {
        startProxy(":batch", rejectWith(413));

        assertThat(run("send", name, "a").err())
                .contains("raise its request size limit")
                .doesNotContain("--server");
    }

    /** Users press Ctrl-C when the command hangs, which is exactly when a batch has an unknown outcome. */
    @Test
    @Tag("slow")
    void signalDoesNotHideUnknownOutcome() throws IOException {
        var command = new CompletableFuture<Process>();
        Fault signals = forward -> {
            command.join().toHandle().destroy();
            return dropResponse(forward);
        };
        startProxy(":batch", signals, rejectWith(502), rejectWith(502), rejectWith(404));
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        var line = new ArrayList<>(List.of(java, "-XX:TieredStopAtLevel=1", "-cp"));
        line.addAll(List.of(System.getProperty("java.class.path"), Main.class.getName()));
        line.addAll(List.of("send", name, "--server=" + address));
        command.complete(new ProcessBuilder(line).start());
        try (var stdin = command.join().getOutputStream()) {
            stdin.write("a\n".getBytes(UTF_8));
        }

        assertThat(new String(command.join().getErrorStream().readAllBytes(), UTF_8))
                .containsOnlyOnce("lines 1 to 1 may or may not be stored")
                .doesNotContain("nothing was sent");
    }
}
