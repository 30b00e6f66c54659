package io.raftqueue.internal.client;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.awaitility.Awaitility.await;

import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.client.http.ServerAddresses;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.simulation.StubServer;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The timeouts and backoff of a client's attempts, on a clock that the test advances. */
class RetryTimingTest {
    private final ManualClock clock = new ManualClock();
    private final AtomicInteger requests = new AtomicInteger();
    private final StubServer server = StubServer.withRule((connection, request) -> StubServer.NO_RESPONSE);
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Servers servers = new Servers(
            ServerAddresses.parse(List.of("127.0.0.1:" + server.socketAddress().getPort()))
                    .all(),
            null,
            () -> null,
            new ClusterBinding(() -> {}),
            threads,
            clock,
            clock.newSteppedScheduler());
    private final Exchange exchange = new Exchange(null, clock);

    @AfterEach
    void close() {
        exchange.abort();
        servers.close();
        threads.shutdownNow();
        server.close();
    }

    private void sendAndReceive(byte[] response) {
        server.rule = (connection, request) -> {
            requests.incrementAndGet();
            return response;
        };
        servers.sendAsync(exchange, new ClientRequest.GetStats(List.of()), () -> true, (reply, failure) -> {});
        await().until(() -> requests.get() == 1);
    }

    private void assertRetriedAfter(long millis) {
        int before = requests.get();
        clock.advanceToDeadlineIn(ofMillis(millis));
        await().until(() -> requests.get() == before + 1);
    }

    @ParameterizedTest
    @CsvSource({"0, 2", "1, 4", "2, 8", "3, 16", "4, 16"})
    void timeoutDoublesUpTo16Seconds(int earlierAttempts, int seconds) {
        exchange.attempts = earlierAttempts;

        sendAndReceive(StubServer.NO_RESPONSE);

        clock.awaitDeadlineIn(ofSeconds(seconds));
    }

    @Test
    void backoffDoublesUpToOneSecond() {
        sendAndReceive(StubServer.proxyResponse(503));

        for (long millis : new long[] {20, 40, 80, 160, 320, 640, 1_000, 1_000}) {
            assertRetriedAfter(millis);
        }
    }

    @ParameterizedTest
    @CsvSource({"3, 3000", "3600, 10000"})
    void retryAfterIsHonoredUpToTenSeconds(int header, long millis) {
        sendAndReceive(
                ("HTTP/1.1 429 No\r\nRetry-After: " + header + "\r\nContent-Length: 0\r\n\r\n").getBytes(US_ASCII));

        assertRetriedAfter(millis);
    }
}
