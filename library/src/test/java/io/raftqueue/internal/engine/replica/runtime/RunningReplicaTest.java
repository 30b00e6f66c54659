package io.raftqueue.internal.engine.replica.runtime;

import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.body;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.deadlineIn;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.submit;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.MembershipException;
import io.raftqueue.NoLeaderException;
import io.raftqueue.NodeFigure;
import io.raftqueue.NodeListener;
import io.raftqueue.NodeOptions;
import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.NodeStatus;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueException;
import io.raftqueue.Role;
import io.raftqueue.StorageFullException;
import io.raftqueue.TestNodes;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.engine.consensus.ConsensusOptions;
import io.raftqueue.internal.engine.log.ClockCheckpoint;
import io.raftqueue.internal.engine.replica.CoreProbe;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.internal.engine.replica.offline.BackupRestore;
import io.raftqueue.internal.engine.replica.status.ShortageMonitor;
import io.raftqueue.internal.model.backend.Incoming;
import io.raftqueue.internal.model.backend.Waiters;
import io.raftqueue.internal.model.backend.WorkerActivity;
import io.raftqueue.internal.model.command.ClientCommand;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.node.TestTransport;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.TestFiles;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What only a replica on real threads and files does: it passes on options and events, and guards its directory. */
class RunningReplicaTest {
    private final String address = ReplicasFixture.freeAddresses(1).get(0);
    private final HeapBudget heap = new HeapBudget(16 << 20);

    @TempDir
    Path directory;

    private NodeOptions options(Begin begin, boolean fsync) {
        return TestNodes.options("node01", directory, begin, address, Duration.ofSeconds(60), fsync);
    }

    private RunningReplica start(NodeOptions options, Timing timing, int voters) {
        return new RunningReplica(options, new TransportChoice(TestTransport.SELECTED, null), timing, heap, voters);
    }

    private RunningReplica start(Begin begin, NodeListener... listeners) {
        return start(options(begin, false).withListeners(List.of(listeners)), Timing.DEFAULT, 0);
    }

