package io.raftqueue.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.client.http.ServerAddresses;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.simulation.FreePorts;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * Workers submit commands under their own lock, and take that lock in their callbacks. The sender must therefore not
 * hold its lock while it completes calls, or closing a worker could deadlock the whole client.
 */
class RequestSenderTest {
    @AutoClose
    private final RemoteBackend withoutServer = new RemoteBackend(
            "client",
            Duration.ofSeconds(10),
            ServerAddresses.parse(List.of("localhost:" + FreePorts.one())).all(),
            null,
            () -> null,
            Clock.SYSTEM);

    private final CompletableFuture<Boolean> anotherThreadSubmitted = new CompletableFuture<>();

    @Test
    void otherThreadsCanSubmitDuringASkippedCommandsCallback() {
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
        return withoutServer.submit(new Command.Purge("orders"), deadline, result -> onSkipped.run());
    }
}
