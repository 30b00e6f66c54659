package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.replica.RedriveWorkers.Shape;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs seeded whole-node schedules like {@link LeaseSimulationTest}, with {@link RedriveWorkers}.
 * {@code -Dsimulation.job.schedules=} sets the number of schedules, of which each shape runs a share, and
 * {@code -Dsimulation.seed=} the first seed.
 */
@Tag("deterministic")
class RedriveSimulationTest {
    private static final int SCHEDULES = Integer.getInteger("simulation.job.schedules", 25);
    private static final long FIRST_SEED = Long.getLong("simulation.seed", 1);

    @ParameterizedTest
    @CsvSource({"MIXED, 2", "LARGE, 6", "MANY, 6", "TENANTS, 6"})
    @Tag("gate")
    void redrivesRunsAndCleaningHoldUnderFaults(Shape shape, int share) {
        var completed = new AtomicInteger();
        var rewrites = new AtomicInteger();
        LongFunction<NodeSchedule> schedules = seed -> {
            NodeSchedule schedule = new NodeSchedule(seed, 3);
            schedule.settlesOneIn = 4;
            var workers = new RedriveWorkers(schedule.nodes, shape, seed % 4 != 0, completed, rewrites);
            if (seed % 2 == 0) {
                workers.patience = 15; // leaves time for redrives among the faults, whereas the others reach the limits
            }
            schedule.nodes.workers = workers;
            return schedule;
        };

        NodeCampaign campaign = NodeCampaign.run(FIRST_SEED, Math.max(1, SCHEDULES / share), schedules);

        System.out.printf(
                "with redrives, %s: %s; %s completed under faults, %s rewrites%n",
                shape, campaign.summary(), completed, rewrites);
        assertThat(campaign.failure).isNull();
        assertThat(completed).hasPositiveValue();
        assertThat(rewrites).hasPositiveValue();
    }
}