    /** Reads the options, because only a trace, a power failure or a restored directory would show their effects. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void optionsReachTheLogAndTheConsensusModule(boolean fsync) {
        try (var replica = start(options(new Begin.AwaitJoin(), fsync), Timing.DEFAULT, 0)) {
            assertThat(replica.stack.log.options().fsync()).isEqualTo(fsync);
            assertThat(replica.stack.log.options().watermarkBytes()).isZero(); // as given, not the default
            assertThat(replica.stack.log.options().tailCacheBytes())
                    .isEqualTo(heap.limits().logTailCache());
            assertThat(CoreProbe.environment(replica.core).consensus().earliestTerm())
                    .isPositive();
        }
    }

    @Test
    void coreSeesTheActivityOfTheWorkers() {
        var draining = new WorkerActivity(true, 7);
        try (var replica = start(new Begin.AwaitJoin())) {
            replica.reportWorkers(() -> draining);

            assertThat(CoreProbe.environment(replica.core).events().workerActivity())
                    .isEqualTo(draining);
        }
    }

    @Test
    void eventsReachTheListenersWithTheirArguments() {
        List<String> events = new CopyOnWriteArrayList<>();
        var listener = (NodeListener) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {NodeListener.class},
                (proxy, method, arguments) -> events.add(method.getName() + " " + Arrays.toString(arguments)));
        try (var replica = start(new Begin.Standalone(), listener)) {
            submit(replica, new Command.Configure("q", Map.of(Setting.MAX_MESSAGES, 1L)))
                    .join();
            submit(replica, new Command.Send("q", body("stored"))).join();
            submit(replica, new Command.Send("q", body("refused"))).join();

            long term = replica.status().term();
            await().untilAsserted(() -> assertThat(events)
                    .contains("leaderChanged [node01, " + term + "]", "queuesChanged null", "queueFull [q]")
                    .anyMatch(
                            event -> event.startsWith("roleChanged") && event.endsWith(Role.LEADER + ", " + term + "]"))
                    .anyMatch(event -> event.startsWith("membersChanged") && event.contains("node01")));
            assertThat(replica.status().figures()).containsEntry(NodeFigure.LEADER_CHANGES.key(), 1.0);
        }
    }

    @Test
    void clientServiceLearnsOfSendsAndAppliedRequestsAndReleasesBodies() {
        List<Incoming> announced = new CopyOnWriteArrayList<>();
        try (var replica = start(new Begin.Standalone())) {
            replica.offerEarlyLeases(new Waiters() {
                @Override
                public boolean hasWaiter(String queue) {
                    return true;
                }

                @Override
                public void leaseEarly(List<Incoming> incoming) {
                    announced.addAll(incoming);
                }
            });
            // A send is announced only while there is a leader.
            await().untilAsserted(() -> {
                submit(replica, new Command.Send("q", body("job"))).join();
                assertThat(announced).map(Incoming::queue).contains("q");
            });

            Result taken = submit(replica, new ClientCommand(4, 1, 0, new Command.Take("q", 1)))
                    .join();
            assertThat(replica.hasApplied(4, 1).join()).isTrue();
            assertThat(replica.hasApplied(4, 2).join()).isFalse();
            replica.releaseBodies((Result.Taken) taken);
            assertThat(CoreProbe.unreadTakes(replica.core)).isZero();
            assertThat(replica.headerSizes()).isSameAs(replica.core.headerSizes());
        }
    }

    @Test
    @Tag("gate")
    void shortageIsLoggedAndClosingReturnsTheHeap() {
        long free = heap.free();
        try (var lines = new LoggedLines(ShortageMonitor.class);
                var replica = start(new Begin.Standalone())) {
            var queues = new AtomicInteger();
            await().until(() -> {
                if (replica.shortages().isEmpty()) { // a shortage may end before the monitor sees it
                    IntStream.range(0, 100)
                            .mapToObj(i -> new Command.Send("q" + queues.incrementAndGet(), body("job")))
                            .map(send -> submit(replica, send))
                            .toList()
                            .forEach(send ->
                                    send.exceptionally(atTheLimit -> null).join());
                }
                return lines.messages().stream().anyMatch(line -> line.startsWith("capacity: "));
            });

            assertThat(heap.free()).isLessThan(free);
        }
        assertThat(heap.free()).isEqualTo(free);
    }

    /** Without a leader, a node cannot know whether its state is current. */
    @Test
    void tenantsAndSubscribersAreNotReadWithoutALeader() {
        try (var replica = start(new Begin.AwaitJoin())) {
            long deadline = deadlineIn(Duration.ofMillis(50));

            assertThatThrownBy(replica.tenants("orders", 10, deadline)::join)
                    .hasCauseInstanceOf(NoLeaderException.class);
            assertThatThrownBy(replica.subscribers("orders", deadline)::join)
                    .hasCauseInstanceOf(NoLeaderException.class);
        }
    }

    @Test
    void instanceResolvesItsSharedNameBootstrapsAloneAndAnnouncesItsShutdownEarly() {
        var timing = new Timing(Clock.SYSTEM, Timing.DEFAULT.electionTimeout(), Duration.ZERO);
        try (var replica = start(options(new Begin.Join(address), false), timing, 3)) {
            await().until(() -> replica.voterStatus().member("node01") != null);
            await().untilAsserted(() -> assertThat(
                            CoreProbe.environment(replica.core).network().resolve(address))
                    .contains(address.replace("localhost", "127.0.0.1")));

            replica.announceClosing();

            await().until(() -> replica.voterStatus().member("node01").closing());
        }
    }

    @Test
    void emptyDirectoryIsNotRestartedAndIncompleteBackupIsNotStarted() throws IOException {
        assertThatThrownBy(() -> start(new Begin.Restart()).close()).hasMessageContaining("holds no data of a node");

        Files.createFile(directory.resolve(BackupRestore.UNFINISHED));

        assertThatThrownBy(() -> start(new Begin.Standalone()).close())
                .hasMessageContaining("holds an incomplete backup");
    }

