package io.raftqueue.system.delivery;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.QueueStats;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.simulation.FaultProxy;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ThreeNodeFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Processes of pipelined and default workers with failing handlers run over delayed links, while they are killed and frozen,
 * their connections are cut, and the leader is killed. {@link OrderHistory} then checks what their handlers saw. Use
 * {@code -Dworkers.rounds=20} for a long run.
 */
@Tag("campaign")
class OrderedWorkersIT extends ThreeNodeFixture {
    private static final int ROUNDS = Integer.getInteger("workers.rounds", 1);
    private static final long SEED = Long.getLong("queue.seed", 1);
    private static final int MESSAGES_PER_FAULT = 600;
    private static final int GROUPS = 7;
    private static final Duration LEASE = Duration.ofSeconds(2);

    /** Only the first has groups. Each of the others has one pipelined handler. */
    private static final List<String> QUEUES = List.of("grouped", "single", "batches");

    /** The workers of each process. The first process is never killed, because only groups keep their order then. */
    private static final List<String> WORKERS = List.of(
            "single:pipelined:1:1 batches:pipelined:1:10",
            "grouped:pipelined:1:1 grouped:default:2:1",
            "grouped:pipelined:3:1 grouped:pipelined:1:10",
            "grouped:pipelined:2:10");

    private enum Fault {
        KILL_WORKER,
        FREEZE_WORKERS,
        CUT_CONNECTIONS,
        KILL_LEADER
    }

    private final Random random = new Random(SEED);
    private final List<FaultProxy> links = new ArrayList<>();
    private final NodeProcess[] workers = new NodeProcess[WORKERS.size()];
    private int sent;

    @Test
    void nothingIsLostOrReorderedAndNoGroupIsShared() throws Exception {
        cluster.startAll();

        for (String server : cluster.httpAddresses()) {
            FaultProxy link = FaultProxy.tcp(server).delay(Duration.ofMillis(20));
            processes.register(link::close);
            links.add(link);
        }
        try (RaftQueueClient client = cluster.connect()) {
            for (String name : QUEUES) {
                // Without a group, later messages are delivered during a retry delay.
                Duration retryDelay = Duration.ofMillis(groupsOf(name) > 1 ? 20 : 0);
                client.queue(name, PayloadCodec.string())
                        .configure(settings ->
                                settings.lease(LEASE).maxDeliveries(0).retryDelay(retryDelay));
            }
            IntStream.range(0, workers.length).forEach(this::startWorker);
            for (int round = 0; round < ROUNDS; round++) {
                for (Fault fault : Fault.values()) {
                    sendBacklog(client);
                    inject(fault);
                    eventually("the queues after " + fault + ", seed " + SEED)
                            .until(() ->
                                    client.queues().stream().allMatch(queue -> queue.acked() + queue.dead() >= sent));
                }
            }
            for (NodeProcess worker : workers) {
                worker.kill();
            }
            for (String name : QUEUES) {
                assertThat(OrderHistory.violations(Files.readAllLines(journal(name)), sent, groupsOf(name)).stream()
                                .limit(5))
                        .as("queue %s, seed %d", name, SEED)
                        .isEmpty();
            }
            long rejected = IntStream.range(0, sent)
                    .filter(OrderedWorkerProcess::isRejected)
                    .count();
            assertThat(client.queues())
                    .filteredOn(queue -> QUEUES.contains(queue.name()))
                    .map(QueueStats::dead)
                    .containsOnly(rejected);
        }
    }

    private static int groupsOf(String queue) {
        return queue.equals(QUEUES.get(0)) ? GROUPS : 1;
    }

    private Path journal(String queue) {
        return processes.directory().resolve(OrderedWorkerProcess.journalOf(queue));
    }

    /** Sends a backlog to each queue, and returns when the workers are in the middle of it. */
    private void sendBacklog(RaftQueueClient client) throws IOException {
        for (NodeProcess worker : workers) {
            worker.awaitLine("ready");
        }
        Path journal = journal(QUEUES.get(0));
        long size = Files.size(journal) + 2_000 + random.nextInt(4_000);
        List<String> numbers = IntStream.range(sent, sent + MESSAGES_PER_FAULT)
                .mapToObj(Integer::toString)
                .toList();
        sent += MESSAGES_PER_FAULT;
        for (String name : QUEUES) {
            client.queue(name, PayloadCodec.string())
                    .sendAll(
                            numbers,
                            number -> groupsOf(name) == 1
                                    ? SendOptions.none()
                                    : SendOptions.none().group("g" + Integer.parseInt(number) % GROUPS));
        }
        eventually().pollInterval(Duration.ofMillis(5)).until(() -> Files.size(journal) >= size);
    }

    private void inject(Fault fault) throws IOException, InterruptedException {
        int victim = 1 + random.nextInt(workers.length - 1);
        switch (fault) {
            case KILL_WORKER -> {
                workers[victim].kill();
                startWorker(victim);
            }
            case FREEZE_WORKERS -> {
                workers[0].freeze();
                workers[victim].freeze();
                Thread.sleep(LEASE.toMillis() + 200 + random.nextInt(1_000));
                workers[0].thaw();
                workers[victim].thaw();
            }
            case CUT_CONNECTIONS -> links.forEach(FaultProxy::cut);
            case KILL_LEADER -> cluster.rejoin(cluster.killLeader());
        }
    }

    private void startWorker(int number) {
        String servers = links.stream().map(FaultProxy::address).collect(Collectors.joining(","));
        workers[number] = processes.start(
                servers + " " + WORKERS.get(number), Launch.plain().running(OrderedWorkerProcess.class));
    }
}
