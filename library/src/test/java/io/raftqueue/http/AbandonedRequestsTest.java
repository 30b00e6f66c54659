package io.raftqueue.http;

import static io.raftqueue.http.RawHttp.assertStatus;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.raftqueue.ClosedException;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.node.InMemoryReplica;
import io.raftqueue.internal.node.SingleNodeFixture;
import io.raftqueue.simulation.Proxies;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Work is abandoned or undone when a client has disconnected or its request has timed out. */
class AbandonedRequestsTest {
    @AutoClose
    private final SingleNodeFixture fixture = SingleNodeFixture.forLargeMessages();

    private final RaftNode node = fixture.node;
    private final InMemoryReplica replica = fixture.replica;
    private final List<RaftQueue<?>> handles = new CopyOnWriteArrayList<>();
    private HttpAdapter http;

    /** Overridden for TLS. */
    HttpAdapterBuilder serve(RaftNode served) {
        return HttpAdapter.builder(served).address("localhost:0");
    }

    @BeforeEach
    void start() throws IOException {
        http = serve(recordingHandles()).start();
        assertStatus(201, request("POST /queues/default/messages:batch", "[1,2,3]"));
        await().until(() -> http.inFlightCount() == 0);
    }

    @AfterEach
    void stop() {
        await().until(() -> http.inFlightCount() == 0);
        http.close();
    }

    /** Returns the node with all its interfaces, and adds the queue handles that it gives out to {@link #handles}. */
    private RaftNode recordingHandles() {
        Class<?> type = node.getClass();
        return (RaftNode) Proxy.newProxyInstance(
                type.getClassLoader(), type.getInterfaces(), (proxy, method, arguments) -> {
                    Object result = Proxies.forward(node, method, arguments);
                    if (result instanceof RaftQueue<?> handle) {
                        handles.add(handle);
                    }
                    return result;
                });
    }

    /** The server closes the handle of a request when it detects that the client has disconnected. */
    private boolean isAnyHandleClosed() {
        return handles.stream().anyMatch(handle -> catchThrowable(handle::size) instanceof ClosedException);
    }

    private RawHttp.RawResponse request(String line, String body) throws IOException {
        return RawHttp.once(http.address(), line, body);
    }

    private RawHttp begin(String line) throws IOException {
        return RawHttp.begin(http.address(), line);
    }

    private void assertAllAreReady() throws IOException {
        assertThat(request("GET /queues/default/messages", null).text())
                .contains("\"payload\":1", "\"payload\":2", "\"payload\":3");
    }

    @Test
    void disconnectBeforeResponseRemovesNothing() throws IOException {
        replica.hold();
        try (RawHttp disconnecting = begin("POST /queues/default/receive?max=3")) {
            await().until(() -> replica.heldCommands() == 1);
            assertThat(disconnecting.socket.isConnected()).isTrue();
        }
        await("the disconnect is detected").until(() -> isAnyHandleClosed());
        replica.release();
        await().until(() -> http.inFlightCount() == 0);

        assertAllAreReady();
    }

    /** No watcher is running yet, so the disconnect must be detected when the response is ready. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void disconnectJustBeforeResponseRemovesNothing(boolean killed) throws IOException {
        replica.hold();
        try (RawHttp disconnecting = begin("POST /queues/default/receive?max=3")) {
            await().pollInterval(Duration.ofMillis(1)).until(() -> replica.heldCommands() == 1);
            (killed ? disconnecting.raw : disconnecting.socket).close();
        }
        replica.release();
        await().until(() -> http.inFlightCount() == 0);

        assertAllAreReady();
    }

    /** The client may still be reading, and the response must hold even if the node is killed right afterwards. */
    @Test
    void halfClosedClientIsRejectedOnlyAfterMessagesAreReturned() throws IOException {
        replica.hold();
        try (RawHttp halfClosed = begin("POST /queues/default/receive?max=3&wait=60s")) {
            await().until(() -> replica.heldCommands() == 1);
            halfClosed.socket.shutdownOutput();
            await().until(() -> isAnyHandleClosed() || http.inFlightCount() == 0);
            replica.holdOnly(Command.PutBack.class);
            await().until(() -> replica.heldCommands() == 1 || http.inFlightCount() == 0);
            assertThat(http.inFlightCount()).isEqualTo(1);
            replica.release();
            assertStatus(408, halfClosed.read(), "urn:raftqueue:not-applied:hung-up", "nothing was removed");
        }
        assertAllAreReady();
    }

    @Test
    void responseTimeoutReturnsMessages() throws IOException {
        var larger = new byte[12 << 20]; // larger than the socket buffers
        node.queue("large", PayloadCodec.raw())
                .send(new EncodedMessage(0, larger, "application/octet-stream", Map.of(), Instant.EPOCH, null));
        replica.holdOnly(Command.PutBack.class);
        try (var shortTimeout = serve(node)
                        .tuned(Tuning.responseTimeout(Duration.ofMillis(300)))
                        .start();
                RawHttp unused = RawHttp.begin(shortTimeout.address(), "POST /queues/large/receive")) {
            await().until(() -> replica.heldCommands() == 1);
            assertThat(node.queueStats("large").depth()).isZero();
            replica.release();
            await().until(() -> node.queueStats("large").depth() == 1);
        }
    }

    @Test
    @Tag("slow")
    void timedOutPurgeNeverStarts() throws IOException {
        List<RawHttp> clients = new ArrayList<>();
        int barriers = replica.barriers.get();
        CompletableFuture<Void> reads = replica.holdReads();
        try {
            for (int i = 0; i < 4; i++) {
                clients.add(begin("GET /queues/default/messages?timeout=1m"));
            }
            await("all threads for blocking calls are busy").until(() -> replica.barriers.get() == barriers + 4);
            RawHttp late = begin("DELETE /queues/default/messages?timeout=100ms");
            clients.add(late);
            assertThat(late.read().status()).isEqualTo(504);
            reads.complete(null);
            for (RawHttp client : clients.subList(0, 4)) {
                assertThat(client.read().status()).isEqualTo(200);
            }
            assertThat(request("GET /queues/default/messages", null).text()).contains("\"payload\":1");
        } finally {
            reads.complete(null);
            for (RawHttp client : clients) {
                client.close();
            }
        }
    }
}
