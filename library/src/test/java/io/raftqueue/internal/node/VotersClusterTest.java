package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.MemberStatus;
import io.raftqueue.MessageOutcome;
import io.raftqueue.NodeDirectory;
import io.raftqueue.NodeFigure;
import io.raftqueue.NodeOptions;
import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SettingKey;
import io.raftqueue.Subscription;
import io.raftqueue.Tls;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.internal.engine.replica.runtime.ReplicasFixture;
import io.raftqueue.internal.engine.replica.runtime.Timing;
import io.raftqueue.internal.engine.replica.runtime.TransportChoice;
import io.raftqueue.internal.engine.replica.status.ClusterEventLog;
import io.raftqueue.internal.member.MemberNode;
import io.raftqueue.simulation.FaultProxy;
import io.raftqueue.simulation.TestAuthority;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Real nodes with the {@code voters} option come and go, without an administrative call. */
class VotersClusterTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final List<String> LISTED = List.of("node01", "node02", "node03");

    @TempDir
    Path directory;

    private final List<String> confirmed = new ArrayList<>();
    private final ManualClock clock = new ManualClock();

    /** The nodes that run on {@link #clock}. */
    private final List<MemberNode> running = new ArrayList<>();

    private static List<String> members(RaftNode node) {
        return node.status().members().stream().map(MemberStatus::id).sorted().toList();
    }

    private static List<String> voters(RaftNode node) {
        return node.status().members().stream()
                .filter(MemberStatus::voter)
                .map(MemberStatus::id)
                .sorted()
                .toList();
    }

    private static RaftQueue<String> orders(RaftNode node) {
        return queue(node, "orders");
    }

    private static RaftQueue<String> queue(RaftNode node, String name) {
        return node.queue(name, PayloadCodec.string()).withTimeout(TIMEOUT);
    }

    /** Waits until each running node is ready, and sends through it. */
    private void sendThroughAll(ClusterFixture cluster) throws InterruptedException {
        for (RaftNode node : cluster.nodes()) {
            node.awaitReady(TIMEOUT);
            String message = "m" + confirmed.size();
            orders(node).send(message);
            confirmed.add(message);
        }
    }

    private static void stopTogether(ClusterFixture cluster, IntStream nodes) {
        nodes.mapToObj(node -> CompletableFuture.runAsync(() -> cluster.stop(node), task -> new Thread(task).start()))
                .toList()
                .forEach(CompletableFuture::join);
    }

    private void assertAllDelivered(RaftNode node) {
        List<String> delivered = new ArrayList<>();
        orders(node).asBlockingQueue().drainTo(delivered);
        assertThat(delivered).isEqualTo(confirmed);
    }

    private ClusterFixture cluster(int nodes) {
        return cluster(directory, nodes);
    }

    private static ClusterFixture cluster(Path directory, int nodes) {
        return new ClusterFixture(directory, nodes)
                .with((node, builder) -> builder.voters(3).jmx(false).diskWatermarkBytes(0));
    }

    @Test
    @Tag("gate")
    void theLogWarnsOfALostMajorityButNotOfOrdinaryChanges() {
        List<String> addresses = ReplicasFixture.freeAddresses(4);
        try (var log = new LoggedLines(ClusterEventLog.class)) {
            IntStream.range(0, 4).forEach(node -> running.add(start(node, addresses)));
            runUntilReady();
            long readyAt = clock.nanoTime();
            runUntil(() -> clock.nanoTime() - readyAt > Duration.ofSeconds(3).toNanos());

            running.remove(2).crash();
            running.remove(1).crash();
            runUntil(() -> log.peek().toString().contains("node01 is not ready: no leader"));
            running.add(start(1, addresses));
            runUntil(() -> log.peek().toString().contains("node01 is ready again"));

            assertThat(log.peek())
                    .anyMatch(line -> line.startsWith("WARN node01 is not ready: no leader"))
                    .contains("INFO node01 is ready again")
                    .containsOnlyOnce("INFO node01 sees a new standby: node04");
        } finally {
            running.forEach(MemberNode::crash);
        }
    }

    @Test
    @Tag("gate")
    void aStandbyReplacesALostVoterAndASecondFailureIsSurvived() {
        List<String> addresses = ReplicasFixture.freeAddresses(4);
        try (var log = new LoggedLines(ClusterEventLog.class)) {
            IntStream.range(0, 4).forEach(node -> running.add(start(node, addresses)));
            MemberNode standby = running.get(3);
            runUntilReady();
            CompletableFuture<?> first = orders(standby).sendAsync("first");
            runUntil(first::isDone);

            running.remove(0).crash();
            runUntil(() -> standby.voterStatus().changes().size() == 2);
            running.remove(0).crash();
            CompletableFuture<?> second = orders(standby).sendAsync("second");
            runUntil(second::isDone);

            assertThat(List.of(first.join(), second.join())).hasToString("[1, 2]");
            assertThat(voters(standby)).containsExactly("node02", "node03", "node04");
            assertThat(log.drain())
                    .contains(
                            "INFO node04 sees a change of the members: node01 was demoted, because it has not responded"
                                    + " for a minute");
        } finally {
            running.forEach(MemberNode::crash);
        }
    }

    @ParameterizedTest(name = "as node0{0}")
    @ValueSource(ints = {2, 4})
    @Tag("slow")
    void aStandbysBackupIsRestoredAsAListedOrUnlistedInstance(int restored) throws Exception {
        var backup = new ByteArrayOutputStream();
        try (ClusterFixture old = cluster(4)) {
            String[] list = List.of(old.members()).subList(0, 3).toArray(String[]::new);
            IntStream.rangeClosed(1, 4).forEach(node -> old.startAt(node, builder -> builder.members(list)));
            sendThroughAll(old);
            old.node(4).backup(backup);
        }
        try (ClusterFixture next = cluster(directory.resolve("next"), 4)) {
            String[] list = List.of(next.members()).subList(0, 3).toArray(String[]::new);
            NodeDirectory.at(next.directory(restored)).restore(new ByteArrayInputStream(backup.toByteArray()));
            next.startAt(restored, builder -> builder.members(list)).awaitReady(TIMEOUT);
            IntStream.rangeClosed(1, 4)
                    .filter(node -> node != restored)
                    .forEach(node -> next.startAt(node, builder -> builder.members(list)));
            sendThroughAll(next);

            await().until(() -> voters(next.node(4)), LISTED::equals);
            assertAllDelivered(next.node(1));
        }
    }

    @Test
    @Tag("slow")
    void votersThatWaitedInVainForAStandbyStillKeepTheMajorityForADrain() throws Exception {
        var mayFinish = new CompletableFuture<Void>();
        try (ClusterFixture cluster = cluster(4);
                var log = new LoggedLines("io.raftqueue.internal.engine.replica.runtime.Stay")) {
            cluster.bootstrap();
            for (int node = 2; node <= 4; node++) {
                cluster.startAt(node, b -> b.join(cluster.raftAddress(1))).awaitReady(TIMEOUT);
            }
            ((ReplicatedNode) cluster.node(4)).crash();
            RaftNode busy = cluster.node(1);
            orders(busy).send("long");
            Worker worker = startJob(orders(busy), mayFinish);
            var drained = CompletableFuture.runAsync(worker::close, task -> new Thread(task).start());
            await().until(() -> ((ReplicatedNode) busy).workers.activity().drainNanos() > 0);
            var stopped = CompletableFuture.runAsync(
                    () -> stopTogether(cluster, IntStream.of(2, 3)), task -> new Thread(task).start());

            await().until(() -> stopped.isDone() || log.drain().toString().contains("keeps running"));
            boolean leftEarly = stopped.isDone();
            mayFinish.complete(null);

            assertThat(leftEarly).isFalse();
            drained.get();
            assertThat(busy.queueStats("orders").acked()).isEqualTo(1);
            stopped.get();
        }
    }

    @Test
    void aQueueThatOwnsItsNodeBeginsTheHandoverBeforeTheDrain() throws Exception {
        var mayFinish = new CompletableFuture<Void>();
        try (ClusterFixture cluster = cluster(1)) {
            cluster.bootstrap();
            var node = (MemberNode) cluster.node(1);
            RaftQueue<String> owner = ReplicatedNode.owningQueue(node, "orders", PayloadCodec.string());
            orders(node).send("long");
            startJob(owner, mayFinish);

            var closed = CompletableFuture.runAsync(owner::close, task -> new Thread(task).start());
            try {
                await().until(() -> node.voterStatus().members().get(0).closing());
            } finally {
                mayFinish.complete(null);
            }
            closed.get();
        }
    }

    /** All nodes share one certificate, for the id {@code *}. */
    @Test
    @Tag("slow")
    void workersAndWaitsOnAStandbyOutlastItsRemoval() throws Exception {
        Tls tls = Tls.pem(new TestAuthority("shop").member("*").writeTo(directory.resolve("any-node.pem")));
        List<String> addresses = new ArrayList<>(ReplicasFixture.freeAddresses(4));
        String behindLink = addresses.get(3);
        var jobMayFinish = new CompletableFuture<Void>();
        try (FaultProxy link = FaultProxy.tcp(behindLink)) {
            addresses.set(3, link.address());
            IntStream.range(0, 4)
                    .forEach(node -> running.add(start(node, addresses, node == 3 ? behindLink : null, tls)));
            MemberNode voter = running.get(0);
            MemberNode standby = running.get(3);
            runUntilReady();
            List<String> handled = new CopyOnWriteArrayList<>();
            long first = call(() -> {
                orders(voter).set(SettingKey.KEEP_OUTCOMES.to(Duration.ofHours(1)));
                queue(voter, "events").addSubscription(Subscription.of("orders"));
                return orders(voter).send("held");
            });
            Worker worker = call(() -> orders(standby).subscribe(1, job -> {
                handled.add(job.payload());
                jobMayFinish.join();
            }));
            runUntil(() -> !handled.isEmpty());
            var outcome = orders(standby).outcomeAsync(first, Duration.ofMinutes(10));
            var reply = new FutureTask<>(queue(standby, "replies")::take);
            new Thread(reply).start();

            link.freeze();
            runUntil(() -> members(voter).equals(LISTED));
            call(() -> queue(voter, "replies").send("reply"));
            var published = queue(standby, "events").sendAsync("published");
            link.cut();
            link.thaw();
            runUntil(() -> published.isDone() && members(voter).contains("node04"));
            jobMayFinish.complete(null);
            runUntil(() -> outcome.isDone() && reply.isDone() && handled.contains("published"));
            runUntil(() -> standby.status().ready());

            assertThat(published).isCompleted();
            assertThat(reply.get()).isEqualTo("reply");
            assertThat(outcome.join().state()).isEqualTo(MessageOutcome.State.DONE);
            assertThat(handled).as("only the expired lease repeats a job").containsOnlyOnce("published");
            call(() -> {
                worker.close();
                return null;
            });
        } finally {
            jobMayFinish.complete(null);
            running.forEach(MemberNode::crash);
        }
    }

    /** Waits for the handler itself: {@link Worker#running} also counts a job that is about to start, which closing releases. */
    private static Worker startJob(RaftQueue<String> queue, CompletableFuture<Void> mayFinish) {
        var started = new CompletableFuture<Void>();
        Worker worker = queue.subscribe(WorkerOptions.of(1).drain(TIMEOUT.multipliedBy(2)), job -> {
            started.complete(null);
            mayFinish.get();
        });
        await().until(started::isDone);
        return worker;
    }

    /** Runs a blocking call while the clock advances. */
    private <T> T call(Supplier<T> call) {
        var result = CompletableFuture.supplyAsync(call, task -> new Thread(task).start());
        runUntil(result::isDone);
        return result.join();
    }

    private void runUntilReady() {
        runUntil(() -> running.stream().allMatch(node -> node.status().ready()));
    }

    private MemberNode start(int node, List<String> addresses) {
        return start(node, addresses, null, null);
    }

    private MemberNode start(int node, List<String> addresses, @Nullable String bindAddress, @Nullable Tls tls) {
        String id = ClusterFixture.id(node + 1);
        var list = new Begin.Members(IntStream.range(0, 3)
                .mapToObj(i -> LISTED.get(i) + "=" + addresses.get(i))
                .toList());
        return MemberNode.start(
                new NodeOptions(
                        id,
                        directory.resolve(id),
                        list,
                        addresses.get(node),
                        bindAddress,
                        "",
                        TIMEOUT,
                        1 << 20,
                        16 << 20,
                        0,
                        false,
                        false,
                        List.of(),
                        tls),
                new TransportChoice(TestTransport.SELECTED, null),
                new Timing(clock, Timing.DEFAULT.electionTimeout()),
                HeapBudget.ofThisProcess(),
                3);
    }

    /** Advances the clock in steps, after each of which every Raft thread has run, so that none appears to stall. */
    private void runUntil(BooleanSupplier condition) {
        await().atMost(TIMEOUT.multipliedBy(2))
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(2))
                .until(() -> {
                    if (running.stream()
                            .allMatch(node -> node.status().figures().get(NodeFigure.STATUS_AGE_MILLIS.key()) < 300)) {
                        clock.advance(Duration.ofMillis(100));
                    }
                    return condition.getAsBoolean();
                });
    }
}
