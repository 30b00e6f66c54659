package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.consensus.RaftRole;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.engine.net.PeerMessage.Envelope;
import io.raftqueue.internal.engine.net.PeerMessage.Forward;
import io.raftqueue.internal.engine.net.PeerMessage.ForwardRejected;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.MessageBody;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The leader appends each forwarded batch exactly once, in the sender's order. */
@Tag("deterministic")
class ForwardedBatchesTest {
    private static final UUID A = new UUID(0, 1);
    private static final UUID B = new UUID(0, 2);

    private final IsolatedCore node = new IsolatedCore();
    private ReplicaCore core = leader();

    ForwardedBatchesTest() {
        members(A, B);
    }

    /** Starts a node as the only voter. */
    private ReplicaCore leader() {
        ReplicaCore started = node.start(new Begin.Bootstrap());
        node.advance(started, 2_000);
        return started;
    }

    private void members(UUID... learners) {
        Configuration now = core.consensus.configuration();
        List<Member> members = new ArrayList<>(List.of(now.member(IsolatedCore.SELF)));
        for (UUID learner : learners) {
            members.add(new Member(name(learner), learner, name(learner) + ":3001", "", false));
        }
        core.consensus.changeConfiguration(new Configuration(now.clusterId(), members), true, node.now);
        node.endOfBatch(core);
        node.sentMessages.clear();
        node.targets.clear();
    }

    private static String name(UUID member) {
        return member.equals(A) ? "A" : "B";
    }

    private void forward(UUID member, long epoch, long serial) {
        forward(member, epoch, serial, new Command.Purge("q"));
    }

    private int forward(UUID member, long epoch, long serial, Command... commands) {
        byte[] batch = CommandCodec.encode(new CommandBatch(member, epoch, serial, List.of(commands)));
        core.forwarded.onForward(member, new Forward(epoch, serial, batch));
        return batch.length;
    }

    private List<CommandBatch> entries() {
        node.endOfBatch(core);
        node.endOfBatch(core); // queued batches were proposed at the end of the first call
        return LongStream.rangeClosed(core.log.firstIndex(), core.log.lastIndex())
                .mapToObj(core.log::entry)
                .filter(entry -> !entry.internal())
                .map(entry -> CommandCodec.decode(entry.payload()))
                .toList();
    }

    private List<String> appended() {
        return entries().stream()
                .map(batch -> name(batch.node()) + batch.epoch() + ":" + batch.serial())
                .toList();
    }

    private List<String> rejected() {
        List<String> rejected = new ArrayList<>();
        for (int i = 0; i < node.sentMessages.size(); i++) {
            if (node.sentMessages.get(i) instanceof ForwardRejected r) {
                rejected.add(name(node.targets.get(i)) + r.epoch() + ":" + r.expectedSerial());
            }
        }
        return rejected;
    }

    @Test
    void batchesAreAppendedOnceInOrder() {
        forward(A, 1, 1);
        forward(B, 1, 1);
        forward(A, 1, 2);
        forward(A, 1, 1);
        forward(A, 1, 2);
        forward(B, 1, 2);
        assertThat(appended()).containsExactly("A1:1", "B1:1", "A1:2", "B1:2");
        assertThat(rejected()).isEmpty();
    }

    @Test
    void gapIsRejectedWithExpectedSerial() {
        forward(A, 1, 1);
        forward(A, 1, 3);
        forward(A, 1, 4);
        assertThat(rejected()).containsExactly("A1:2", "A1:2");
        forward(A, 1, 2);
        forward(A, 1, 3);
        assertThat(appended()).containsExactly("A1:1", "A1:2", "A1:3");
    }

    @Test
    void batchesAppliedInEarlierTermsAreDeduplicated() {
        forward(A, 1, 1);
        forward(A, 1, 2);
        node.endOfBatch(core);
        core.forwarded.termChanged();
        forward(A, 1, 2);
        forward(A, 1, 4);
        forward(A, 1, 3);
        assertThat(appended()).containsExactly("A1:1", "A1:2", "A1:3");
        assertThat(rejected()).containsExactly("A1:3");
    }

    @Test
    void batchesBeforeNoOpAreQueuedOnce() {
        core.consensus.restart(node.now);
        node.now += 10_000 * IsolatedCore.MILLI;
        node.tick(core);
        assertThat(core.consensus.role()).isEqualTo(RaftRole.LEADER);
        assertThat(core.ready()).isFalse();
        for (int i = 0; i < 10; i++) {
            forward(A, 1, 1);
            forward(A, 1, 2);
        }
        forward(B, 1, 1); // queued behind the waiting batches
        assertThat(core.forwarded.bytesNeeded()).isPositive();
        assertThat(appended()).containsExactly("A1:1", "A1:2", "B1:1");
    }

