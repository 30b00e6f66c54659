package io.raftqueue.system.failover;

import static io.raftqueue.system.harness.NodeProcess.assertStatus;
import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.NoLeaderException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.OverloadedException;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.Role;
import io.raftqueue.server.client.NodeClient.Response;
import io.raftqueue.simulation.FifoChecker;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessCluster;
import io.raftqueue.system.harness.ThreeNodeFixture;
import io.raftqueue.system.harness.Timings;
import io.raftqueue.system.traffic.ClientThreads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The leader is frozen (SIGSTOP) with calls in flight on every member, some of which time out. The library retries them
 * at the next leader, and the old leader resumes (SIGCONT) with its own copies. Each call must be applied exactly once:
 * a send that was acknowledged or had an unknown outcome appears once, a rejected send never, and no take loses or
 * duplicates a message. Two members run the jar; the third is embedded, so that it exercises the library's API
 * directly.
 *
 * <p>Runs two rounds by default; use {@code -Dqueue.drill.rounds=200} for a long run.
 */
@Tag("gate")
class FrozenLeaderRetryIT extends ThreeNodeFixture {
    private static final int ROUNDS = Integer.getInteger("queue.drill.rounds", 2);
    private static final long SEED = Long.getLong("queue.seed", 1);
    private static final Duration SHORT = Duration.ofMillis(300);
    private static final Duration LONG = Duration.ofMinutes(1);

    /** How long after a request's timeout the HTTP server stops waiting for the library. */
    private static final Duration HTTP_GRACE = Duration.ofSeconds(5);

    private static final int CONCURRENT_SENDS = 16;

    private final FifoChecker history = new FifoChecker();
    /** Sends with an unknown outcome, and the error of each. Guarded by history. */
    private final Map<Long, String> outcomeUnknown = new TreeMap<>();
    /** Guarded by history. */
    private final Set<Long> rejected = new HashSet<>();
    /** Guarded by history. */
    private final Set<Long> delivered = new HashSet<>();

    /**
     * Sends whose own member was frozen for longer than {@link #HTTP_GRACE}: at most one per round. When it resumes, its
     * HTTP server may report an unknown outcome before the library rejects the send.
     */
    private final Set<Long> frozenPastGrace = new HashSet<>();

    /** The send in flight on each jar, which has one sending thread. */
    private final Map<NodeProcess, Long> sending = new ConcurrentHashMap<>();

    private final Queue<Throwable> unexpectedFailures = new ConcurrentLinkedQueue<>();
    private final AtomicLong values = new AtomicLong();
    private final AtomicLong acknowledged = new AtomicLong();
    private final AtomicInteger sendsInFlight = new AtomicInteger();
    private final AtomicInteger takesInFlight = new AtomicInteger();
    private final List<RaftNode> embedded = new ArrayList<>();

    private final NodeProcess[] jars = new NodeProcess[2];

    @AfterEach
    void closeAll() {
        embedded.forEach(RaftNode::close);
    }

    @Test
    void callInFlightAtFrozenLeaderIsAppliedOnce() throws Exception {
        start();
        var random = new Random(SEED);
        int sendsCaught = 0;
        int takesCaught = 0;
        var failoverTimes = new Timings();

        for (int round = 0; round < ROUNDS; round++) {
            NodeProcess leader = awaitExternalLeader();
            ClientThreads clients = startClients(new Random(random.nextLong()));
            clients.pause(50 + random.nextInt(100));
            leader.freeze();
            long frozen = System.nanoTime();
            sendsCaught += sendsInFlight.get() > 0 ? 1 : 0;
            takesCaught += takesInFlight.get() > 0 ? 1 : 0;
            long before = acknowledged.get()
                    + 3L * CONCURRENT_SENDS; // allows for sends that are committed but not yet reported
            eventually("acknowledged by the next leader, round " + round + ", seed " + SEED)
                    .pollInterval(Duration.ofMillis(5))
                    .until(() -> acknowledged.get() > before);
            failoverTimes.addSince(frozen);
            clients.pause(random.nextInt(300));
            Long frozenSend = sending.get(leader);
            leader.thaw();
            if (frozenSend != null && System.nanoTime() - frozen > HTTP_GRACE.toNanos()) {
                frozenPastGrace.add(frozenSend);
            }
            clients.pause(random.nextInt(300));
            stopClients(clients);
            if ((round + 1) % 20 == 0 || round + 1 == ROUNDS) {
                drainAndCheck();
                System.out.printf(
                        "SIGSTOP of the leader, %d rounds: sends in flight in %d, takes in %d; %d "
                                + "acknowledged, %d outcome unknown, %d rejected; time to an ack from the next "
                                + "leader %s%n",
                        round + 1,
                        sendsCaught,
                        takesCaught,
                        acknowledged.get(),
                        outcomeUnknown.size(),
                        rejected.size(),
                        failoverTimes);
            }
        }

        assertThat(sendsCaught).as("rounds with a send in flight").isGreaterThanOrEqualTo(ROUNDS * 9 / 10);
        assertThat(takesCaught).as("rounds with a take in flight").isGreaterThanOrEqualTo(ROUNDS / 2);
        assertThat(outcomeUnknown).as("sends that timed out").isNotEmpty();
    }

