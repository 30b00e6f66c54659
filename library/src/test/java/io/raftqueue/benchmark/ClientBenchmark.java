package io.raftqueue.benchmark;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.Worker;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares a client with embedded use on the leader: 100-byte sends with 1, 64 and 256 in flight, and a worker with 64
 * handlers. Both run alternately in one JVM, so that machine load affects them equally.
 */
@Tag("benchmark")
final class ClientBenchmark {
    private static final long WARM_UP_NANOS = TimeUnit.SECONDS.toNanos(Integer.getInteger("benchmark.warm", 30));
    private static final int ROUNDS = Integer.getInteger("benchmark.rounds", 9);
    private static final int COUNT = 20_000;

    private final Map<String, List<Double>> perSecond = new TreeMap<>();

    @TempDir
    Path directory;

    @Test
    void clientVersusMember() throws Exception {
        try (var nodes = new ThreeNodes(directory)) {
            RaftNode leader = nodes.leader();
            try (var http = HttpAdapter.builder(leader).address("localhost:0").start();
                    var client = RaftQueueClient.builder().to(http.address()).open()) {
                Map<String, RaftQueue<byte[]>> queues = Map.of(
                        "client", client.queue("c", PayloadCodec.bytes()),
                        "member", leader.queue("m", PayloadCodec.bytes()));
                for (long begin = System.nanoTime(); System.nanoTime() - begin < WARM_UP_NANOS; ) {
                    round(queues);
                }
                perSecond.clear();
                for (int i = 0; i < ROUNDS; i++) {
                    round(queues);
                }
            }
        }
        print();
    }

    private void round(Map<String, RaftQueue<byte[]>> queues) throws InterruptedException {
        for (int window : new int[] {1, 64, 256}) {
            for (Map.Entry<String, RaftQueue<byte[]>> variant : queues.entrySet()) {
                int count = window == 1 ? COUNT / 20 : COUNT;
                recordRate(
                        "sends, " + window + " in flight",
                        variant.getKey(),
                        Load.run(window, count, () -> variant.getValue().sendAsync(new byte[100]))
                                .perSecond());
                variant.getValue().purge();
            }
        }
        for (Map.Entry<String, RaftQueue<byte[]>> variant : queues.entrySet()) {
            for (int sent = 0; sent < COUNT; sent += 1_000) {
                variant.getValue().sendAll(Collections.nCopies(1_000, new byte[100]));
            }
            CountDownLatch remaining = new CountDownLatch(COUNT);
            long begin = System.nanoTime();
            try (Worker worker = variant.getValue().subscribe(64, delivery -> remaining.countDown())) {
                assertThat(remaining.await(60, TimeUnit.SECONDS)).isTrue();
                recordRate("worker, 64 handlers", variant.getKey(), COUNT * 1e9 / (System.nanoTime() - begin));
            }
        }
    }

    private void recordRate(String label, String variant, double rate) {
        perSecond
                .computeIfAbsent(label + ": " + variant, key -> new ArrayList<>())
                .add(rate);
    }

    private void print() {
        perSecond.forEach((label, rates) -> {
            if (label.endsWith("client")) {
                List<Double> member = perSecond.get(label.replace("client", "member"));
                List<Double> ratios = new ArrayList<>();
                for (int i = 0; i < rates.size(); i++) {
                    ratios.add(rates.get(i) / member.get(i));
                }
                System.out.printf(
                        Locale.ROOT, "%-30s %,8.0f/s, %.2f x that of a member%n", label, median(rates), median(ratios));
            }
        });
    }

    private static double median(List<Double> values) {
        return values.stream().sorted().toList().get(values.size() / 2);
    }
}
