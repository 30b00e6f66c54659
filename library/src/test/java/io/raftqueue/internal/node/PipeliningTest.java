package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Deliveries;
import io.raftqueue.Delivery;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.SendOptions;
import io.raftqueue.Settlement;
import io.raftqueue.StaleDeliveryException;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.Loopback;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.internal.member.MemberNode;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.node.SingleNodeFixture.AccessMode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@link RaftQueue#pipelined} on a node and through a client. */
@Timeout(60)
class PipeliningTest {
    private static final Duration LONG = Duration.ofMinutes(10);

    private static void send(RaftQueue<String> queue, int count, int groups) {
        queue.configure(settings -> settings.lease(LONG).retryDelay(Duration.ZERO));
        queue.sendAll(
                IntStream.range(0, count).mapToObj(Integer::toString).toList(),
                payload -> groups == 0
                        ? SendOptions.none()
                        : SendOptions.none().group("g" + Integer.parseInt(payload) % groups));
    }

    @ParameterizedTest
    @CsvSource({"MEMBER, 0", "MEMBER, 1", "CLIENT, 0", "CLIENT, 1"})
    void aNackReleasesTheRestOfItsRun(AccessMode mode, int groups) throws InterruptedException {
        try (var fixture = new SingleNodeFixture(mode)) {
            RaftQueue<String> queue = fixture.queue().pipelined();
            assertThat(fixture.queue().lease(Duration.ZERO)).isNull(); // leaves a wait queue without runs
            send(queue, 5, groups);
            List<Delivery<String>> run = queue.lease(5, LONG).all();
            assertThat(run).map(Delivery::payload).containsExactly("0", "1", "2", "3", "4");

            run.get(0).ack();
            run.get(1).nack();

            assertThatThrownBy(run.get(2)::ack).isInstanceOf(StaleDeliveryException.class);
            queue.lease(5, LONG).ackAll();
            assertThat(queue.lease(5, LONG).all()).map(Delivery::deliveryCount).containsExactly(1, 1, 1);
            assertThat(fixture.node.queueStats("orders").redelivered()).isEqualTo(1);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"MEMBER", "CLIENT"})
    void callersThatWaitTogetherShareNoGroup(AccessMode mode) {
        try (var fixture = new SingleNodeFixture(mode)) {
            RaftQueue<String> queue = fixture.queue().pipelined();
            List<CompletableFuture<Deliveries<String>>> callers =
                    List.of(queue.leaseAsync(2, LONG), queue.leaseAsync(2, LONG), queue.leaseAsync(2, LONG));

            send(queue, 9, 3);

            assertThat(callers)
                    .map(caller ->
                            caller.join().all().stream().map(Delivery::payload).toList())
                    .containsExactlyInAnyOrder(List.of("0", "3"), List.of("1", "4"), List.of("2", "5"));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "MEMBER, 0, 1, 1",
        "CLIENT, 0, 1, 1",
        "MEMBER, 3, 8, 1",
        "CLIENT, 3, 8, 1",
        "CLIENT, 1, 2, 10",
        "MEMBER, 3, 2, 10"
    })
    @SuppressWarnings("ReferenceEquality")
    void aWorkerLeasesAheadAndKeepsTheOrderThroughFailures(
            AccessMode mode, int groups, int concurrency, int batchSize) {
        int count = 600;
        Map<Integer, List<Integer>> succeeded = new ConcurrentHashMap<>();
        var mostLeased = new AtomicLong();
        try (var fixture = new SingleNodeFixture(mode)) {
            RaftQueue<String> queue = fixture.queue().pipelined();
            send(queue, count, groups);
            Worker worker = queue.subscribe(WorkerOptions.of(concurrency), batchSize, Duration.ZERO, batch -> {
                mostLeased.accumulateAndGet(fixture.node.queueStats("orders").leased(), Math::max);
                for (Delivery<String> delivery : batch) {
                    int number = Integer.parseInt(delivery.payload());
                    if (number % 97 == 50 && delivery.deliveryCount() == 1) {
                        delivery.nack();
                        batch.all().stream()
                                .dropWhile(each -> each != delivery)
                                .skip(1)
                                .forEach(Delivery::release);
                        return;
                    }
                    succeeded
                            .computeIfAbsent(
                                    number % Math.max(1, groups),
                                    group -> Collections.synchronizedList(new ArrayList<>()))
                            .add(number);
                }
            });
            try (worker) {
                await().atMost(Duration.ofSeconds(50))
                        .until(() -> fixture.node.queueStats("orders").acked() == count);
            }
        }

        assertThat(succeeded.values())
                .allSatisfy(numbers ->
                        assertThat(numbers).hasSize(count / Math.max(1, groups)).isSorted());
        assertThat(mostLeased).hasValueGreaterThan(Math.max(2, groups));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aNackEndsTheRunIfItIsByReceiptOrFollowedByAnAck(boolean byReceipt) {
        List<String> started = new CopyOnWriteArrayList<>();
        try (var fixture = new SingleNodeFixture()) {
            RaftQueue<String> queue = fixture.queue().pipelined();
            send(queue, 3, 1);
            Worker worker = queue.subscribe(WorkerOptions.of(1).prefetch(10), delivery -> {
                started.add(delivery.payload());
                if (started.size() == 1 && byReceipt) {
                    queue.settleAsync(List.of(delivery.receipt()), Settlement.nack(null))
                            .join();
                } else if (started.size() == 1) {
                    delivery.nack();
                    var unused = delivery.ackAsync(); // as in a finally block
                }
            });
            try (worker) {
                await().until(() -> fixture.node.queueStats("orders").acked() == 3);
            }
        }

        assertThat(started).containsExactly("0", "0", "1", "2");
    }

    @ParameterizedTest
    @CsvSource({"false, 10, 1", "false, 0, 0", "true, 10, 0"})
    @Tag("gate")
    void aWorkerThatWaitsForTheNetworkAdvisesPipeliningOnce(boolean pipelined, int roundTripMillis, int lines) {
        var clock = new ManualClock();
        var replica = new InMemoryReplica(SingleNodeFixture.options(1_000), clock) {
            @Override
            protected Result apply(Command command) {
                if (command.unwrap() instanceof DeliveryCommand.Ack) {
                    clock.advance(Duration.ofMillis(roundTripMillis));
                }
                return super.apply(command);
            }
        };
        try (var logged = new LoggedLines("io.raftqueue.internal.node.worker.HandlingWorker");
                ReplicatedNode node = MemberNode.withBackend(replica.options(), clock, options -> replica)) {
            RaftQueue<String> queue = node.queue("orders", PayloadCodec.string());
            send(queue, 1_200, 0);
            try (Worker worker = (pipelined ? queue.pipelined() : queue)
                    .subscribe(WorkerOptions.of(1).prefetch(0), delivery -> {})) {
                await().atMost(Duration.ofSeconds(50))
                        .until(() -> node.queueStats("orders").acked() == 1_200);
            }

            assertThat(logged.drain()).hasSize(lines).allMatch(line -> line.contains("RaftQueue.pipelined()"));
        }
    }

    /** A client that has had no response yet does not know the format level, and must not take it for an old one. */
    @Test
    void aLeaseBehindTheFirstSendIsARun() throws Exception {
        try (RaftNode node = RaftNode.temporary();
                HttpAdapter http = Loopback.serve(node);
                RaftQueueClient client = RaftQueueClient.builder()
                        .to(http.address())
                        .timeout(Duration.ofMinutes(1))
                        .open()) {
            RaftQueue<String> queue = client.queue("q", PayloadCodec.string());
            RaftQueue<String> pipelined = queue.pipelined();

            var sent = queue.sendAllAsync(
                    List.of("a", "b", "c"), each -> SendOptions.none().group("g"));
            Deliveries<String> run = pipelined.leaseAsync(3, Duration.ZERO).get();

            assertThat(run.all()).hasSameSizeAs(sent.get());
        }
    }
}
