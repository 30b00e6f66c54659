package io.raftqueue.system.traffic;

import static io.raftqueue.system.harness.Waits.eventually;

import io.raftqueue.simulation.FifoChecker;
import io.raftqueue.system.harness.HttpConnection;
import io.raftqueue.system.harness.HttpConnection.NotConnectedException;
import io.raftqueue.system.harness.HttpConnection.Response;
import io.raftqueue.system.harness.ProcessCluster;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Two producers and six mostly long-polling consumers on each of three nodes. They verify the graceful shutdown
 * guarantee that every call gets an accurate response. The checker therefore makes no allowances: a rejected or
 * interrupted call was not applied, and no outcome is unknown.
 */
public final class LongPollClients implements Closeable {
    /** More than needed, so that the queue is mostly empty and many consumers wait for each message. */
    private static final int TAKERS = 6;

    private static final int SENDERS = 2;
    private static final long SEND_PERIOD_MILLIS = 10;
    private static final long PAUSE_MILLIS = 50;
    private static final int TIMEOUT_MILLIS = 30_000;
    private static final List<String> TAKES = List.of(
            "GET /recieve?wait=3s",
            "GET /receive?wait=3s",
            "GET /recieve?wait=100ms",
            "GET /recieve",
            "POST /queues/default/receive?wait=3s",
            "POST /queues/default/receive?wait=3s&max=3",
            "POST /queues/default/receive?wait=100ms",
            "POST /queues/default/receive?max=3");

    /** A client call and its start time. */
    public record Call(int node, String request, long called) {}

    /** A call whose connection closed before the response. */
    public record InterruptedCall(Call call, long ended, IOException cause) {
        /** Describes the call with times relative to {@code moment}. */
        public String relativeTo(long moment) {
            return "%s, started at %d ms and ended at %d ms: %s"
                    .formatted(call, (call.called() - moment) / 1_000_000, (ended - moment) / 1_000_000, cause);
        }
    }

    private final ProcessCluster cluster;
    private final long seed;
    private final boolean mixesBatchSizes;
    private final FifoChecker history = new FifoChecker();
    private final AtomicLong numbers = new AtomicLong();
    private final Set<Call> takesInFlight = ConcurrentHashMap.newKeySet();
    private final ConcurrentLinkedQueue<InterruptedCall> interrupted = new ConcurrentLinkedQueue<>();
    private final ConcurrentLinkedQueue<String> errors = new ConcurrentLinkedQueue<>();
    private final AtomicIntegerArray stops = new AtomicIntegerArray(3);
    private final AtomicIntegerArray served = new AtomicIntegerArray(3);
    private final ClientThreads senders = new ClientThreads();
    private final ClientThreads takers = new ClientThreads();
    private final List<HttpConnection> connections = new ArrayList<>();
    private volatile boolean quiet;

    private LongPollClients(ProcessCluster cluster, long seed, boolean mixesBatchSizes) {
        this.cluster = cluster;
        this.seed = seed;
        this.mixesBatchSizes = mixesBatchSizes;
    }

    /** @param mixesBatchSizes whether one node gets takes of both sizes, which releases up to 0.7.0 may serve out of order */
    public static LongPollClients start(ProcessCluster cluster, long seed, boolean mixesBatchSizes) {
        var clients = new LongPollClients(cluster, seed, mixesBatchSizes);
        for (int node = 0; node < 3; node++) {
            for (int i = 0; i < SENDERS; i++) {
                clients.senders.repeat("sender", SEND_PERIOD_MILLIS, clients.new Client(node, i)::send);
            }
            for (int i = 0; i < TAKERS; i++) {
                clients.takers.repeat("taker", 0, clients.new Client(node, SENDERS + i)::take);
            }
        }
        return clients;
    }

    /** One connection to one node, used for sequential calls. */
    private final class Client {
        private final int node;
        private final Random random;
        private final List<String> takes;
        private final HttpConnection connection;
        private int stopsSeen;

        Client(int node, int number) {
            this.node = node;
            this.random = new Random(seed + 100L * node + number);
            this.takes = TAKES.stream()
                    .filter(take -> mixesBatchSizes || take.contains("max=") == (node == 1))
                    .toList();
            this.connection = new HttpConnection(cluster.httpAddress(node));
            connections.add(connection);
        }