    /** Otherwise commands that store nothing would be blocked behind it, including the takes that free space. */
    @Test
    void sendsAreStrippedFromBatchOnFullDisk() {
        var message = new MessageBody(new byte[256 << 10], "", Map.of(), 0, null);
        var take = new Command.Take("q", 1);
        node.segmentBytes = 256 << 10;
        node.disk = new SimulatedDisk();
        core = leader();
        members(A, B);
        node.disk.capacity(node.disk.used());
        int size = forward(A, 1, 1, new Command.Send("q", message), take, new Command.Purge("q"));
        CommandBatch entry = entries().get(0);
        assertThat(entry.serial()).isEqualTo(1);
        assertThat(entry.commands()).hasSize(3).contains(take).noneMatch(c -> c instanceof Command.Send);
        assertThat(core.forwarded.bytesNeeded()).isEqualTo(size);
        forward(A, 1, 2);
        assertThat(appended()).hasSize(2);
    }

    @Test
    void malformedOrForeignBatchIsRejected() {
        byte[] batch = CommandCodec.encode(new CommandBatch(A, 1, 2, List.of(new Command.Purge("q"))));
        validate(A, new Forward(1, 2, batch));
        Map<String, Runnable> invalid = Map.of(
                "another's", () -> validate(B, new Forward(1, 2, batch)),
                "of another epoch", () -> validate(A, new Forward(2, 2, batch)),
                "of another number", () -> validate(A, new Forward(1, 3, batch)),
                "cut short", () -> validate(A, new Forward(1, 2, Arrays.copyOf(batch, batch.length - 1))),
                "noise", () -> validate(A, new Forward(1, 2, new byte[] {1, 2, 3})));
        invalid.forEach((description, check) ->
                assertThatThrownBy(check::run).as(description).isInstanceOf(IllegalArgumentException.class));
    }

    private void validate(UUID sender, Forward batch) {
        core.validate(new Envelope(IsolatedCore.CLUSTER, sender, name(sender), "", IsolatedCore.SELF, batch));
    }

    @Test
    void batchesWaitForDiskSpace() {
        node.disk.capacity(node.disk.used());
        forward(A, 1, 1);
        assertThat(appended()).isEmpty();
        node.disk.capacity(Long.MAX_VALUE / 4);
        assertThat(appended()).containsExactly("A1:1");
    }

    @Test
    void heapLimitsTheUncommittedAndTheQueuedBatches() {
        node.heapBytes = 8 << 20;
        node.disk = new SimulatedDisk();
        core = leader();
        members(A);
        long limit = core.env.heap().limits().forwardedBatches();

        for (int serial = 1; serial <= 6; serial++) {
            forward(A, 1, serial, new Command.Send("q", Bodies.zeros((int) (0.4 * limit))));
        }

        assertThat(appended()).as("three at once, and two from the queue").hasSize(5);
    }

    @Test
    void newEpochResetsSerialAndStaleEpochIsLeftToStateMachine() {
        forward(A, 1, 1);
        forward(A, 2, 1);
        forward(A, 1, 2); // possibly from a restored directory, whose member must learn that its epoch is stale
        core.forwarded.forget(A, 1);
        forward(A, 2, 1);
        forward(A, 2, 2);
        assertThat(appended()).containsExactly("A1:1", "A2:1", "A1:2", "A2:2");
    }

    @Test
    void followerDropsBatchesAndNewTermResetsTracking() {
        forward(A, 1, 1);
        core.forwarded.termChanged();
        forward(A, 1, 1); // possibly lost with that term, so the state machine decides
        assertThat(appended()).containsExactly("A1:1", "A1:1");
        core.consensus.restart(node.now);
        forward(A, 1, 2);
        assertThat(core.forwarded.bytesNeeded()).as("it does not wait").isZero();
        node.advance(core, 10_000);
        assertThat(appended()).hasSize(2);
    }

    @Test
    void batchesFromNonMembersAreNotAppended() {
        members(A);
        forward(B, 1, 1);
        assertThat(appended()).isEmpty();
        members(A, B);
        forward(B, 1, 1);
        assertThat(appended()).containsExactly("B1:1");
    }

    @Test
    void batchDroppedDuringLeadershipTransferCanBeResent() {
        Configuration now = core.consensus.configuration();
        List<Member> members =
                List.of(now.member(IsolatedCore.SELF), now.member(A), new Member("B", B, "B:3001", "", true));
        core.consensus.changeConfiguration(new Configuration(now.clusterId(), members), true, node.now);
        core.consensus.transferLeadership(B, node.now);
        forward(A, 1, 1);
        assertThat(appended()).isEmpty();
        for (int i = 0; i < 100; i++) { // the transfer times out; a single large step would count as a stall
            node.now += 100 * IsolatedCore.MILLI;
            core.consensus.flush(core.sampleClocks().nanos(), Long.MAX_VALUE);
        }
        forward(A, 1, 1);
        assertThat(appended()).containsExactly("A1:1");
    }
}
