package io.raftqueue.system.traffic;

import static io.raftqueue.system.harness.NodeProcess.assertStatus;
import static io.raftqueue.system.harness.Waits.eventually;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.server.client.NodeClient.Response;
import io.raftqueue.system.harness.ProcessCluster;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Clients that send numbers to one queue of a cluster, with every call recorded for the FIFO checker. Calls are never retried.
 * A send rejected as not applied (429, 503, 507) must never be delivered. After any other failure, or no response, the outcome
 * is unknown.
 */
public final class Traffic implements AutoCloseable {
    /** The status of a request that reached a node, which then went down. It may have been applied. */
    private static final int NO_RESPONSE = 0;

    /** The status of a request that was never sent, because its node was down. */
    private static final int NOT_CONNECTED = -1;

    private static final Set<Integer> NOT_APPLIED = Set.of(NOT_CONNECTED, 429, 503, 507);

    /** Short, so that a client resumes soon after a fault. */
    private static final String DEADLINE = "timeout=2s";

    private static final long TAKE_PERIOD_MILLIS = 50;

    private final ProcessCluster cluster;
    private final AtomicLong numbers = new AtomicLong();
    private final List<Long> acknowledgedAt = new ArrayList<>();
    private final Map<Integer, Integer> statusCounts = new TreeMap<>();

    /** A take times out after 2 s. */
    private final InterruptedTakes interruptedTakes = new InterruptedTakes(Duration.ofSeconds(5));

    private ClientThreads threads = new ClientThreads();
    private long taken;

    private Traffic(ProcessCluster cluster) {
        this.cluster = cluster;
    }

    /**
     * Starts producers, with no consumer before the end.
     *
     * @param perSecond the total rate of all clients, or 0 for unthrottled
     */
    public static Traffic on(ProcessCluster cluster, List<Integer> nodes, int clients, int perSecond) {
        var traffic = new Traffic(cluster);
        traffic.continueWith(nodes, clients, perSecond);
        return traffic;
    }

    /** Starts other producers in the same history. The earlier clients must have been stopped. */
    public void continueWith(List<Integer> nodes, int clients, int perSecond) {
        threads = new ClientThreads();
        long periodNanos = perSecond == 0 ? 0 : TimeUnit.SECONDS.toNanos(clients) / perSecond;
        for (int i = 0; i < clients; i++) {
            int node = nodes.get(i % nodes.size());
            threads.repeatEvery("load" + i, periodNanos, () -> send(node, "/send"));
        }
    }

    /**
     * Starts producers on all three nodes, plus one consumer. Their calls have short timeouts.
     *
     * @param perNode the number of senders on each node
     * @param periodMillis the pause between two sends of one sender
     */
    public static Traffic withConsumer(ProcessCluster cluster, int perNode, long periodMillis) {
        var traffic = new Traffic(cluster);
        for (int i = 0; i < 3 * perNode; i++) {
            int node = i % 3;
            traffic.threads.repeat("sender" + i, periodMillis, () -> traffic.send(node, "/send?" + DEADLINE));
        }
        var round = new AtomicLong();
        traffic.threads.repeat("taker", TAKE_PERIOD_MILLIS, () -> traffic.takeOne((int) (round.incrementAndGet() % 3)));
        return traffic;
    }

    /** Sends the next number. */
    private void send(int node, String path) throws InterruptedException {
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
        recordSend(number, status, called, System.nanoTime());
    }

    private synchronized void recordSend(long number, int status, long called, long returned) {
        statusCounts.merge(status, 1, Integer::sum);
        if (status == 201) {
            acknowledgedAt.add(returned);
            interruptedTakes.recordSent(number, called, returned);
        } else if (!NOT_APPLIED.contains(status)) {
            interruptedTakes.recordMaybeSent(number, called);
        }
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
    }

    /** Takes messages, records the take if it has succeeded, and returns its response. */
    private Response take(int node, String query) throws IOException, InterruptedException {
        long called = System.nanoTime();
        Response response = cluster.node(node).post("/queues/default/receive?" + query, "");
        long returned = System.nanoTime();
        if (response.status() == 200 || response.status() == 204) {
            recordTake(response.json().path("messages"), called, returned);
        }
        return response;
    }

    private synchronized void recordTake(JsonNode messages, long called, long returned) {
        if (messages.isEmpty()) {
            interruptedTakes.recordEmpty(called, returned);
        }
        messages.forEach(message ->
                interruptedTakes.recordTaken(message.at("/payload/content").asLong(), called, returned));
        taken += messages.size();
    }

    /** Takes up to {@code max} messages at a time until the queue is empty. */
    public void drain(int node, int max) throws IOException, InterruptedException {
        Response response;
        do {
            response = take(node, "max=" + max);
        } while (response.status() == 200);
        assertStatus(204, response);
    }

    /** Stops the clients, drains the queue through this node and returns the violations found in the history. */
    public List<String> drainAndCheck(int node) throws Exception {
        return drainAndCheck(List.of(node), 1);
    }

    /** The same, with this many concurrent takers, which are spread over the nodes. */
    public List<String> drainAndCheck(List<Integer> nodes, int takers) throws Exception {
        stop();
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

    /** Returns the violations in the history. Call it once, when the queue has been drained. */
    public synchronized List<String> violations() {
        return interruptedTakes.violations();
    }

    /** Waits for the calls in flight, and makes no more. */
    public void stop() throws InterruptedException {
        threads.stop();
    }

    /** Stops the clients without waiting for them, because their nodes are gone. */
    public void abandon() {
        threads.close();
    }

    @Override
    public void close() throws InterruptedException {
        stop();
    }

    public synchronized int acknowledged() {
        return acknowledgedAt.size();
    }

    /** Waits until more than this many further sends have been acknowledged. */
    public void awaitSends(int count) {
        int before = acknowledged();
        eventually(count + " more acknowledged sends").until(() -> acknowledged() > before + count);
    }

    /** Returns the number of sends that were not acknowledged. */
    public synchronized int failed() {
        return statusCounts.values().stream().mapToInt(count -> count).sum() - acknowledged();
    }

    /** Returns the acknowledgements per second in this interval of {@link System#nanoTime()}. */
    public double perSecond(long from, long to) {
        return acknowledgedBetween(from, to).size() * 1e9 / (to - from);
    }

    /** Returns the longest time without an acknowledgement in this interval, in milliseconds. */
    public long longestGapMillis(long from, long to) {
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
        return "%d sends acknowledged, send statuses %s, %d taken, %d outstanding, %d takes with unknown outcome"
                .formatted(acknowledged(), statusCounts, taken, interruptedTakes.missing(), interruptedTakes.count());
    }

    /** Describes whether the interrupted takes account for the messages missing after draining. */
    public synchronized String describeMissing() {
        return interruptedTakes.toString();
    }
}