        void send() throws InterruptedException {
            if (quiet) {
                return;
            }
            long number = numbers.incrementAndGet();
            var call = new Call(node, "POST /send", System.nanoTime());
            Response response = execute(call, ProcessCluster.comment(Long.toString(number)));
            if (response == null) {
                Thread.sleep(PAUSE_MILLIS);
            } else if (response.status() == 201) {
                served.incrementAndGet(node);
                synchronized (history) {
                    history.sent(number, call.called(), System.nanoTime());
                }
            } else {
                onRejected(call, response);
            }
        }

        void take() throws InterruptedException {
            var call = new Call(node, takes.get(random.nextInt(takes.size())), System.nanoTime());
            takesInFlight.add(call);
            Response response = execute(call, "");
            takesInFlight.remove(call);
            if (response == null) {
                Thread.sleep(PAUSE_MILLIS);
            } else if (response.status() == 200 || response.status() == 204) {
                served.incrementAndGet(node);
                recordTaken(call, response);
            } else {
                onRejected(call, response);
            }
        }

        /** Makes the call and returns the response, or null if the node is down or went down during the call. */
        private Response execute(Call call, String body) {
            String[] request = call.request().split(" ");
            try {
                if (stopsSeen != stops.get(node)) {
                    stopsSeen = stops.get(node);
                    connection.close(); // the node has stopped, so the connection is stale
                }
                return connection.exchange(request[0], request[1], body, TIMEOUT_MILLIS);
            } catch (NotConnectedException e) {
                return null;
            } catch (IOException e) {
                interrupted.add(new InterruptedCall(call, System.nanoTime(), e));
                return null;
            }
        }

        private void onRejected(Call call, Response response) throws InterruptedException {
            if (response.status() != 503 || !response.isNotApplied()) {
                errors.add(call + " returned " + response);
            }
            Thread.sleep(PAUSE_MILLIS);
        }
    }

    private void recordTaken(Call call, Response response) {
        long returned = System.nanoTime();
        List<Long> taken = response.numbers();
        synchronized (history) {
            if (taken.isEmpty()) {
                history.foundEmpty(call.called(), returned);
            }
            taken.forEach(number -> history.taken(number, call.called(), returned));
        }
    }

    /** Pauses or resumes all producers. */
    public void setQuiet(boolean quiet) {
        this.quiet = quiet;
    }

    /** Records that the node has stopped, so that its clients discard their connections. */
    public void onNodeStopped(int node) {
        stops.incrementAndGet(node);
    }

    /** Waits until this node has served this many more sends and takes. */
    public void awaitServed(int node, int calls, String scenario) {
        int before = served.get(node);
        eventually(calls + " calls served, " + scenario)
                .pollInterval(Duration.ofMillis(1))
                .until(() -> served.get(node) >= before + calls);
    }

    /** Returns the number of takes of at least this age in flight at this node. */
    public long takesInFlight(int node, long ageNanos) {
        long latest = System.nanoTime() - ageNanos;
        return takesInFlight.stream()
                .filter(call -> call.node() == node && call.called() <= latest)
                .count();
    }

    /** Returns the calls that were interrupted since the previous invocation. */
    public List<InterruptedCall> drainInterrupted() {
        var calls = new ArrayList<InterruptedCall>();
        for (InterruptedCall call = interrupted.poll(); call != null; call = interrupted.poll()) {
            calls.add(call);
        }
        return calls;
    }

    /** Stops the clients, drains the queue and returns the violations found. */
    public List<String> drainAndCheck(int node) throws IOException, InterruptedException {
        senders.stop();
        takers.stop();
        for (HttpConnection connection : connections) {
            connection.close();
        }
        try (var connection = new HttpConnection(cluster.httpAddress(node))) {
            Response response;
            do {
                var call = new Call(node, "POST /queues/default/receive?max=100", System.nanoTime());
                response = connection.exchange("POST", "/queues/default/receive?max=100", "", TIMEOUT_MILLIS);
                recordTaken(call, response);
            } while (response.status() == 200);
            if (response.status() != 204) {
                errors.add("while draining: " + response);
            }
        }
        var violations = new ArrayList<>(errors);
        violations.addAll(history.violations());
        return violations;
    }

    /** Stops the clients without waiting for them, because their nodes are gone. */
    @Override
    public void close() {
        senders.close();
        takers.close();
    }
}
