package io.raftqueue.benchmark;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RateLimit;
import io.raftqueue.SendOptions;
import io.raftqueue.Worker;
import io.raftqueue.codec.PayloadCodec;
import java.nio.file.Path;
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
 * rate limit. Runs on three nodes in this JVM.
 */
@Tag("benchmark")
final class JobsBenchmark {
    private static final int COUNT = 20_000;

    @TempDir
    Path directory;

    private record Rates(double sends, double handled, double takes) {}

    @Test
    void prioritiesAndNames() throws Exception {
        var random = new SplittableRandom(1);
        var next = new AtomicLong();
        Map<String, Supplier<SendOptions>> variants = new TreeMap<>(Map.of(
                "priorities", () -> SendOptions.none().priority(random.nextInt(10)),
                "names", () -> SendOptions.none().name("job-" + next.incrementAndGet())));
        try (var nodes = new ThreeNodes(directory)) {
            RaftQueue<byte[]> queue = nodes.leader().queue("default", PayloadCodec.bytes());
            InterleavedComparison.Round round = comparison -> {
                for (Map.Entry<String, Supplier<SendOptions>> variant : variants.entrySet()) {
                    Rates plain = measure(queue, SendOptions::none);
                    Rates rates = measure(queue, variant.getValue());
                    comparison.addSample(variant.getKey() + ": sends, 64 in flight", rates.sends, plain.sends);
                    comparison.addSample(variant.getKey() + ": a worker of 64 handlers", rates.handled, plain.handled);
                    comparison.addSample(variant.getKey() + ": takes, 64 in flight", rates.takes, plain.takes);
                }
            };
            InterleavedComparison.warmUp(round);
            InterleavedComparison.compareWith("plain", round);
        }
    }

    private static Rates measure(RaftQueue<byte[]> queue, Supplier<SendOptions> options) throws InterruptedException {
        long start = System.nanoTime();
        var unused = Load.run(64, COUNT, () -> queue.sendAsync(new byte[100], options.get()));
        double sends = perSecond(COUNT, start);

        start = System.nanoTime();
        var remaining = new CountDownLatch(COUNT);
        try (Worker worker = queue.subscribe(64, delivery -> remaining.countDown())) {
            remaining.await();
        }
        double handled = perSecond(COUNT, start);

        queue.sendAll(Collections.nCopies(COUNT, new byte[100]), payload -> options.get());
        start = System.nanoTime();
        unused = Load.run(64, COUNT, queue::pollAsync);
        return new Rates(sends, handled, perSecond(COUNT, start));
    }

    private static double perSecond(int count, long startNanos) {
        return count * 1e9 / (System.nanoTime() - startNanos);
    }

    @Test
    void thirtyWorkersUnderARateLimit() throws Exception {
        try (var nodes = new ThreeNodes(directory)) {
            InterleavedComparison.compareWith("limit", comparison -> {
                for (int limit : new int[] {10, 200, 2_000}) {
                    comparison.addSample("handled per second at " + limit + "/s", handled(nodes, limit), limit);
                }
            });
        }
    }

    private static double handled(ThreeNodes nodes, int limit) throws InterruptedException {
        int count = 3 * limit;
        RaftQueue<byte[]> queue = nodes.leader().queue("limited", PayloadCodec.bytes());
        queue.configure(settings -> settings.rateLimit(RateLimit.perSecond(limit)));
        var burst = new CountDownLatch(limit); // the first second is not measured
        var remaining = new CountDownLatch(limit + count);
        List<Worker> workers = new ArrayList<>();
        for (RaftNode node : nodes.all()) {
            for (int i = 0; i < 10; i++) {
                workers.add(node.queue("limited", PayloadCodec.bytes()).subscribe(1, delivery -> {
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
