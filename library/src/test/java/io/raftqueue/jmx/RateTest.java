package io.raftqueue.jmx;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("deterministic")
class RateTest {
    private static final long SECOND = 1_000_000_000;

    private final Rate rate = new Rate();

    @Test
    void steadyTrafficHasItsRate() {
        for (long second = 0; second <= 30; second++) {
            rate.sample(second * SECOND, 100 * second);
        }
        assertThat(rate.perSecond(30 * SECOND + SECOND / 2, 3_050)).isEqualTo(100);
    }

    @Test
    void burstAfterAnIdleHourCountsForTenSeconds() {
        rate.sample(0, 5);
        rate.sample(3_600 * SECOND, 115);

        assertThat(rate.perSecond(3_600 * SECOND, 115)).isEqualTo(10);
        assertThat(rate.perSecond(3_609 * SECOND, 115)).isEqualTo(10);
        assertThat(rate.perSecond(3_610 * SECOND, 115)).isZero();
    }

    @Test
    void recreatedQueueStartsAgain() {
        rate.sample(0, 500);
        rate.sample(SECOND, 1);

        assertThat(rate.perSecond(3 * SECOND, 21)).isEqualTo(10);
    }
}
