package io.raftqueue.internal.engine.replica.call;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("deterministic")
class BatchLingerTest {
    private static final long MILLI = 1_000_000;

    private final BatchLinger linger = new BatchLinger();

    @Test
    void firstAndSmallBatchesNeverLinger() {
        assertThat(linger.nanos(1, 0, 0, -5 * MILLI)).isZero();
        linger.onResponse(3, 0, MILLI);
        assertThat(linger.nanos(1, 0, 0, MILLI)).isZero();
    }

    @Test
    void sendDoesNotWaitBehindAFewCommandsInFlight() {
        linger.onSent(0);
        assertThat(linger.nanos(1, 1, 4, MILLI)).isZero();
        assertThat(linger.nanos(1, 1, 40, MILLI)).isEqualTo(MILLI);
    }

    @Test
    void responseDoesNotShortenTheSleepOfTheRaftThread() {
        linger.onSent(0);
        linger.onResponse(1, 0, MILLI / 4);
        assertThat(linger.checkNanos(false, MILLI / 4)).isZero();

        linger.onSent(MILLI / 4);
        long before = linger.checkNanos(true, MILLI / 4);
        linger.onResponse(1, MILLI / 4, MILLI / 2);

        assertThat(linger.checkNanos(false, MILLI / 2)).isEqualTo(before).isPositive();
        assertThat(linger.checkNanos(false, MILLI)).isZero();
    }

    @Test
    void lingersTwoRoundTripsForHalfOfALargeGroup() {
        linger.onResponse(128, MILLI / 2, MILLI);
        assertThat(linger.nanos(63, 0, 0, MILLI + MILLI / 4)).isEqualTo(MILLI - MILLI / 4);
        assertThat(linger.nanos(64, 0, 0, MILLI + MILLI / 4)).isZero();
        assertThat(linger.nanos(1, 0, 0, 2 * MILLI)).isZero();
    }

    @Test
    void smallGroupSharesOneBatch() {
        linger.onResponse(30, 0, MILLI);

        assertThat(linger.nanos(29, 0, 0, MILLI)).isPositive();
        assertThat(linger.nanos(30, 0, 0, MILLI)).isZero();
    }

    @Test
    void laterBatchWaitsUntilItIsAsLargeAsThoseInFlight() {
        linger.onSent(0);

        assertThat(linger.targetSize(2, 41)).isEqualTo(21);
        assertThat(linger.nanos(20, 2, 41, MILLI)).isPositive();
        assertThat(linger.nanos(21, 2, 41, MILLI)).isZero();
    }

    @Test
    void lingerIsCappedAtTwoMilliseconds() {
        linger.onResponse(64, 0, 500 * MILLI);
        assertThat(linger.nanos(1, 0, 0, 500 * MILLI)).isEqualTo(2 * MILLI);
    }

    @Test
    void batchesCompletedTogetherCountAsOne() {
        linger.onResponse(128, 0, MILLI);
        linger.onResponse(32, 0, MILLI);
        assertThat(linger.nanos(32, 0, 0, MILLI)).isPositive();
    }

    @Test
    void nextBatchIsExpectedOnlyAfterBackToBackCalls() {
        linger.onSent(0);
        linger.onResponse(1, 0, MILLI);
        assertThat(linger.busyNanos(MILLI)).isZero();

        linger.onSent(MILLI);
        linger.onResponse(1, MILLI, 2 * MILLI);
        assertThat(linger.busyNanos(2 * MILLI)).isEqualTo(MILLI);
        assertThat(linger.busyNanos(3 * MILLI)).isZero();

        linger.onSent(10 * MILLI);
        linger.onResponse(1, 10 * MILLI, 11 * MILLI);
        assertThat(linger.busyNanos(11 * MILLI)).isZero();
    }
}
