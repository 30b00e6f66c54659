package io.raftqueue.internal.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Deliveries;
import io.raftqueue.Delivery;
import io.raftqueue.MemberStatus;
import io.raftqueue.MembershipException;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.NoLeaderException;
import io.raftqueue.NodeFailedException;
import io.raftqueue.NodeFigure;
import io.raftqueue.NodeListener;
import io.raftqueue.NodeOptions;
import io.raftqueue.NodeStatus;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.OverloadedException;
import io.raftqueue.RaftQueue;
import io.raftqueue.Role;
import io.raftqueue.SendOptions;
import io.raftqueue.Settlement;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.Loopback;
import io.raftqueue.internal.base.heap.ConnectionUsage;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.internal.member.MemberNode;
import io.raftqueue.internal.model.backend.WorkerActivity;
import io.raftqueue.internal.model.command.AckWithResults;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand.Lease;
import io.raftqueue.internal.model.command.DeliveryCommand.Pipelining;
import io.raftqueue.internal.model.command.QueueUsage;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.TenantStats;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.protocol.Demand;
import io.raftqueue.internal.model.spi.NodeLoad;
import io.raftqueue.internal.model.spi.VoterStatus;
import io.raftqueue.jmx.NodeBeans;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.URI;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import javax.management.ObjectName;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a member passes to its replica, and what it makes of the replica's reports. */
@Timeout(60)
class MemberNodeTest {
    private static final Duration HOUR = Duration.ofHours(1);
    private static final QueueUsage USAGE = new QueueUsage(0, 0, 0, 100, 0, 0, 0, 0, 7_000, 0, 0, 0);
    private static final List<TenantStats> TENANTS = List.of(new TenantStats("acme", 1, 0, 0, 0, 0, 0));

    private final ManualClock clock = new ManualClock();
    private final HeapBudget heap = new HeapBudget(64 << 20);
    private final List<String> transfers = new CopyOnWriteArrayList<>();
    private final List<Duration> timeouts = new CopyOnWriteArrayList<>();
    private final List<Duration> readTimeouts = new CopyOnWriteArrayList<>();
    private final List<Lease> leases = new CopyOnWriteArrayList<>();
    private volatile boolean closingAnnounced;
    private volatile boolean acksJoined;
    private volatile VoterStatus voterStatus = VoterStatus.NONE;
    private InMemoryReplica replica;
    private Supplier<WorkerActivity> workers;

    @AutoClose("crash") // after a failure, closing could wait forever for the clock
    private final MemberNode node = MemberNode.withBackend(SingleNodeFixture.options(100), clock, this::open);

    private final RaftQueue<String> queue = node.queue("orders", PayloadCodec.string());

    private InMemoryReplica open(NodeOptions options) {
        replica = new InMemoryReplica(options, clock) {
            @Override
            public CompletableFuture<Result> submit(Command command, long deadlineNanos, Consumer<Result> late) {
                timeouts.add(Duration.ofNanos(deadlineNanos - clock.nanoTime()));
                if (command instanceof Lease lease) {
                    leases.add(lease);
                }
                return super.submit(command, deadlineNanos, late);
            }

            @Override
            public CompletableFuture<Void> readBarrier(long deadlineNanos) {
                readTimeouts.add(Duration.ofNanos(deadlineNanos - clock.nanoTime()));
                return super.readBarrier(deadlineNanos);
            }

            @Override
            public void joinAcks(Runnable submissions) {
                acksJoined = true;
                submissions.run();
            }

            @Override
            public void announceClosing() {
                closingAnnounced = true;
            }

            @Override
            public void transferLeadership(String id) {
                transfers.add(id);
            }

            @Override
            public void limitStay(long deadlineNanos) {
                timeouts.add(Duration.ofNanos(deadlineNanos - clock.nanoTime()));
            }

            @Override
            public void reportWorkers(Supplier<WorkerActivity> activity) {
                workers = activity;
            }

            @Override
            public VoterStatus voterStatus() {
                return voterStatus;
            }

            @Override
            public HeapBudget heap() {
                return heap;
            }

            @Override
            public QueueUsage usage(String name) {
                return USAGE;
            }

            @Override
            public boolean refusesSendsForDisk(String name) {
                return name.equals("orders");
            }

            @Override
            public boolean refusesLeases(ReplicatedQueueStats stats) {
                return stats.name().equals("orders");
            }

            @Override
            public CompletableFuture<List<TenantStats>> largestTenants(String name) {
                return CompletableFuture.completedFuture(TENANTS);
            }
        };
        return replica;
    }

