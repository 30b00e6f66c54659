package io.raftqueue.internal.engine.replica;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs seeded whole-node schedules like {@link LeaseSimulationTest}, with {@link OutcomeWorkers} or {@link LongJobWorkers}.
 * {@code -Dsimulation.outcome.schedules=} sets the number of schedules and {@code -Dsimulation.seed=} the first seed.
 */
@Tag("deterministic")
class OutcomeSimulationTest {
    private static final int SCHEDULES = Integer.getInteger("simulation.outcome.schedules", 8);

    @Test
    void noOutcomeIsWrongAndEveryWaiterEndsUnderFaults() {
        NodeCampaign.assertWorkersReach(OutcomeWorkers.Event.class, SCHEDULES, 4, OutcomeWorkers::new);
    }

    @Test
    void progressIsFencedAndCancellingIsFinalUnderFaults() {
        NodeCampaign.assertWorkersReach(LongJobWorkers.Event.class, SCHEDULES, 4, LongJobWorkers::new);
    }
}
