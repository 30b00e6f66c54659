package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.Subscription;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.simulation.StubServer;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A client caches the stats of its latest request, which a server may have executed before an earlier change. */
class EffectWarningsRaceTest {
    @AutoClose
    private final SingleNodeFixture fixture = new SingleNodeFixture();

    @Test
    void aClientIsWarnedAlthoughAReadOvertakesItsChange() throws IOException {
        fixture.queue().addSubscription(Subscription.of("billing"));
        try (HttpAdapter http =
                        HttpAdapter.builder(fixture.node).address("localhost:0").start();
                var proxy = StubServer.withRule((connection, request) -> StubServer.forward(http.address(), request));
                RaftQueueClient client =
                        RaftQueueClient.builder().to(proxy.address()).open();
                var log = new LoggedLines(EffectWarnings.class)) {
            RaftQueue<String> topic = client.queue(fixture.queue().name(), PayloadCodec.string());
            proxy.rule = (connection, request) -> {
                if (ClientRequest.decode(StubServer.bodyOf(request)).request() instanceof ClientRequest.Apply) {
                    assertThat(topic.size()).isZero();
                }
                return StubServer.forward(http.address(), request);
            };

            topic.changeSettings(Map.of("paused", "true"));

            assertThat(log.drain()).singleElement().asString().contains("is a topic", "paused", "billing");
        }
    }
}
