package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs seeded whole-node schedules like {@link NodeSimulationTest}, with workers that lease messages and may die
 * holding them. {@code -Dsimulation.lease.schedules=} sets the number of schedules and {@code -Dsimulation.seed=} the
 * first seed.
 */
@Tag("deterministic")
class LeaseSimulationTest {
    private static final int SCHEDULES = Integer.getInteger("simulation.lease.schedules", 60);
    private static final long FIRST_SEED = Long.getLong("simulation.seed", 1);

    private final NodeWorkers.Tally tally = new NodeWorkers.Tally();

    private NodeSchedule schedule(long seed) {
        NodeSchedule schedule = new NodeSchedule(seed, 3);
        schedule.nodes.workers = new NodeWorkers(schedule.nodes, tally);
        return schedule;
    }

    @Test
    @Tag("gate")
    void leasesAreExclusiveAndNothingIsDuplicatedOrLost() {
        NodeCampaign c = NodeCampaign.run(FIRST_SEED, SCHEDULES, this::schedule);
        c.assertNoViolation("with workers, " + tally, this::schedule);
        assertThat(tally.expired).isPositive();
        assertThat(tally.rewritten).isPositive();
    }
}
