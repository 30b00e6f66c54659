package io.raftqueue.system.delivery;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Deliveries;
import io.raftqueue.Delivery;
import io.raftqueue.MessageOutcome;
import io.raftqueue.MessageOutcome.State;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.RedriveOptions;
import io.raftqueue.SendOptions;
import io.raftqueue.Settlement;
import io.raftqueue.StaleDeliveryException;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.simulation.FaultProxy;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessCluster;
import io.raftqueue.system.harness.ThreeNodeFixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Outcomes on server processes that are killed, wiped and restored. */
@Tag("campaign")
class OutcomeFaultsIT extends ThreeNodeFixture {
    private static final int ROUNDS = Integer.getInteger("queue.rounds", 2);
    private static final int JOBS_PER_ROUND = 150;
    private static final long SEGMENT_BYTES = 17 << 20;
    private static final Duration LONG = Duration.ofHours(1);
    private static final String PADDING = " ".repeat(256 << 10);

    /** The result of the ack that was accepted, by message id. */
    private final Map<Long, String> accepted = new ConcurrentHashMap<>();

    private final Set<Long> rejected = ConcurrentHashMap.newKeySet();
    private final AtomicInteger refusedAcks = new AtomicInteger();
    private volatile boolean failing = true;
    private volatile boolean working = true;

    @BeforeEach
    void startCluster() {
        cluster.startAll();
    }

    private static RaftQueue<String> jobs(RaftQueueClient client) {
        return client.queue("jobs", String.class);
    }

    @Test
    void noOutcomeIsWrongAndEveryWaiterEnds() throws Exception {
        try (var proxy = new FaultProxy(cluster.httpAddress(cluster.leader()));
                RaftQueueClient proxied = ProcessCluster.connect(proxy.address());
                RaftQueueClient direct = cluster.connect();
                RaftQueueClient workers = cluster.connect()) {
            RaftQueue<String> jobs = jobs(direct);
            direct.queue("failed", String.class).changeSettings(Map.of("lease", "1m"));
            jobs.changeSettings(Map.of("keepOutcomes", "1h", "lease", "1s", "deadLetterQueue", "failed"));
            long never = jobs.send("never", SendOptions.none().delay(LONG));
            var worker = new FutureTask<Void>(() -> work(jobs(workers)));
            new Thread(worker, "worker").start();
            Map<Long, String> payloads = new TreeMap<>();
            List<CompletableFuture<MessageOutcome>> waiters = new ArrayList<>();
            try {
                for (int round = 0; round < ROUNDS; round++) {
                    int target = accepted.size() + JOBS_PER_ROUND / 5;
                    for (int i = 0; i < JOBS_PER_ROUND; i++) {
                        String payload = "job-" + payloads.size();
                        long id = jobs.send(payload, SendOptions.none().delay(Duration.ofMillis(10L * i)));
                        payloads.put(id, payload);
                        waiters.add(jobs(i % 2 == 0 ? proxied : direct).outcomeAsync(id, LONG));
                    }
                    var timed = jobs(proxied).outcomeAsync(never, Duration.ofSeconds(2));
                    awaitWork(worker, () -> accepted.size() >= target);
                    int leader = cluster.killLeader();
                    proxy.forwardTo(cluster.httpAddress((leader + 1) % 3));
                    jobs.deadLetters().redrive(RedriveOptions.all());
                    assertThat(ended(timed).state()).isEqualTo(State.DELAYED);
                    cluster.rejoin(leader);
                }
                awaitWork(
                        worker, () -> refusedAcks.get() > 0 && waiters.stream().allMatch(Future::isDone));
                failing = false;
                awaitWork(worker, () -> {
                    jobs.deadLetters().redrive(RedriveOptions.all());
                    return accepted.size() >= payloads.size();
                });
            } finally {
                working = false;
            }
            worker.get();

            waiters.forEach(waiter -> assertMatchesHistory(waiter.join()));
            assertThat(waiters).map(waiter -> waiter.join().state()).contains(State.DONE, State.DEAD);
            payloads.forEach((id, payload) ->
                    assertThat(follow(jobs, id).result(String.class)).startsWith(payload + " "));
            assertThat(payloads.keySet()).as("some were moved and redriven").anyMatch(id -> !accepted.containsKey(id));
            assertThat(accepted).hasSameSizeAs(payloads);
        }
    }

