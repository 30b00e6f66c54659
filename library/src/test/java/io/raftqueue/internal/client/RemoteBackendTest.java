package io.raftqueue.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.http.HttpAdapter;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.client.http.ServerAddresses;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.node.SingleNodeFixture;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Arrival listeners may fail, for example with an OutOfMemoryError. */
@Timeout(60)
class RemoteBackendTest {
    private final SingleNodeFixture lone = new SingleNodeFixture();
    private final HttpAdapter http = lone.serve();
    private final RemoteBackend remote = new RemoteBackend(
            "client",
            Duration.ofSeconds(10),
            ServerAddresses.parse(List.of(http.address())).all(),
            null,
            () -> null,
            Clock.SYSTEM);

    @AfterEach
    void close() {
        remote.close();
        lone.close();
    }

    @Test
    void callCompletesEvenIfAListenerThrows() {
        lone.queue().sendAll(List.of("a", "b"));
        remote.onArrival(queue -> {
            throw new OutOfMemoryError("of a test");
        });
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(10);

        assertThat(remote.submit(new Command.Take("orders", 1, 0), deadline).join())
                .isInstanceOf(Result.Taken.class);
    }
}
