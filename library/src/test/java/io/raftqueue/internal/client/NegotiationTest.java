package io.raftqueue.internal.client;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.model.protocol.Protocol;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Which protocol a client uses with a server that has rejected the latest. */
@Tag("deterministic")
class NegotiationTest {
    private final ManualClock clock = new ManualClock();
    private final Negotiation negotiation = new Negotiation(clock);
    private final Protocol oldest = negotiation.onRejected(Protocol.of(2));

    @Test
    void latestProtocolIsTriedAgainAfterThirtySeconds() {
        assertThat(negotiation.onRejected(oldest)).isNull();
        clock.advance(ofSeconds(29));
        negotiation.onResponse(oldest, 6);
        negotiation.onResponse(Protocol.latest(), 6);
        assertThat(negotiation.protocol()).isSameAs(Protocol.of(1));

        clock.advance(ofSeconds(1));
        assertThat(negotiation.protocol()).isSameAs(Protocol.latest());
        negotiation.onResponse(oldest, 6);
        assertThat(negotiation.supported()).isSameAs(oldest);
        negotiation.onResponse(Protocol.latest(), 6);
        assertThat(negotiation.supported()).isSameAs(Protocol.latest());
    }

    @Test
    void upgradedClusterEndsTheDowngradeAtOnce() {
        negotiation.onResponse(oldest, 7);

        assertThat(negotiation.protocol()).isSameAs(Protocol.latest());
    }
}