    private static MessageOutcome ended(Future<MessageOutcome> waiter) throws Exception {
        return waiter.get(NodeProcess.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    private static void awaitWork(Future<?> worker, BooleanSupplier condition) {
        eventually().until(() -> (worker.isDone() && worker.get() == null) || condition.getAsBoolean());
    }

    /** Returns the outcome of the last successor, all of which must be back in this queue. */
    private MessageOutcome follow(RaftQueue<String> jobs, long id) {
        MessageOutcome outcome = jobs.outcome(id);
        assertMatchesHistory(outcome);
        if (outcome.state() == State.DONE) {
            return outcome;
        }
        assertThat(outcome.movedTo()).as("%s", outcome).isEqualTo("jobs");
        return follow(jobs, outcome.movedId());
    }

    private void assertMatchesHistory(MessageOutcome outcome) {
        if (outcome.state() == State.DONE) {
            assertThat(outcome.result(String.class))
                    .as("%s", outcome)
                    .isNotNull()
                    .isEqualTo(accepted.get(outcome.id()));
        } else {
            assertThat(outcome.state()).as("%s", outcome).isEqualTo(State.DEAD);
            assertThat(rejected).contains(outcome.id());
            assertThat(outcome.error()).isEqualTo("error " + outcome.id());
        }
    }

    /** Acknowledges most deliveries, rejects some, and acknowledges others only once they have been delivered again. */
    private Void work(RaftQueue<String> jobs) throws InterruptedException {
        var random = new Random(Long.getLong("queue.seed", 1));
        Map<Long, Delivery<String>> overdue = new TreeMap<>();
        while (working) {
            for (Delivery<String> job : jobs.lease(10, Duration.ofMillis(200)).all()) {
                Delivery<String> earlier = overdue.remove(job.id());
                if (earlier != null) {
                    assertThat(ack(jobs, earlier))
                            .as("a late ack of message %d", job.id())
                            .isFalse();
                }
                int roll = failing ? random.nextInt(6) : -1;
                if (roll == 0 && job.deliveryCount() == 1) {
                    overdue.put(job.id(), job);
                } else if (roll == 1) {
                    rejected.add(job.id());
                    jobs.settleAsync(List.of(job.receipt()), Settlement.reject("error " + job.id()))
                            .join();
                } else {
                    ack(jobs, job);
                }
            }
        }
        return null;
    }

    private boolean ack(RaftQueue<String> jobs, Delivery<String> job) {
        String result = job.payload() + " " + job.receipt();
        try {
            jobs.ackAsync(job.receipt(), result, PayloadCodec.json(String.class), sends -> {})
                    .join();
        } catch (CompletionException e) {
            assertThat(e).hasCauseInstanceOf(StaleDeliveryException.class);
            refusedAcks.incrementAndGet();
            return false;
        }
        assertThat(accepted.put(job.id(), result)).isNull();
        return true;
    }

    @Test
    void restartAWipedMemberAndARestoreKeepResultsAndExpiryFreesTheDisk() throws Exception {
        List<Long> ids;
        try (RaftQueueClient client = cluster.connect()) {
            RaftQueue<String> jobs = jobs(client);
            jobs.changeSettings(Map.of("keepOutcomes", "1h", "lease", "10m"));
            ids = jobs.sendAll(Collections.nCopies(600, "job"));
            while (jobs.size() > 0) {
                Deliveries<String> batch = jobs.lease(20, Duration.ZERO);
                batch.all().stream().filter(job -> job.id() % 2 == 0).forEach(job -> job.setResult(job.id() + PADDING));
                assertThat(batch.ackAll()).isEmpty();
            }
        }
        cluster.killAll();
        cluster.startAll();
        assertResults(cluster.httpAddress(0), ids);

        cluster.wipe(1);
        cluster.rejoin(1);
        assertResults(cluster.httpAddress(1), ids);
        processes.run("backup jobs.backup --server=" + cluster.httpAddress(1));

        assertThat(diskBytes(1)).isGreaterThan(4 * SEGMENT_BYTES);
        try (RaftQueueClient client = cluster.connect()) {
            jobs(client).changeSettings(Map.of("keepOutcomes", "1s"));
            eventually().until(() -> IntStream.range(0, 3).allMatch(node -> diskBytes(node) < 3 * SEGMENT_BYTES));
            assertThat(jobs(client).outcome(ids.get(1)).state()).isEqualTo(State.UNKNOWN);
        }

        cluster.killAll();
        processes.run("restore jobs.backup restored");
        String address = processes.startRestored("restored").http().toString();
        assertResults(address, ids);
    }

    private static void assertResults(String address, List<Long> ids) {
        try (RaftQueueClient client = ProcessCluster.connect(address)) {
            for (long id : ids) {
                MessageOutcome outcome = jobs(client).outcome(id);
                assertThat(outcome.state()).as("%s", outcome).isEqualTo(State.DONE);
                assertThat(outcome.result(String.class)).isEqualTo(id % 2 == 0 ? id + PADDING : null);
            }
        }
    }

    /** Includes the compacted files. */
    private long diskBytes(int node) {
        return cluster.bytesOf(node, "log-", "carried-");
    }
}
