package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks linearizability: any two concurrent calls must behave like one of their two sequential orders. The sequential
 * outcomes come from the in-memory state machine, which {@code StateModelTest} checks against a simple model.
 */
@Timeout(600)
class PairsOfCallsTest {
    private static final int CONCURRENCY = 12;
    private static final long SECONDS = Long.getLong("pairs.seconds", 10);

    /** The number of calls that set up a queue. */
    private static final int SETUP_CALLS = 6;

    @TempDir
    Path directory;

    private final AtomicInteger queues = new AtomicInteger();
    private final List<String> violations = Collections.synchronizedList(new ArrayList<>());

    /** Two calls and their outcomes in both sequential orders. */
    private record Pair(String one, String other, List<String> allowed) {}

    private String name() {
        return "pair" + queues.incrementAndGet();
    }

    private static String outcome(String one, String other, String seen) {
        return one + " | " + other + " | " + seen;
    }

    private List<Pair> pairs() throws InterruptedException {
        List<Pair> pairs = new ArrayList<>();
        List<String> calls = List.copyOf(PairsOfCalls.CALLS.keySet());
        try (var fixture = new SingleNodeFixture()) {
            Map<String, String> outcomes = new HashMap<>();
            for (String first : calls) {
                for (String second : calls) {
                    var queue = new PairsOfCalls(name(), fixture.node);
                    String one = queue.call(first, fixture.node);
                    String other = queue.call(second, fixture.node);
                    String seen = queue.observedState(fixture.node);
                    outcomes.put(first + "+" + second, outcome(one, other, seen));
                    outcomes.putIfAbsent(second + "-" + first, outcome(other, one, seen));
                    fixture.node.deleteQueue("pair" + queues.get()).join();
                }
            }
            for (int i = 0; i < calls.size(); i++) {
                for (String other : calls.subList(i, calls.size())) {
                    String one = calls.get(i);
                    pairs.add(new Pair(
                            one, other, List.of(outcomes.get(one + "+" + other), outcomes.get(one + "-" + other))));
                }
            }
        }
        return pairs;
    }

    @Test
    @Tag("slow")
    void eachCallIsAtomic() throws Exception {
        try (RaftNode node = RaftNode.builder()
                .transport(TestTransport.SELECTED)
                .standalone()
                .directory(directory)
                .fsync(false) // allows more rounds
                .jmx(false)
                .start()) {
            runPairs(List.of(node, node, node), SECONDS);
        }
    }

    @Tag("campaign")
    @Test
    void eachCallIsAtomicThroughAnyNode() throws Exception {
        try (var cluster = ClusterFixture.started(directory, 3)) {
            List<RaftNode> nodes = List.of(cluster.node(1), cluster.node(2), cluster.node(3));
            for (RaftNode node : nodes) {
                node.awaitReady(Duration.ofSeconds(60));
            }
            runPairs(nodes, 10 * SECONDS);
        }
    }

    /** Runs each pair once, then repeats the order-dependent pairs until the time is up. */
    private void runPairs(List<RaftNode> nodes, long seconds) throws Exception {
        List<Pair> pairs = pairs();
        Collections.shuffle(pairs, new Random(1));
        List<Pair> ordered = pairs.stream()
                .filter(pair -> !pair.allowed.get(0).equals(pair.allowed.get(1)))
                .toList();
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        var next = new AtomicInteger();
        ExecutorService threads = Executors.newFixedThreadPool(2 * CONCURRENCY);
        try {
            List<CompletableFuture<Void>> runners = new ArrayList<>();
            for (int i = 0; i < CONCURRENCY; i++) {
                runners.add(CompletableFuture.runAsync(
                        () -> {
                            int round = next.getAndIncrement();
                            while (round < pairs.size() || System.nanoTime() - end < 0) {
                                Pair pair =
                                        round < pairs.size() ? pairs.get(round) : ordered.get(round % ordered.size());
                                runConcurrently(pair, nodes, threads, round);
                                round = next.getAndIncrement();
                            }
                        },
                        threads));
            }
            runners.forEach(CompletableFuture::join);
        } finally {
            threads.shutdown();
        }
        assertThat(new TreeSet<>(violations)).as("after %s rounds", next).isEmpty();
    }

    private void runConcurrently(Pair pair, List<RaftNode> nodes, ExecutorService threads, int seed) {
        try {
            var random = new Random(seed);
            RaftNode first = nodes.get(random.nextInt(3));
            RaftNode second = nodes.get(random.nextInt(3));
            String name = name();
            long startNanos = System.nanoTime();
            var queue = new PairsOfCalls(name, first);
            long oneCall = (System.nanoTime() - startNanos) / SETUP_CALLS;
            var both = new CyclicBarrier(2);
            long ahead =
                    (long) (oneCall * (3 * random.nextDouble() - 1.5)); // to hit the second step of a non-atomic call
            var other = CompletableFuture.supplyAsync(() -> call(queue, pair.other, second, both, -ahead), threads);
            String one = call(queue, pair.one, first, both, ahead);
            String outcome = outcome(one, other.join(), queue.observedState(nodes.get(random.nextInt(3))));
            if (!pair.allowed.contains(outcome)) {
                violations.add(pair.one + " and " + pair.other + ":\n    " + outcome + "\n  is neither of\n    "
                        + String.join("\n    ", pair.allowed) + "\n");
            }
            first.deleteQueue(name).join();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private static String call(PairsOfCalls queue, String call, RaftNode node, CyclicBarrier both, long waitNanos) {
        try {
            both.await();
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
        if (waitNanos > 0) {
            LockSupport.parkNanos(waitNanos);
        }
        return queue.call(call, node);
    }
}
