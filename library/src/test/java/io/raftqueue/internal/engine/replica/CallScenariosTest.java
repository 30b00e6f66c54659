package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.replica.NodeScenario.QUEUE;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.ClosedException;
import io.raftqueue.internal.engine.replica.call.ClientSession.Submission;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How calls pass through a whole member. */
@Tag("deterministic")
class CallScenariosTest {
    private final NodeScenario scenario = new NodeScenario(1);
    private final SimulatedMember node = scenario.leader();
    private final ReplicaFacade replica = new ReplicaFacade(node.core);

    @Test
    void readThatBeginsBeforeTheClusterExistsCompletes() {
        var forming = new NodeScenario(new SimulatedNodes(1));
        forming.nodes.bootstrap(3);
        List<CompletableFuture<Void>> reads = new ArrayList<>();
        for (SimulatedMember member : forming.nodes.members) {
            reads.add(member.read(60_000_000_000L));
            member.flush();
        }

        forming.awaitLeader();
        forming.advance(1);

        assertThat(reads).allSatisfy(read -> assertThat(read).isCompleted());
    }

    /** The lease that follows a send also serves the later sends of its batch, unless it has no memory reserved for them. */
    @ParameterizedTest
    @CsvSource({"1, 2", "100000, 1"})
    void onlyASmallSendOvertakesAnEarlyLease(int bytes, int leased) {
        replica.publishStatus(node.now(), true);
        Submission lease = call(new DeliveryCommand.Lease(QUEUE, 10, 0, 0, 7));
        lease.trailsSends = true;

        replica.submit(send(1));
        replica.submit(lease);
        replica.submit(send(bytes));

        assertThat(((Result.Leased) scenario.awaitResult(lease.caller)).count()).isEqualTo(leased);
    }

    @Test
    void closingFailsAnEarlyLeaseAReadAndASnapshot() {
        Submission lease = call(new DeliveryCommand.Lease(QUEUE, 10, 0, 0, 7));
        lease.trailsSends = true;
        replica.submit(lease);
        var open = List.of(lease.caller, node.read(10_000_000_000L), node.core.snapshots.take());

        replica.failCalls(() -> new ClosedException("not applied"), "the node was closed");

        assertThat(open).allSatisfy(call -> assertThat(call).isCompletedExceptionally());
    }

    private Submission send(int bytes) {
        return call(new Command.Send(QUEUE, new MessageBody(new byte[bytes], "", Map.of(), 0, null)));
    }

    private Submission call(Command command) {
        return new Submission(command, new CompletableFuture<>(), late -> {}, node.now() + 10_000_000_000L, node.now());
    }
}
