package io.raftqueue.internal.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.ClosedException;
import io.raftqueue.internal.base.lifecycle.Supervisor;
import io.raftqueue.internal.model.backend.CallbackCarrier;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When a request's thread runs a callback of the application itself. */
@Timeout(30)
class ClientThreadsTest {
    @AutoClose
    private final ClientThreads threads = new ClientThreads("test", new Supervisor("test"));

    private static boolean offer(Runnable callback, Executor elsewhere) {
        return ((CallbackCarrier) Thread.currentThread()).tryCarry(callback, Runnable::run, elsewhere);
    }

    @ParameterizedTest
    @CsvSource({"true, here", "false, elsewhere"})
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
}
