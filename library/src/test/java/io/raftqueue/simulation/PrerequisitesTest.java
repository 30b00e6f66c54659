package io.raftqueue.simulation;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("deterministic")
class PrerequisitesTest {
    @Test
    void aMissingToolFailsOnlyInCi() {
        assertThatThrownBy(() -> Prerequisites.failInCi(Map.of("CI", "true"), "strace"))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("strace");
        assertThatCode(() -> Prerequisites.failInCi(Map.of(), "strace")).doesNotThrowAnyException();
    }
}
