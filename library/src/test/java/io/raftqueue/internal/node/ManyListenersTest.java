package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.QueueProvider;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.SendOptions;
import io.raftqueue.TestNodes;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.Loopback;
import io.raftqueue.internal.base.access.AccessFile;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.protocol.Demand;
import io.raftqueue.simulation.FaultProxy;
import io.raftqueue.simulation.Resources;
import io.raftqueue.simulation.StubServer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A real client with many listeners, behind a proxy that buffers, and counts its requests and connections. */
@Tag("gate")
class ManyListenersTest {
    private static final int QUEUES = 50;

    @AutoClose
    private final Resources resources = new Resources();

    private final Queue<ClientRequest> requests = new ConcurrentLinkedQueue<>();
    private final Set<Integer> connections = ConcurrentHashMap.newKeySet();
    private final BlockingQueue<Integer> deliveryCounts = new LinkedBlockingQueue<>();
    private volatile boolean full;
    private StubServer proxy;

    private RaftNode newCluster() throws InterruptedException {
        RaftNode node = resources.add(TestNodes.temporary());
        node.awaitReady(Duration.ofSeconds(60));
        return node;
    }

    private HttpAdapter serve(RaftNode node, String address) {
        return resources.add(HttpAdapter.builder(node).address(address).start());
    }

    private RaftQueueClient connect(RaftNode node) {
        String address = serve(node, "localhost:0").address();
        proxy = resources.add(StubServer.withRule((connection, bytes) -> {
            ClientRequest request =
                    ClientRequest.decode(StubServer.bodyOf(bytes)).request();
            connections.add(connection);
            requests.add(request);
            if (full && request.waitMillis() > 0) {
                String problem = "{\"type\":\"urn:raftqueue:overloaded\",\"code\":\"too-many-waits\"}";
                return StubServer.lastResponse(429, problem.getBytes(StandardCharsets.UTF_8), 0);
            }
            return StubServer.forward(address, bytes);
        }));
        return resources.add(Loopback.connect(proxy.address()));
    }

    private static RaftQueue<String> queue(QueueProvider provider, int number) {
        return provider.queue("q" + number, PayloadCodec.string());
    }

    private void listen(RaftQueueClient client) {
        for (int i = 0; i < QUEUES; i++) {
            queue(client, i).subscribe(1, delivery -> deliveryCounts.add(delivery.deliveryCount()));
        }
    }

    private static void awaitListeners(RaftNode node) {
        await().until(() ->
                IntStream.range(0, QUEUES).allMatch(i -> ((ReplicatedNode) node).hasWaitingConsumers("q" + i)));
    }

    /** Sends one message at a time, to each queue from this one on. */
    private void assertFirstDeliveries(RaftNode node, int from) throws InterruptedException {
        for (int i = from; i < QUEUES; i++) {
            queue(node, i).send("m");
            assertThat(deliveryCounts.take()).isOne();
        }
    }

    /** Returns the commands of each request that has any. */
    private List<List<Command>> writes() {
        return requests.stream()
                .filter(ClientRequest.Apply.class::isInstance)
                .map(request -> ((ClientRequest.Apply) request).batch().commands())
                .toList();
    }

    private static long logIndex(Delivery<?> delivery) {
        return ((LeasedMessage<?>) delivery).deliveryId().entry();
    }

    private long ownLeases() {
        return writes().stream()
                .flatMap(List::stream)
                .filter(DeliveryCommand.Lease.class::isInstance)
                .count();
    }

    @Test
    void everyQueueIsLeasedOnArrivalOverTheSameConnectionsBesideAPausedOne() throws Exception {
        RaftNode node = newCluster();
        queue(node, 0).configure(settings -> settings.paused(true));
        queue(node, 0).send("held");
        listen(connect(node));
        awaitListeners(node);

        for (int round = 0; round < 3; round++) {
            assertFirstDeliveries(node, 1);
        }
        queue(node, 0).configure(settings -> settings.paused(false));

        assertThat(deliveryCounts.take()).isOne();
        assertThat(ownLeases())
                .as("leases after a signal, with %d connections", connections.size())
                .isZero();
        assertThat(connections).hasSizeLessThanOrEqualTo(24).hasSize(proxy.openConnections());
    }

    @Test
    void listeningAndClosingWriteNothing() throws Exception {
        RaftNode node = newCluster();
        queue(node, QUEUES).sendAll(List.of("before", "after"));
        long index = logIndex(queue(node, QUEUES).lease());
        RaftQueueClient client = connect(node);
        listen(client);
        awaitListeners(node);

        client.close();

        assertThat(logIndex(queue(node, QUEUES).lease())).isEqualTo(index + 1);
        queue(node, 7).send("later");
        assertThat(queue(node, 7).lease().deliveryCount()).isOne();
    }

    @Test
    void listenersOfANodeThatRefusesAllWaitsGetMessagesAndWriteNothingElse() throws Exception {
        RaftNode node = newCluster();
        full = true;
        listen(connect(node));
        await().until(() -> attempts() > 2);
        requests.clear();
        await().until(() -> attempts() > 1);

        assertThat(requests).noneMatch(ClientRequest.RevokePolls.class::isInstance);
        assertFirstDeliveries(node, QUEUES - 1);

        full = false;
        await().until(() -> {
            requests.clear();
            assertFirstDeliveries(node, 0);
            return ownLeases() == 0;
        });
    }

