package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.Subscription;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.Loopback;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.internal.model.protocol.ClientRequest;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A client caches the stats of its latest request, which a server may have executed before an earlier change. */
class EffectWarningsRaceTest extends BalancerTestBase {
    @Test
    void aClientIsWarnedAlthoughAReadOvertakesItsChange() {
        fixture.queue().addSubscription(Subscription.of("billing"));
        try (RaftQueueClient client = Loopback.connect(balancer.address());
                var log = new LoggedLines(EffectWarnings.class)) {
            RaftQueue<String> topic = client.queue(fixture.queue().name(), PayloadCodec.string());
            balancer.rule = (connection, request) -> {
                if (decode(request) instanceof ClientRequest.Apply) {
                    assertThat(topic.size()).isZero();
                }
                return forward(connection, request);
            };

            topic.changeSettings(Map.of("paused", "true"));

            assertThat(log.drain()).singleElement().asString().contains("is a topic", "paused", "billing");
        }
    }
}