    private void reportLeader(String leader) {
        List<MemberStatus> members =
                List.of(member("node02", true, true), member("new", false, true), member("down", true, false));
        replica.status = new NodeStatus(
                "node01",
                "3f2a",
                Role.LEADER,
                leader,
                "raft:1",
                "http:2",
                3,
                5,
                4,
                6,
                members,
                List.of(),
                Map.of(),
                Map.of(),
                Map.of(),
                "an error",
                false,
                true);
    }

    private static MemberStatus member(String id, boolean voter, boolean reachable) {
        return new MemberStatus(id, "", "", Role.FOLLOWER, voter, false, reachable, 0, null);
    }

    private static void assertFails(CompletableFuture<?> call, Class<? extends Exception> type, String text) {
        assertThat(call).failsWithin(ofSeconds(30));
        assertThatThrownBy(call::join).cause().isInstanceOf(type).hasMessageContaining(text);
    }

    @Test
    void leadershipIsNotOfferedToAMemberThatCannotOrNeedNotTakeIt() {
        reportLeader("node01");
        assertFails(node.lead("other", HOUR), MembershipException.class, "no member is called other");
        assertFails(node.lead("new", HOUR), MembershipException.class, "new is not a voter yet");
        assertFails(node.lead("down", HOUR), MembershipException.class, "down is unreachable");
        reportLeader(null);
        assertFails(node.lead("node02", HOUR), NoLeaderException.class, "there is no leader");
        reportLeader("node02");
        node.lead("node02", HOUR).join();

        assertThat(transfers).isEmpty();
    }

    @Test
    void leadershipTransferIsRepeatedUntilItsDeadline() {
        reportLeader("node01");
        CompletableFuture<Void> transfer = node.lead("node02", ofMillis(40));

        clock.advanceToDeadlineIn(ofMillis(20));
        await().until(() -> transfers.size() == 2);
        clock.advanceToDeadlineIn(ofMillis(20));

        assertFails(transfer, OutcomeUnknownException.class, "did not become the leader in time");
        assertThat(transfers).containsExactly("node02", "node02");
    }

    @Test
    void leadershipTransferEndsWhenAnotherMemberIsElectedOrTheNodeCloses() {
        reportLeader("node01");
        CompletableFuture<Void> overtaken = node.lead("node02", HOUR);
        reportLeader("down");
        clock.advance(ofMillis(20));
        assertFails(overtaken, MembershipException.class, "down was elected in the meantime");

        reportLeader("node01");
        CompletableFuture<Void> interrupted = node.lead("node02", HOUR);
        node.close();
        assertFails(interrupted, OutcomeUnknownException.class, "node node01 is closing");
    }

    @Test
    void eachWriteHasTheTimeoutOfItsNodeItsHandleOrItsCall() {
        queue.send("a");
        node.sendAtomically(sends -> sends.send(queue, "b"));
        queue.withTimeout(ofSeconds(6)).send("c");
        queue.withTimeout(ofSeconds(7)).changeSettings(Map.of("maxMessages", "9"));
        node.configureQueue("orders", settings -> settings.maxMessages(8), ofSeconds(8))
                .join();
        node.deleteQueue("orders", ofSeconds(9)).join();
        node.changeSettings("orders", Map.of("lease", "1h"), ofSeconds(10)).join();
        node.sendAtomicallyAs(queue.withTimeout(ofSeconds(11)), sends -> sends.send(queue, "d"))
                .join();
        queue.withTimeout(ofSeconds(12)).leaseAsync(HOUR).join().progress(1);

        assertThat(timeouts).map(Duration::toSeconds).containsExactly(5L, 5L, 6L, 7L, 8L, 9L, 10L, 11L, 12L, 12L);
    }