    private void drainAndCheck() throws Exception {
        for (int member = 0; member < 3; member++) {
            drain(member);
        }
        assertThat(unexpectedFailures)
                .as("other failures of sends, seed %d", SEED)
                .isEmpty();
        assertThat(history.violations()).as("seed %d", SEED).isEmpty();
        var missing = new TreeMap<>(outcomeUnknown);
        missing.keySet().removeAll(delivered);
        missing.keySet().removeAll(frozenPastGrace);
        assertThat(missing)
                .as("outcome unknown, retried by the library, and never delivered, seed %d", SEED)
                .isEmpty();
        assertThat(delivered).as("rejected as not applied, seed %d", SEED).noneMatch(rejected::contains);
    }

    private void start() {
        cluster.useFixedMembers();
        for (int i = 0; i < 2; i++) {
            jars[i] = cluster.start(i);
        }
        startEmbedded();
        for (NodeProcess jar : jars) {
            jar.awaitLine(".* is (leader|follower) .*");
        }
    }

    private void startEmbedded() {
        embedded.add(RaftNode.builder()
                .id(ProcessCluster.id(2))
                .members(cluster.members().split(",", -1))
                .directory(cluster.directory(2))
                .start());
    }

    private RaftNode node() {
        return embedded.get(0);
    }

    private RaftQueue<Long> queue() {
        return node().queue("default", Long.class).withTimeout(LONG);
    }

    /**
     * Returns the leader, which must be a separate process because this JVM cannot freeze its own member. If the
     * embedded member leads, it is restarted to transfer leadership.
     */
    private NodeProcess awaitExternalLeader() throws InterruptedException {
        while (true) {
            node().awaitReady(NodeProcess.TIMEOUT);
            eventually("all follow one leader").until(() -> {
                String leader = node().status().leaderId();
                return leader != null
                        && jars[0].stat("leader").equals(leader)
                        && jars[1].stat("leader").equals(leader);
            });
            if (node().status().role() != Role.LEADER) {
                return jars[0].stat("state").equals("Leader") ? jars[0] : jars[1];
            }
            embedded.remove(0).close();
            startEmbedded();
        }
    }

    /** Starts producers and consumers on every member, for one round. */
    private ClientThreads startClients(Random random) {
        ClientThreads clients = processes.register(new ClientThreads());
        var sends = new Semaphore(CONCURRENT_SENDS);
        clients.repeat("embedded sender", 1, () -> {
            sends.acquire();
            sendEmbedded(random.nextBoolean() ? SHORT : LONG, sends);
        });
        clients.repeat("embedded taker", 2, () -> take(() -> queue().poll()));
        for (NodeProcess jar : jars) {
            clients.repeat("sender", 3, () -> sendOverHttp(jar, random.nextBoolean() ? SHORT : LONG));
            clients.repeat("taker", 4, () -> take(() -> number(jar.get("/recieve?timeout=60s"))));
        }
        return clients;
    }

