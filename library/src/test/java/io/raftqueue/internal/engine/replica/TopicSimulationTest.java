package io.raftqueue.internal.engine.replica;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs seeded whole-node schedules like {@link LeaseSimulationTest}, with {@link TopicWorkers}.
 * {@code -Dsimulation.topic.schedules=} sets the number of schedules and {@code -Dsimulation.seed=} the first seed.
 */
@Tag("deterministic")
class TopicSimulationTest {
    private static final int SCHEDULES = Integer.getInteger("simulation.topic.schedules", 8);

    @Test
    void noPublishIsPartialRepeatedOrReorderedUnderFaults() {
        NodeCampaign.assertWorkersReach(TopicWorkers.Event.class, SCHEDULES, 8, TopicWorkers::new);
    }
}
