package io.raftqueue.internal.node;

import static io.raftqueue.internal.node.SingleNodeFixture.closeOnNewThread;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.ClosedException;
import io.raftqueue.NoLeaderException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.StubServer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** When a client fails over, backs off and gives up: the real client and sockets, on a clock that the test advances. */
class ClientTimingTest {
    private final ManualClock clock = new ManualClock();
    private final SingleNodeFixture healthy = SingleNodeFixture.forLargeMessages();
    private final HttpAdapter http = healthy.serve();
    private final StubServer frozen = StubServer.withRule((connection, request) -> StubServer.NO_RESPONSE);
    private ConnectedClient client;

    @AfterEach
    void close() {
        Future<Void> closed = closeOnNewThread(client);
        await().until(() -> {
            clock.advance(ofSeconds(1));
            return closed.isDone();
        });
        frozen.close();
        healthy.close();
    }

    private CompletableFuture<?> send(Duration timeout, String... servers) {
        return connect(timeout, servers).sendAsync("order");
    }

    private RaftQueue<String> connect(Duration timeout, String... servers) {
        client = WritePath.LANE_THREAD.connect(clock, timeout, 100_000, servers);
        return client.queue("orders", PayloadCodec.string());
    }

    /** The timeout restarts with each step of a request, so the clock must not advance before the last step. */
    private void awaitWaitForResponse() {
        String prefix = "raftqueue-"
                + client.queue("orders", PayloadCodec.string()).node().id() + "-http";
        await().until(() -> Thread.getAllStackTraces().entrySet().stream()
                .filter(thread -> thread.getKey().getName().startsWith(prefix))
                .flatMap(thread -> Stream.of(thread.getValue()))
                .anyMatch(frame -> frame.getClassName().endsWith(".ResponseHead")));
    }

    @Test
    void refusedConnectionFailsOverWithoutDelay() {
        CompletableFuture<?> sent = send(ofSeconds(10), "localhost:" + FreePorts.one(), http.address());

        await().until(sent::isDone);

        assertThat(sent).isCompleted();
    }

    @Test
    void silentServerIsAbandonedAfterTwoSeconds() {
        CompletableFuture<?> sent = send(ofSeconds(10), frozen.address(), http.address());
        awaitWaitForResponse();

        clock.advance(ofMillis(1_990));
        assertThat(sent).isNotDone();
        clock.advance(ofMillis(110)); // the request also gets a few milliseconds for its upload

        await().until(sent::isDone);
        assertThat(sent).isCompleted();
        assertThat(healthy.queue().poll()).isEqualTo("order");
    }

    /** A node whose disk hangs still answers {@code /livez}, and {@code /readyz} for three seconds. */
    @Test
    void largeSendLeavesANodeWhoseDiskHangs() {
        frozen.rule = (connection, request) -> StubServer.forward(http.address(), request);
        RaftQueue<String> queue = connect(ofSeconds(10), frozen.address(), http.address());
        queue.send("opens the session");
        var held = new AtomicInteger();
        frozen.rule = (connection, request) -> {
            if (new String(request, StandardCharsets.ISO_8859_1).startsWith("GET ")) {
                return StubServer.forward(http.address(), request);
            }
            held.incrementAndGet();
            return StubServer.NO_RESPONSE;
        };
        CompletableFuture<Long> sent = queue.sendAsync("l".repeat(40_000));
        awaitWaitForResponse();
        clock.advance(ofMillis(500));
        await("the send and its probe").until(() -> held.get() >= 2);

        clock.advance(ofMillis(1_990));
        assertThat(sent).isNotDone();
        clock.advance(ofMillis(10));

        assertThat(sent).succeedsWithin(ofSeconds(20)).isEqualTo(2L);
    }

    @Test
    void callToASilentServerFailsAtItsDeadline() {
        CompletableFuture<?> sent = send(ofSeconds(1), frozen.address());
        assertTimesOutAfterASecond(sent, NoLeaderException.class);
    }

    @Test
    void idleClientDoesNotTickButALaterCallTimesOut() {
        frozen.rule = (connection, request) -> StubServer.forward(http.address(), request);
        RaftQueue<String> queue = connect(ofSeconds(1), frozen.address());
        queue.send("first");
        await("100 ms without a task")
                .until(() -> !clock.runNextTask(clock.nanoTime() + ofMillis(100).toNanos()));
        frozen.rule = (connection, request) -> StubServer.NO_RESPONSE;

        CompletableFuture<?> sent = queue.sendAsync("second");
        assertTimesOutAfterASecond(sent, OutcomeUnknownException.class);
    }

    private void assertTimesOutAfterASecond(CompletableFuture<?> sent, Class<? extends Exception> cause) {
        awaitWaitForResponse();
        clock.advance(ofMillis(980));
        assertThat(sent).isNotDone();
        clock.advance(ofMillis(40));

        await().until(sent::isDone);
        assertThatThrownBy(sent::join).hasCauseInstanceOf(cause);
    }

    /** A long poll looks the same as a dead server. */
    @Test
    void longPollIsAccompaniedByAProbeEveryTwoSeconds() {
        var polls = new AtomicInteger();
        var others = new AtomicInteger();
        frozen.rule = (connection, request) -> {
            if (BalancerTestBase.contains(request, BalancerTestBase.AWAIT)) {
                polls.incrementAndGet();
                return StubServer.NO_RESPONSE;
            }
            others.incrementAndGet();
            return StubServer.forward(http.address(), request);
        };
        RaftQueue<String> queue = connect(ofSeconds(10), frozen.address());
        assertThat(queue.size()).isZero();
        CompletableFuture<String> message = queue.pollAsync(Duration.ofHours(1));
        await().until(() -> polls.get() == 1);
        clock.advance(ofMillis(1_990));
        assertThat(queue.size()).as("after all earlier requests for stats").isZero();
        int before = others.get();

        clock.advance(ofMillis(10));

        await().until(() -> others.get() > before);
        assertThat(message).isNotDone();
    }

    @Test
    void closeWaitsSixSecondsForCallsInFlight() {
        CompletableFuture<?> sent = send(ofSeconds(60), frozen.address());
        awaitWaitForResponse();
        Future<Void> closed = closeOnNewThread(client);

        clock.awaitDeadlineIn(ofSeconds(6));
        assertThat(sent).isNotDone();
        clock.advance(ofSeconds(6));

        await().until(() -> closed.isDone() && sent.isDone());
        assertThatThrownBy(sent::join).hasCauseInstanceOf(ClosedException.class);
    }
}
