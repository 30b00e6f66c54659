package io.raftqueue.benchmark;

import io.raftqueue.QueueProvider;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.RateLimit;
import io.raftqueue.SendOptions;
import io.raftqueue.Worker;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.simulation.FaultProxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures messages with random priorities, or with names, against plain ones, and the rate that 30 workers reach under a
 * rate limit. Runs on three nodes in this JVM, embedded and through clients with a round-trip time of 20 ms.
 */
@Tag("benchmark")
final class JobsBenchmark {
    private static final Duration ROUND_TRIP = Duration.ofMillis(20);

    @TempDir
    Path directory;

    private record Rates(double sends, double handled, double takes) {}

    @Test
    void prioritiesAndNames() throws Exception {
        try (var nodes = new ThreeNodes(directory)) {
            compareWithPlain(nodes.leader(), 20_000);
        }
    }

    @Test
    void prioritiesAndNamesOverADelayedLink() throws Exception {
        try (var nodes = new ThreeNodes(directory);
                var http = HttpAdapter.builder(nodes.leader())
                        .address("localhost:0")
                        .start();
                var link = new FaultProxy(http.address()).delay(ROUND_TRIP);
                var client = RaftQueueClient.builder().to(link.address()).open()) {
            compareWithPlain(client, 4_000);
        }
    }

    private static void compareWithPlain(QueueProvider queues, int count) throws Exception {
        var random = new SplittableRandom(1);
        var next = new AtomicLong();
        Map<String, Supplier<SendOptions>> variants = new TreeMap<>(Map.of(
                "priorities", () -> SendOptions.none().priority(random.nextInt(10)),
                "names", () -> SendOptions.none().name("job-" + next.incrementAndGet())));
        RaftQueue<byte[]> queue = queues.queue("default", PayloadCodec.bytes());
        InterleavedComparison.Round round = comparison -> {
            for (Map.Entry<String, Supplier<SendOptions>> variant : variants.entrySet()) {
                Rates plain = measure(queue, count, SendOptions::none);
                Rates rates = measure(queue, count, variant.getValue());
                comparison.addSample(variant.getKey() + ": sends, 64 in flight", rates.sends, plain.sends);
                comparison.addSample(variant.getKey() + ": a worker of 64 handlers", rates.handled, plain.handled);
                comparison.addSample(variant.getKey() + ": takes, 64 in flight", rates.takes, plain.takes);
            }
        };
        InterleavedComparison.warmUp(round);
        InterleavedComparison.compareWith("plain", round);
    }

    private static Rates measure(RaftQueue<byte[]> queue, int count, Supplier<SendOptions> options)
            throws InterruptedException {
        long start = System.nanoTime();
        var unused = Load.run(64, count, () -> queue.sendAsync(new byte[100], options.get()));
        double sends = perSecond(count, start);

        start = System.nanoTime();
        var remaining = new CountDownLatch(count);
        try (Worker worker = queue.subscribe(64, delivery -> remaining.countDown())) {
            remaining.await();
        }
        double handled = perSecond(count, start);

        queue.sendAll(Collections.nCopies(count, new byte[100]), payload -> options.get());
        start = System.nanoTime();
        unused = Load.run(64, count, queue::pollAsync);
        return new Rates(sends, handled, perSecond(count, start));
    }

    private static double perSecond(int count, long startNanos) {
        return count * 1e9 / (System.nanoTime() - startNanos);
    }

    @Test
    void thirtyWorkersUnderARateLimit() throws Exception {
        try (var nodes = new ThreeNodes(directory)) {
            compareWithLimits(nodes.all(), 10, 200, 2_000);
        }
    }

    /** Nothing is prefetched under a rate limit, so 30 handlers cannot exceed 30 messages per round trip. */
    @Test
    void thirtyWorkersUnderARateLimitOverADelayedLink() throws Exception {
        try (var nodes = new ThreeNodes(directory);
                var http = HttpAdapter.builder(nodes.leader())
                        .address("localhost:0")
                        .start();
                var link = new FaultProxy(http.address()).delay(ROUND_TRIP);
                var first = RaftQueueClient.builder().to(link.address()).open();
                var second = RaftQueueClient.builder().to(link.address()).open();
                var third = RaftQueueClient.builder().to(link.address()).open()) {
            compareWithLimits(List.of(first, second, third), 10, 200, 500);
        }
    }

    private static void compareWithLimits(List<? extends QueueProvider> providers, int... limits) throws Exception {
        InterleavedComparison.compareWith("limit", comparison -> {
            for (int limit : limits) {
                comparison.addSample("handled per second at " + limit + "/s", handled(providers, limit), limit);
            }
        });
    }

    private static double handled(List<? extends QueueProvider> providers, int limit) throws InterruptedException {
        int count = 3 * limit;
        RaftQueue<byte[]> queue = providers.get(0).queue("limited", PayloadCodec.bytes());
        queue.configure(settings -> settings.rateLimit(RateLimit.perSecond(limit)));
        var burst = new CountDownLatch(limit); // the first second is not measured
        var remaining = new CountDownLatch(limit + count);
        List<Worker> workers = new ArrayList<>();
        for (QueueProvider provider : providers) {
            for (int i = 0; i < 10; i++) {
                workers.add(provider.queue("limited", PayloadCodec.bytes()).subscribe(1, delivery -> {
                    burst.countDown();
                    remaining.countDown();
                }));
            }
        }
        queue.sendAll(Collections.nCopies(limit + count, new byte[100]));
        burst.await();
        long start = System.nanoTime();
        remaining.await();
        double rate = perSecond(count, start);
        workers.forEach(Worker::close);
        return rate;
    }
}
