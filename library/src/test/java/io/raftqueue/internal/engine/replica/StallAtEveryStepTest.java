package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.queue.TestCommands.timedSend;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.Result;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Stalls the whole cluster at each point that one member's Raft thread passes while committing a send, one point per
 * run. Wherever the stall starts, it counts exactly once toward delays and TTLs, and not at all toward leases.
 */
@Tag("deterministic")
class StallAtEveryStepTest {
    private static final int STALL_SECONDS = 60;

    @ParameterizedTest(name = "{0} voters, on the leader: {1}")
    @CsvSource({"1, true", "3, false"})
    void durationsHoldForStallAtAnyPoint(int voters, boolean onLeader) {
        Set<BatchStep> covered = EnumSet.noneOf(BatchStep.class);
        try (var silent = new SuppressedLogging()) {
            for (int point = 0; ; point++) {
                Run run = new Run(voters, onLeader, point);
                if (run.stalledAt == null) {
                    break;
                }
                covered.add(run.stalledAt);
                run.check("stall at point " + point + ", " + run.stalledAt);
            }
        }
        Set<BatchStep> expected = EnumSet.allOf(BatchStep.class);
        if (voters == 1) {
            expected.remove(BatchStep.SEND);
        }
        assertThat(covered).containsAll(expected);
    }

    @Test
    @Tag("slow")
    void durationsHoldForStallOfALeaderWithFollowers() {
        durationsHoldForStallAtAnyPoint(3, true);
    }

    private static final class Run {
        private final NodeScenario scenario;
        private int pointsLeft;
        private BatchStep stalledAt;
        private CompletableFuture<Result> sentAfterStall;

        Run(int voters, boolean onLeader, int point) {
            scenario = new NodeScenario(voters);
            call(timedSend("due", 40_000, -1));
            call(timedSend("notDue", 100_000, -1));
            call(timedSend("expired", -1, 40_000));
            call(timedSend("leased", -1, -1));
            assertThat(lease()).isEqualTo(1);
            scenario.advance(2);

            SimulatedMember member =
                    onLeader ? scenario.leader() : scenario.followers().get(0);
            pointsLeft = point;
            member.atStep = step -> {
                if (pointsLeft-- == 0) {
                    stall(member, step);
                }
            };
            CompletableFuture<Result> inFlight = scenario.submit(member, timedSend("inFlight", -1, -1), 600);
            member.raftTasks.add(() -> {});
            scenario.awaitResult(inFlight);
            member.atStep = step -> {};
        }

        private void stall(SimulatedMember member, BatchStep step) {
            stalledAt = step;
            scenario.nodes.now += STALL_SECONDS * 1_000 * SimulatedNodes.MILLI;
            sentAfterStall = new CompletableFuture<>();
            member.submitInNextBatch(timedSend("fresh", -1, 30_000), sentAfterStall, 30_000 * SimulatedNodes.MILLI);
        }

        void check(String where) {
            assertThat(scenario.awaitResult(sentAfterStall)).as(where).isInstanceOf(Result.SentEach.class);
            scenario.advance(2);
            assertThat(take("inFlight")).as("%s: the send in flight", where).isEqualTo(1);
            assertThat(take("due")).as("%s: a delay of 40 s", where).isEqualTo(1);
            assertThat(take("notDue")).as("%s: a delay of 100 s", where).isZero();
            assertThat(take("expired")).as("%s: a time to live of 40 s", where).isZero();
            assertThat(take("fresh"))
                    .as("%s: a time to live of 30 s that began after it", where)
                    .isEqualTo(1);
            assertThat(lease()).as("%s: a lease of 30 s", where).isZero();
        }

        private int take(String queue) {
            return ((Result.Taken) call(new Command.Take(queue, 10))).count();
        }

        private int lease() {
            return ((Result.Leased) call(new DeliveryCommand.Lease("leased", 1, 0, 30_000, 7))).count();
        }

        private Result call(Command command) {
            scenario.awaitLeader();
            return scenario.apply(command);
        }
    }
}
