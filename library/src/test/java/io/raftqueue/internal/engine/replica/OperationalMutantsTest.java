package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.engine.net.PeerMessage.AdminResponse;
import io.raftqueue.internal.engine.net.PeerMessage.Envelope;
import io.raftqueue.internal.engine.net.PeerMessage.Hello;
import io.raftqueue.internal.engine.net.PeerMessage.HelloResponse;
import io.raftqueue.internal.engine.replica.LoadSchedule.Kind;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Disables fixes for defects found in normal operation, one at a time. The load or operator simulation must detect each
 * mutant within {@link #MAX_SCHEDULES} schedules. Other tests cover the defects that these simulations cannot reach or
 * detect, and {@link io.raftqueue.mutants.SourceMutantsTest} disables some of those fixes too:
 *
 * <table>
 * <caption>Kinds of defects and the tests that detect them</caption>
 * <tr><td>slow handlers; callers that time out, cancel or race with close</td>
 * <td>ClusterCallersTest, PutBackTest, WaitingCallersTest</td></tr>
 * <tr><td>returned, purged or browsed messages</td><td>PutBackTest, BrowseTest, StateModelTest</td></tr>
 * <tr><td>clients that disconnect, oversized or slow responses</td>
 * <td>AbandonedRequestsTest, UndeliveredResponsesTest, HttpLimitsTest</td></tr>
 * <tr><td>failing codecs</td><td>CodecsTest, ReplicatedQueueTest</td></tr>
 * <tr><td>whole backlog sent after a short outage (two fixes mask each other)</td>
 * <td>ShortOutageTest, SnapshotTransferTest</td></tr>
 * <tr><td>snapshots recorded while the disk is busy</td>
 * <td>SnapshotsOnBusyDiskTest, MessagesAndSnapshotsTest</td></tr>
 * <tr><td>a foreign cluster: mistyped join, earlier cluster</td><td>MembershipScenariosTest</td></tr>
 * <tr><td>takes on a full disk, leaders without disk space</td>
 * <td>FullDiskTest, LeaderDiskSpaceScenariosTest</td></tr>
 * <tr><td>cost of reclamation, transfers to slow members, snapshots of idle nodes</td>
 * <td>SpaceAmplificationTest, TransferScenariosTest</td></tr>
 * <tr><td>memory retained by old large batches</td><td>LargeBatchesTest</td></tr>
 * <tr><td>interrupts, closing during disk I/O</td>
 * <td>InterruptedCallersTest, BackgroundWorkTest</td></tr>
 * <tr><td>unknown peers on the Raft port, malformed frames</td>
 * <td>HostilePeerTest, FrameMemoryTest, ForwardedBatchesTest</td></tr>
 * <tr><td>file descriptor exhaustion</td><td>FileDescriptorExhaustionTest, HttpLimitsTest</td></tr>
 * </table>
 */
@Tag("campaign")
class OperationalMutantsTest {
    private static final int MAX_SCHEDULES = 20;

    /** Mutants for the operator simulation. */
    enum OperatorMutant {
        A_RESTORED_DIRECTORY_HAS_ITS_OLD_SESSIONS(OperatorStep.RESTORE_ALL, nodes -> nodes.uniqueSessions = false),
        NOBODY_SAYS_THAT_A_COPY_IS_OLD(
                OperatorStep.RESTORE_ONE,
                nodes -> nodes.interceptor = e -> e.message() instanceof AdminResponse ? null : e),
        NOBODY_SPEAKS_FOR_THE_OLDER_CLUSTER(
                OperatorStep.SAME_LINES_AFTER_LOSS,
                nodes -> nodes.rewriteMessages(OperationalMutantsTest::denyMembership)),
        MEMBERS_THAT_MOVED_ASK_FOR_NOBODY(
                OperatorStep.MOVE_ALL,
                nodes -> nodes.interceptor = e -> e.message() instanceof Hello && e.clusterId() != null ? null : e),
        WHO_HEARS_ITS_LEADER_IS_READY(OperatorStep.START_WHERE_NOBODY_IS_REACHED, nodes -> nodes.forwardsReads = false),
        WHAT_IS_SHOWN_NEVER_AGES(OperatorStep.DISKS_STAND_STILL, nodes -> nodes.statusAges = false);

        private final OperatorStep step;
        private final Consumer<SimulatedNodes> change;

        OperatorMutant(OperatorStep step, Consumer<SimulatedNodes> change) {
            this.step = step;
            this.change = change;
        }
    }

    /** Mutants for the load simulation. */
    enum LoadMutant {
        HEARTBEATS_WAIT_BEHIND_DATA(Kind.LARGE_BATCH, "election: ", nodes -> nodes.network.separateBulkChannel = false),
        THE_DISK_HOLDS_UP_ITS_LEADER(Kind.HANGING_DISK, "election: ", nodes -> nodes.asyncFsync = false),
        ALL_UNDER_WAY_GOES_AGAIN_BY_THE_CLOCK(
                Kind.SATURATED, "resources: ", nodes -> nodes.onTick = OperationalMutantsTest::resendAll),
        THE_WHOLE_LOG_IS_KEPT_FOR_OTHERS(Kind.MIXED, "resources: ", NodeMutant::keepWholeLog),
        WHAT_IS_MOSTLY_DEAD_STAYS(
                Kind.NOTES, "resources: ", nodes -> nodes.onTick = m -> m.disk.rejectFilesWithPrefix("carried"));

        private final Kind kind;
        private final String violationPrefix;
        private final Consumer<SimulatedNodes> change;

        LoadMutant(Kind kind, String violationPrefix, Consumer<SimulatedNodes> change) {
            this.kind = kind;
            this.violationPrefix = violationPrefix;
            this.change = change;
        }
    }

    private static PeerMessage denyMembership(Envelope e) {
        if (!(e.message() instanceof HelloResponse a)) {
            return e.message();
        }
        return new HelloResponse(
                a.id(),
                a.raftAddress(),
                a.httpAddress(),
                a.clusterId(),
                false,
                a.leaderId(),
                a.leaderRaftAddress(),
                a.probedAddress());
    }

    private static void resendAll(SimulatedMember m) {
        if (m.nodes.now % (400 * SimulatedNodes.MILLI) == 0) {
            m.core.session.leaderChanged(m.now());
        }
    }

    @ParameterizedTest
    @EnumSource
    void operatorSimulationDetectsMutant(OperatorMutant mutant) {
        assertDetected(mutant, "", seed -> {
            OperatorSchedule schedule = new OperatorSchedule(seed);
            schedule.mutant = mutant.change;
            return schedule.run(List.of(mutant.step));
        });
    }

    @ParameterizedTest
    @EnumSource
    void loadSimulationDetectsMutant(LoadMutant mutant) {
        assertDetected(mutant, mutant.violationPrefix, seed -> {
            LoadSchedule schedule = new LoadSchedule(seed, mutant.kind);
            mutant.change.accept(schedule.nodes);
            return schedule.run();
        });
    }

    private static void assertDetected(Enum<?> mutant, String violationPrefix, LongFunction<List<String>> schedule) {
        try (var silent = new SuppressedLogging()) {
            for (long seed = 1; seed <= MAX_SCHEDULES; seed++) {
                List<String> violations = schedule.apply(seed);
                if (violations.stream().anyMatch(found -> found.startsWith(violationPrefix))) {
                    System.out.println(mutant + " after " + seed + ": " + violations);
                    return;
                }
            }
        }
        assertThat(mutant).as("noticed").isNull();
    }
}
