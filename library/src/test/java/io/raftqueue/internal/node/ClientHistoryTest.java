package io.raftqueue.internal.node;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.NodeDirectory;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.RaftQueueException;
import io.raftqueue.SendOptions;
import io.raftqueue.Worker;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.internal.node.ClientHistory.Restore;
import io.raftqueue.simulation.FaultProxy;
import io.raftqueue.simulation.FaultProxy.Fault;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.Threads;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Several clients use three nodes through proxies that delay, cut and repeat requests, while nodes are killed, frozen
 * and wiped. Nothing may be lost, doubled or reordered, and "not applied" must be true.
 *
 * <p>The seed determines the operations and faults, but not how threads interleave. {@code -Dsimulation.seed=} sets the
 * first seed, and {@code -Dhistory.seeds=} their number.
 */
@Tag("campaign")
class ClientHistoryTest {
    private static final int NODES = 3;
    private static final List<Integer> ROUND_TRIP_MILLIS = List.of(0, 2, 20, 20);
    private static final int SENDERS_PER_CLIENT = 3;
    private static final int PIPELINE_DEPTH = 16;
    private static final int LARGE_BYTES = 300_000;
    private static final Duration PATIENT = Duration.ofSeconds(90);

    /** Shorter than an outage, so that some calls fail. */
    private static final Duration IMPATIENT = Duration.ofMillis(400);

    /** Read only at the end, which shows its exact order. */
    private static final String LOG = "log";

    private static final String TAKES = "takes";
    private static final String JOBS = "jobs";
    private static final List<String> QUEUES = List.of(LOG, TAKES, JOBS);
    private static final List<Fault> FAULTS =
            List.of(Fault.CUT_REQUEST, Fault.LOSE_RESPONSE, Fault.CUT_RESPONSE, Fault.REPEAT, Fault.REPLAY);

    private enum Outage {
        KILL_LEADER,
        FREEZE_LEADER,
        WIPE_NODE,
        LOSE_MAJORITY
    }

    /** A message as a worker saw it. */
    private record Job(long id, long value) {}

    @TempDir
    Path directory;

    private final List<Integer> ports = FreePorts.of(NODES);
    private final Map<Integer, HttpAdapter> http = new HashMap<>();
    private final Map<Integer, List<FaultProxy>> proxies = new HashMap<>();
    private final List<RaftQueueClient> clients = new ArrayList<>();
    private final List<Worker> workers = new ArrayList<>();
    private final List<FutureTask<?>> callers = new ArrayList<>();
    private final Map<String, ClientHistory> histories =
            Map.of(LOG, new ClientHistory(), TAKES, new ClientHistory(), JOBS, new ClientHistory());
    private final Map<String, Restore> restores = new HashMap<>();
    private final Set<Job> handled = ConcurrentHashMap.newKeySet();
    private final AtomicLong values = new AtomicLong();
    private final AtomicLong acknowledged = new AtomicLong();
    private ClusterFixture cluster;
    private Random random;
    private volatile boolean stopping;

