package io.raftqueue.system.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.SendOptions;
import io.raftqueue.Subscription;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.Processes;
import io.raftqueue.system.harness.ThreeNodeCluster;
import java.io.File;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Topics on server processes that are killed, wiped and restored. */
@Tag("campaign")
class TopicFaultsIT {
    private static final int ROUNDS = Integer.getInteger("queue.rounds", 2);
    private static final int BATCH = 4;
    private static final int IN_FLIGHT = 8;
    private static final int RARE = 20;
    private static final long SEGMENT_BYTES = 17 << 20;

    @RegisterExtension
    final Processes processes = new Processes();

    private ThreeNodeCluster cluster;

    /** The numbers of the messages that were handed to the client, and of those that it has confirmed. */
    private final AtomicInteger started = new AtomicInteger();

    private final AtomicInteger confirmed = new AtomicInteger();

    @BeforeEach
    void startCluster() {
        cluster = new ThreeNodeCluster(processes).startAll();
    }

    private RaftQueueClient connect() {
        return connect(cluster.httpAddress(0), cluster.httpAddress(1), cluster.httpAddress(2));
    }

    private static RaftQueueClient connect(String... addresses) {
        return RaftQueueClient.builder()
                .to(addresses)
                .timeout(NodeProcess.TIMEOUT)
                .open();
    }

    /** A call took effect after the messages below {@code from}, and before those from {@code to} on. */
    private record Moment(int from, int to) {}

    private Moment during(Runnable call) {
        int from = confirmed.get();
        call.run();
        return new Moment(from, started.get());
    }

    @Test
    void noPublishIsPartialRepeatedOrReordered() throws Exception {
        try (RaftQueueClient publisher = connect();
                RaftQueueClient admin = connect()) {
            RaftQueue<String> topic = admin.queue("orders", String.class);
            topic.convertToTopic(List.of(Subscription.of("email"), Subscription.of("billing"), rare("audit")));
            var running = new AtomicBoolean(true);
            var publishing = new FutureTask<>(() -> publish(publisher, 0, running::get));
            new Thread(publishing, "publisher").start();
            List<List<Moment>> visits = new ArrayList<>();
            try {
                for (int round = 0; round < ROUNDS; round++) {
                    visits.add(visitAcrossAKill(topic, "visitor" + round, round % 2 == 0, publishing));
                }
            } finally {
                running.set(false);
            }
            int published = publishing.get();

            assertThat(drain(admin, "email")).isEqualTo(numbers(0, published, 1));
            assertThat(drain(admin, "billing")).isEqualTo(numbers(0, published, 1));
            assertThat(drain(admin, "audit")).isEqualTo(numbers(0, published, RARE));
            assertThat(topic.size()).isZero();
            for (int round = 0; round < ROUNDS; round++) {
                List<Integer> seen = drain(admin, "visitor" + round);
                int first = seen.get(0);
                int end = first + seen.size();
                List<Moment> visit = visits.get(round);
                assertThat(seen).isEqualTo(numbers(first, end, 1));
                assertThat(List.of(first, end)).as("whole batches").allMatch(number -> number % BATCH == 0);
                assertThat(first).isBetween(visit.get(0).from(), visit.get(0).to());
                assertThat(end).isBetween(visit.get(1).from(), visit.get(1).to());
            }
        }
    }

    /** Subscribes and unsubscribes, one of them just as the leader dies. Returns when the two took effect. */
    private List<Moment> visitAcrossAKill(
            RaftQueue<String> topic, String queue, boolean killsFirst, Future<?> publishing)
            throws InterruptedException {
        int leader = cluster.leader();
        List<Moment> moments = new ArrayList<>();
        for (boolean subscribes : List.of(true, false)) {
            int target = started.get() + 200;
            await().atMost(NodeProcess.TIMEOUT).until(() -> confirmed.get() >= target || publishing.isDone());
            if (subscribes == killsFirst) {
                cluster.node(leader).kill();
            }
            moments.add(during(
                    subscribes
                            ? () -> topic.addSubscription(Subscription.of(queue))
                            : () -> assertThat(topic.removeSubscription(queue)).isTrue()));
        }
        cluster.start(leader);
        cluster.awaitFormed();
        return moments;
    }

