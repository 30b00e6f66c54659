package io.raftqueue.system.failover;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.simulation.FifoChecker;
import io.raftqueue.system.harness.ThreeNodeFixture;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Rounds of kill -9 while three clients send to three nodes: no acknowledged message is lost, duplicated or reordered.
 * Runs three rounds by default; use {@code -Dqueue.rounds=20} for a long run.
 */
@Tag("gate")
class KillRoundsIT extends ThreeNodeFixture {
    private static final int ROUNDS = Integer.getInteger("queue.rounds", 3);
    private static final long SEED = Long.getLong("queue.seed", 1);

    /** Send period of each of the three clients, for 200 messages per second in total. */
    private static final long PERIOD_MILLIS = 15;

    private final FifoChecker history = new FifoChecker();
    private final AtomicLong acknowledged = new AtomicLong();
    private final CountDownLatch stop = new CountDownLatch(1);

    @Test
    void nothingAcknowledgedIsLostDuplicatedOrReordered() throws Exception {
        cluster.startAll();
        var random = new Random(SEED);
        List<Thread> clients = startClients();

        for (int round = 0; round < ROUNDS; round++) {
            long before = acknowledged.get();
            List<Integer> victims = victims(round, random);
            for (int victim : victims) {
                cluster.node(victim).kill();
            }
            stop.await(random.nextInt(1_000), TimeUnit.MILLISECONDS);
            for (int victim : victims) {
                cluster.start(victim);
            }
            cluster.awaitFormed();
            stop.await(500, TimeUnit.MILLISECONDS);
            eventually("sends resume after round %d (killed %s, seed %d)".formatted(round, victims, SEED))
                    .until(() -> acknowledged.get() > before);
        }
        stop.countDown();
        for (Thread client : clients) {
            client.join();
        }

        cluster.awaitFormed();
        drain(random.nextInt(3));
        assertThat(history.violations()).as("seed %d", SEED).isEmpty();
    }

    /** Cycles through one follower, the leader, and all three nodes. */
    private List<Integer> victims(int round, Random random) {
        int leader = cluster.leader();
        return switch (round % 3) {
            case 0 -> List.of((leader + 1 + random.nextInt(2)) % 3);
            case 1 -> List.of(leader);
            default -> List.of(0, 1, 2);
        };
    }

    private List<Thread> startClients() {
        var clients = new ArrayList<Thread>();
        for (int node = 0; node < 3; node++) {
            int target = node;
            var client = new Thread(() -> sendUntilStopped(target), "client" + node);
            client.start();
            clients.add(client);
        }
        return clients;
    }

    private void sendUntilStopped(int node) {
        try {
            for (int i = 0; !stop.await(PERIOD_MILLIS, TimeUnit.MILLISECONDS); i++) {
                send(node, 3L * i + node);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void send(int node, long number) throws InterruptedException {
        long called = System.nanoTime();
        boolean stored = false;
        try {
            stored = cluster.send(node, Long.toString(number)).status() == 201;
        } catch (IOException e) {
            stored = false; // no retry: the node was killed, possibly after sending the message
        }
        synchronized (history) {
            if (stored) {
                acknowledged.incrementAndGet();
                history.sent(number, called, System.nanoTime());
            } else {
                history.maybeSent(number, called);
            }
        }
    }

    private void drain(int node) throws IOException, InterruptedException {
        while (true) {
            long called = System.nanoTime();
            String content = cluster.receive(node);
            if (content == null) {
                history.foundEmpty(called, System.nanoTime());
                return;
            }
            history.taken(Long.parseLong(content), called, System.nanoTime());
        }
    }
}
