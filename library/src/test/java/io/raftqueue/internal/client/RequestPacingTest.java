package io.raftqueue.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** How the size and the number of requests in flight follow the network. */
@Tag("deterministic")
class RequestPacingTest {
    private static final long SECOND = 1_000_000_000;

    private final RequestSize size = new RequestSize();
    private final RoundTrips roundTrips = new RoundTrips(0);

    @Test
    void sizeGrowsWithQuickResponsesAndShrinksWithSlowOnes() {
        size.onResponse(100_000, 0);
        assertThat(size.limit()).isEqualTo(200_000);
        size.onResponse(200_000, SECOND);
        size.onResponse(100, 2 * SECOND);
        assertThat(size.limit()).isEqualTo(200_000);
        size.onResponse(100_000, 2 * SECOND);
        assertThat(size.limit()).isEqualTo(50_000);
        size.onTrouble(20_000);
        assertThat(size.limit()).isEqualTo(16 << 10);
    }

    @Test
    void sizeStaysBelowTheLimitsOfProxies() {
        size.onResponse(1 << 20, 0);
        assertThat(size.limit()).isBetween(1_000_000L, (1L << 20) - 1_000);
        size.onTooLarge(1_000);
        size.onResponse(1 << 20, 0);
        assertThat(size.limit()).isEqualTo(500);
    }

    @Test
    void roundTripIsTheMinimumOfRecentSamples() {
        roundTrips.add(1);
        for (int i = 0; i < 63; i++) {
            roundTrips.add(SECOND);
        }
        assertThat(roundTrips.isDistant()).isFalse();

        roundTrips.add(SECOND);
        assertThat(roundTrips.isDistant()).isTrue();
        assertThat(roundTrips.maxInFlight(false, true, 0)).isEqualTo(7);
        assertThat(roundTrips.maxInFlight(true, true, 0)).isEqualTo(12);
    }

    @Test
    void suspensionDoublesWhileItRecurs() {
        long now = 3_600 * SECOND;
        for (int seconds : new int[] {5, 10, 20}) {
            roundTrips.suspendPipelining(now);
            roundTrips.suspendPipelining(now + 1);
            now += seconds * SECOND;
            assertThat(roundTrips.maxInFlight(true, false, now - 1)).isEqualTo(1);
            assertThat(roundTrips.maxInFlight(true, false, now)).isEqualTo(2);
        }
    }
}