    @Test
    void eachReadHasTheTimeoutOfItsHandle() {
        assertThat(queue.withTimeout(ofSeconds(6)).size()).isZero();
        assertThat(queue.withTimeout(ofSeconds(7)).poll()).isNull();
        assertThat(queue.withTimeout(ofSeconds(8)).tenants(1)).isEmpty();
        assertThat(queue.withTimeout(ofSeconds(9)).progress(1, String.class)).isNull();

        assertThat(readTimeouts).map(Duration::toSeconds).containsExactly(6L, 7L, 8L, 9L);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4, 5})
    void eachViewOfAHandleKeepsWhatTheOthersHaveSet(int first) {
        List<UnaryOperator<RaftQueue<String>>> views = List.of(
                RaftQueue::pipelined,
                handle -> handle.withTimeout(ofSeconds(6)),
                handle -> node.withWorkerLease(handle, HOUR),
                handle -> node.withConsumer(handle, "mailer"),
                handle -> node.numbered(handle, 7, 1),
                node::withInlineCallbacks);
        RaftQueue<String> view = queue;
        for (int i = 0; i < views.size(); i++) {
            view = views.get((first + i) % views.size()).apply(view);
        }
        view.send("job");
        view.subscribe(2, delivery -> {});
        await().until(() -> node.queueStats("orders").acked() == 1);

        assertThat(leases.get(0))
                .extracting(Lease::max, Lease::pipelining, Lease::leaseMillis, Lease::consumer)
                .containsExactly(2, new Pipelining(1, false), HOUR.toMillis(), "mailer");
        assertThat(timeouts).containsOnly(ofSeconds(6));
        assertThat(replica.hasApplied(7, 1).join()).isTrue();
    }

    @Test
    void workersShareASixteenthOfTheHeapForTheirPrefetch() {
        node.queue("idle", PayloadCodec.string()).subscribe(1, delivery -> {});
        queue.subscribe(WorkerOptions.of(1).prefetch(1_000), delivery -> {});
        queue.sendAll(List.of("a", "b"), payload -> SendOptions.none().header("padding", "x".repeat(20_000)));
        await().until(() -> node.queueStats("orders").acked() == 2);

        assertThat(leases.get(0).max())
                .as("before the queue's limits are known")
                .isOne();
        assertThat(leases.get(1).max() * 20_000).isBetween(3 << 19, 2 << 20);
    }

    @Test
    void leaseTravelsWithTheAckThatUnblocksABackloggedGroup() {
        queue.sendAll(
                Collections.nCopies(110, "m"), payload -> SendOptions.none().group("g"));
        queue.subscribe(1, delivery -> replica.hold());

        await("an ack and a lease").until(() -> replica.heldCommands() == 2);
        assertThat(acksJoined).isTrue();
    }

    @Test
    void deliveryDoesNotRelyOnWhatAnOlderMemberLacks() throws Exception {
        queue.send("job");
        queue.lease().nack(Duration.ZERO);
        var job = (LeasedMessage<String>) queue.lease();
        assertThat(job.expirations()).as("presumed, if none are reported").isOne();
        assertThat(job.canBeDeferred()).isTrue();

        replica.formatLevel(CommandCodec.LEVEL_8);
        assertThat(job.canBeDeferred()).isFalse();
        assertThatThrownBy(() -> job.release(HOUR)).hasMessageContaining("can postpone messages (0.5.0)");
    }

    @Test
    void usageAndRefusalsAreThoseOfTheReplica() {
        queue.send("a");

        assertThat(node.load().of("orders")).isEqualTo(new NodeLoad.OfQueue(USAGE.heap(), 7_000, 0, true));
        assertThat(node.load().usage("orders")).isEqualTo(USAGE);
        assertThat(node.queueStats("orders").leasesRefused()).isTrue();
        assertThat(node.largestTenants("orders")).isCompletedWithValue(TENANTS);
    }

    @Test
    void statusAddsUpTheHttpServersThatStillReport() {
        reportLeader("node02");
        node.load().report("stopped", new ConnectionUsage(10, 200, 3, 40, 0, 0, 0, Map.of()));
        clock.advance(ofSeconds(10));
        node.load().report("running", new ConnectionUsage(20, 400, 5, 60, 0, 0, 0, Map.of()));

        assertThat(node.status().figures())
                .containsEntry(NodeFigure.HTTP_CONNECTIONS.key(), 30.0)
                .containsEntry(NodeFigure.HTTP_CONNECTIONS_LIMIT.key(), 600.0)
                .containsEntry(NodeFigure.HTTP_WAITS.key(), 8.0)
                .containsEntry(NodeFigure.HTTP_WAITS_LIMIT.key(), 100.0);
        assertThat(node.status())
                .usingRecursiveComparison()
                .ignoringFields("figures")
                .isEqualTo(replica.status);
        clock.advance(ofSeconds(1));
        assertThat(node.status().figures()).containsEntry(NodeFigure.HTTP_CONNECTIONS.key(), 20.0);
    }

    @Test
    void listenerGetsEventsUntilItIsRemovedAndLeavesNoThread() {
        var threads = new CopyOnWriteArrayList<Thread>();
        var events = new CopyOnWriteArrayList<String>();
        NodeListener listener = new NodeListener() {
            @Override
            public void roleChanged(Role from, Role to, long term) {
                threads.add(Thread.currentThread());
                events.add(from + " " + to + " " + term);
            }
        };
        node.addListener(listener);
        replica.listener().roleChanged(Role.CANDIDATE, Role.LEADER, 1);
        await().until(() -> events.size() == 1);

        node.removeListener(listener);
        replica.listener().roleChanged(Role.LEADER, Role.FOLLOWER, 2);
        node.addListener(listener);
        replica.listener().roleChanged(Role.FOLLOWER, Role.CANDIDATE, 3);

        await().until(() -> events.size() > 1);
        assertThat(events).containsExactly("CANDIDATE LEADER 1", "FOLLOWER CANDIDATE 3");
        node.close();
        await().until(() -> threads.stream().noneMatch(Thread::isAlive));
    }

    @Test
    void limitOfTheStayReachesTheReplicaAsADeadline() {
        node.limitStay(HOUR);
        assertThat(timeouts).containsExactly(HOUR);
    }

    @Test
    void failureOfTheReplicaEndsTheWaitsForOutcomes() {
        queue.changeSettings(Map.of("keepOutcomes", "1h"));
        var outcome = queue.outcomeAsync(queue.send("job"), HOUR);
        await().until(() -> replica.outcomeWaits.get() == 1);

        replica.fail(new IOException("Input/output error"));

        assertFails(outcome, NodeFailedException.class, "Input/output error");
    }

    /** The budget belongs to the process, which may start another node. */
    @Test
    void waitOfAClientCountsAsAConsumerAndHoldsHeapOnlyUntilTheNodeCloses() {
        long free = heap.free();
        var demand = new Demand(1, new ClientRequest.Watch("orders", true), null, Demand.UNLIMITED);
        var poll =
                new ClientRequest.AwaitDemand(1, new ClientRequest.PollId(4, 2), 0, List.of(demand), List.of(), 60_000);
        var unused = node.clientService()
                .respond(
                        new ClientRequest.Envelope(ClientRequest.VERSION, null, poll),
                        CommandCodec.LEVEL,
                        (role, name) -> true,
                        new CompletableFuture<>());
        assertThat(node.load().of("orders").waitingConsumers()).isEqualTo(1);
        assertThat(heap.free()).isLessThan(free);

        node.close();

        assertThat(heap.free()).isEqualTo(free);
    }

    /** Closing voters keep running for a member whose workers still have to acknowledge. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void replicaLearnsThatAWorkerHoldsALeaseAndHowLongItDrains(boolean closedByItsQueue) {
        assertThat(workers.get()).isEqualTo(WorkerActivity.IDLE);
        var started = new CompletableFuture<Void>();
        var mayFinish = new CompletableFuture<Void>();
        RaftQueue<String> owner = ReplicatedNode.owningQueue(node, "orders", PayloadCodec.string());
        owner.send("job");
        owner.subscribe(WorkerOptions.of(1).drain(ofSeconds(7)), delivery -> {
            started.complete(null);
            mayFinish.join();
        });
        started.join();

        try {
            assertThat(workers.get()).isEqualTo(new WorkerActivity(true, 0));
            var unused = SingleNodeFixture.closeOnNewThread(closedByItsQueue ? owner : node);
            clock.awaitDeadlineIn(ofSeconds(7));
            clock.advance(ofSeconds(3));
            assertThat(closingAnnounced).isTrue();
            assertThat(workers.get())
                    .as("4 s of the drain, and 2 s after the interrupt")
                    .isEqualTo(new WorkerActivity(false, ofSeconds(6).toNanos()));
        } finally {
            mayFinish.complete(null);
        }
    }

    @Test
    void membershipProblemsAreInTheOverviewAndActiveProblemsButNotInJmxAlerts() throws Exception {
        var problem = new VoterStatus.Problem("two-clusters", "There are two", "Stop one.");
        voterStatus = new VoterStatus(3, List.of(), List.of(), List.of(problem));
        try (HttpAdapter http = Loopback.serve(node);
                var overview = URI.create("http://" + http.address() + "/overview")
                        .toURL()
                        .openStream()) {
            assertThat(new String(overview.readAllBytes(), UTF_8))
                    .contains("two-clusters", "There are two", "Stop one.");

            node.whenClosed(NodeBeans.register(node)::close);
            var server = ManagementFactory.getPlatformMBeanServer();
            assertThat(server.queryNames(new ObjectName("io.raftqueue:type=Node,*"), null))
                    .isNotEmpty()
                    .allSatisfy(name -> assertThat((String) server.getAttribute(name, "Alerts"))
                            .doesNotContain("There are two"))
                    .anySatisfy(name -> assertThat((String) server.getAttribute(name, "ActiveProblems"))
                            .contains("There are two. Stop one."));
        }
    }

    @Test
    void largeBatchesAreLimitedByTheHeapOfTheReplica() {
        SendOptions large = SendOptions.none().header("padding", "x".repeat(50_000));
        assertThatThrownBy(() -> queue.sendAll(Collections.nCopies(200, ""), payload -> large))
                .isInstanceOf(MessageTooLargeException.class)
                .hasMessageContaining("a node with a heap of 64 MiB");
        List<String> batch = Collections.nCopies(100, "");
        replica.hold();
        var first = queue.sendAllAsync(batch, payload -> large);

        assertFails(queue.sendAllAsync(batch, payload -> large), OverloadedException.class, "other large batches");

        replica.release();
        assertThat(first.join()).hasSize(100);
        assertThat(queue.sendAllAsync(batch, payload -> large).join()).hasSize(100);
    }

    @Test
    void closingReturnsTheHeapOfAFetchInFlight() {
        long free = heap.free();
        queue.send("a");
        replica.holdResponses();
        var unused = queue.pollAsync(HOUR);
        await().until(() -> replica.heldResponses() == 1);
        assertThat(heap.free()).isLessThan(free);

        node.crash();

        assertThat(heap.free()).isEqualTo(free);
    }

    /** A worker paces its other acks, which would delay whatever waits for these. */
    @ParameterizedTest
    @CsvSource({", , false", ", g, true", "maxMessages, , true", "maxBytes, , true", "maxLeased, , true"})
    void ackIsUrgentInAGroupOrABoundedQueue(String setting, String group, boolean urgent) throws Exception {
        if (setting != null) {
            queue.changeSettings(Map.of(setting, "100"));
        }
        queue.send("a", group == null ? SendOptions.none() : SendOptions.none().group(group));

        assertThat(((LeasedMessage<?>) queue.lease()).isAckUrgent()).isEqualTo(urgent);
    }

    @Test
    void sendWithAnAckHasNoKeyAndAResultThatIsDiscardedIsLogged() throws Exception {
        queue.send("job");
        Delivery<String> job = queue.lease();
        assertThatThrownBy(() -> job.ack(
                        sends -> sends.send(queue, "next", SendOptions.none().key("k"))))
                .hasMessageContaining("has no key");
        job.setResult("done");

        try (var lines = new LoggedLines(AckResults.class)) {
            job.ack();
            assertThat(lines.messages()).singleElement().asString().contains("queue orders discards the results");
        }
    }

    @Test
    void ackOfABatchInSeveralCommandsNamesItsStaleDeliveries() throws Exception {
        try (var large = SingleNodeFixture.forLargeMessages()) {
            large.queue().changeSettings(Map.of("keepOutcomes", "1h", "lease", "1h"));
            large.queue().sendAll(List.of("a", "b", "c"));
            Deliveries<String> batch = large.queue().lease(3, Duration.ZERO);
            batch.forEach(job -> job.setResult("x".repeat(AckWithResults.PREFERRED_BYTES)));
            large.queue()
                    .settleAsync(List.of(batch.all().get(2).receipt()), Settlement.release())
                    .join();
            assertThat(large.queue().lease().payload()).isEqualTo("c");

            assertThat(batch.ackAll()).map(Delivery::payload).containsExactly("c");
        }
    }
}