    /** Returns how often the client has stated its demands afresh. */
    private long attempts() {
        return requests.stream()
                .filter(ClientRequest.AwaitDemand.class::isInstance)
                .map(poll -> ((ClientRequest.AwaitDemand) poll).client())
                .distinct()
                .count();
    }

    @Test
    void listenersGetOnlyWhatTheirNewTokenAllows(@TempDir Path directory) throws Exception {
        RaftNode node = newCluster();
        Path file = Files.createFile(directory.resolve("access.txt"));
        String narrow = AccessFile.addToken(file, "narrow", List.of("receive", "q4*"));
        String withoutOld = Files.readString(file);
        var token = new AtomicReference<>(AccessFile.addToken(file, "old", List.of("receive")));
        HttpAdapter http = resources.add(
                HttpAdapter.builder(node).address("localhost:0").access(file).start());
        listen(resources.add(
                RaftQueueClient.builder().to(http.address()).token(token::get).open()));
        awaitListeners(node);

        token.set(narrow);
        Files.writeString(file, withoutOld);
        await().until(() -> !((ReplicatedNode) node).hasWaitingConsumers("q0"));
        queue(node, 0).send("forbidden");

        assertFirstDeliveries(node, 40);
        assertThat(queue(node, 0).poll()).isEqualTo("forbidden");
    }

    @Test
    void listenersFailOver() throws Exception {
        RaftNode node = newCluster();
        HttpAdapter first = serve(node, "localhost:0");
        FaultProxy link = resources.add(new FaultProxy(first.address()));
        listen(resources.add(
                Loopback.connect(link.address(), serve(node, "localhost:0").address())));
        awaitListeners(node);

        link.freeze();
        queue(node, 0).send("leased into a response that never arrives");
        await().until(() -> node.queueStats("q0").leased() == 1);
        link.close();

        assertThat(deliveryCounts.take()).isOne();
        assertFirstDeliveries(node, 0);
    }

    @Test
    void listenersFollowAReplacedCluster() throws Exception {
        RaftNode old = newCluster();
        RaftNode replacement = newCluster();
        FaultProxy link = resources.add(new FaultProxy(serve(old, "localhost:0").address()));
        String newAddress = serve(replacement, "localhost:0").address();
        RaftQueueClient client = resources.add(Loopback.connect(link.address()));
        listen(client);
        assertFirstDeliveries(old, QUEUES - 1);
        awaitListeners(old);

        link.forwardTo(newAddress);
        link.cut();

        assertFirstDeliveries(replacement, 0);
        assertThat(client.status().clusterId()).isEqualTo(replacement.status().clusterId());
    }

    @Test
    void listenersUseTheReleasedWaitUntilAllMembersAreUpgraded() throws Exception {
        SingleNodeFixture fixture = resources.add(new SingleNodeFixture());
        fixture.replica.formatLevel(9);
        listen(connect(fixture.node));
        assertFirstDeliveries(fixture.node, QUEUES - 5);
        assertThat(requests).noneMatch(request -> request instanceof ClientRequest.AwaitDemand);

        fixture.replica.formatLevel(10);
        assertFirstDeliveries(fixture.node, 0);
        await().until(() -> requests.stream()
                        .filter(ClientRequest.AwaitDemand.class::isInstance)
                        .flatMap(poll -> ((ClientRequest.AwaitDemand) poll).added().stream())
                        .map(Demand::queue)
                        .distinct()
                        .count()
                == QUEUES);
        requests.clear();
        assertFirstDeliveries(fixture.node, 0);

        assertThat(ownLeases()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"true, , 5", "true, , 60", "true, customer, 5", "true, customer, 60", "false, , 5"})
    void singleHandlerTakesOneRequestAndOneCommitForEachMessage(boolean remote, String group, int handlerMillis)
            throws Exception {
        int messages = 10;
        RaftNode node = newCluster();
        queue(node, 0)
                .sendAll(
                        Collections.nCopies(200, "m"),
                        payload -> group == null
                                ? SendOptions.none()
                                : SendOptions.none().group(group));
        record Counts(long entries, int requests, long leased) {}
        BlockingQueue<Counts> seen = new LinkedBlockingQueue<>();
        queue(remote ? connect(node) : node, 0).subscribe(1, delivery -> {
            Thread.sleep(handlerMillis); // longer than the client lingers, or than its stats are fresh

            seen.add(new Counts(
                    logIndex(delivery), requests.size(), node.queueStats("q0").leased()));
        });

        seen.take();
        Counts first = seen.take();
        Counts last = first;
        for (int i = 0; i < messages; i++) {
            last = seen.take();
        }

        assertThat(new Counts(last.entries - first.entries, last.requests - first.requests, last.leased))
                .isEqualTo(new Counts(messages, remote ? messages : 0, 1));
    }
}
