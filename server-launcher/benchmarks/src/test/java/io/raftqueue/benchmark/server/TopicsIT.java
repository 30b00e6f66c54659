package io.raftqueue.benchmark.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.SendOptions;
import io.raftqueue.Subscription;
import io.raftqueue.Worker;
import io.raftqueue.benchmark.InterleavedComparison;
import io.raftqueue.benchmark.Load;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.system.harness.ProcessCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures topics on three processes with 256 MB each, with fsync. {@code -Dbenchmark.millis} sets the length of a sample,
 * {@code -Dbenchmark.rounds} their number, and {@code -Dbenchmark.messages} scales the backlogs. For the comparison with
 * RabbitMQ, see {@link BesideRabbitIT}.
 */
@Tag("benchmark")
final class TopicsIT {
    private static final int MILLION = Integer.getInteger("benchmark.messages", 1_000_000);
    private static final long SAMPLE_NANOS =
            TimeUnit.MILLISECONDS.toNanos(Integer.getInteger("benchmark.millis", 1_500));
    private static final int WARM_UP_SAMPLES = 6;
    private static final byte[] SMALL = Load.payload(100);
    private static final byte[] LARGE = Load.payload(64 << 10);
    private static final List<String> TEN =
            IntStream.range(0, 10).mapToObj(i -> "s" + i).toList();
    private static final List<String> THREE = TEN.subList(0, 3);
    private static final SendOptions WANTED = SendOptions.none().header("kind", "wanted");

    @TempDir
    Path directory;

    /** A cluster with a client. */
    private final class Broker implements AutoCloseable {
        final ShippedCluster cluster = new ShippedCluster(directory, ShippedCluster.SMALL_HEAP);
        final RaftQueueClient client = connect();

        Broker() throws IOException {}

        RaftQueueClient connect() {
            return ProcessCluster.connect(Duration.ofMinutes(1), "http://" + cluster.leader());
        }

        RaftQueue<byte[]> queue(String name) {
            return client.queue(name, PayloadCodec.bytes());
        }

        RaftQueue<byte[]> topic(String name, List<String> subscribers) {
            RaftQueue<byte[]> topic = queue(name);
            topic.convertToTopic(subscribers.stream().map(Subscription::of).toList());
            return topic;
        }

        /** Returns the calls per second, each of which must reach all of {@link #TEN}. Leaves those empty. */
        double rate(int inFlight, Supplier<CompletableFuture<?>> call) throws InterruptedException {
            Load.Stats stats = Load.runFor(inFlight, SAMPLE_NANOS, call);
            for (String name : TEN) {
                assertThat(queue(name).purge()).isEqualTo(stats.calls());
            }
            return stats.perSecond();
        }

        @Override
        public void close() throws IOException {
            client.close();
            cluster.close();
        }
    }

    /** The log grows by segments of 17 MiB, so the ratio is good to about 7 % at the default size. */
    @Test
    void logBytesOfTenSubscribers() throws Exception {
        try (var broker = new Broker()) {
            int count = MILLION / 250;
            RaftQueue<byte[]> toOne = broker.topic("one", List.of("only"));
            RaftQueue<byte[]> toTen = broker.topic("ten", TEN);
            long empty = broker.cluster.logBytes();
            Load.run(32, count, () -> toOne.sendAsync(LARGE));
            long one = broker.cluster.logBytes() - empty;
            Load.run(32, count, () -> toTen.sendAsync(LARGE));
            long ten = broker.cluster.logBytes() - empty - one;
            assertThat(TEN).allMatch(name -> broker.queue(name).size() == count);
            System.out.printf(
                    Locale.ROOT,
                    "%,d messages of 64 KiB take %.0f MB of log for ten subscribers, and %.0f MB for one: %.2f x%n",
                    count,
                    ten / 1e6,
                    one / 1e6,
                    (double) ten / one);
        }
    }

    @Test
    void largeMessagesBesideAtomicSends() throws Exception {
        try (var broker = new Broker()) {
            RaftQueue<byte[]> topic = broker.topic("topic", TEN);
            List<RaftQueue<byte[]>> queues = TEN.stream().map(broker::queue).toList();
            for (int i = 0; i < WARM_UP_SAMPLES; i++) {
                broker.rate(32, () -> topic.sendAsync(LARGE));
            }
            InterleavedComparison.compareWith(
                    "sendAtomically",
                    turns -> turns.addSample(
                            "publishes/s of 64 KiB to ten subscribers",
                            broker.rate(32, () -> topic.sendAsync(LARGE)),
                            broker.rate(
                                    32,
                                    () -> broker.client.sendAtomicallyAsync(
                                            sends -> queues.forEach(queue -> sends.send(queue, LARGE))))));
        }
    }

