package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.MembershipException;
import io.raftqueue.QueueFullException;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.Tracing;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.node.SingleNodeFixture.AccessMode;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jgroups.raft.RaftHandle;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What the node of a client's queue answers to calls that need a member or exceed its limits, and how it is configured. */
class ClientNodeTest extends SingleNodeTestBase {
    private static final Duration WAIT = Duration.ofMinutes(1);

    private final RaftNode node = fixture.queue().node();

    ClientNodeTest() {
        super(new SingleNodeFixture(AccessMode.CLIENT));
    }

    @Test
    void administrationIsUnsupported() {
        List<ThrowingCallable> calls = List.of(
                () -> node.join("other", "localhost:1", WAIT).join(),
                () -> node.remove("other", false, WAIT).join(),
                () -> node.snapshot().join(),
                () -> node.backup(OutputStream.nullOutputStream()),
                () -> InternalNode.of(node).clientService());
        assertThat(calls)
                .allSatisfy(call -> assertThatThrownBy(call)
                        .isInstanceOf(UnsupportedOperationException.class)
                        .hasMessageContaining("a client is not a cluster member"));
        assertThatThrownBy(() -> node.unwrap(RaftHandle.class)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void noMemberIsKnownToLead() {
        assertThatThrownBy(() -> node.lead(fixture.node.id(), WAIT).join())
                .cause()
                .isInstanceOf(MembershipException.class)
                .hasMessageContaining("no member is called " + fixture.node.id());
    }

    @Test
    void clientAddsTheTraceOfItsBuilder() {
        try (RaftQueueClient client = RaftQueueClient.builder()
                .to(fixture.serve().address())
                .timeout(WAIT)
                .tracing(new Tracing(headers -> headers.put("traceparent", "trace"), headers -> () -> {}))
                .open()) {
            client.queue("orders", PayloadCodec.string()).send("a");
        }

        assertThat(fixture.queue().peek().headers()).containsEntry("traceparent", "trace");
    }

    @Test
    @Tag("slow")
    void rejectionStatesTheLimitWhateverTheCallerKnowsOfTheQueues() {
        IntStream.range(0, 10_000)
                .mapToObj(
                        i -> fixture.node.queue("q" + i, PayloadCodec.string()).sendAsync("a"))
                .toList()
                .forEach(CompletableFuture::join);

        assertThatThrownBy(() -> queue.send("a"))
                .isInstanceOf(QueueFullException.class)
                .hasMessageContaining("the maximum is 10000 queues");
    }
}
