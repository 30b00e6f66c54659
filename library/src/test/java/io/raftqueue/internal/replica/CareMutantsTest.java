package io.raftqueue.internal.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.net.PeerMessage.AdminAnswer;
import io.raftqueue.internal.net.PeerMessage.Envelope;
import io.raftqueue.internal.net.PeerMessage.Hello;
import io.raftqueue.internal.net.PeerMessage.HelloAnswer;
import io.raftqueue.internal.replica.LoadSchedule.Kind;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Disables fixes for defects found in normal operation, one at a time. The load or operator simulation must detect each
 * mutant within {@link #MAX_SCHEDULES} schedules. Other tests cover the defects that these simulations cannot reach or
 * detect, and {@link io.raftqueue.mutants.CuresOfTheNodeTest} disables some of those fixes too:
 *
 * <table>
 * <caption>Kinds of defects and the tests that detect them</caption>
 * <tr><td>slow handlers; callers that time out, cancel or race with close</td>
 * <td>CallersOfAClusterTest, PutBackTest, WaitingCallersTest</td></tr>
 * <tr><td>returned, purged or browsed messages</td><td>PutBackTest, BrowseTest, StateModelTest</td></tr>
 * <tr><td>clients that disconnect, oversized or slow responses</td>
 * <td>GoneClientsTest, UndeliveredAnswersTest, HttpLimitsTest</td></tr>
 * <tr><td>failing codecs</td><td>CodecsTest, ReplicatedQueueTest</td></tr>
 * <tr><td>whole backlog sent after a short outage (two fixes mask each other)</td>
 * <td>ShortAbsenceTest, SnapshotTransferTest</td></tr>
 * <tr><td>snapshots recorded while the disk is busy</td>
 * <td>SnapshotsOnABusyDiskTest, MessagesAndSnapshotsTest</td></tr>
 * <tr><td>a foreign cluster: mistyped join, earlier cluster</td><td>StrangeClusterStoriesTest</td></tr>
 * <tr><td>takes on a full disk, leaders without disk space</td>
 * <td>FullDiskTest, LeaderDiskSpaceStoriesTest</td></tr>
 * <tr><td>cost of reclamation, transfers to slow members, snapshots of idle nodes</td>
 * <td>SpaceInProportionTest, TransferStoriesTest</td></tr>
 * <tr><td>memory retained by old large batches</td><td>LargeBatchesTest</td></tr>
 * <tr><td>interrupts, closing during disk I/O</td>
 * <td>InterruptedCallersTest, ClosedWhileReclaimingTest</td></tr>
 * <tr><td>unknown peers on the Raft port, malformed frames</td>
 * <td>HostilePeerTest, FrameMemoryTest, ForwardedBatchesTest</td></tr>
 * <tr><td>file descriptor exhaustion</td><td>FewDescriptorsTest, HttpLimitsTest</td></tr>
 * </table>
 */
@Tag("campaign")
class CareMutantsTest {
    private static final int MOST = 20;

    /** Mutants for the operator simulation. */
    enum Handled {
        A_RESTORED_DIRECTORY_HAS_ITS_OLD_SESSIONS(OperatorStep.RESTORE_ALL, nodes -> nodes.livesDiffer = false),
        NOBODY_SAYS_THAT_A_COPY_IS_OLD(
                OperatorStep.RESTORE_ONE, nodes -> nodes.carries = e -> e.message() instanceof AdminAnswer ? null : e),
        NOBODY_SPEAKS_FOR_THE_OLDER_CLUSTER(
                OperatorStep.SAME_LINES_AFTER_LOSS, nodes -> nodes.carries = CareMutantsTest::knowingNobody),
        MEMBERS_THAT_MOVED_ASK_FOR_NOBODY(
                OperatorStep.MOVE_ALL,
                nodes -> nodes.carries = e -> e.message() instanceof Hello && e.clusterId() != null ? null : e),
        WHO_HEARS_ITS_LEADER_IS_READY(OperatorStep.START_WHERE_NOBODY_IS_REACHED, nodes -> nodes.asksLeader = false),
        WHAT_IS_SHOWN_NEVER_AGES(OperatorStep.DISKS_STAND_STILL, nodes -> nodes.statusAges = false);

        private final OperatorStep step;
        private final Consumer<SimulatedNodes> change;

        Handled(OperatorStep step, Consumer<SimulatedNodes> change) {
            this.step = step;
            this.change = change;
        }
    }

    /** Mutants for the load simulation. */
    enum AtWork {
        HEARTBEATS_WAIT_BEHIND_DATA(Kind.LARGE_BATCH, "election: ", nodes -> nodes.network.dataApart = false),
        THE_DISK_HOLDS_UP_ITS_LEADER(Kind.HANGING_DISK, "election: ", nodes -> nodes.forcesApart = false),
        ALL_UNDER_WAY_GOES_AGAIN_BY_THE_CLOCK(
                Kind.SATURATED, "resources: ", nodes -> nodes.interferes = CareMutantsTest::sendAllAgain),
        THE_WHOLE_LOG_IS_KEPT_FOR_OTHERS(Kind.MIXED, "resources: ", nodes -> {
            nodes.logOptions = nodes.logOptions.withRetainedBytes(Long.MAX_VALUE);
            nodes.interferes = m -> m.core.log.keepFrom(0);
        }),
        WHAT_IS_MOSTLY_DEAD_STAYS(Kind.NOTES, "resources: ", nodes -> nodes.interferes = m -> m.disk.refuse("carried"));

        private final Kind kind;
        private final String verdict;
        private final Consumer<SimulatedNodes> change;

        AtWork(Kind kind, String verdict, Consumer<SimulatedNodes> change) {
            this.kind = kind;
            this.verdict = verdict;
            this.change = change;
        }
    }

    private static Envelope knowingNobody(Envelope e) {
        if (!(e.message() instanceof HelloAnswer a)) {
            return e;
        }
        HelloAnswer changed = new HelloAnswer(
                a.id(),
                a.raftAddress(),
                a.httpAddress(),
                a.clusterId(),
                false,
                a.leaderId(),
                a.leaderRaftAddress(),
                a.asked());
        return new Envelope(e.clusterId(), e.sender(), e.senderId(), e.senderAddress(), e.target(), changed);
    }

    private static void sendAllAgain(SimulatedMember m) {
        if (m.nodes.now % (400 * SimulatedNodes.MILLI) == 0) {
            m.core.session.leaderChanged(m.now());
        }
    }

    @ParameterizedTest
    @EnumSource
    void theOperatorNotices(Handled mutant) {
        isNoticed(mutant, "", seed -> {
            OperatorSchedule schedule = new OperatorSchedule(seed);
            schedule.mutant = mutant.change;
            return schedule.run(List.of(mutant.step));
        });
    }

    @ParameterizedTest
    @EnumSource
    void whoWorksNotices(AtWork mutant) {
        isNoticed(mutant, mutant.verdict, seed -> {
            LoadSchedule schedule = new LoadSchedule(seed, mutant.kind);
            mutant.change.accept(schedule.nodes);
            return schedule.run();
        });
    }

    private static void isNoticed(Enum<?> mutant, String verdict, LongFunction<List<String>> schedule) {
        try (var silent = new SilentProduct()) {
            for (long seed = 1; seed <= MOST; seed++) {
                List<String> wrong = schedule.apply(seed);
                if (wrong.stream().anyMatch(found -> found.startsWith(verdict))) {
                    System.out.println(mutant + " after " + seed + ": " + wrong);
                    return;
                }
            }
        }
        assertThat(mutant).as("noticed").isNull();
    }
}
