package io.raftqueue.internal.client.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.simulation.FaultProxy;
import io.raftqueue.simulation.StubServer;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A request times out when it makes no progress, and only then. */
@Tag("gate")
@Timeout(60)
class RequestTimeoutTest {
    private static final int TIMEOUT_MILLIS = 2_000;
    private static final int SHORT_TIMEOUT_MILLIS = 300;
    private static final int LARGE_BYTES = 4_000_000;

    /** Makes a large body take more than two timeouts. A real narrow link is {@code -Dlink.rate=100000}. */
    private static final int RATE = Integer.getInteger("link.rate", 800_000);

    private final AtomicInteger timerTasks = new AtomicInteger();
    private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1) {
        @Override
        public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
            timerTasks.incrementAndGet();
            return super.schedule(task, delay, unit);
        }
    };

    @AfterEach
    void close() {
        timer.shutdownNow();
    }

    private ConnectionPool pool(String address) {
        return new ConnectionPool(ServerAddress.parse(address), null, Clock.SYSTEM, timer);
    }

    private static byte[] post(ConnectionPool pool, int bytes, int timeoutMillis, long waitMillis) throws IOException {
        var request = new HttpRequest("POST", "/", List.of(), new byte[bytes]);
        try (ClientResponse response = pool.send(request, timeoutMillis, waitMillis)) {
            return response.readAllBytes();
        }
    }

    /** Pools a connection, so that a short timeout cannot expire while connecting, which is another error. */
    private static void connect(ConnectionPool pool) throws IOException {
        post(pool, 0, 60_000, 0);
    }

    @Test
    void slowUploadSucceeds() throws IOException {
        try (var server = StubServer.responding("done");
                var link = new FaultProxy(server.address()).bandwidth(RATE);
                var pool = pool(link.address())) {
            assertThat(post(pool, LARGE_BYTES, TIMEOUT_MILLIS, 0)).asString().isEqualTo("done");
        }
    }

    @Test
    void slowDownloadSucceeds() throws IOException {
        try (var server = StubServer.responding("x".repeat(LARGE_BYTES));
                var link = new FaultProxy(server.address()).bandwidth(RATE);
                var pool = pool(link.address())) {
            assertThat(post(pool, 0, TIMEOUT_MILLIS, 0).length).isEqualTo(LARGE_BYTES);
        }
    }

    /** A proxy may accept the whole body at once, and forward it slowly. */
    @Test
    void responseMayWaitForBufferedUpload() throws IOException {
        var probes = new CountDownLatch(2);
        try (var server = new StubServer((request, out) -> {
                    if (request.bodyBytes() > 0) {
                        probes.await();
                    }
                    out.write(StubServer.ok("done"));
                    probes.countDown();
                });
                var pool = pool(server.address())) {
            assertThat(post(pool, LARGE_BYTES, 1_000, 0)).asString().isEqualTo("done");
        }
    }

    /** At the minimum rate, the largest of these bodies would drain for longer than the test may take. */
    @ParameterizedTest
    @ValueSource(ints = {100, 1 << 20, 32 << 20})
    void frozenServerIsDetectedWhateverTheSize(int bytes) throws IOException {
        try (var server = StubServer.responding("done");
                var link = new FaultProxy(server.address());
                var pool = pool(link.address())) {
            connect(pool);
            link.freeze();
            assertThatThrownBy(() -> post(pool, bytes, SHORT_TIMEOUT_MILLIS, 0))
                    .isInstanceOf(SocketTimeoutException.class);
            assertThat(link.count(FaultProxy.Fault.NONE))
                    .as("both requests and one probe")
                    .isLessThanOrEqualTo(3);
        }
    }

    @Test
    void liveServerThatNeverRespondsTimesOut() throws IOException {
        try (var server = new StubServer(
                        (request, out) -> out.write(request.bodyBytes() > 0 ? new byte[0] : StubServer.ok("")));
                var pool = pool(server.address())) {
            connect(pool);

            assertThatThrownBy(() -> post(pool, 100_000, SHORT_TIMEOUT_MILLIS, 0))
                    .isInstanceOf(SocketTimeoutException.class);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"HTTP/1.1 200 OK\r\nA: ", "HTTP/1.1 200 OK\r\nContent-Length: 100000\r\n\r\n"})
    void drippingResponseTimesOut(String beginning) throws IOException {
        try (var server = new StubServer((request, out) -> {
                    if (request.bodyBytes() == 0) {
                        out.write(StubServer.ok(""));
                        return;
                    }
                    out.write(beginning.getBytes(ISO_8859_1));
                    while (true) {
                        out.write('x');
                        Thread.sleep(20);
                    }
                });
                var pool = pool(server.address())) {
            connect(pool);

            assertThatThrownBy(() -> post(pool, 1, SHORT_TIMEOUT_MILLIS, 0)).isInstanceOf(SocketTimeoutException.class);
        }
    }

    @Test
    void serverMayWaitAsLongAsAllowed() throws IOException {
        try (var server = StubServer.responding("done");
                var link = new FaultProxy(server.address()).delay(Duration.ofMillis(TIMEOUT_MILLIS + 500));
                var pool = pool(link.address())) {
            assertThat(post(pool, 0, TIMEOUT_MILLIS, Long.MAX_VALUE)).asString().isEqualTo("done");
        }
    }

    @Test
    void interruptAbortsLongPoll() throws Exception {
        var received = new CountDownLatch(1);
        try (var server = new StubServer((request, out) -> received.countDown());
                var pool = pool(server.address())) {
            var poll = new FutureTask<>(() -> post(pool, 0, 60_000, Long.MAX_VALUE));
            var thread = new Thread(poll);
            thread.start();
            received.await();
            thread.interrupt();
            assertThatThrownBy(poll::get)
                    .cause()
                    .isInstanceOf(IOException.class)
                    .isNotInstanceOf(NotSentException.class);
        }
    }

    @Test
    void requestsShareTimerTasks() throws IOException {
        try (var server = StubServer.responding("done");
                var pool = pool(server.address())) {
            for (int i = 0; i < 500; i++) {
                post(pool, 10, 60_000, 0);
            }
            assertThat(timerTasks).hasValueLessThan(20);
        }
    }

    @Test
    void falseContentLengthIsNotAllocated() throws IOException {
        byte[] head = "HTTP/1.1 200 OK\r\nContent-Length: 99999999999\r\n\r\n".getBytes(ISO_8859_1);
        try (var server = new StubServer((request, out) -> {
                    out.write(head);
                    out.close();
                });
                var pool = pool(server.address())) {
            assertThatThrownBy(() -> post(pool, 0, 60_000, 0)).isInstanceOf(IOException.class);
        }
    }
}
