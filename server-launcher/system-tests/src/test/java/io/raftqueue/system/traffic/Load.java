package io.raftqueue.system.traffic;

import io.raftqueue.simulation.FifoChecker;
import io.raftqueue.system.harness.ProcessCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** Producers at a given rate, with no consumer before the end. A send that was not acknowledged may have been stored. */
public final class Load extends Traffic implements AutoCloseable {
    /** Guarded by itself. */
    private final FifoChecker history;

    private Load(ProcessCluster cluster, AtomicLong numbers, FifoChecker history) {
        super(cluster, numbers);
        this.history = history;
    }

    /**
     * Starts the clients.
     *
     * @param perSecond the total rate of all clients, or 0 for unthrottled
     */
    public static Load on(ProcessCluster cluster, List<Integer> nodes, int clients, int perSecond) {
        return new Load(cluster, new AtomicLong(), new FifoChecker()).start(nodes, clients, perSecond);
    }

    /** Starts more load on the same queue, sharing this load's history. */
    public Load andThen(List<Integer> nodes, int clients, int perSecond) {
        return new Load(cluster, numbers, history).start(nodes, clients, perSecond);
    }

    private Load start(List<Integer> nodes, int clients, int perSecond) {
        long periodNanos = perSecond == 0 ? 0 : TimeUnit.SECONDS.toNanos(clients) / perSecond;
        for (int i = 0; i < clients; i++) {
            int node = nodes.get(i % nodes.size());
            threads.repeatEvery("load" + i, periodNanos, () -> send(node, "/send"));
        }
        return this;
    }

    @Override
    void recordSend(long number, int status, long called, long returned) {
        synchronized (history) {
            if (status == 201) {
                history.sent(number, called, returned);
            } else {
                history.maybeSent(number, called);
            }
        }
    }

    @Override
    void recordTake(List<Long> taken, long called, long returned) {
        synchronized (history) {
            if (taken.isEmpty()) {
                history.foundEmpty(called, returned);
            }
            taken.forEach(number -> history.taken(number, called, returned));
        }
    }

    /** Drains the queue through these nodes and returns the violations found in the history. */
    public List<String> drainAndCheck(List<Integer> nodes, int takers) throws Exception {
        List<Callable<Void>> tasks = new ArrayList<>();
        for (int i = 0; i < takers; i++) {
            int node = nodes.get(i % nodes.size());
            tasks.add(() -> {
                drain(node, 100);
                return null;
            });
        }
        ClientThreads.runAll(takers, tasks);
        return violations();
    }

    /** Returns the violations in the history. The queue must have been drained. */
    public List<String> violations() {
        synchronized (history) {
            return history.violations();
        }
    }

    @Override
    public void close() throws InterruptedException {
        stop();
    }
}
