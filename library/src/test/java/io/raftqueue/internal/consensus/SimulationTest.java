package io.raftqueue.internal.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Seeded simulations of whole clusters, each checked against Raft's invariants and FIFO queue semantics.
 * {@code -Dsimulation.schedules=1000000} runs the long campaign, and {@code -Dsimulation.seed=} sets the first seed.
 */
@Tag("deterministic")
class SimulationTest {
    private static final int SCHEDULES = Integer.getInteger("simulation.schedules", 1000);
    private static final long FIRST_SEED = Long.getLong("simulation.seed", 1);

    @ParameterizedTest
    @EnumSource
    void invariantsHoldWithThreeVoters(SimulatedEngine engine) {
        assertInvariantsHold(engine, 3, SCHEDULES);
    }

    @ParameterizedTest
    @EnumSource
    void invariantsHoldWithFiveVoters(SimulatedEngine engine) {
        assertInvariantsHold(engine, 5, Math.max(1, SCHEDULES / 4));
    }

    private static void assertInvariantsHold(SimulatedEngine engine, int voters, int schedules) {
        Campaign c = Campaign.run(
                FIRST_SEED,
                schedules,
                o -> !o.violations().isEmpty(),
                seed -> new Schedule(seed, voters, engine.rules()));
        System.out.println(engine + ", " + voters + " voters: " + c.summary());
        c.failures.forEach(o -> System.out.println(Campaign.replay(new Schedule(o.seed(), voters, engine.rules()))));
        assertThat(c.failures).isEmpty();
        assertThat(c.tails).as("leader changes with an uncommitted tail").isGreaterThan(schedules / 5);
        assertThat(c.membershipChanges).as("membership changes").isGreaterThan(schedules / 10);
        assertThat(c.installs).as("snapshot installs").isGreaterThan(schedules / 10);
    }

    @ParameterizedTest
    @EnumSource
    void simulationIsDeterministic(SimulatedEngine engine) {
        for (long seed = 1; seed <= 50; seed++) {
            assertThat(new Schedule(seed, 3, engine.rules()).run())
                    .isEqualTo(new Schedule(seed, 3, engine.rules()).run());
        }
    }
}