    @Test
    void smallMessagesBesideAFanoutExchange() throws Exception {
        String bin = System.getProperty("rabbitmq.bin");
        try (var rabbit = bin == null ? null : new RabbitCluster(directory.resolve("rabbit"), Path.of(bin), Map.of());
                var theirs = rabbit == null ? null : new RabbitClient(rabbit.leaderPort());
                var broker = new Broker()) {
            RaftQueue<byte[]> topic = broker.topic("topic", TEN);
            if (theirs != null) {
                theirs.declareFanout("topic", TEN);
            }
            for (int i = 0; i < WARM_UP_SAMPLES; i++) {
                broker.rate(256, () -> topic.sendAsync(SMALL));
            }
            InterleavedComparison.compareWith(
                    rabbit == null ? "" : "RabbitMQ " + rabbit.version(),
                    turns -> turns.addSample(
                            "publishes/s of 100 B to ten subscribers",
                            broker.rate(256, () -> topic.sendAsync(SMALL)),
                            theirs == null ? Double.NaN : fanoutRate(theirs)));
        }
    }

    private static double fanoutRate(RabbitClient rabbit) throws IOException, InterruptedException {
        Load.Stats stats = Load.runFor(256, SAMPLE_NANOS, () -> rabbit.publish("topic", SMALL));
        for (String queue : TEN) {
            await().until(() -> rabbit.size(queue) == stats.calls());
            rabbit.purge(queue);
        }
        return stats.perSecond();
    }

    /** The stalled subscriber wants a random half of the messages, which is the worst case for the log's index. */
    @Test
    void threeSubscribersBesideAStalledOne() throws Exception {
        try (var stalled = new Broker();
                var healthy = new Broker();
                RaftQueueClient stalledWorkers = stalled.connect();
                RaftQueueClient healthyWorkers = healthy.connect()) {
            var random = new Random(1);
            Supplier<SendOptions> options = () -> random.nextBoolean() ? WANTED : SendOptions.none();
            RaftQueue<byte[]> topic = stalled.queue("topic");
            topic.addSubscription(Subscription.of("stalled").where("kind", "wanted"));
            RaftQueue<byte[]> backlog = stalled.queue("stalled");
            while (backlog.size() < MILLION) {
                topic.sendAll(Collections.nCopies(5_000, SMALL), payload -> options.get());
            }
            InterleavedComparison.Round round = turns -> turns.addSample(
                    "publishes/s, each handled three times",
                    handledRate(stalled, stalledWorkers, options),
                    handledRate(healthy, healthyWorkers, options));
            for (int i = 0; i < WARM_UP_SAMPLES / 2; i++) {
                handledRate(stalled, stalledWorkers, options);
                handledRate(healthy, healthyWorkers, options);
            }
            InterleavedComparison.compareWith("without a stalled subscriber", round);
            System.out.printf(Locale.ROOT, "the stalled subscriber has %,d messages in the end%n", backlog.size());
        }
    }

    /** Publishes for one sample, and counts until the workers of three subscribers have handled all of it. */
    private static double handledRate(Broker broker, RaftQueueClient workers, Supplier<SendOptions> options)
            throws InterruptedException {
        RaftQueue<byte[]> topic = broker.topic("topic", THREE);
        var handled = new Semaphore(0);
        List<Worker> running = THREE.stream()
                .map(name -> workers.queue(name, PayloadCodec.bytes()).subscribe(8, delivery -> handled.release()))
                .toList();
        try {
            long start = System.nanoTime();
            long published = Load.runFor(256, SAMPLE_NANOS, () -> topic.sendAsync(SMALL, options.get()))
                    .calls();
            assertThat(handled.tryAcquire(Math.toIntExact(THREE.size() * published), 1, TimeUnit.MINUTES))
                    .isTrue();
            return published * 1e9 / (System.nanoTime() - start);
        } finally {
            running.forEach(Worker::close);
        }
    }
}
