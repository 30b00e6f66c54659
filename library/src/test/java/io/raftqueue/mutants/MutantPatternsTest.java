package io.raftqueue.mutants;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.engine.consensus.Mutant;
import io.raftqueue.mutants.MutatedLibrary.Change;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The mutants run only in long campaigns. This test reports at once that a change of the source has outdated one. */
@Tag("deterministic")
class MutantPatternsTest {
    static Stream<Arguments> mutants() {
        return Stream.of(
                        Stream.of(Mutant.values()).map(m -> Arguments.of(m, m.changes)),
                        Stream.of(SourceMutantsTest.Mutant.values()).map(m -> Arguments.of(m, m.changes)),
                        Stream.of(HardeningMutantsTest.Mutant.values()).map(m -> Arguments.of(m, List.of(m.change))),
                        Stream.of(SimulationMutantsTest.Mutant.values()).map(m -> Arguments.of(m, List.of(m.change))))
                .flatMap(group -> group);
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("mutants")
    void patternOccursOnceInItsSource(Enum<?> mutant, List<Change> changes) throws IOException {
        assertThat(MutatedLibrary.mutatedSources(changes)).as(mutant.name()).isNotEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"no such text", "return"})
    void missingOrAmbiguousPatternFails(String pattern) {
        assertThatThrownBy(() ->
                        MutatedLibrary.mutatedSources(List.of(new Change("engine/consensus/Election", pattern, ""))))
                .hasMessageContaining("occurs exactly once");
    }
}
