package io.raftqueue.internal.engine.replica.runtime;

import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.body;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.deadlineIn;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.submit;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.MemberStatus;
import io.raftqueue.MembershipException;
import io.raftqueue.NoLeaderException;
import io.raftqueue.NodeFigure;
import io.raftqueue.NodeListener;
import io.raftqueue.NodeOptions;
import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.TestNodes;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.engine.replica.CoreProbe;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.internal.engine.replica.offline.BackupRestore;
import io.raftqueue.internal.engine.replica.status.ShortageMonitor;
import io.raftqueue.internal.model.backend.WorkerActivity;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.node.TestTransport;
import io.raftqueue.simulation.TestFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What only a replica on real threads and files does: it passes on options and events, and guards its directory. */
@Timeout(120)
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

    /** Reads the option, because only a trace of the system calls or a power failure would show its effect. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void fsyncOptionReachesTheLog(boolean fsync) {
        try (var replica = start(options(new Begin.AwaitJoin(), fsync), Timing.DEFAULT, 0)) {
            assertThat(replica.stack.log.options().fsync()).isEqualTo(fsync);
        }
    }

    /** The options of {@link TestNodes} have that watermark. */
    @Test
    void watermarkOfZeroIsNotReplacedByTheDefault() {
        try (var replica = start(new Begin.AwaitJoin())) {
            assertThat(replica.stack.log.options().watermarkBytes()).isZero();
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
    void changesOfTheLeaderAndTheMembersAreReported() {
        List<String> events = new CopyOnWriteArrayList<>();
        var listener = new NodeListener() {
            @Override
            public void leaderChanged(String leaderId, long term) {
                events.add("leader " + leaderId);
            }

            @Override
            public void membersChanged(List<MemberStatus> members) {
                events.add("members " + members.stream().map(MemberStatus::id).toList());
            }
        };
        try (var replica = start(new Begin.Standalone(), listener)) {
            await().untilAsserted(() -> assertThat(events).contains("leader node01", "members [node01]"));

            assertThat(replica.status().figures()).containsEntry(NodeFigure.LEADER_CHANGES.key(), 1.0);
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
}
