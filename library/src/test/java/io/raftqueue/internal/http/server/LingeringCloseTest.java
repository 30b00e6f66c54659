package io.raftqueue.internal.http.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.http.RawHttp;
import io.undertow.Undertow;
import io.undertow.connector.PooledByteBuffer;
import io.undertow.server.DefaultByteBufferPool;
import io.undertow.server.HttpServerExchange;
import io.undertow.util.SameThreadExecutor;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.xnio.IoUtils;

class LingeringCloseTest {
    /** Later than the first poll. The timers of a thread run in order, however slow the machine is. */
    private static final int AFTER_FIRST_POLL_MILLIS = 100;

    private final AtomicInteger allocations = new AtomicInteger();
    private final CompletableFuture<Integer> pollsAfterClose = new CompletableFuture<>();

    /** Each poll takes one buffer. */
    @AutoClose
    private final DefaultByteBufferPool buffers = new DefaultByteBufferPool(false, 1_024) {
        @Override
        public PooledByteBuffer allocate() {
            allocations.incrementAndGet();
            return super.allocate();
        }
    };

    @Test
    void anEvictedConnectionLeavesNoTimerThatKeepsItOnTheHeap() throws Exception {
        Undertow server = Undertow.builder()
                .addHttpListener(0, "127.0.0.1")
                .setIoThreads(1)
                .setByteBufferPool(buffers)
                .setHandler(exchange -> exchange.dispatch(SameThreadExecutor.INSTANCE, () -> lingerAndEvict(exchange)))
                .build();
        server.start();
        var address = (InetSocketAddress) server.getListenerInfo().get(0).getAddress();
        try (var client = new RawHttp("127.0.0.1:" + address.getPort())) {
            client.write("POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\n\r\n");

            assertThat(pollsAfterClose.get(30, TimeUnit.SECONDS)).isZero();
        } finally {
            server.stop();
        }
    }

    private void lingerAndEvict(HttpServerExchange exchange) {
        new LingeringClose(exchange, LingeringClose.newLimiter()).start();
        IoUtils.safeClose(exchange.getConnection());
        int before = allocations.get();
        exchange.getIoThread()
                .executeAfter(
                        () -> pollsAfterClose.complete(allocations.get() - before),
                        AFTER_FIRST_POLL_MILLIS,
                        TimeUnit.MILLISECONDS);
    }
}
