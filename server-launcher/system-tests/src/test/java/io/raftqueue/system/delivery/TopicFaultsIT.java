package io.raftqueue.system.delivery;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.SendOptions;
import io.raftqueue.Subscription;
import io.raftqueue.system.harness.ProcessCluster;
import io.raftqueue.system.harness.ThreeNodeFixture;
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
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Topics on server processes that are killed, wiped and restored. */
@Tag("campaign")
class TopicFaultsIT extends ThreeNodeFixture {
    private static final int ROUNDS = Integer.getInteger("queue.rounds", 2);
    private static final int BATCH = 4;
    private static final int IN_FLIGHT = 8;
    private static final int RARE = 20;
    private static final long SEGMENT_BYTES = 17 << 20;

    /** The numbers of the messages that were handed to the client, and of those that it has confirmed. */
    private final AtomicInteger started = new AtomicInteger();

    private final AtomicInteger confirmed = new AtomicInteger();

    @BeforeEach
    void startCluster() {
        cluster.startAll();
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
        try (RaftQueueClient publisher = cluster.connect();
                RaftQueueClient admin = cluster.connect()) {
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
            eventually().until(() -> confirmed.get() >= target || publishing.isDone());
            if (subscribes == killsFirst) {
                cluster.node(leader).kill();
            }
            moments.add(during(
                    subscribes
                            ? () -> topic.addSubscription(Subscription.of(queue))
                            : () -> assertThat(topic.removeSubscription(queue)).isTrue()));
        }
        cluster.rejoin(leader);
        return moments;
    }

    @Test
    void restartCompactionAWipedMemberAndARestoreLoseNothingAndTheDiskIsFreed() throws Exception {
        List<Integer> rare;
        try (RaftQueueClient client = cluster.connect()) {
            client.queue("orders", String.class)
                    .convertToTopic(List.of(
                            Subscription.of("email"), Subscription.of("billing"), rare("audit"), rare("archive")));
            int published = publish(client, 64 << 10, () -> started.get() < 1_200);
            rare = numbers(0, published, RARE);
            assertThat(cluster.bytesOf(0, "log-"))
                    .as("one copy")
                    .isLessThan(published * (64L << 10) + 3 * SEGMENT_BYTES);
            assertThat(drain(client, "email")).isEqualTo(numbers(0, published, 1));

            cluster.killAll();
            cluster.startAll();
            assertThat(drain(client, "billing")).isEqualTo(numbers(0, published, 1));
            awaitOnEachNode(
                    node -> cluster.bytesOf(node, "carried-") > 0 && cluster.bytesOf(node, "log-") < 3 * SEGMENT_BYTES);

            cluster.wipe(1);
            cluster.rejoin(1);
            cluster.lead(1);
        }
        processes.run("backup shop.backup --server=" + cluster.httpAddress(1));
        try (RaftQueueClient client = ProcessCluster.connect(cluster.httpAddress(1))) {
            assertThat(drain(client, "audit")).isEqualTo(rare);
            assertThat(drain(client, "archive")).isEqualTo(rare);
        }
        awaitOnEachNode(node -> cluster.bytesOf(node, "carried-") == 0);

        cluster.killAll();
        processes.run("restore shop.backup restored");
        String address = processes.startRestored("restored").http().toString();
        try (RaftQueueClient client = ProcessCluster.connect(address)) {
            int before = started.get();
            int published = publish(client, 0, () -> started.get() < before + 2 * RARE);
            assertThat(drain(client, "email")).isEqualTo(numbers(before, published, 1));
            assertThat(drain(client, "audit")).isEqualTo(numbers(0, published, RARE));
            assertThat(drain(client, "archive")).isEqualTo(numbers(0, published, RARE));
        }
    }

    private static void awaitOnEachNode(IntPredicate condition) {
        eventually()
                .pollInterval(Duration.ofMillis(200))
                .until(() -> IntStream.range(0, 3).allMatch(condition));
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
}
