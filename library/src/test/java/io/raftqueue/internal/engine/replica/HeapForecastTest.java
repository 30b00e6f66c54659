package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("deterministic")
class HeapForecastTest {
    @Test
    void aLargeSampleIsExtrapolated() {
        assertThat(HeapForecast.furtherGrowth(20 << 20, 1_000, 9_000)).isEqualTo(180 << 20);
    }

    @Test
    void aCacheThatFillsDuringTheFirstEntriesDoesNotCallForGigabytes() {
        assertThat(HeapForecast.furtherGrowth(4 << 20, 10, 30_000)).isLessThan(128 << 20);
    }
}
