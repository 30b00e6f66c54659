package io.raftqueue.internal.client;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.client.http.ServerAddresses;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.protocol.ClientRequest;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;

/** A client's backend with two scripted servers, on a clock that the test advances. */
@Timeout(30)
abstract class ScriptedClientFixture {
    static final Result DONE = new Result.Done();

    final ManualClock clock = new ManualClock();
    final long deadline = clock.nanoTime() + TimeUnit.HOURS.toNanos(1);
    final ScriptedServer first = new ScriptedServer();
    final ScriptedServer second = new ScriptedServer();
    volatile Supplier<String> token = () -> null;
    final RemoteBackend client = new RemoteBackend(
            "client",
            Duration.ofHours(1),
            ServerAddresses.parse(List.of(first.address(), second.address())).all(),
            null,
            () -> token.get(),
            clock);

    /** The result that arrived after its caller had gone. */
    final CompletableFuture<Result> late = new CompletableFuture<>();

    @AfterEach
    void close() {
        closeClient();
        first.close();
        second.close();
    }

    void closeClient() {
        clock.advance(Duration.ofNanos(client.beginShutdown() - clock.nanoTime()));
        client.close();
    }

    /** Lets the client learn the first server's cluster and format level. */
    void contact() throws Exception {
        var read = client.readBarrier(deadline);
        first.next(ClientRequest.GetStats.class).respond();
        read.get();
    }

    /** Advances the clock once the only request in flight waits for its response, because that restarts its timeout. */
    void staySilentFor(Duration time) {
        await().until(() -> Thread.getAllStackTraces().entrySet().stream()
                .filter(thread -> thread.getKey().getName().equals("raftqueue-client-http"))
                .flatMap(thread -> Arrays.stream(thread.getValue()))
                .anyMatch(frame -> frame.getClassName().endsWith(".ResponseHead")));
        clock.advance(time);
    }

    static void assertFails(Future<?> call, Class<? extends Throwable> type) {
        assertThatThrownBy(call::get).hasCauseInstanceOf(type);
    }
}
