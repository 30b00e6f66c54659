package io.raftqueue.internal.engine.replica.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Histogram;
import org.assertj.core.data.Percentage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("deterministic")
class LatencyHistogramTest {
    private static final long SECOND = 1_000_000_000;

    private final LatencyHistogram histogram = new LatencyHistogram();
    private long now = Long.MAX_VALUE - SECOND; // nanoTime has an arbitrary origin

    @Test
    void percentilesAreAccurateWithinAnEighth() {
        assertThat(histogram.quantileMillis(0.99, now)).as("not known").isNaN();
        for (int i = 1; i <= 1_000; i++) {
            histogram.record(i * 1_000_000L, now);
        }
        assertThat(histogram.quantileMillis(0.5, now)).isCloseTo(500, Percentage.withPercentage(13));
        assertThat(histogram.quantileMillis(0.99, now)).isCloseTo(990, Percentage.withPercentage(13));
        assertThat(histogram.quantileMillis(1, now)).isBetween(1_000.0, 1_130.0);
    }

    @Test
    void extremeValuesAreAccepted() {
        for (long nanos : new long[] {Long.MIN_VALUE, -1, 0, 1, 7, 8, Long.MAX_VALUE}) {
            histogram.record(nanos, now);
        }
        assertThat(histogram.quantileMillis(0.5, now)).isLessThan(1);
        assertThat(histogram.quantileMillis(1, now)).isGreaterThan(1_000);
    }

    @Test
    void cumulativeCountsNeverDecay() {
        for (int i = 0; i < 20_000; i++) {
            histogram.record(i % 2 == 0 ? 1_000_000 : 60_000_000_000L, now); // exactly one millisecond, or a minute
        }
        Histogram all = histogram.sinceStart();
        assertThat(all.atMost())
                .containsEntry(0.000_5, 0L)
                .containsEntry(0.001, 10_000L)
                .containsEntry(10.0, 10_000L);
        assertThat(all.count()).isEqualTo(20_000);
        assertThat(all.seconds()).isCloseTo(600_010, Percentage.withPercentage(0.001));
    }

    @Test
    void samplesOlderThanTwoMinutesExpire() {
        histogram.record(SECOND, now);
        now += 50 * SECOND;
        assertThat(histogram.quantileMillis(1, now)).isGreaterThan(900);
        now += 20 * SECOND;
        histogram.record(SECOND / 1_000, now);
        assertThat(histogram.quantileMillis(1, now)).isGreaterThan(900);
        now += 51 * SECOND;
        assertThat(histogram.quantileMillis(1, now)).isBetween(1.0, 2.0);
        now += 3_600 * SECOND;
        assertThat(histogram.quantileMillis(1, now)).isNaN();
    }
}
