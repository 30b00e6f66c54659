package io.raftqueue.internal.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Every mutant must be caught; otherwise passing scenarios and simulations prove little. With
 * {@code -Dmutants.schedules=200000} the simulation searches longer for a violation by each mutant, in addition to the
 * scenarios.
 */
@Tag("campaign")
class MutantsTest {
    private static final int SCHEDULES = Integer.getInteger("mutants.schedules", 300);

    @ParameterizedTest
    @EnumSource(Mutant.class)
    void isCaught(Mutant mutant) {
        String schedule = mutant.caughtBySchedule(1, SCHEDULES);
        String scenario = mutant.caughtByScenario();
        System.out.printf("%s (%s)%n  campaign: %s%n  scenario: %s%n", mutant, mutant.row, schedule, scenario);
        assertThat(scenario != null || schedule != null).isTrue();
    }
}