    @Test
    void restartCompactionAWipedMemberAndARestoreLoseNothingAndTheDiskIsFreed() throws Exception {
        List<Integer> rare;
        try (RaftQueueClient client = connect()) {
            client.queue("orders", String.class)
                    .convertToTopic(List.of(
                            Subscription.of("email"), Subscription.of("billing"), rare("audit"), rare("archive")));
            int published = publish(client, 64 << 10, () -> started.get() < 1_200);
            rare = numbers(0, published, RARE);
            assertThat(bytesOf(0, "log-")).as("one copy").isLessThan(published * (64L << 10) + 3 * SEGMENT_BYTES);
            assertThat(drain(client, "email")).isEqualTo(numbers(0, published, 1));

            killAll();
            cluster.startAll();
            assertThat(drain(client, "billing")).isEqualTo(numbers(0, published, 1));
            awaitOnEachNode(node -> bytesOf(node, "carried-") > 0 && bytesOf(node, "log-") < 3 * SEGMENT_BYTES);

            cluster.node(1).kill();
            Processes.delete(cluster.directory(1));
            cluster.start(1);
            cluster.awaitFormed();
            cluster.lead(1);
        }
        succeeds("backup shop.backup --server=" + cluster.httpAddress(1));
        try (RaftQueueClient client = connect(cluster.httpAddress(1))) {
            assertThat(drain(client, "audit")).isEqualTo(rare);
            assertThat(drain(client, "archive")).isEqualTo(rare);
        }
        awaitOnEachNode(node -> bytesOf(node, "carried-") == 0);

        killAll();
        succeeds("restore shop.backup restored");
        String address = "localhost:" + processes.freePort();
        NodeProcess restored = processes.start(
                "-id=new01 -dir=restored -haddr=" + address + " -members=new01=localhost:" + processes.freePort());
        await().atMost(NodeProcess.TIMEOUT).until(() -> restored.stat("leader").equals("new01"));
        try (RaftQueueClient client = connect(address)) {
            int before = started.get();
            int published = publish(client, 0, () -> started.get() < before + 2 * RARE);
            assertThat(drain(client, "email")).isEqualTo(numbers(before, published, 1));
            assertThat(drain(client, "audit")).isEqualTo(numbers(0, published, RARE));
            assertThat(drain(client, "archive")).isEqualTo(numbers(0, published, RARE));
        }
    }

    private void killAll() throws InterruptedException {
        for (int node = 0; node < 3; node++) {
            cluster.node(node).kill();
        }
    }

    private static void awaitOnEachNode(IntPredicate condition) {
        await().atMost(NodeProcess.TIMEOUT)
                .pollInterval(Duration.ofMillis(200))
                .until(() -> IntStream.range(0, 3).allMatch(condition));
    }

    /** A file that is deleted meanwhile has the length 0. */
    private long bytesOf(int node, String prefix) {
        return Stream.of(cluster.directory(node).toFile().listFiles((directory, name) -> name.startsWith(prefix)))
                .mapToLong(File::length)
                .sum();
    }

    private static Subscription rare(String queue) {
        return Subscription.of(queue).where("kind", "rare");
    }

    private static List<Integer> numbers(int from, int to, int every) {
        return IntStream.range(from, to)
                .filter(number -> number % every == 0)
                .boxed()
                .toList();
    }

    private static int numberOf(String payload) {
        return Integer.parseInt(payload.strip());
    }

    /** Publishes the next numbers in batches, several of which are in flight, and returns the number after the last. */
    private int publish(RaftQueueClient client, int padding, BooleanSupplier continues) {
        RaftQueue<String> topic = client.queue("orders", String.class);
        Queue<CompletableFuture<?>> inFlight = new ArrayDeque<>();
        for (boolean more = true; more || !inFlight.isEmpty(); more = more && continues.getAsBoolean()) {
            if (more && inFlight.size() < IN_FLIGHT) {
                int first = started.getAndAdd(BATCH);
                inFlight.add(topic.sendAllAsync(
                        IntStream.range(first, first + BATCH)
                                .mapToObj(number -> number + " ".repeat(padding))
                                .toList(),
                        payload ->
                                SendOptions.none().header("kind", numberOf(payload) % RARE == 0 ? "rare" : "usual")));
            } else {
                inFlight.remove().join();
                confirmed.addAndGet(BATCH);
            }
        }
        return started.get();
    }

    private static List<Integer> drain(RaftQueueClient client, String name) throws InterruptedException {
        RaftQueue<String> queue = client.queue(name, String.class);
        List<Integer> numbers = new ArrayList<>();
        while (queue.size() > 0) {
            queue.poll(1_000, Duration.ZERO).forEach(message -> numbers.add(numberOf(message.payload())));
        }
        return numbers;
    }

    private void succeeds(String command) throws InterruptedException {
        NodeProcess process = processes.start(command, Launch.plain());
        assertThat(process.awaitExit()).as(process::toString).isZero();
    }
}