    /** The operator can then start it correctly on the same directory. */
    @Test
    void rejectedNodeDeletesOnlyWhatItsFirstStartCreated() throws IOException {
        Files.createFile(directory.resolve("notes.txt"));
        try (var replica = start(new Begin.AwaitJoin())) {
            var rejection = new MembershipException(MembershipException.Reason.CONFLICT, "belongs to another cluster");
            ReplicasFixture.onRaftThread(replica, () -> replica.fatal(rejection));
            await().until(() -> replica.status().failed());
        }
        assertThat(TestFiles.names(directory)).containsExactlyInAnyOrder("LOCK", "notes.txt");
    }

    @ParameterizedTest
    @CsvSource({"250, 50", "1000, 200", "30000, 200"})
    void raftTimeoutsFollowTheOption(long millis, long heartbeatMillis) {
        Duration timeout = Duration.ofMillis(millis);
        try (var cluster = new ReplicasFixture(directory, 1, builder -> builder.electionTimeout(timeout))) {
            ConsensusOptions options =
                    CoreProbe.environment(cluster.replica(1).core).consensus();
            assertThat(options.electionTimeoutMin()).isEqualTo(timeout);
            assertThat(options.electionTimeoutMax()).isEqualTo(timeout.multipliedBy(2));
            assertThat(options.quorumTimeout()).isEqualTo(timeout.multipliedBy(2));
            assertThat(options.heartbeatInterval()).hasMillis(heartbeatMillis);
            cluster.queue(1).send("order");
            assertThat(cluster.queue(1).poll()).isEqualTo("order");
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {-1_000, 0, 249, 30_001})
    void electionTimeoutOutOfRangeIsRejectedByName(long millis) {
        assertThatThrownBy(() -> RaftNode.builder().electionTimeout(Duration.ofMillis(millis)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("electionTimeout is ")
                .hasMessageEndingWith("it must be 250ms to 30s");
    }

    @Test
    void queueBuilderPassesTheElectionTimeoutToItsNode() {
        assertThatThrownBy(() -> RaftQueue.builder(String.class).electionTimeout(Duration.ZERO))
                .hasMessageStartingWith("electionTimeout is ");
    }

    private static Set<Thread> nonDaemonThreads() {
        Set<Thread> threads = new HashSet<>(Thread.getAllStackTraces().keySet());
        threads.removeIf(Thread::isDaemon);
        return threads;
    }

    /** The JVM exits when the main method ends, for example with an exception, even if a node was not closed. */
    @Test
    void nodeStartsOnlyDaemonThreads() {
        Set<Thread> before = nonDaemonThreads();
        try (RaftNode node = RaftNode.builder()
                .id("node01")
                .members(
                        "node01=" + address,
                        "node02=localhost:" + FreePorts.one(),
                        "node03=localhost:" + FreePorts.one())
                .directory(directory)
                .start()) {
            assertThatThrownBy(() -> node.awaitReady(Duration.ofMillis(500))).isInstanceOf(RaftQueueException.class);
            Set<Thread> now = nonDaemonThreads();
            now.removeAll(before);
            assertThat(now).isEmpty();
        }
    }

    @Test
    void nearlyFullDiskRejectsEverySendAndNothingElse() {
        assumeThat(directory.toFile().getUsableSpace())
                .as("an empty disk is never nearly full")
                .isLessThan(directory.toFile().getTotalSpace() / 100 * 98);
        List<String> problems = new CopyOnWriteArrayList<>();
        var options = new NodeOptions(
                "node01",
                directory,
                new Begin.Standalone(),
                address,
                null,
                "",
                Duration.ofSeconds(20),
                1_000,
                4_000,
                Long.MAX_VALUE,
                true,
                false,
                List.of(new NodeListener() {
                    @Override
                    public void diskTrouble(String description) {
                        problems.add(description);
                    }
                }));
        var body = new MessageBody(new byte[9], "text/plain", Map.of(), 1, null);
        var delivery = new DeliveryCommand.Delivery(1, 1);
        List<Command> sends = List.of(
                new Command.Send("q", body),
                new Command.SendAll("q", List.of(body)),
                new SendingCommand.SendEach("q", List.of(new SendingCommand.OutgoingMessage(body, -1, -1))),
                new SendingCommand.AckAndSend("q", 1, delivery, List.of(new SendingCommand.TargetedSend("q", body))));
        try (Replica replica = Replica.start(
                options,
                new TransportChoice(TestTransport.SELECTED, null),
                Timing.DEFAULT,
                HeapBudget.ofThisProcess(),
                0)) {
            assertThat(submit(replica, new Command.Purge("q"))).succeedsWithin(Duration.ofSeconds(20));
            await().until(() -> replica.formatLevel() == CommandCodec.LEVEL);
            assertThat(sends)
                    .allSatisfy(send -> assertThat(submit(replica, send))
                            .failsWithin(Duration.ofSeconds(20))
                            .withThrowableThat()
                            .withCauseInstanceOf(StorageFullException.class)
                            .withMessageContaining("not stored: nearly full disks: node01."));
            await().untilAsserted(() -> assertThat(problems)
                    .singleElement()
                    .asString()
                    .contains("while the leader or a majority has too little"));
            NodeStatus status = replica.status();
            assertThat(status.ready()).as("receives still work").isTrue();
            assertThat(status.sendsRefused()).isEqualTo("nearly full disks: node01");
            assertThat(status.figures()).containsEntry(NodeFigure.SENDS_REFUSED.key(), 1.0);
            assertThat(status.stats()).containsEntry("disks_nearly_full", "node01");
            assertThat(status.figures().get(NodeFigure.DISK_FREE_BYTES.key()))
                    .isPositive()
                    .isLessThan(status.figures().get(NodeFigure.DISK_WATERMARK_BYTES.key()));
        }
    }

    @Test
    void closingAndBackingUpKeepTheLatestClockCheckpoint(@TempDir Path restored) throws Exception {
        var backup = new ByteArrayOutputStream();
        RunningReplica first = start(new Begin.Standalone());
        try (first) {
            submit(first, new Command.Send("q", body("job"))).join();
            ClockCheckpoint written = await().until(() -> CoreProbe.clockNote(first.core), Objects::nonNull);
            await().until(() -> {
                submit(first, new Command.Purge("q")).join();
                return CoreProbe.clockNote(first.core).time() > written.time();
            });
            first.snapshot().join();
            first.backup(backup);
        }

        try (var second = start(new Begin.Standalone())) {
            assertThat(second.stack.log.clock()).isEqualTo(CoreProbe.clockNote(first.core));
        }
        var bytes = new ByteArrayInputStream(backup.toByteArray());
        assertThatThrownBy(() -> BackupRestore.restore(bytes, directory)).hasMessageContaining("is not empty");
        assertThat(BackupRestore.restore(bytes, restored).origin().clock()).isNotNull();
    }

    @Test
    @Tag("gate")
    void onlyAForcedRemovalGivesUpTheLiveMajority() {
        try (var cluster = new ReplicasFixture(directory, 3)) {
            cluster.awaitContact();
            int dead = cluster.follower();
            cluster.kill(dead);
            int alive = cluster.follower();
            RunningReplica other = cluster.replica(6 - dead - alive);
            await().until(() -> other.status().members().stream()
                    .anyMatch(member -> member.id().equals(ReplicasFixture.id(dead))
                            && member.lastContact().toSeconds() >= 1));
            String id = ReplicasFixture.id(alive);

            assertThatThrownBy(other.remove(id, false, deadlineIn(Duration.ofMinutes(1)))::join)
                    .hasMessageContaining("bring members back first");

            var unused = other.remove(id, true, deadlineIn(Duration.ofMinutes(1)));
            await().until(() -> other.status().members().size() == 2);
            cluster.killAll();
        }
    }
}
