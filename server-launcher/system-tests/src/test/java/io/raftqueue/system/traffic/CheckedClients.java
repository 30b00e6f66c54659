package io.raftqueue.system.traffic;

import io.raftqueue.simulation.FifoChecker;
import io.raftqueue.system.harness.ProcessCluster;
import java.io.Closeable;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Producers on all three nodes that send numbers, plus one consumer, with every call recorded for the FIFO checker. A
 * send rejected as not applied (429, 503, 507) must never be delivered. After any other failure, or no response, the
 * outcome is unknown.
 */
public final class CheckedClients extends Traffic implements Closeable {
    /** Short, so that a client resumes soon after a fault. */
    private static final String DEADLINE = "timeout=2s";

    private static final Set<Integer> NOT_APPLIED = Set.of(NOT_CONNECTED, 429, 503, 507);
    private static final long TAKE_PERIOD_MILLIS = 50;

    private final FifoChecker history = new FifoChecker();

    /** A take times out after 2 s. */
    private final InterruptedTakes interruptedTakes = new InterruptedTakes(Duration.ofSeconds(5));

    private long taken;

    private CheckedClients(ProcessCluster cluster) {
        super(cluster, new AtomicLong());
    }

    /**
     * Starts the clients.
     *
     * @param perNode the number of senders on each node
     * @param periodMillis the pause between two sends of one sender
     */
    public static CheckedClients start(ProcessCluster cluster, int perNode, long periodMillis) {
        var clients = new CheckedClients(cluster);
        for (int i = 0; i < 3 * perNode; i++) {
            int node = i % 3;
            clients.threads.repeat("sender" + i, periodMillis, () -> clients.send(node, "/send?" + DEADLINE));
        }
        var round = new AtomicLong();
        clients.threads.repeat("taker", TAKE_PERIOD_MILLIS, () -> clients.takeOne((int) (round.incrementAndGet() % 3)));
        return clients;
    }

    @Override
    synchronized void recordSend(long number, int status, long called, long returned) {
        if (status == 201) {
            interruptedTakes.recordSent(number, called, returned);
            history.sent(number, called, returned);
        } else if (!NOT_APPLIED.contains(status)) {
            interruptedTakes.recordMaybeSent(number, called);
            history.maybeSent(number, called);
        }
    }

    @Override
    synchronized void recordTake(List<Long> messages, long called, long returned) {
        if (messages.isEmpty()) {
            interruptedTakes.recordEmpty(called, returned);
        }
        messages.forEach(number -> interruptedTakes.recordTaken(number, called, returned));
        taken += messages.size();
    }

    private void takeOne(int node) throws InterruptedException {
        long called = System.nanoTime();
        try {
            switch (take(node, DEADLINE).status()) {
                case 200, 204, 404, 429, 503, 507 -> {}
                default -> recordUnknownTake(called);
            }
        } catch (ConnectException e) {
            // the request was never sent
        } catch (IOException e) {
            recordUnknownTake(called);
        }
    }

    private synchronized void recordUnknownTake(long called) {
        interruptedTakes.recordInterrupted(called);
        history.maybeTaken();
    }

    /** Stops the clients, drains the queue and returns the violations found in the history. */
    public List<String> drainAndCheck(int node) throws IOException, InterruptedException {
        stop();
        drain(node, 100);
        synchronized (this) {
            return interruptedTakes.violations(history);
        }
    }

    /** Stops the clients without waiting for them, because their nodes are gone. */
    @Override
    public void close() {
        threads.close();
    }

    /** Describes whether the interrupted takes account for the messages missing after draining. */
    public synchronized String describeMissing() {
        return interruptedTakes.toString();
    }

    @Override
    public synchronized String toString() {
        return "%s, %d taken, %d outstanding, %d takes with unknown outcome"
                .formatted(super.toString(), taken, interruptedTakes.missing(), interruptedTakes.count());
    }
}
