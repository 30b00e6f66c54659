package io.raftqueue.system.traffic;

import static io.raftqueue.system.harness.NodeProcess.assertStatus;
import static io.raftqueue.system.harness.Waits.eventually;

import io.raftqueue.server.client.NodeClient.Response;
import io.raftqueue.system.harness.ProcessCluster;
import java.io.IOException;
import java.net.ConnectException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Clients that send numbers to one queue of a cluster, and record when each send was acknowledged. Calls are never retried.
 * The subclasses decide which calls are made, and how their history is checked.
 */
public abstract class Traffic {
    /** The status of a request that reached a node, which then went down. It may have been applied. */
    static final int NO_RESPONSE = 0;

    /** The status of a request that was never sent, because its node was down. */
    static final int NOT_CONNECTED = -1;

    final ProcessCluster cluster;
    final ClientThreads threads = new ClientThreads();
    final AtomicLong numbers;

    private final List<Long> acknowledgedAt = new ArrayList<>();
    private final Map<Integer, Integer> statusCounts = new TreeMap<>();

    Traffic(ProcessCluster cluster, AtomicLong numbers) {
        this.cluster = cluster;
        this.numbers = numbers;
    }

    abstract void recordSend(long number, int status, long called, long returned);

    /** @param taken empty if the queue was */
    abstract void recordTake(List<Long> taken, long called, long returned);

    /** Sends the next number. */
    final void send(int node, String path) throws InterruptedException {
        long number = numbers.incrementAndGet();
        long called = System.nanoTime();
        int status;
        try {
            status = cluster.node(node)
                    .post(path, ProcessCluster.comment(Long.toString(number)))
                    .status();
        } catch (IOException e) {
            status = e instanceof ConnectException ? NOT_CONNECTED : NO_RESPONSE;
        }
        long returned = System.nanoTime();
        recordSend(number, status, called, returned);
        synchronized (this) {
            statusCounts.merge(status, 1, Integer::sum);
            if (status == 201) {
                acknowledgedAt.add(returned);
            }
        }
    }

    /** Takes messages, records the take if it has succeeded, and returns its response. */
    final Response take(int node, String query) throws IOException, InterruptedException {
        long called = System.nanoTime();
        Response response = cluster.node(node).post("/queues/default/receive?" + query, "");
        long returned = System.nanoTime();
        if (response.status() == 200 || response.status() == 204) {
            List<Long> taken = new ArrayList<>();
            response.json()
                    .path("messages")
                    .forEach(message -> taken.add(message.at("/payload/content").asLong()));
            recordTake(taken, called, returned);
        }
        return response;
    }

    /** Takes up to {@code max} messages at a time until the queue is empty. */
    public final void drain(int node, int max) throws IOException, InterruptedException {
        Response response;
        do {
            response = take(node, "max=" + max);
        } while (response.status() == 200);
        assertStatus(204, response);
    }

    /** Waits for the calls in flight, and makes no more. */
    public final void stop() throws InterruptedException {
        threads.stop();
    }

    public final synchronized int acknowledged() {
        return acknowledgedAt.size();
    }

    /** Waits until more than this many further sends have been acknowledged. */
    public final void awaitSends(int count) {
        int before = acknowledged();
        eventually(count + " more acknowledged sends").until(() -> acknowledged() > before + count);
    }

    /** Returns the number of sends that were not acknowledged. */
    public final synchronized int failed() {
        return statusCounts.values().stream().mapToInt(count -> count).sum() - acknowledged();
    }

    /** Returns the acknowledgements per second in this interval of {@link System#nanoTime()}. */
    public final double perSecond(long from, long to) {
        return acknowledgedBetween(from, to).size() * 1e9 / (to - from);
    }

    /** Returns the longest time without an acknowledgement in this interval, in milliseconds. */
    public final long longestGapMillis(long from, long to) {
        long last = from;
        long longest = 0;
        for (long at : acknowledgedBetween(from, to)) {
            longest = Math.max(longest, at - last);
            last = at;
        }
        return TimeUnit.NANOSECONDS.toMillis(Math.max(longest, to - last));
    }

    private synchronized List<Long> acknowledgedBetween(long from, long to) {
        return acknowledgedAt.stream()
                .filter(at -> at >= from && at < to)
                .sorted()
                .toList();
    }

    @Override
    public synchronized String toString() {
        return "%d sends acknowledged, send statuses %s".formatted(acknowledged(), statusCounts);
    }
}
