package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.queue.TestCommands.ackOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.net.PeerMessage.Admin;
import io.raftqueue.internal.model.command.AckWithResults;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.LimitOutcomes;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MessageCodec;
import io.raftqueue.internal.model.command.OutcomeKind;
import io.raftqueue.internal.model.command.OutcomeLookup;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StoredOutcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The entries in which members record how much heap they can spare for outcomes, and what ends a wait for one. */
@Tag("deterministic")
class OutcomeScenariosTest {
    private static final MessageBody JOB = new MessageBody(new byte[1], "", Map.of(), 0, null);

    private final NodeScenario scenario = new NodeScenario(3);
    private final SimulatedMember leader = scenario.leader();

    /** The proposer of each such entry. */
    private final List<UUID> recorded = new ArrayList<>();

    OutcomeScenariosTest() {
        scenario.nodes.committed.listeners.add((index, time, batch, results) -> batch.commands().stream()
                .filter(LimitOutcomes.class::isInstance)
                .forEach(command -> recorded.add(batch.node())));
    }

    private void keepOutcomes(long millis) {
        apply(new Command.Configure("q", Map.of(Setting.KEEP_OUTCOMES, millis)));
        scenario.advance(2);
    }

    private Map<UUID, Long> limits() {
        return leader.core.state().outcomeBudget().limits();
    }

    /** Only the setting has level 9 before them, so they never raise the level, or wait for an upgrade. */
    @Test
    void noneIsWrittenUntilAQueueKeepsOutcomesAndThenOneForEachMember() {
        scenario.awaitResult(scenario.send(leader, 10, 5));
        keepOutcomes(0);
        assertThat(recorded).isEmpty();

        keepOutcomes(60_000);
        scenario.nodes.restart(scenario.followers().get(0));
        scenario.advance(3);
        assertThat(recorded)
                .containsExactlyInAnyOrderElementsOf(scenario.nodes.members.stream()
                        .map(SimulatedMember::incarnation)
                        .toList());
    }

    @Test
    void limitOfAMemberHoldsWhileItIsDownAndLeavesWithIt() {
        keepOutcomes(60_000);
        SimulatedMember small = scenario.followers().get(0);
        scenario.apply(small, new LimitOutcomes("q", 1), 5);
        scenario.nodes.crash(small, false);
        scenario.advance(2);
        assertThat(keptAfterATake()).isZero();

        scenario.within(10, scenario.requestChange(leader, Admin.Kind.REMOVE, small, 10)::isDone);
        assertThat(keptAfterATake()).isEqualTo(1);
        assertThat(limits()).hasSize(2).doesNotContainKey(small.incarnation());
    }

    @Test
    void snapshotEndsTheWaitsOfALaggingMember() {
        keepOutcomes(600_000);
        apply(new Command.SendAll("q", List.of(JOB, JOB)));
        var leased = (Result.Leased) apply(new DeliveryCommand.Lease("q", 1, 0, 600_000, 7));
        scenario.advance(1);
        SimulatedMember lagging = scenario.followers().get(0);
        CompletableFuture<List<StoredOutcome>> done = await(lagging, 1);
        CompletableFuture<List<StoredOutcome>> takenLater = await(lagging, 2);

        scenario.network = (to, message) -> to != lagging;
        MessageBody result = JOB.withHeaders(Map.of("kind", "result"));
        apply(new AckWithResults(ackOf("q", leased), List.of(0), List.of(result)));
        for (int i = 0; i < 30; i++) {
            scenario.awaitResult(scenario.send(leader, 1_000, 5));
            apply(new Command.Take(NodeScenario.QUEUE, 1));
        }
        scenario.within(10, leader.core.snapshots.take()::isDone);
        scenario.advance(10);
        scenario.network = (to, message) -> true;
        scenario.within(20, done::isDone);

        assertThat(lagging.installedAt).isPositive();
        StoredOutcome outcome = done.join().get(0);
        assertThat(MessageCodec.decode(lagging.core.log.body(outcome.bodyQueue(), outcome.body())))
                .isEqualTo(result);
        assertThat(takenLater).isNotDone();
        apply(new Command.Take("q", 1));
        scenario.within(5, takenLater::isDone);
        assertThat(takenLater.join().get(0).kind()).isEqualTo(OutcomeKind.TAKEN);
    }

    @Test
    void deletingAQueueEndsItsWaits() {
        keepOutcomes(600_000);
        apply(new Command.Send("q", JOB));
        CompletableFuture<List<StoredOutcome>> waiting = await(leader, 1);
        assertThat(waiting).isNotDone();

        apply(new Command.DeleteQueue("q"));

        assertThat(waiting)
                .isCompletedWithValueMatching(
                        outcomes -> !outcomes.get(0).kind().isPending());
    }

    private static CompletableFuture<List<StoredOutcome>> await(SimulatedMember at, long id) {
        var ended = new CompletableFuture<List<StoredOutcome>>();
        at.core.stateWatcher.outcomes.add(List.of(new OutcomeLookup("q", id)), ended, at.core.state());
        return ended;
    }

    private Result apply(Command command) {
        return scenario.apply(leader, command, 5);
    }

    private long keptAfterATake() {
        apply(new Command.Send("q", JOB));
        apply(new Command.Take("q", 1));
        return leader.core.state().stats("q").outcomes().kept();
    }
}
