package io.raftqueue.system.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.Message;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.RedriveOptions;
import io.raftqueue.SendOptions;
import io.raftqueue.Settlement;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.system.harness.JmxAgent;
import io.raftqueue.system.harness.ProcessCluster;
import io.raftqueue.system.harness.ThreeNodeFixture;
import io.raftqueue.system.traffic.ClientThreads;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * A healthy queue beside one whose messages all fail, on three nodes with 256 MB. {@code -Dneighbor.messages=N} sets the
 * number of failing messages, a multiple of 100. A healthy send waits for the Raft thread, so each phase bounds that
 * thread's work for each failing message. The duration of a healthy send is too noisy to assert.
 */
@Tag("campaign")
@Timeout(value = 30, unit = TimeUnit.MINUTES)
class FailingNeighborIT extends ThreeNodeFixture {
    private static final int MESSAGES = Integer.getInteger("neighbor.messages", 100_000);
    private static final Duration WARM_UP = Duration.ofSeconds(5);
    private static final Duration PATIENCE = Duration.ofMinutes(10);
    private static final int BATCH = 100;
    private static final int SMALL_BYTES = 100;
    private static final int LARGE_BYTES = 800_000;
    private static final int FETCH_BYTES = 4 << 20;
    private static final int RUN_LENGTH = 5;
    private static final int CONSUMERS = 8;

    /** The {@link RaftThreadWork} that a phase may take for each failing message and each healthy send. Retries take 3,000. */
    private static final long MAX_WORK_BYTES = 15_000;

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<RaftThreadWork> work = new ArrayList<>();
    private RaftQueueClient neighbor;
    private RaftQueueClient sender;
    private RaftQueue<byte[]> healthy;

    private interface Phase {
        void run() throws Exception;
    }

    @BeforeEach
    void start() {
        for (int node = 0; node < 3; node++) {
            work.add(new RaftThreadWork(JmxAgent.onFreePort()));
            cluster.environment(
                    node,
                    Map.of(
                            "JAVA_TOOL_OPTIONS",
                            "-Xmx256m "
                                    + String.join(" ", work.get(node).agent().jvmFlags())));
        }
        cluster.startAll();
        neighbor = client();
        sender = client();
        healthy = sender.queue("healthy", PayloadCodec.bytes());
        for (long start = System.nanoTime(); System.nanoTime() - start < WARM_UP.toNanos(); ) {
            healthy.send(new byte[SMALL_BYTES]);
        }
    }

    @AfterEach
    void stop() {
        threads.shutdownNow();
        neighbor.close();
        sender.close();
    }

    private RaftQueueClient client() {
        return ProcessCluster.connect(Duration.ofMinutes(2), "http://" + cluster.httpAddress(cluster.leader()));
    }

    @Test
    void largeMessagesAmongSmallOnesFailDieAndAreRedriven() throws Exception {
        RaftQueue<byte[]> failing = neighbor.queue("failing", PayloadCodec.bytes());
        failing.configure(settings -> settings.maxDeliveries(2).lease(PATIENCE).retryDelay(Duration.ofMillis(100)));
        for (int first = 0; first < MESSAGES; first += BATCH) {
            failing.sendAll(IntStream.range(first, first + BATCH)
                    .mapToObj(FailingNeighborIT::payload)
                    .toList());
        }

        measure("retries", () -> failUntilDead(failing));
        measure("the redrive", () -> {
            failing.deadLetters().redrive(RedriveOptions.all());
            await().atMost(PATIENCE)
                    .until(() -> failing.deadLetters().redrives().get(0).hasEnded());
        });
        var received = new BitSet();
        measure("the polls", () -> pollAll(failing, received));

        assertThat(received.cardinality()).isEqualTo(MESSAGES);
        assertNodesSurvived();
    }

    private static byte[] payload(int number) {
        return ByteBuffer.allocate(number % 100 == 99 ? LARGE_BYTES : SMALL_BYTES)
                .putInt(number)
                .array();
    }

