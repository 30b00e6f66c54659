package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftQueueClient;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.simulation.StubServer;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** A node of another cluster takes over the only address that a client has used so far. */
class StrayAddressTest {
    @Test
    void theClientFindsItsClusterAtAnotherAddress() {
        var taken = new AtomicBoolean();
        try (var clusters = new ReplaceableCluster();
                StubServer first = StubServer.withRule((connection, request) -> StubServer.forward(
                        (taken.get() ? clusters.replacement : clusters.original).http.address(), request));
                // Until then it fails, or it would serve the client's search for the leader.
                StubServer second = StubServer.withRule((connection, request) -> taken.get()
                        ? StubServer.forward(clusters.original.http.address(), request)
                        : StubServer.proxyResponse(502));
                RaftQueueClient client = WritePath.CALLER.connect(Clock.SYSTEM, first.address(), second.address())) {
            var jobs = client.queue("jobs", PayloadCodec.string());
            jobs.send("before");
            taken.set(true);
            jobs.send("after");

            assertThat(clusters.original
                            .node
                            .queue("jobs", PayloadCodec.string())
                            .size())
                    .isEqualTo(2);
        }
    }
}
