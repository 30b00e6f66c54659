package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Setting;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs seeded whole-node schedules like {@link LeaseSimulationTest}, with {@link JobWorkers}.
 * {@code -Dsimulation.job.schedules=} sets the number of schedules and {@code -Dsimulation.seed=} the first seed.
 */
@Tag("deterministic")
class JobSimulationTest {
    private static final int SCHEDULES = Integer.getInteger("simulation.job.schedules", 8);
    private static final long FIRST_SEED = Long.getLong("simulation.seed", 1);

    private CommittedJobs current = new CommittedJobs(violation -> {});
    private long moved;
    private long replaced;
    private long repeated;
    private long overtaken;

    private NodeSchedule schedule(long seed) {
        moved += current.moved();
        replaced += current.replaced;
        repeated += current.repeated;
        overtaken += current.overtaken;
        NodeSchedule schedule = new NodeSchedule(seed, 3);
        JobWorkers workers = new JobWorkers(schedule.nodes);
        schedule.nodes.workers = workers;
        current = workers.model;
        return schedule;
    }

    @Test
    void prioritiesNamesLimitsAndMovesHoldUnderFaults() {
        NodeCampaign campaign = NodeCampaign.run(FIRST_SEED, SCHEDULES, this::schedule);
        String counts = "%d moved, %d replaced, %d repeated, %d overtook others"
                .formatted(moved, replaced, repeated, overtaken);
        campaign.assertNoViolation("with jobs, " + counts, this::schedule);
        assertThat(List.of(moved, replaced, repeated, overtaken)).allMatch(count -> count > 0);
    }

    /** The consumer is on a follower, and asks only when it is woken. */
    @ParameterizedTest
    @ValueSource(longs = {3, 40, 500})
    void aLimitedQueueReachesItsRate(long perSecond) {
        int seconds = 4;
        NodeScenario scenario = new NodeScenario(3);
        SimulatedMember follower = scenario.followers().get(0);
        var body = new MessageBody(new byte[1], "text/plain", Map.of(), 0, null);
        scenario.apply(follower, new Command.Configure("q", Map.of(Setting.RATE_MESSAGES, perSecond)), 30);
        List<CompletableFuture<Result>> takes = new ArrayList<>();
        follower.arrivals = queue -> {
            takes.add(new CompletableFuture<>());
            follower.submitInNextBatch(new Command.Take(queue, 1_000), takes.get(takes.size() - 1), 30_000_000_000L);
        };
        scenario.apply(
                follower, new Command.SendAll("q", Collections.nCopies((int) (2L * seconds * perSecond), body)), 30);

        scenario.advance(seconds);

        assertThat(takes).noneMatch(CompletableFuture::isCompletedExceptionally);
        assertThat((double) follower.core.state().stats("q").taken())
                .isBetween(0.9 * perSecond * seconds, 1 + perSecond * (seconds + 0.2));
    }
}
