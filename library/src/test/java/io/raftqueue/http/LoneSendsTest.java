package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.RaftQueueClientBuilder;
import io.raftqueue.Tls;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.client.http.Standby;
import io.raftqueue.simulation.FaultProxy;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.Resources;
import io.raftqueue.simulation.Threads;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A caller writes its lone send on a connection where another thread already reads, and that thread runs the callback. */
class LoneSendsTest extends ServedNodeFixture {
    @TempDir
    static Path directory;

    @AutoClose
    private static HttpAdapter https;

    @AutoClose
    private final Resources resources = new Resources();

    private FaultProxy proxy;
    private RaftQueueClient proxied;
    private RaftQueue<String> queue;

    @BeforeAll
    static void serve() {
        https = Https.builder(node).start();
    }

    /** Sends a first message, and returns the thread that then reads the idle connection. */
    private Thread connect(boolean tls) {
        proxy = resources.add(FaultProxy.tcp((tls ? https : http).address()));
        RaftQueueClientBuilder builder =
                RaftQueueClient.builder().to((tls ? "https" : "http") + "://localhost:" + proxy.port());
        if (tls) {
            builder.tls(Tls.trust(Https.AUTHORITY.writeCertificate(directory.resolve("ca.pem"))));
        }
        proxied = resources.add(builder.open());
        queue = proxied.queue(name, PayloadCodec.string());
        queue.send("first");
        return awaitReader();
    }

    private Stream<Thread> clientThreads() {
        String prefix = "raftqueue-" + queue.node().id() + "-";
        return Threads.named(prefix).stream();
    }

    private static boolean standsBy(Thread thread) {
        return Stream.of(thread.getStackTrace())
                .anyMatch(frame -> frame.getClassName().equals(Standby.class.getName())
                        && frame.getMethodName().equals("await"));
    }

    private Thread awaitReader() {
        return await().until(
                        () -> clientThreads()
                                .filter(LoneSendsTest::standsBy)
                                .findAny()
                                .orElse(null),
                        Objects::nonNull);
    }

    private void refuseNewConnections() {
        proxy.forwardTo("localhost:" + FreePorts.one());
    }

    /** Delays the response until the callback is attached. The future has the thread that ran it. */
    private CompletableFuture<Thread> sendWithCallback(String message, Runnable callback) {
        proxy.freeze();
        CompletableFuture<Thread> ran = queue.sendAsync(message).thenApply(sent -> {
            callback.run();
            return Thread.currentThread();
        });
        proxy.thaw();
        return ran;
    }

    /** A thread that joins a future may run its pending callbacks itself. */
    private static <T> T resultOf(CompletableFuture<T> future) {
        await().until(future::isDone);
        return future.join();
    }

    /** No other thread can send on the reader's connection, and there is no second one. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void callerWritesAndTheReaderRunsTheCallback(boolean tls) {
        Thread reader = connect(tls);
        refuseNewConnections();

        assertThat(resultOf(sendWithCallback("second", () -> {}))).isSameAs(reader);
        assertThat(awaitReader()).isSameAs(reader);
        assertThat(resultOf(sendWithCallback("third", () -> {}))).isSameAs(reader);

        assertThat(stored(name)).containsExactly("first", "second", "third");
    }

    @Test
    void blockedCallbackDelaysNoOtherSendOrCallback() throws InterruptedException {
        Thread reader = connect(false);
        var entered = new CountDownLatch(1);
        var released = new CompletableFuture<Boolean>();
        CompletableFuture<Thread> blocked = sendWithCallback("second", () -> {
            queue.sendAsync("third").join();
            entered.countDown();
            released.join();
        });
        entered.await();
        awaitReader();

        assertThat(resultOf(sendWithCallback("fourth", () -> {}))).isNotSameAs(reader);

        released.complete(true);
        assertThat(resultOf(blocked)).isSameAs(reader);
        assertThat(stored(name)).containsExactly("first", "second", "third", "fourth");
    }

    @Test
    void callbackThatInterruptsItselfAndThrowsLeavesTheConnectionOpen() {
        Thread reader = connect(false);
        refuseNewConnections();

        CompletableFuture<Thread> failed = sendWithCallback("second", () -> {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("of a test");
        });

        await().until(failed::isCompletedExceptionally);
        awaitReader();
        assertThat(resultOf(sendWithCallback("third", () -> {}))).isSameAs(reader);
    }

    @Test
    void callbackThatClosesTheClientIsNotInterrupted() {
        Thread reader = connect(false);

        CompletableFuture<Thread> closed = sendWithCallback("second", () -> {
            proxied.close();
            assertThat(Thread.currentThread().isInterrupted()).isFalse();
        });

        assertThat(resultOf(closed)).isSameAs(reader);
        await().until(() -> clientThreads().findAny().isEmpty());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void closingEndsTheReader(boolean tls) {
        connect(tls);

        proxied.close();

        await().until(() -> clientThreads().findAny().isEmpty());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void connectionThatAProxyClosedIsReplaced(boolean tls) {
        Thread reader = connect(tls);

        proxy.cut();

        await().until(() -> !standsBy(reader));
        queue.send("second");
        assertThat(stored(name)).containsExactly("first", "second");
    }

    /** A service that is stopped by interrupt may still have thousands of messages to send. */
    @Test
    void interruptedCallerNeedsNoConnectionForEachSend() {
        connect(false);
        sendInterrupted("second");
        awaitReader();
        refuseNewConnections();

        sendInterrupted("third");

        assertThat(stored(name)).containsExactly("first", "second", "third");
    }

    private void sendInterrupted(String message) {
        Thread.currentThread().interrupt();
        queue.send(message);
        assertThat(Thread.interrupted()).isTrue();
    }

    /** Its write switches the socket to non-blocking mode, underneath the reader. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void virtualThreadWritesToo(boolean tls) throws Exception {
        assumeTrue(Runtime.version().feature() >= 21, "needs virtual threads");
        Thread reader = connect(tls);
        refuseNewConnections();

        var sent = new FutureTask<>(() -> queue.send("second"));
        Thread.class.getMethod("startVirtualThread", Runnable.class).invoke(null, sent);
        sent.get();

        awaitReader();
        assertThat(resultOf(sendWithCallback("third", () -> {}))).isSameAs(reader);
        assertThat(stored(name)).containsExactly("first", "second", "third");
    }
}
