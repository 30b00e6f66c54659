package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.ClosedException;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueException;
import io.raftqueue.RaftQueueException.Retry;
import io.raftqueue.simulation.FifoChecker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Sends and takes on every node while nodes crash and restart. No message may be lost, duplicated or reordered. */
@Tag("campaign")
class ClusterChaosTest extends ClusterTestBase<ClusterFixture> {
    private static final int ROUNDS = 6;

    private final FifoChecker checker = new FifoChecker();
    private final AtomicLong values = new AtomicLong();
    private final AtomicBoolean stopped = new AtomicBoolean();
    private final AtomicLong acknowledged = new AtomicLong();
    private final AtomicLong unknownOutcomes = new AtomicLong();

    @Test
    void queueStaysFifoAcrossCrashes() throws Exception {
        clientsWorkWhile(ClusterFixture::kill);
    }

    @Test
    void gracefulShutdownLeavesNoOutcomeUnknown() throws Exception {
        clientsWorkWhile(ClusterFixture::stop);
        assertThat(unknownOutcomes).hasValue(0);
    }

    private void clientsWorkWhile(BiConsumer<ClusterFixture, Integer> stopNode) throws Exception {
        cluster = ClusterFixture.started(directory, 3);
        ExecutorService clients = Executors.newCachedThreadPool();
        List<Future<?>> running = new ArrayList<>();
        for (int node = 1; node <= 3; node++) {
            int nodeNumber = node;
            running.add(clients.submit(() -> repeatOn(nodeNumber, this::sendAndPause)));
            var waits = new Random(node);
            running.add(clients.submit(() ->
                    repeatOn(nodeNumber, queue -> take(queue, Duration.ofMillis(waits.nextInt(3) * 20L)))));
        }
        var random = new Random(4);
        for (int round = 0; round < ROUNDS; round++) {
            int leader = cluster.awaitLeader();
            long before = acknowledged.get();
            int victim = round % 2 == 0 ? leader : 1 + random.nextInt(3);
            stopNode.accept(cluster, victim);
            cluster.awaitLeader();
            awaitProgress(before + 200);
            cluster.start(victim);
            awaitProgress(before + 400);
        }
        stopped.set(true);
        for (Future<?> client : running) {
            client.get(60, TimeUnit.SECONDS);
        }
        clients.shutdown();
        drain(cluster.queue(cluster.awaitLeader()));
        assertThat(checker.violations()).isEmpty();
        assertThat(acknowledged.get()).isGreaterThan(400L * ROUNDS);
    }

    private void awaitProgress(long sends) {
        await().until(() -> acknowledged.get() >= sends);
    }

    /** Repeats the call until the test stops, and resumes after each restart of the node. */
    private void repeatOn(int node, Consumer<RaftQueue<String>> call) {
        while (!stopped.get()) {
            RaftQueue<String> queue = cluster.awaitQueue(node);
            try {
                while (!stopped.get()) {
                    call.accept(queue);
                }
            } catch (ClosedException killed) {
                assertThat(killed.retry()).isEqualTo(Retry.NOT_APPLIED);
            }
        }
    }

    private void sendAndPause(RaftQueue<String> queue) {
        long value = values.incrementAndGet();
        long start = System.nanoTime();
        try {
            queue.send(Long.toString(value));
            synchronized (checker) {
                checker.sent(value, start, System.nanoTime());
            }
            acknowledged.incrementAndGet();
        } catch (RaftQueueException e) {
            if (e.retry() == Retry.MAY_HAVE_BEEN_APPLIED) {
                unknownOutcomes.incrementAndGet();
                synchronized (checker) {
                    checker.maybeSent(value, start);
                }
            }
            if (e instanceof ClosedException) {
                throw e;
            }
        }
        LockSupport.parkNanos(500_000);
    }

    private void take(RaftQueue<String> queue, Duration wait) {
        long start = System.nanoTime();
        try {
            String message = queue.poll(wait);
            synchronized (checker) {
                if (message == null) {
                    // A poll that waits observes the empty queue at the end of its wait.
                    checker.foundEmpty(start + wait.toNanos(), System.nanoTime());
                } else {
                    checker.taken(Long.parseLong(message), start, System.nanoTime());
                }
            }
        } catch (RaftQueueException e) {
            if (e.retry() != Retry.NOT_APPLIED) {
                unknownOutcomes.incrementAndGet();
                synchronized (checker) {
                    checker.maybeTaken();
                }
            }
            if (e instanceof ClosedException) {
                throw e;
            }
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private void drain(RaftQueue<String> queue) {
        while (true) {
            long start = System.nanoTime();
            String message = queue.poll();
            synchronized (checker) {
                if (message == null) {
                    checker.foundEmpty(start, System.nanoTime());
                    return;
                }
                checker.taken(Long.parseLong(message), start, System.nanoTime());
            }
        }
    }
}