    private static void failUntilDead(RaftQueue<byte[]> queue) throws Exception {
        while (queue.deadLetters().size() < MESSAGES) {
            List<Delivery<byte[]>> leased =
                    queue.lease(1_000, Duration.ofMillis(200)).all();
            assertThat(leased.stream().mapToInt(each -> each.payload().length).sum())
                    .isLessThanOrEqualTo(FETCH_BYTES);
            if (!leased.isEmpty()) {
                assertThat(queue.settleAsync(receipts(leased), Settlement.nack("database down"))
                                .get())
                        .isEmpty();
            }
        }
    }

    private static void pollAll(RaftQueue<byte[]> queue, BitSet received) throws InterruptedException {
        while (queue.size() > 0) {
            int bytes = 0;
            for (Message<byte[]> message : queue.poll(1_000, Duration.ZERO)) {
                int number = ByteBuffer.wrap(message.payload()).getInt();
                assertThat(message.payload()).hasSameSizeAs(payload(number));
                received.set(number);
                bytes += message.payload().length;
            }
            assertThat(bytes).isLessThanOrEqualTo(FETCH_BYTES);
        }
    }

    private static List<String> receipts(List<Delivery<byte[]>> deliveries) {
        return deliveries.stream().map(Delivery::receipt).toList();
    }

    @Test
    void consumersNackTheRunsOfInterleavedGroups() throws Exception {
        prepareNacks("warm-up", MESSAGES / 5).run();

        measure("the nacks", prepareNacks("failing", MESSAGES));

        assertThat(neighbor.queues())
                .filteredOn(queue -> queue.name().equals("failing"))
                .singleElement()
                .satisfies(queue -> assertThat(queue.delayed()).isEqualTo(MESSAGES));
        assertNodesSurvived();
    }

    /** Sends and leases the messages, and returns the phase that nacks them. */
    private Phase prepareNacks(String name, int messages) throws Exception {
        RaftQueue<byte[]> queue = neighbor.queue(name, PayloadCodec.bytes());
        for (int first = 0; first < messages; first += BATCH) {
            queue.sendAll(
                    IntStream.range(first, first + BATCH)
                            .mapToObj(number -> ByteBuffer.allocate(SMALL_BYTES)
                                    .putInt(number)
                                    .array())
                            .toList(),
                    payload -> SendOptions.none()
                            .group("g" + ByteBuffer.wrap(payload).getInt() % (messages / RUN_LENGTH)));
        }
        List<List<String>> leases = new ArrayList<>();
        for (int leased = 0;
                leased < messages;
                leased += leases.get(leases.size() - 1).size()) {
            leases.add(receipts(queue.pipelined()
                    .leaseAsync(BATCH, PATIENCE, PATIENCE)
                    .get()
                    .all()));
        }
        List<Callable<Void>> consumers = IntStream.range(0, CONSUMERS)
                .<Callable<Void>>mapToObj(consumer -> () -> nackEveryNth(queue, leases, consumer))
                .toList();
        return () -> ClientThreads.runAll(CONSUMERS, consumers);
    }

    private static Void nackEveryNth(RaftQueue<byte[]> queue, List<List<String>> leases, int first) throws Exception {
        for (int i = first; i < leases.size(); i += CONSUMERS) {
            assertThat(queue.settleAsync(leases.get(i), Settlement.nack(PATIENCE, "database down"))
                            .get())
                    .isEmpty();
        }
        return null;
    }

    private void measure(String name, Phase phase) throws Exception {
        RaftThreadWork leader = work.get(cluster.leader());
        long workBefore = leader.allocatedBytes();
        Future<?> running = threads.submit(() -> {
            phase.run();
            return null;
        });
        long sends = 0;
        do {
            sends++;
            healthy.send(new byte[SMALL_BYTES]);
        } while (!running.isDone());
        running.get();
        long workPerMessage = (leader.allocatedBytes() - workBefore) / (MESSAGES + sends);
        System.out.println("work per message during " + name + ": " + workPerMessage + " bytes");
        assertThat(workPerMessage)
                .as("bytes that the Raft thread allocated per message during %s", name)
                .isBetween(1L, MAX_WORK_BYTES);
    }

    private void assertNodesSurvived() {
        for (int node = 0; node < 3; node++) {
            assertThat(cluster.node(node).isAlive()).isTrue();
            assertThat(cluster.node(node).err()).noneMatch(line -> line.contains("OutOfMemoryError"));
        }
    }
}
