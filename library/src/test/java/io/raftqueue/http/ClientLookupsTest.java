package io.raftqueue.http;

import static io.raftqueue.http.RawHttp.assertStatus;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.Subscription;
import io.raftqueue.TestNodes;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.model.backend.HeaderSizes;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Selection;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.protocol.CommandChecks;
import io.raftqueue.internal.model.protocol.ProtocolResponse;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.simulation.Resources;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Lookups and fetches count against the memory for responses by what they can return. */
class ClientLookupsTest {
    private static final int MEMORY = 1 << 20;

    @AutoClose
    private final Resources resources = new Resources();

    private final RaftNode node = resources.add(TestNodes.temporary());
    private HttpAdapter http;

    @BeforeEach
    void start() throws InterruptedException {
        node.awaitReady(Duration.ofSeconds(30));
        var tuning = Tuning.bodyMemory(MEMORY).andThen(Tuning.responseTimeout(Duration.ofMinutes(5)));
        http = resources.add(HttpAdapter.builder(node)
                .address("127.0.0.1:0")
                .tuned(tuning::apply)
                .start());
    }

    @Test
    void onlyLargeLookupsAreRejectedWhileMemoryIsShort() throws IOException {
        node.queue("small", PayloadCodec.string())
                .send("abc", SendOptions.none().name("n"));
        sendLarge();
        StoredMessage large = ProtocolResponse.decode(post(first("large")).body())
                .messages()
                .messages()
                .get(0);
        requestWithoutReading("/queues/large/messages");

        assertStatus(200, post(first("small")));
        assertStatus(200, post(new ClientRequest.Select("small", new Selection.Named("n"))));
        assertStatus(429, post(new ClientRequest.Read("large", large.id(), large.bodyQueue(), large.body())));
    }

    @ParameterizedTest
    @CsvSource({"0, 100", "500, 1"})
    void aFetchOfTheOnlyReadyMessageIsServedWhileMemoryIsShort(int delayed, int max) throws Exception {
        String payload = "x".repeat(2_000);
        RaftQueue<String> small = node.queue("small", PayloadCodec.string());
        small.sendAll(
                Collections.nCopies(delayed, payload),
                each -> SendOptions.none().delay(Duration.ofDays(1)));
        sendLarge();
        requestWithoutReading("/queues/large/messages");

        small.send(payload);
        String lease = "POST /queues/small/lease?max=" + max + " HTTP/1.1";
        assertStatus(200, RawHttp.once(http.address(), lease, List.of(), new byte[0]));

        small.send(payload);
        var take = new Command.Take("small", max, 4 << 20, true);
        ReplicatedQueueStats stats =
                ProtocolResponse.decode(post(first("small")).body()).queues().get("small");
        var headers = new HeaderSizes(queue -> stats, Long.MAX_VALUE);
        assertThat(CommandChecks.estimateBytes(take, queue -> stats, headers)).isEqualTo(payload.length());
    }

    @Test
    void theFetchesOfOneRequestShareALimitAndEachGetsAMessage() throws IOException {
        SendOptions largeHeader = SendOptions.none().header("h", "v".repeat(60_000));
        List<Command> takes = new ArrayList<>();
        for (String queue : List.of("a", "b", "c", "d")) {
            node.queue(queue, PayloadCodec.string()).sendAll(Collections.nCopies(50, "x"), each -> largeHeader);
            takes.add(new Command.Take(queue, 50, 4 << 20, true));
        }

        assertThat(apply(takes).bodies().size()).isEqualTo(50 + 50 + 1 + 1);
    }

    @Test
    void leasesBeyondTheLimitOfAResponseAreReleasedWhateverTheAverageSize() throws IOException {
        List<Command> leases = queuesWithALargeHead().stream()
                .<Command>map(queue -> new DeliveryCommand.Lease(queue, 1, 0, 60_000, 1, null))
                .toList();

        ProtocolResponse response = apply(leases);

        assertThat(response.bodies().size()).isEqualTo(9);
        assertThat(response.queues().values().stream()
                        .mapToLong(stats -> stats.deliveries().leased())
                        .sum())
                .isEqualTo(9);
    }

    @Test
    void aClientRepeatsTheLeasesThatDidNotFitIntoAResponse() {
        List<String> queues = queuesWithALargeHead();
        try (var client = Loopback.connect(http.address())) {
            List<CompletableFuture<Delivery<byte[]>>> leases = queues.stream()
                    .map(queue -> client.queue(queue, PayloadCodec.bytes()).leaseAsync(Duration.ZERO))
                    .toList();

            assertThat(leases).map(CompletableFuture::join).allSatisfy(delivery -> {
                assertThat(delivery.id()).isEqualTo(1);
                assertThat(delivery.deliveryCount()).isEqualTo(1);
            });
        }
    }