    private void stopClients(ClientThreads clients) throws Exception {
        clients.stop();
        await("every send has completed").atMost(LONG.plusSeconds(10)).until(() -> sendsInFlight.get() == 0);
        for (int member = 0; member < 3; member++) {
            sendBarrier(member);
        }
    }

    private void sendEmbedded(Duration deadline, Semaphore sends) {
        long value = values.incrementAndGet();
        long called = System.nanoTime();
        sendsInFlight.incrementAndGet();
        var unused = queue().withTimeout(deadline).sendAsync(value).whenComplete((id, failed) -> {
            Throwable failure = failed instanceof CompletionException ? failed.getCause() : failed;
            if (failure == null) {
                recordSent(value, called);
            } else if (failure instanceof NoLeaderException || failure instanceof OverloadedException) {
                recordRejected(value);
            } else if (failure instanceof OutcomeUnknownException) {
                recordUnknown(value, called, ProcessCluster.id(2) + " returned " + failure);
            } else {
                unexpectedFailures.add(failure);
            }
            sendsInFlight.decrementAndGet();
            sends.release();
        });
    }

    private Response sendOverHttp(NodeProcess jar, Duration deadline) throws Exception {
        long value = values.incrementAndGet();
        long called = System.nanoTime();
        sendsInFlight.incrementAndGet();
        sending.put(jar, value);
        Response response =
                jar.post("/queues/default/messages?timeout=" + deadline.toMillis() + "ms", Long.toString(value));
        sending.remove(jar);
        sendsInFlight.decrementAndGet();
        switch (response.status()) {
            case 201 -> recordSent(value, called);
            case 429, 503 -> recordRejected(value);
            case 504 ->
                recordUnknown(value, called, ProcessCluster.id(jar == jars[0] ? 0 : 1) + " returned " + response);
            default -> throw new AssertionError(response);
        }
        return response;
    }

    /**
     * Sends a barrier. A member's batches are applied in order, so once it is acknowledged, no earlier send is in
     * flight.
     */
    private void sendBarrier(int member) throws Exception {
        if (member < 2) {
            assertThat(sendOverHttp(jars[member], LONG).status()).isEqualTo(201);
        } else {
            long value = values.incrementAndGet();
            long called = System.nanoTime();
            queue().send(value);
            recordSent(value, called);
        }
    }

    private void recordSent(long value, long called) {
        synchronized (history) {
            history.sent(value, called, System.nanoTime());
        }
        acknowledged.incrementAndGet();
    }

    private void recordUnknown(long value, long called, String error) {
        long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - called);
        synchronized (history) {
            history.maybeSent(value, called);
            outcomeUnknown.put(value, "after " + millis + " ms: " + error);
        }
    }

    private void recordRejected(long value) {
        synchronized (history) {
            rejected.add(value);
        }
    }

    private static Long number(Response response) {
        assertStatus(200, response);
        return response.messageId().isEmpty()
                ? null
                : response.json().path("Data").asLong();
    }

    private boolean take(Callable<Long> poll) throws Exception {
        long called = System.nanoTime();
        takesInFlight.incrementAndGet();
        Long message = poll.call();
        takesInFlight.decrementAndGet();
        synchronized (history) {
            if (message == null) {
                history.foundEmpty(called, System.nanoTime());
                return false;
            }
            history.taken(message, called, System.nanoTime());
            delivered.add(message);
            return true;
        }
    }

    /**
     * Drains through one member. The first takes nearly everything, but each must be drained, because messages it took
     * for timed-out callers go to its next callers.
     */
    private void drain(int member) throws Exception {
        boolean more = true;
        while (more) {
            more = member == 2 ? take(() -> queue().poll()) : takeMany(jars[member]);
        }
    }

    private boolean takeMany(NodeProcess jar) throws Exception {
        long called = System.nanoTime();
        Response response = jar.post("/queues/default/receive?max=100&timeout=60s", "");
        long returned = System.nanoTime();
        synchronized (history) {
            if (response.status() == 204) {
                history.foundEmpty(called, returned);
                return false;
            }
            assertStatus(200, response);
            response.json().path("messages").forEach(message -> {
                history.taken(message.path("payload").asLong(), called, returned);
                delivered.add(message.path("payload").asLong());
            });
            return true;
        }
    }
}
