package io.raftqueue.internal.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Seeded simulations of whole clusters, each checked against Raft's invariants and FIFO queue semantics.
 * {@code -Dsimulation.schedules=1000000} runs the long campaign, and {@code -Dsimulation.seed=} sets the first seed.
 */
@Tag("deterministic")
class SimulationTest {
    private static final int SCHEDULES = Integer.getInteger("simulation.schedules", 1000);
    private static final long FIRST_SEED = Long.getLong("simulation.seed", 1);

    @Test
    void invariantsHoldWithThreeVoters() {
        assertInvariantsHold(3, SCHEDULES);
    }

    @Test
    void invariantsHoldWithFiveVoters() {
        assertInvariantsHold(5, Math.max(1, SCHEDULES / 4));
    }

    private static void assertInvariantsHold(int voters, int schedules) {
        Campaign c = Campaign.run(
                FIRST_SEED,
                schedules,
                o -> !o.violations().isEmpty(),
                seed -> new Schedule(seed, voters, new RaftRules()));
        System.out.println(voters + " voters: " + c.summary());
        c.failures.forEach(o -> System.out.println(Campaign.replay(new Schedule(o.seed(), voters, new RaftRules()))));
        assertThat(c.failures).isEmpty();
        assertThat(c.tails).as("leader changes with an uncommitted tail").isGreaterThan(schedules / 5);
        assertThat(c.membershipChanges).as("membership changes").isGreaterThan(schedules / 10);
        assertThat(c.installs).as("snapshot installs").isGreaterThan(schedules / 10);
    }

    @Test
    void simulationIsDeterministic() {
        for (long seed = 1; seed <= 50; seed++) {
            assertThat(new Schedule(seed, 3, new RaftRules()).run())
                    .isEqualTo(new Schedule(seed, 3, new RaftRules()).run());
        }
    }
}