    @Test
    void takesBeyondTheLimitOfAResponseRemoveNothingWhateverTheAverageSize() throws IOException {
        List<String> queues = queuesWithALargeHead();
        List<Command> takes = queues.stream()
                .<Command>map(queue -> new Command.Take(queue, 1))
                .toList();

        ProtocolResponse response = apply(takes);
        ProtocolResponse repeated = apply(takes);

        assertThat(response.bodies().size()).isEqualTo(9);
        assertThat(repeated.results()).isEqualTo(response.results());
        assertThat(node.queues().stream().mapToLong(QueueStats::depth).sum()).isEqualTo(queues.size() * 201L - 9);
    }

    @Test
    void aClientRepeatsTheTakesThatDidNotFitIntoAResponse() {
        List<String> queues = queuesWithALargeHead();
        try (var client = Loopback.connect(http.address())) {
            List<CompletableFuture<byte[]>> takes = queues.stream()
                    .map(queue -> client.queue(queue, PayloadCodec.bytes()).pollAsync(Duration.ZERO))
                    .toList();

            assertThat(takes).map(take -> take.join().length).containsOnly(1_000_000);
        }
    }

    private List<String> queuesWithALargeHead() {
        List<String> queues = IntStream.range(0, 30).mapToObj(i -> "s" + i).toList();
        RaftQueue<byte[]> topic = node.queue("topic", PayloadCodec.bytes());
        queues.forEach(queue -> topic.addSubscription(Subscription.of(queue)));
        topic.send(new byte[1_000_000]);
        topic.sendAll(Collections.nCopies(200, new byte[100]));
        return queues;
    }

    private void sendLarge() {
        for (int i = 0; i < 2; i++) {
            // JSON needs six bytes for each of these, so the response exceeds the buffers of the sockets.
            node.queue("large", PayloadCodec.string()).send("\u0001".repeat(900_000));
        }
    }

    private static ClientRequest first(String queue) {
        return new ClientRequest.Browse(queue, EnumSet.allOf(StoredState.class), 0, 1);
    }

    /** Sends the commands as the first request of one session, so a second call is a retry. */
    private ProtocolResponse apply(List<Command> commands) throws IOException {
        var batch = new CommandBatch(CommandCodec.level(commands), new UUID(0, 7), 0, 1, commands);
        return ProtocolResponse.decode(
                post(new ClientRequest.Apply(batch, 0, 0)).body());
    }

    private RawHttp.RawResponse post(ClientRequest request) throws IOException {
        return RawHttp.once(
                http.address(), "POST /client HTTP/1.1", List.of(), request.encode(ClientRequest.VERSION, null));
    }

    /** Returns once the server holds the response. */
    private void requestWithoutReading(String path) throws IOException {
        URI server = URI.create("http://" + http.address());
        Socket slowReader = resources.add(new Socket());
        slowReader.setReceiveBufferSize(4_096);
        slowReader.connect(new InetSocketAddress(server.getHost(), server.getPort()));
        String request = "GET " + path + " HTTP/1.1\r\nHost: localhost\r\n\r\n";
        slowReader.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
        assertThat(slowReader.getInputStream().readNBytes(12)).asString().isEqualTo("HTTP/1.1 200");
    }

    @Test
    void theMemoryThatIsReservedForALeaseIncludesTheProgressOfItsMessages() throws InterruptedException {
        RaftQueue<String> jobs = node.queue("jobs", PayloadCodec.string());
        jobs.sendAll(Collections.nCopies(10, "x"));
        assertThat(estimate(10)).isLessThan(1_000);

        for (Delivery<String> job : jobs.lease(10, Duration.ofSeconds(30))) {
            job.progress("p".repeat(3_000));
            job.release();
        }

        // The estimate uses the published stats and usage, which may each lag behind the result of the last release.
        await().untilAsserted(() -> {
            assertThat(estimate(10)).isBetween(30_000L, 42_000L);
            assertThat(estimate(1)).isBetween(3_000L, 4_200L);
        });
    }

    private long estimate(int messages) {
        var lease = new DeliveryCommand.Lease("jobs", messages, 1 << 20, 0, 7);
        return InternalNode.of(node)
                .clientService()
                .estimateBytes(new ClientRequest.Apply(new CommandBatch(new UUID(0, 2), 0, 1, List.of(lease)), 0, 0));
    }
}
