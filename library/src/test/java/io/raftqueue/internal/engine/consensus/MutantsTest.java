package io.raftqueue.internal.engine.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.mutants.MutatedLibrary;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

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
    void isCaught(Mutant mutant) throws IOException, ReflectiveOperationException {
        try (MutatedLibrary library = MutatedLibrary.with(mutant.changes)) {
            String engine = mutant.engine().name();
            Object failure = library.call(MutantsTest.class, "findFailingScenario", engine);
            System.out.printf("%s (%s), scenario: %s%n", mutant, mutant.row, failure);
            if (failure == null || System.getProperty("mutants.schedules") != null) {
                Object schedule = library.call(MutantsTest.class, "findUnsafeSchedule", engine);
                System.out.printf("%s (%s), campaign: %s%n", mutant, mutant.row, schedule);
                failure = failure == null ? schedule : failure;
            }
            assertThat(failure).as("a failed scenario or schedule").isNotNull();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"DIRECT", "RELEASED"})
    void nothingIsCaughtWithoutMutation(String engine) throws IOException, ReflectiveOperationException {
        try (MutatedLibrary library = MutatedLibrary.with(List.of())) {
            assertThat(library.call(MutantsTest.class, "findFailingScenario", engine))
                    .isNull();
            assertThat(library.call(MutantsTest.class, "findUnsafeSchedule", engine))
                    .isNull();
        }
    }

    static @Nullable String findFailingScenario(String engine) {
        for (RaftScenario scenario : RaftScenario.all()) {
            String failure = scenario.run(SimulatedEngine.valueOf(engine));
            if (failure != null) {
                return scenario + " | " + failure;
            }
        }
        return null;
    }

    static @Nullable String findUnsafeSchedule(String engine) {
        Campaign c = Campaign.run(
                1, SCHEDULES, MutantsTest::isUnsafe, seed -> new Schedule(seed, 3, SimulatedEngine.valueOf(engine)));
        return c.failures.isEmpty()
                ? null
                : "seed " + c.failures.get(0).seed() + " | "
                        + c.failures.get(0).violations().get(0);
    }

    /** Whether safety was violated. A stalled cluster, a crash or a timeout does not count. */
    private static boolean isUnsafe(Schedule.Outcome o) {
        return o.violations().stream().anyMatch(v -> !v.startsWith("stuck") && !v.startsWith("a server stopped"));
    }
}