    static LongStream seeds() {
        long first = Long.getLong("simulation.seed", 1);
        return LongStream.range(first, first + Integer.getInteger("history.seeds", 1));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void historyIsValidWhileNodesFail(long seed) throws Exception {
        start(seed);
        var outages = new ArrayList<>(List.of(Outage.values()));
        Collections.shuffle(outages, random);
        for (Outage outage : outages) {
            awaitTraffic();
            cause(outage);
        }
        awaitTraffic();
        check();
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void historyIsValidAcrossRestore(long seed) throws Exception {
        start(seed);
        awaitTraffic();
        var backup = new ByteArrayOutputStream();
        long backupStarted = ClientHistory.now();
        cluster.node(cluster.awaitLeader()).backup(backup);
        awaitTraffic();

        for (int node = 1; node <= NODES; node++) {
            kill(node);
            wipe(node);
        }
        long lostAt = ClientHistory.now();
        handled.clear();
        NodeDirectory.at(cluster.directory(1)).restore(new ByteArrayInputStream(backup.toByteArray()));
        QUEUES.forEach(queue -> restores.put(queue, new Restore(new HashSet<>(), lostAt)));
        NodeDirectory.at(cluster.directory(1))
                .messages(
                        QUEUES::contains,
                        stored -> restores.get(stored.queue())
                                .values()
                                .add(value(new String(stored.status().message().payload(), US_ASCII))));
        assertThat(restores.get(LOG).values()).containsAll(histories.get(LOG).acknowledgedBefore(backupStarted));
        for (int node = 1; node <= NODES; node++) {
            restart(node);
            cluster.node(node).awaitReady(PATIENT);
        }
        awaitTraffic();
        check();
    }

    private void start(long seed) {
        random = new Random(seed);
        cluster = ClusterFixture.started(directory, NODES);
        for (int node = 1; node <= NODES; node++) {
            serve(node);
            proxies.put(node, new ArrayList<>());
        }
        onLeader(JOBS)
                .configure(settings -> settings.lease(Duration.ofSeconds(2)).maxDeliveries(1_000));
        ROUND_TRIP_MILLIS.forEach(this::startClient);
    }

    private void startClient(int roundTripMillis) {
        var addresses = new ArrayList<String>();
        for (int node = 1; node <= NODES; node++) {
            var dice = new Random(random.nextLong());
            FaultProxy proxy = new FaultProxy("localhost:" + ports.get(node - 1))
                    .delay(Duration.ofMillis(roundTripMillis))
                    .faults(request -> dice.nextInt(10) == 0 ? FAULTS.get(dice.nextInt(FAULTS.size())) : Fault.NONE);
            proxies.get(node).add(proxy);
            addresses.add(proxy.address());
        }
        Collections.shuffle(addresses, random);
        RaftQueueClient client = RaftQueueClient.builder()
                .to(addresses.toArray(String[]::new))
                .timeout(PATIENT)
                .open();
        clients.add(client);
        for (int i = 0; i < SENDERS_PER_CLIENT; i++) {
            var sender = new Sender(client, new Random(random.nextLong()), i == 0 ? IMPATIENT : PATIENT);
            callers.add(Threads.runOnNewThread(sender::run));
        }
        callers.add(Threads.runOnNewThread(() -> take(client.queue(TAKES, PayloadCodec.string()))));
        workers.add(client.queue(JOBS, PayloadCodec.string()).subscribe(4, this::handle));
        for (int i = 0; i < 12; i++) { // so many demands stay on a node between polls
            workers.add(client.queue("idle" + i, PayloadCodec.string()).subscribe(1, this::handle));
        }
    }

    private void handle(Delivery<String> delivery) {
        handled.add(new Job(delivery.id(), value(delivery.payload())));
    }

    private static long value(String payload) {
        return Long.parseLong(payload.substring(0, payload.indexOf(' ')));
    }

    /** One thread that mixes blocking, pipelined and keyed sends. */
    private final class Sender {
        private final RaftQueueClient client;
        private final Random dice;
        private final Duration timeout;
        private final ArrayDeque<CompletableFuture<?>> pipeline = new ArrayDeque<>();

        Sender(RaftQueueClient client, Random dice, Duration timeout) {
            this.client = client;
            this.dice = dice;
            this.timeout = timeout;
        }

        Void run() throws InterruptedException {
            while (!stopping) {
                String name = QUEUES.get(dice.nextInt(QUEUES.size()));
                RaftQueue<String> queue =
                        client.queue(name, PayloadCodec.string()).withTimeout(timeout);
                int kind = dice.nextInt(4);
                if (kind == 0) {
                    sendWithKey(queue);
                } else if (kind == 1) {
                    sendAsync(queue).join();
                } else {
                    for (int burst = 1 + dice.nextInt(6); burst > 0; burst--) {
                        pipeline.add(sendAsync(queue));
                    }
                }
                while (pipeline.size() > PIPELINE_DEPTH) {
                    pipeline.remove().join();
                }
                Thread.sleep(dice.nextInt(60)); // paces the load
            }
            pipeline.forEach(CompletableFuture::join);
            return null;
        }

        private String payload(long value) {
            return value + " " + "x".repeat(dice.nextInt(100) == 0 ? LARGE_BYTES : dice.nextInt(200));
        }

        private CompletableFuture<?> sendAsync(RaftQueue<String> queue) {
            long value = values.incrementAndGet();
            Thread caller = Thread.currentThread();
            long called = ClientHistory.now();
            return queue.sendAsync(payload(value)).handle((id, thrown) -> {
                Throwable failure = thrown instanceof CompletionException ? thrown.getCause() : thrown;
                if (failure == null) {
                    acknowledged.incrementAndGet();
                } else if (!(failure instanceof RaftQueueException)) {
                    throw new AssertionError("unexpected failure of a send", failure);
                }
                histories.get(queue.name()).sendReturned(value, caller, called, (RaftQueueException) failure);
                return null;
            });
        }

        /** Retries until the send is acknowledged, which must store it once. */
        private void sendWithKey(RaftQueue<String> queue) {
            long value = values.incrementAndGet();
            String payload = payload(value);
            SendOptions key = SendOptions.none().key("key-" + value);
            long called = ClientHistory.now();
            try {
                queue.send(payload, key);
            } catch (RaftQueueException first) {
                await().atMost(PATIENT)
                        .pollInSameThread()
                        .ignoreExceptionsInstanceOf(RaftQueueException.class)
                        .until(() -> queue.withTimeout(PATIENT).send(payload, key) > 0);
            }
            histories.get(queue.name()).sendReturned(value, Thread.currentThread(), called, null);
        }
    }

    private Void take(RaftQueue<String> queue) throws InterruptedException {
        ClientHistory history = histories.get(TAKES);
        while (!stopping) {
            long called = ClientHistory.now();
            try {
                String payload = queue.poll(Duration.ofMillis(50));
                if (payload != null) {
                    history.taken(value(payload), called);
                }
            } catch (RaftQueueException e) {
                history.takeFailed(called, e);
            }
        }
        return null;
    }

    private void awaitTraffic() {
        long target = acknowledged.get() + 400 + random.nextInt(400);
        await().atMost(PATIENT).until(() -> acknowledged.get() >= target);
    }

    private void cause(Outage outage) throws Exception {
        int leader = cluster.awaitLeader();
        switch (outage) {
            case KILL_LEADER -> {
                kill(leader);
                awaitTraffic();
                restart(leader);
            }
            case FREEZE_LEADER -> { // as its clients see it; the requests that it holds arrive late
                proxies.get(leader).forEach(FaultProxy::freeze);
                awaitTraffic();
                proxies.get(leader).forEach(FaultProxy::thaw);
            }
            case WIPE_NODE -> {
                int node = 1 + random.nextInt(NODES);
                kill(node);
                wipe(node);
                cluster.awaitLeader();
                restart(node);
            }
            case LOSE_MAJORITY -> {
                int follower = cluster.follower();
                kill(follower);
                kill(leader);
                Thread.sleep(2 * IMPATIENT.toMillis()); // the length of the outage
                restart(leader);
                restart(follower);
            }
        }
        for (int node = 1; node <= NODES; node++) {
            cluster.node(node).awaitReady(PATIENT);
            ClusterFixture.awaitVoters(cluster.node(node), NODES);
        }
    }

    private void serve(int node) {
        http.put(
                node,
                HttpAdapter.builder(cluster.node(node))
                        .address("localhost:" + ports.get(node - 1))
                        .start());
    }

    private void restart(int node) {
        cluster.start(node);
        serve(node);
    }

    private void kill(int node) {
        proxies.get(node).forEach(FaultProxy::cut);
        cluster.kill(node);
        http.remove(node).close();
    }

    private void wipe(int node) throws IOException {
        Files.move(
                cluster.directory(node),
                Files.createTempDirectory(directory, "lost").resolve("data"));
    }

    private RaftQueue<String> onLeader(String queue) {
        return cluster.node(cluster.awaitLeader())
                .queue(queue, PayloadCodec.string())
                .withTimeout(PATIENT);
    }

    private void check() throws Exception {
        stopping = true;
        for (FutureTask<?> caller : callers) {
            caller.get();
        }
        await().atMost(PATIENT).until(() -> {
            long ready = onLeader(JOBS).size(); // also a read barrier
            QueueStats jobs = cluster.node(cluster.awaitLeader()).queueStats(JOBS);
            return ready + jobs.depth() + jobs.leased() + jobs.delayed() == 0;
        });
        workers.forEach(Worker::close);
        clients.forEach(RaftQueueClient::close); // puts back what was fetched for no caller
        drain(LOG);
        drain(TAKES);
        recordHandledJobs();
        System.out.println(histories);

        var violations = new ArrayList<String>();
        histories.forEach((queue, history) -> history.violations(restores.get(queue), !queue.equals(JOBS))
                .forEach(violation -> violations.add(queue + ": " + violation + explain(history, violation))));
        assertThat(violations).isEmpty();
        for (Fault fault : FAULTS) {
            assertThat(proxies.values().stream()
                            .flatMap(List::stream)
                            .mapToInt(proxy -> proxy.count(fault))
                            .sum())
                    .as("%s", fault)
                    .isPositive();
        }
    }

    private static String explain(ClientHistory history, String violation) {
        Matcher value = Pattern.compile("value=(\\d+)").matcher(violation);
        return value.find() ? "; " + history.describe(Long.parseLong(value.group(1))) : "";
    }

    private void drain(String queue) {
        var rest = new ArrayList<String>();
        while (onLeader(queue).asBlockingQueue().drainTo(rest, 500) > 0) {
            rest.forEach(payload -> histories.get(queue).taken(value(payload), ClientHistory.now()));
            rest.clear();
        }
    }

    /**
     * A redelivery has the same id and counts once, but a message that was stored twice has two. A send that the backup
     * lacks may have an id in each cluster.
     */
    private void recordHandledJobs() {
        Restore restore = restores.get(JOBS);
        var seen = new HashSet<Long>();
        for (Job job : handled) {
            if (seen.add(job.value()) || restore == null || restore.values().contains(job.value())) {
                histories.get(JOBS).taken(job.value(), ClientHistory.now());
            }
        }
    }

    @AfterEach
    void close() {
        stopping = true;
        clients.forEach(RaftQueueClient::close);
        proxies.values().forEach(ofNode -> ofNode.forEach(FaultProxy::close));
        http.values().forEach(HttpAdapter::close);
        if (cluster != null) {
            cluster.close();
        }
    }
}
