package io.raftqueue.internal.replica.call;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class GatheringTest {
    private static final long MILLI = 1_000_000;

    private final Gathering gathering = new Gathering();

    @Test
    void theFirstBatchAndThoseOfFewCallersNeverWait() {
        assertThat(gathering.nanos(1, 0, 0, -5 * MILLI)).isZero();
        gathering.answered(3, 0, MILLI);
        assertThat(gathering.nanos(1, 0, 0, MILLI)).isZero();
    }

    @Test
    void halfOfACrowdIsAwaitedForAsLongAsItsAnswerTook() {
        gathering.answered(64, 0, MILLI);
        assertThat(gathering.nanos(31, 0, 0, MILLI + MILLI / 4)).isEqualTo(MILLI - MILLI / 4);
        assertThat(gathering.nanos(32, 0, 0, MILLI + MILLI / 4)).isZero();
        assertThat(gathering.nanos(1, 0, 0, 2 * MILLI)).isZero();
    }

    @Test
    void aSlowAnswerMakesNobodyWaitForMoreThanTwoMilliseconds() {
        gathering.answered(64, 0, 500 * MILLI);
        assertThat(gathering.nanos(1, 0, 0, 500 * MILLI)).isEqualTo(2 * MILLI);
    }

    @Test
    void batchesThatAreAnsweredTogetherAreOneCrowd() {
        gathering.answered(64, 0, MILLI);
        gathering.answered(32, 0, MILLI);
        assertThat(gathering.nanos(16, 0, 0, MILLI)).isPositive();
    }

    @Test
    void anotherBatchIsExpectedOnlyOfCallersThatCameBackAtOnceBefore() {
        gathering.sent(0);
        gathering.answered(1, 0, MILLI);
        assertThat(gathering.busyNanos(MILLI)).isZero();

        gathering.sent(MILLI);
        gathering.answered(1, MILLI, 2 * MILLI);
        assertThat(gathering.busyNanos(2 * MILLI)).isEqualTo(MILLI);
        assertThat(gathering.busyNanos(3 * MILLI)).isZero();

        gathering.sent(10 * MILLI);
        gathering.answered(1, 10 * MILLI, 11 * MILLI);
        assertThat(gathering.busyNanos(11 * MILLI)).isZero();
    }
}
