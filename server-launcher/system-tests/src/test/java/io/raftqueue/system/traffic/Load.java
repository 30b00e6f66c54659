package io.raftqueue.system.traffic;

import io.raftqueue.server.client.NodeClient.Response;
import io.raftqueue.simulation.FifoChecker;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessCluster;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** Clients that send until they are stopped and record when each send was acknowledged. */
public final class Load implements AutoCloseable {
    private final CountDownLatch stop = new CountDownLatch(1);
    private final List<Thread> clients = new ArrayList<>();
    private final List<Long> acknowledged = new ArrayList<>();
    private final AtomicLong numbers;
    /** Guarded by itself. */
    private final FifoChecker history;

    private final AtomicLong failed = new AtomicLong();

    private Load(AtomicLong numbers, FifoChecker history) {
        this.numbers = numbers;
        this.history = history;
    }

    /**
     * Starts the clients.
     *
     * @param perSecond the total rate of all clients, or 0 for unthrottled
     */
    public static Load on(ProcessCluster cluster, List<Integer> nodes, int clients, int perSecond) {
        return new Load(new AtomicLong(), new FifoChecker()).start(cluster, nodes, clients, perSecond);
    }

    /** Starts more load on the same queue, sharing this load's history. */
    public Load andThen(ProcessCluster cluster, List<Integer> nodes, int clients, int perSecond) {
        return new Load(numbers, history).start(cluster, nodes, clients, perSecond);
    }

    private Load start(ProcessCluster cluster, List<Integer> nodes, int clients, int perSecond) {
        long periodNanos = perSecond == 0 ? 0 : TimeUnit.SECONDS.toNanos(clients) / perSecond;
        for (int i = 0; i < clients; i++) {
            int node = nodes.get(i % nodes.size());
            var client = new Thread(() -> send(cluster, node, periodNanos), "load" + i);
            client.start();
            this.clients.add(client);
        }
        return this;
    }

    private void send(ProcessCluster cluster, int node, long periodNanos) {
        try {
            long due = System.nanoTime();
            while (!stop.await(Math.max(0, due - System.nanoTime()), TimeUnit.NANOSECONDS)) {
                due += periodNanos;
                send(cluster, node);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void send(ProcessCluster cluster, int node) throws InterruptedException {
        long number = numbers.incrementAndGet();
        long called = System.nanoTime();
        boolean stored;
        try {
            stored = cluster.send(node, Long.toString(number)).status() == 201;
        } catch (IOException e) {
            stored = false; // the node went down, possibly after storing the message
        }
        long returned = System.nanoTime();
        synchronized (history) {
            if (stored) {
                history.sent(number, called, returned);
            } else {
                history.maybeSent(number, called);
            }
        }
        if (stored) {
            synchronized (acknowledged) {
                acknowledged.add(returned);
            }
        } else {
            failed.incrementAndGet();
        }
    }

    /** Drains the queue through these nodes and returns the violations found in the history. */
    public List<String> drainAndCheck(ProcessCluster cluster, List<Integer> nodes, int takers) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(takers);
        List<Future<?>> running = new ArrayList<>();
        for (int i = 0; i < takers; i++) {
            int node = nodes.get(i % nodes.size());
            running.add(threads.submit(() -> {
                while (take(cluster.node(node))) {}
                return null;
            }));
        }
        for (Future<?> taker : running) {
            taker.get();
        }
        threads.shutdown();
        synchronized (history) {
            return history.violations();
        }
    }

    private boolean take(NodeProcess node) throws IOException, InterruptedException {
        long called = System.nanoTime();
        Response response = node.post("/queues/default/receive?max=100", "");
        long returned = System.nanoTime();
        synchronized (history) {
            switch (response.status()) {
                case 200 ->
                    response.json()
                            .path("messages")
                            .forEach(m -> history.taken(
                                    m.path("payload").path("content").asLong(), called, returned));
                case 204 -> history.foundEmpty(called, returned);
                default -> throw new IOException("while draining: " + response);
            }
        }
        return response.status() == 200;
    }

    public long failed() {
        return failed.get();
    }

    public int count() {
        synchronized (acknowledged) {
            return acknowledged.size();
        }
    }

    /** Returns the acknowledgements per second in this interval of {@link System#nanoTime()}. */
    public double perSecond(long from, long to) {
        synchronized (acknowledged) {
            return acknowledged.stream().filter(at -> at >= from && at < to).count() * 1e9 / (to - from);
        }
    }

    /** Returns the longest time without an acknowledgement in this interval, in milliseconds. */
    public long longestGapMillis(long from, long to) {
        synchronized (acknowledged) {
            long last = from;
            long longest = 0;
            for (long at : acknowledged.stream().sorted().toList()) {
                if (at >= from && at < to) {
                    longest = Math.max(longest, at - last);
                    last = at;
                }
            }
            return TimeUnit.NANOSECONDS.toMillis(Math.max(longest, to - last));
        }
    }

    @Override
    public void close() throws InterruptedException {
        stop.countDown();
        for (Thread client : clients) {
            client.join();
        }
    }
}
