package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs seeded operator simulations: see {@link OperatorSchedule}. {@code -Dsimulation.operator.schedules=} sets the
 * number of schedules and {@code -Dsimulation.seed=} the first seed.
 */
@Tag("campaign")
class OperatorSimulationTest {
    private static final int SCHEDULES = Integer.getInteger("simulation.operator.schedules", 20);
    private static final long FIRST_SEED = Long.getLong("simulation.seed", 1);

    @ParameterizedTest
    @EnumSource
    void eachStepRepeated(OperatorStep step) {
        assertNoViolations(List.of(step), Math.max(1, SCHEDULES / 20));
    }

    @Test
    void allStepsInAnyOrder() {
        assertNoViolations(List.of(OperatorStep.values()), SCHEDULES);
    }

    /** The backups have the addresses from before the swap, and the member without a backup has none. */
    @Test
    void majorityIsRestoredAfterAddressSwap() {
        assertNoViolations(List.of(OperatorStep.EXCHANGE_ADDRESSES, OperatorStep.RESTORE_MAJORITY), SCHEDULES);
    }

    private static void assertNoViolations(List<OperatorStep> steps, int schedules) {
        try (var silent = new SuppressedLogging()) {
            for (long seed = FIRST_SEED; seed < FIRST_SEED + schedules; seed++) {
                OperatorSchedule schedule = new OperatorSchedule(seed);
                assertThat(schedule.run(steps))
                        .as("seed %d: %s", seed, schedule.done)
                        .isEmpty();
            }
        }
    }
}
