package io.raftqueue.system.delivery;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.system.harness.HttpConnection;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ThreeNodeFixture;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Worker processes lease and acknowledge messages while one after another is killed with kill -9 and replaced. Every
 * message is eventually acknowledged once, and first deliveries are in order. Use {@code -Dworkers.messages=100000
 * -Dworkers.kills=20} for a long run.
 */
@Tag("campaign")
class KilledWorkersIT extends ThreeNodeFixture {
    private static final int MESSAGES = Integer.getInteger("workers.messages", 3_000);
    private static final int KILLS = Integer.getInteger("workers.kills", 6);
    private static final long SEED = Long.getLong("queue.seed", 1);
    private static final int WORKERS = 4;
    private static final int THREADS = 6;
    private static final int BATCH = 50;

    /** The next batch is sent once the queue depth is below this. */
    private static final int MAX_DEPTH = 100;

    private static final String QUEUE = "/queues/work";

    private final Random random = new Random(SEED);
    private final NodeProcess[] workers = new NodeProcess[WORKERS];
    private int started;
    private int keys;

    /**
     * @param leases the number of leases of the sent messages that were not released
     */
    private record Round(List<Long> sent, long leases) {}

    @Test
    void eachMessageIsAcknowledgedOnceAndFirstDeliveriesAreInOrder() throws Exception {
        cluster.startAll();
        try (var client = new HttpConnection(cluster.httpAddress(0))) {
            assertThat(client.exchange("PUT", QUEUE, "{\"lease\":\"2s\",\"maxDeliveries\":0}", 60_000)
                            .status())
                    .isEqualTo(201);
        }
        for (int i = 0; i < WORKERS; i++) {
            startWorker(i);
        }
        List<Round> rounds = new ArrayList<>();
        for (int i = 0; i < KILLS; i++) {
            rounds.add(round(MESSAGES / KILLS));
        }
        for (NodeProcess worker : workers) {
            worker.kill();
        }
        var journals = new WorkerJournals();
        try (Stream<Path> files = Files.list(processes.directory())) {
            for (Path journal : files.filter(
                            file -> file.getFileName().toString().startsWith("journal"))
                    .toList()) {
                journals.read(journal);
            }
        }
        assertThat(rounds.stream().flatMap(round -> journals.violations(round.sent, round.leases, THREADS).stream()))
                .as("seed %d", SEED)
                .isEmpty();
        long redeliveries = rounds.stream()
                .mapToLong(round -> round.leases - round.sent.size())
                .sum();
        System.out.printf("%d messages, %d workers killed, %d redeliveries%n", keys, KILLS, redeliveries);
        assertThat(redeliveries).as("seed %d", SEED).isPositive();
    }

    /** Sends while one worker is killed, and waits until everything is acknowledged. */
    private Round round(int messages) throws InterruptedException {
        JsonNode before = awaitStats(queue -> true);
        List<Long> sent = new ArrayList<>();
        int kill = messages / 2 + random.nextInt(messages / 2);
        for (int first = 0; first < messages; first += BATCH) {
            send(Math.min(BATCH, messages - first)).forEach(id -> sent.add(id.asLong()));
            if (first <= kill && kill < first + BATCH) {
                int victim = random.nextInt(WORKERS);
                workers[victim].kill();
                startWorker(victim);
            }
            awaitStats(queue -> queue.path("depth").asInt() < MAX_DEPTH);
        }
        long all = before.path("acked").asLong() + messages;
        JsonNode after = awaitStats(queue -> queue.path("acked").asLong() == all);
        return new Round(
                sent,
                messages
                        + after.path("redelivered").asLong()
                        - before.path("redelivered").asLong());
    }

    /** Sends with idempotency keys, so that a batch with an unknown outcome can be retried. */
    private JsonNode send(int messages) {
        String batch = IntStream.range(0, messages)
                .mapToObj(i -> "{\"payload\":0,\"key\":\"%d\"}".formatted(keys++))
                .collect(Collectors.joining(",", "{\"messages\":[", "]}"));
        return polling()
                .until(
                        () -> cluster.node(1).post(QUEUE + "/messages:batch", batch),
                        response -> response.status() == 201)
                .json()
                .path("ids");
    }

    /** Waits until the queue's stats match, and returns them. */
    private JsonNode awaitStats(Predicate<JsonNode> expected) {
        return polling().until(() -> cluster.node(0).get(QUEUE).json(), expected);
    }

    private static ConditionFactory polling() {
        return eventually("seed " + SEED).pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(20));
    }

    private void startWorker(int number) {
        String nodes = IntStream.range(0, THREADS)
                .mapToObj(i -> cluster.httpAddress(i % 3))
                .collect(Collectors.joining(" "));
        workers[number] = processes.start(
                QUEUE + " journal" + started++ + " " + nodes, Launch.plain().running(WorkerProcess.class));
    }
}
