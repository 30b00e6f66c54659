package io.raftqueue.internal.engine.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.LongFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Seeded simulations of whole clusters, each checked against Raft's invariants and FIFO queue semantics.
 * {@code -Dsimulation.schedules=1000000} runs the long campaign, and {@code -Dsimulation.seed=} sets the first seed.
 */
@Tag("deterministic")
class SimulationTest {
    private static final int SCHEDULES = Integer.getInteger("simulation.schedules", 240);
    private static final long FIRST_SEED = Long.getLong("simulation.seed", 1);

    private static int schedules(int voters) {
        return voters == 3 ? SCHEDULES : Math.max(1, SCHEDULES / 4);
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 5})
    void invariantsHold(int voters) {
        assertInvariantsHold("direct", voters, schedules(voters), seed -> SimulatedEngine.DIRECT);
    }

    /** The transports differ only in the format of votes. */
    @ParameterizedTest
    @ValueSource(ints = {3, 5})
    void invariantsHoldWithTheVotesOfAJGroupsStack(int voters) {
        assertInvariantsHold("JGroups", voters, Math.max(60, schedules(voters) / 4), seed -> SimulatedEngine.JGROUPS);
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 5})
    void invariantsHoldBesideOlderReleases(int voters) {
        var mixes = new MixedEngines(voters);
        assertInvariantsHold("mixed", voters, schedules(voters), mixes::of);
        mixes.assertEveryMixElectedBoth();
    }

    private static void assertInvariantsHold(
            String name, int voters, int schedules, LongFunction<EngineAssignment> engines) {
        LongFunction<Schedule> schedule = seed -> new Schedule(seed, voters, engines.apply(seed));
        Campaign c = Campaign.run(FIRST_SEED, schedules, o -> !o.violations().isEmpty(), schedule);
        System.out.println(name + ", " + voters + " voters: " + c.summary());
        c.failures.forEach(o -> System.out.println(Campaign.replay(schedule.apply(o.seed()))));
        assertThat(c.failures).isEmpty();
        assertThat(c.tails).as("leader changes with an uncommitted tail").isGreaterThan(schedules / 5);
        assertThat(c.membershipChanges).as("membership changes").isGreaterThan(schedules / 10);
        assertThat(c.installs).as("snapshot installs").isGreaterThan(schedules / 10);
    }

    @Test
    void simulationIsDeterministic() {
        var mixes = new MixedEngines(3);
        for (long seed = 1; seed <= 18; seed++) {
            assertThat(new Schedule(seed, 3, mixes.of(seed)).run())
                    .isEqualTo(new Schedule(seed, 3, mixes.of(seed)).run());
        }
    }
}
