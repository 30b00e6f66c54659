package io.raftqueue.server.client.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("deterministic")
class OutputTest {
    @Test
    void columnsAreAsWideAsTheirWidestCell() {
        assertThat(Output.table(List.of(List.of("ID", "ROLE"), List.of("node01", "Leader"), List.of("n2", "x"))))
                .containsExactly("ID      ROLE", "node01  Leader", "n2      x");
    }

    @Test
    void ageUsesSingleUnit() {
        assertThat(List.of(0L, 59_999L, 119_999L, 120_000L, 7_300_000L, 200_000_000L))
                .extracting(Output::approximate)
                .containsExactly("0s", "59s", "119s", "2m", "2h", "2d");
    }
}
