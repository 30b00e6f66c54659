package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.Settlement;
import io.raftqueue.StorageFullException;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.simulation.Proxies;
import io.raftqueue.simulation.Resources;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Messages whose response was not delivered completely return to their original positions. Uses a real node. */
class UndeliveredResponsesTest {
    @AutoClose
    private final Resources resources = new Resources();

    private final RaftNode node = resources.add(RaftNode.temporary());
    private final RaftQueue<String> queue = node.queue("q", PayloadCodec.string());
    private final HttpAdapter http =
            resources.add(serve(intercepted(RaftNode.class, node)).start());

    /** Applied to each take of the server, on its I/O thread. */
    private volatile UnaryOperator<CompletableFuture<?>> onTake = take -> take;

    /** The next releases of the server fail with these. */
    private final Queue<RuntimeException> releaseFailures = new ConcurrentLinkedQueue<>();

    /** Overridden for TLS. */
    HttpAdapterBuilder serve(RaftNode served) {
        return HttpAdapter.builder(served).address("localhost:0");
    }

    private <V> V intercepted(Class<V> type, V real) {
        return Proxies.of(type, (proxy, method, arguments) -> {
            if (method.getName().equals("settleAsync")
                    && Arrays.asList(arguments).contains(Settlement.release())
                    && !releaseFailures.isEmpty()) {
                return CompletableFuture.failedFuture(releaseFailures.remove());
            }
            Object result = Proxies.forward(real, method, arguments);
            if (method.getName().equals("pollAsync")) {
                return onTake.apply((CompletableFuture<?>) result);
            }
            return result instanceof RaftQueue<?> handle ? intercepted(RaftQueue.class, handle) : result;
        });
    }

    private RawHttp receive(String parameters) throws IOException {
        return RawHttp.begin(http.address(), "POST /queues/q/receive?" + parameters);
    }

    private List<String> send(int messages) {
        List<String> all = IntStream.range(0, messages).mapToObj(i -> "m" + i).toList();
        queue.sendAll(all);
        return all;
    }

    private List<String> drained() {
        var rest = new ArrayList<String>();
        queue.asBlockingQueue().drainTo(rest);
        return rest;
    }

    @Test
    void disconnectsBeforeResponseLoseNoMessage() throws IOException {
        List<String> sent = send(2_000);
        var takes = new AtomicInteger();
        for (int i = 0; i < 60; i++) {
            // A response that is written before the disconnect counts as delivered.
            var disconnected = new CompletableFuture<Void>();
            onTake = take -> {
                takes.incrementAndGet();
                return disconnected.thenCompose(unused -> take);
            };
            receive("max=100").close();
            disconnected.complete(null);
        }

        await().until(() -> takes.get() >= 60 && http.inFlightCount() == 0);
        await().until(() -> queue.size() == sent.size());
        assertThat(drained()).isEqualTo(sent);
    }

    @Test
    void halfClosedClientGetsItsResponse() throws IOException {
        send(3);
        var closed = new CompletableFuture<Void>();
        // Blocks the I/O thread, which would otherwise reject the client if the take lasted over 200 ms.
        onTake = take -> {
            CompletableFuture.allOf(take, closed).join();
            return take;
        };

        try (RawHttp halfClosed = receive("max=2")) {
            halfClosed.socket.shutdownOutput();
            closed.complete(null);

            assertThat(halfClosed.read().text()).contains("\"m0\"", "\"m1\"");
        }
        assertThat(drained()).containsExactly("m2");
    }

    @Test
    void halfCloseDuringLongPollReportsNothingRemoved() throws IOException {
        send(1);
        assertThat(queue.poll()).isEqualTo("m0");
        try (RawHttp halfClosed = receive("wait=60s")) {
            await().until(() -> http.inFlightCount() == 1);
            halfClosed.socket.shutdownOutput();
            var response = halfClosed.read();
            assertThat(response.status()).isEqualTo(408);
            assertThat(response.text()).contains("urn:raftqueue:not-applied:hung-up", "nothing was removed");
        }
    }

    @Test
    void responseSizeIsBounded() throws IOException {
        var large = new ArrayList<String>();
        for (int i = 0; i < 12; i++) {
            large.add(i + "x".repeat(900_000));
        }
        queue.sendAll(large);
        try (RawHttp client = receive("max=100")) {
            assertThat(client.read().body().length).isBetween(900_000, 6_000_000);
        }
        assertThat(queue.size()).isBetween(6L, 11L);
        assertThat(RawHttp.once(http.address(), "GET /queues/q/messages?limit=100", null)
                        .body()
                        .length)
                .isBetween(900_000, 6_000_000);
    }

    /** Leased messages whose response was not delivered are released, even if the first attempts fail. */
    @Test
    void failedReleasesAreRetried() throws IOException {
        releaseFailures.add(new StorageFullException("the disk is full"));
        releaseFailures.add(new OutcomeUnknownException("the answer is lost"));
        queue.sendAll(Collections.nCopies(4, "x".repeat(900_000)));
        try (var unused = RawHttp.begin(http.address(), "POST /queues/q/lease?max=4&lease=12h")) {
            await().until(() -> node.queueStats("q").leased() == 4);
        }
        await().until(() -> node.queueStats("q").depth() == 4);
        assertThat(releaseFailures).isEmpty();
    }
}
