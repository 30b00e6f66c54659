package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs seeded whole-node schedules like {@link LeaseSimulationTest}, with {@link TopicWorkers}.
 * {@code -Dsimulation.topic.schedules=} sets the number of schedules and {@code -Dsimulation.seed=} the first seed.
 */
@Tag("deterministic")
class TopicSimulationTest {
    private static final int SCHEDULES = Integer.getInteger("simulation.topic.schedules", 8);
    private static final long FIRST_SEED = Long.getLong("simulation.seed", 1);

    @Test
    void noPublishIsPartialRepeatedOrReorderedUnderFaults() {
        Set<TopicWorkers.Event> seen = ConcurrentHashMap.newKeySet();
        NodeCampaign campaign = NodeCampaign.run(FIRST_SEED, SCHEDULES, seed -> {
            var schedule = new NodeSchedule(seed, 3);
            schedule.settlesOneIn = 8;
            schedule.nodes.workers = new TopicWorkers(schedule.nodes, seen);
            return schedule;
        });
        System.out.println("with topics: " + campaign.summary());
        assertThat(campaign.failure).isNull();
        assertThat(seen).containsExactlyInAnyOrder(TopicWorkers.Event.values());
    }
}
