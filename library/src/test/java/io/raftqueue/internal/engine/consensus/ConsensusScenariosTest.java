package io.raftqueue.internal.engine.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the directed scenarios: each defect listed in UPSTREAM-DEFECTS.md, with the votes of both transports, and on the reference. */
@Tag("deterministic")
class ConsensusScenariosTest {
    static Stream<Arguments> stories() {
        return Stream.of(SimulatedEngine.values())
                .flatMap(engine -> RaftScenario.all().stream().map(scenario -> Arguments.of(engine, scenario)));
    }

    @ParameterizedTest
    @MethodSource("stories")
    void holds(SimulatedEngine engine, RaftScenario scenario) {
        assertThat(scenario.run(engine)).isNull();
    }
}
