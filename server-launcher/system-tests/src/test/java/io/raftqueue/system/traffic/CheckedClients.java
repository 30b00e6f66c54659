package io.raftqueue.system.traffic;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.server.client.NodeClient.Response;
import io.raftqueue.simulation.FifoChecker;
import io.raftqueue.system.harness.ProcessCluster;
import java.io.Closeable;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Producers on all three nodes that send numbers, plus one consumer, with every call recorded for the FIFO checker. A
 * send rejected as not applied (429, 503, 507) must never be delivered. After any other failure, or no response, the
 * outcome is unknown. Calls are never retried.
 */
public final class CheckedClients implements Closeable {
    /** Short, so that a client resumes soon after a fault. */
    private static final String DEADLINE = "timeout=2s";

    private static final Set<Integer> NOT_APPLIED = Set.of(429, 503, 507);
    private static final long TAKE_PERIOD_MILLIS = 50;

    private final ProcessCluster cluster;
    private final FifoChecker history = new FifoChecker();
    private final CountDownLatch stop = new CountDownLatch(1);
    private final List<Thread> threads = new ArrayList<>();
    private final AtomicLong numbers = new AtomicLong();
    private final Map<Integer, Integer> statusCounts = new TreeMap<>();
    private final Deque<Long> lastAcknowledged = new ArrayDeque<>();
    /** A take times out after 2 s. */
    private final InterruptedTakes interruptedTakes = new InterruptedTakes(Duration.ofSeconds(5));

    private long acknowledged;
    private long taken;

    private CheckedClients(ProcessCluster cluster) {
        this.cluster = cluster;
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
            clients.run("sender" + i, periodMillis, () -> clients.send(node));
        }
        var round = new AtomicLong();
        clients.run("taker", TAKE_PERIOD_MILLIS, () -> clients.take((int) (round.incrementAndGet() % 3)));
        return clients;
    }

    private interface Call {
        void call() throws InterruptedException;
    }

    private void run(String name, long periodMillis, Call call) {
        var thread = new Thread(
                () -> {
                    try {
                        while (!stop.await(periodMillis, TimeUnit.MILLISECONDS)) {
                            call.call();
                        }
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                },
                name);
        thread.start();
        threads.add(thread);
    }

    private void send(int node) throws InterruptedException {
        long number = numbers.incrementAndGet();
        long called = System.nanoTime();
        int status;
        try {
            status = cluster.node(node)
                    .post("/send?" + DEADLINE, ProcessCluster.comment(Long.toString(number)))
                    .status();
        } catch (ConnectException e) {
            return; // the request was never sent
        } catch (IOException e) {
            status = 0; // the node went down, possibly after storing the message
        }
        long returned = System.nanoTime();
        synchronized (this) {
            statusCounts.merge(status, 1, Integer::sum);
            if (status == 201) {
                acknowledged++;
                interruptedTakes.recordSent(number, called, returned);
                lastAcknowledged.addLast(returned);
                history.sent(number, called, returned);
            } else if (!NOT_APPLIED.contains(status)) {
                interruptedTakes.recordMaybeSent(number, called);
                history.maybeSent(number, called);
            }
        }
    }

    private void take(int node) throws InterruptedException {
        long called = System.nanoTime();
        Response response;
        try {
            response = cluster.node(node).post("/queues/default/receive?" + DEADLINE, "");
        } catch (ConnectException e) {
            return;
        } catch (IOException e) {
            recordUnknownTake(called);
            return;
        }
        long returned = System.nanoTime();
        switch (response.status()) {
            case 200 -> recordTaken(response, called, returned);
            case 204 -> {
                synchronized (this) {
                    interruptedTakes.recordEmpty(called, returned);
                }
            }
            case 404, 429, 503, 507 -> {}
            default -> recordUnknownTake(called);
        }
    }

    private synchronized void recordTaken(Response response, long called, long returned) {
        for (JsonNode message : response.json().path("messages")) {
            long number = message.path("payload").path("content").asLong();
            taken++;
            interruptedTakes.recordTaken(number, called, returned);
        }
    }

    private synchronized void recordUnknownTake(long called) {
        interruptedTakes.recordInterrupted(called);
        history.maybeTaken();
    }

    public synchronized long acknowledged() {
        return acknowledged;
    }

    /** Returns the number of sends acknowledged in the last second. */
    public synchronized int acknowledgedPerSecond() {
        long since = System.nanoTime() - TimeUnit.SECONDS.toNanos(1);
        while (!lastAcknowledged.isEmpty() && lastAcknowledged.getFirst() < since) {
            lastAcknowledged.removeFirst();
        }
        return lastAcknowledged.size();
    }

    /** Returns the number of send responses by status; status 0 means no response. */
    synchronized Map<Integer, Integer> statusCounts() {
        return new TreeMap<>(statusCounts);
    }

    public void stop() throws InterruptedException {
        stop.countDown();
        for (Thread thread : threads) {
            thread.join();
        }
    }

    /** Stops the clients, drains the queue and returns the violations found in the history. */
    public List<String> drainAndCheck(int node) throws IOException, InterruptedException {
        stop();
        drain(node);
        synchronized (this) {
            return interruptedTakes.violations(history);
        }
    }

    /** Takes messages until the queue is empty. */
    public void drain(int node) throws IOException, InterruptedException {
        while (true) {
            long called = System.nanoTime();
            Response response = cluster.node(node).post("/queues/default/receive?max=100", "");
            if (response.status() == 204) {
                synchronized (this) {
                    interruptedTakes.recordEmpty(called, System.nanoTime());
                }
                return;
            }
            if (response.status() != 200) {
                throw new IOException("while draining: " + response);
            }
            recordTaken(response, called, System.nanoTime());
        }
    }

    /** Stops the clients without waiting for them, because their nodes are gone. */
    @Override
    public void close() {
        stop.countDown();
        threads.forEach(Thread::interrupt);
    }

    /** Describes whether the interrupted takes account for the messages missing after draining. */
    public synchronized String describeMissing() {
        return interruptedTakes.toString();
    }

    @Override
    public synchronized String toString() {
        return "%d sends acknowledged, %d taken, %d outstanding, %d takes with unknown outcome, send statuses %s"
                .formatted(acknowledged, taken, interruptedTakes.missing(), interruptedTakes.count(), statusCounts);
    }
}
