package io.raftqueue.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.client.http.ServerAddresses;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.node.SingleNodeFixture;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.Resources;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** What the listeners and callbacks of a client may do. */
class RemoteBackendTest {
    @AutoClose
    private final Resources resources = new Resources();

    private final CompletableFuture<Boolean> anotherThreadSubmitted = new CompletableFuture<>();
    private RemoteBackend remote;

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
