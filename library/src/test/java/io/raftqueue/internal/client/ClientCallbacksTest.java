package io.raftqueue.internal.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.ClosedException;
import io.raftqueue.internal.base.lifecycle.Supervisor;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.client.http.ServerAddresses;
import io.raftqueue.internal.model.backend.CallbackCarrier;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.node.SingleNodeFixture;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.Resources;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When a request's thread runs a callback of the application itself, and what listeners and callbacks may do. */
class ClientCallbacksTest {
    @AutoClose
    private final ClientThreads threads = new ClientThreads("test", new Supervisor("test"));

    @AutoClose
    private final Resources resources = new Resources();

    private final CompletableFuture<Boolean> anotherThreadSubmitted = new CompletableFuture<>();
    private RemoteBackend remote;

    private static boolean offer(Runnable callback, Executor elsewhere) {
        return ((CallbackCarrier) Thread.currentThread()).tryCarry(callback, Runnable::run, elsewhere);
    }

    @ParameterizedTest
    @CsvSource({"true, here", "false, elsewhere"})
    @Timeout(30)
    void threadKeepsOneCallbackAndRunsItOnlyIfItIsFree(boolean free, String expected) {
        List<String> places = new ArrayList<>();
        Executor elsewhere = task -> places.add("elsewhere");
        Runnable callback = () -> {
            assertThat(ClientThreads.isRequestThread())
                    .as("the calls of a callback stay in order")
                    .isFalse();
            places.add("here");
            Thread.currentThread().interrupt();
        };

        CompletableFuture.runAsync(
                        () -> {
                            assertThat(offer(callback, elsewhere)).isFalse();
                            ClientThreads.holdCallback(true);
                            assertThat(offer(callback, elsewhere)).isTrue();
                            assertThat(offer(callback, elsewhere)).isFalse();
                            ClientThreads.releaseCallback(free);
                            assertThat(Thread.interrupted()).isFalse();
                        },
                        threads)
                .join();

        assertThat(places).containsExactly(expected);
    }

    @Test
    @Timeout(30)
    void closeDoesNotInterruptACallback() {
        var started = new CompletableFuture<Void>();
        var closed = new CompletableFuture<Void>();
        var interrupted = new CompletableFuture<Boolean>();
        Runnable callback = () -> {
            started.complete(null);
            closed.join();
            interrupted.complete(Thread.interrupted());
        };
        threads.execute(() -> {
            ClientThreads.holdCallback(true);
            offer(callback, Runnable::run);
            ClientThreads.releaseCallback(true);
        });
        started.join();

        threads.close();
        closed.complete(null);

        assertThat(interrupted.join()).isFalse();
        assertThatThrownBy(() -> threads.execute(() -> {})).isInstanceOf(ClosedException.class);
    }

    private void connect(String address) {
        var servers = ServerAddresses.parse(List.of(address)).all();
        remote = resources.add(
                new RemoteBackend("client", Duration.ofSeconds(10), servers, null, () -> null, Clock.SYSTEM));
    }

    /** Arrival listeners may fail, for example with an OutOfMemoryError. */
    @Test
    void callCompletesEvenIfAListenerThrows() {
        var lone = resources.add(new SingleNodeFixture());
        connect(lone.serve().address());
        lone.queue().sendAll(List.of("a", "b"));
        remote.onArrival(queue -> {
            throw new OutOfMemoryError("of a test");
        });
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(10);

        assertThat(remote.submit(new Command.Take("orders", 1, 0), deadline).join())
                .isInstanceOf(Result.Taken.class);
    }

    /**
     * Workers submit commands under their own lock, and take that lock in their callbacks. The sender must therefore not
     * hold its lock while it completes calls, or closing a worker could deadlock the whole client.
     */
    @Test
    void otherThreadsCanSubmitDuringASkippedCommandsCallback() {
        connect("localhost:" + FreePorts.one());
        purge(this::letAnotherThreadSubmit).cancel(false);

        assertThat(anotherThreadSubmitted)
                .succeedsWithin(Duration.ofSeconds(60))
                .isEqualTo(true);
    }

    private void letAnotherThreadSubmit() {
        var submitted = new CompletableFuture<Boolean>();
        new Thread(() -> submitted.complete(purge(() -> {}).cancel(false))).start();
        anotherThreadSubmitted.complete(
                submitted.completeOnTimeout(false, 20, TimeUnit.SECONDS).join());
    }

    private CompletableFuture<Result> purge(Runnable onSkipped) {
        long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
        return remote.submit(new Command.Purge("orders"), deadline, result -> onSkipped.run());
    }
}
