package io.raftqueue.internal.http.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.base.access.Client;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RateLimiterTest {
    private final RateLimiter rates = new RateLimiter();

    /** As when each job gets its own token. */
    @Test
    void idleClientsAreRemoved() {
        long now = System.nanoTime();
        for (int job = 0; job < 100; job++) {
            rates.take(new Client("job-" + job, List.of(), 60), now);
        }
        now += TimeUnit.MINUTES.toNanos(1);
        var busy = new Client("busy", List.of(), 1);
        assertThat(rates.take(busy, now)).isNotPositive();

        rates.removeIdle(now);

        assertThat(rates.size()).isEqualTo(1);
        assertThat(rates.take(busy, now)).isPositive();
    }
}
