package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs seeded whole-node schedules like {@link LeaseSimulationTest}, with {@link OutcomeWorkers} or {@link LongJobWorkers}.
 * {@code -Dsimulation.outcome.schedules=} sets the number of schedules and {@code -Dsimulation.seed=} the first seed.
 */
@Tag("deterministic")
class OutcomeSimulationTest {
    private static final int SCHEDULES = Integer.getInteger("simulation.outcome.schedules", 8);
    private static final long FIRST_SEED = Long.getLong("simulation.seed", 1);

    @Test
    void noOutcomeIsWrongAndEveryWaiterEndsUnderFaults() {
        Set<OutcomeWorkers.Event> seen = ConcurrentHashMap.newKeySet();
        NodeCampaign campaign = NodeCampaign.run(FIRST_SEED, SCHEDULES, seed -> {
            var schedule = new NodeSchedule(seed, 3);
            schedule.settlesOneIn = 4;
            schedule.nodes.workers = new OutcomeWorkers(schedule.nodes, seen);
            return schedule;
        });
        System.out.println("with outcomes: " + campaign.summary());
        assertThat(campaign.failure).isNull();
        assertThat(seen).containsExactlyInAnyOrder(OutcomeWorkers.Event.values());
    }

    @Test
    void progressIsFencedAndCancellingIsFinalUnderFaults() {
        Set<LongJobWorkers.Event> seen = ConcurrentHashMap.newKeySet();
        NodeCampaign campaign = NodeCampaign.run(FIRST_SEED, SCHEDULES, seed -> {
            var schedule = new NodeSchedule(seed, 3);
            schedule.settlesOneIn = 4;
            schedule.nodes.workers = new LongJobWorkers(schedule.nodes, seen);
            return schedule;
        });

        assertThat(campaign.failure).isNull();
        assertThat(seen).containsExactlyInAnyOrder(LongJobWorkers.Event.values());
    }
}
