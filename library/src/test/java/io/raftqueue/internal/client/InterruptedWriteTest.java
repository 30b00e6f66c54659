package io.raftqueue.internal.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Tls;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.ServedNodeFixture;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.base.time.ForwardingClock;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.base.tls.ClientTrust;
import io.raftqueue.internal.client.http.FixedToken;
import io.raftqueue.internal.client.http.ServerAddress;
import io.raftqueue.internal.client.http.ServerAddresses;
import io.raftqueue.internal.client.http.Standby;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.TestAuthority;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An interrupt that reaches a caller while it writes its own request closes the connection to a healthy server. */
@Tag("slow")
class InterruptedWriteTest extends ServedNodeFixture {
    @AutoClose
    private static HttpAdapter https;

    private static Supplier<SSLContext> trust;

    private final ManualClock time = new ManualClock();

    /** The write reads the time after its last check of the interrupt flag. */
    private final Clock interruptsWriter = new ForwardingClock(time) {
        @Override
        public long nanoTime() {
            if (isInStandby(Thread.currentThread(), "write")) {
                Thread.currentThread().interrupt();
            }
            return super.nanoTime();
        }
    };

    @BeforeAll
    static void serve(@TempDir Path directory) {
        var authority = new TestAuthority("shop");
        trust = ClientTrust.of(Tls.trust(authority.writeCertificate(directory.resolve("ca.pem"))));
        https = HttpAdapter.builder(node)
                .address("localhost:0")
                .tls(Tls.pem(authority.issue("localhost").writeTo(directory.resolve("server.pem"))))
                .start();
    }

    private static boolean isInStandby(Thread thread, String method) {
        return Stream.of(thread.getStackTrace())
                .anyMatch(frame -> frame.getClassName().equals(Standby.class.getName())
                        && frame.getMethodName().equals(method));
    }

    /** Returns the node's address and one that is down. After a failover to that, a retry waits for the clock forever. */
    private static List<ServerAddress> addresses(boolean tls) {
        String scheme = tls ? "https://" : "http://";
        String address = (tls ? https : http).address();
        return ServerAddresses.parse(List.of(
                        scheme + "localhost" + address.substring(address.lastIndexOf(':')),
                        scheme + "localhost:" + FreePorts.one()))
                .all();
    }

    private static @Nullable Supplier<SSLContext> trust(boolean tls) {
        return tls ? trust : null;
    }

    private CompletableFuture<Result> send(RemoteBackend client, String text) {
        var message = new MessageBody(text.getBytes(UTF_8), "text/plain", Map.of(), 0, null);
        long deadline = interruptsWriter.nanoTime() + Duration.ofSeconds(10).toNanos();
        return client.submit(new Command.Send(name, message), deadline, late -> {});
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void sendIsRetriedOnTheSameServerAndAppliedOnce(boolean tls) {
        var client = new RemoteBackend(
                name, Duration.ofSeconds(10), addresses(tls), trust(tls), FixedToken.NONE, interruptsWriter);
        try {
            send(client, "first").join();
            await().until(() -> Thread.getAllStackTraces().keySet().stream()
                    .anyMatch(thread -> thread.getName().contains(name) && isInStandby(thread, "await")));

            CompletableFuture<Result> second = send(client, "second");

            assertThat(Thread.interrupted()).isTrue();
            assertThat(second).succeedsWithin(Duration.ofSeconds(10)).isEqualTo(new Result.Sent(2, 1));
        } finally {
            client.beginShutdown();
            time.advance(Duration.ofSeconds(10)); // or closing would wait forever for a send that is stuck
            client.close();
        }
        assertThat(stored(name)).containsExactly("first", "second");
    }

    /** A thread that begins to read only after the write has failed gets another exception than a blocked one. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void lateReaderDoesNotBlameTheServer(boolean tls) throws AttemptFailure {
        var request = new ClientRequest.GetStats(List.of());
        try (var servers = new Servers(
                addresses(tls),
                trust(tls),
                FixedToken.NONE,
                new ClusterBinding(() -> {}),
                Runnable::run,
                interruptsWriter,
                time.newSteppedScheduler())) {
            servers.attempt(new Exchange(null, interruptsWriter), request);
            Standby standby = servers.standBy(0);
            var exchange = new Exchange(servers.binding.epoch(), interruptsWriter);
            exchange.server = 0;

            servers.write(standby, exchange, request);

            assertThat(Thread.interrupted()).isTrue();
            assertThat(standby.await()).isTrue();
            exchange.written = standby;
            assertThatThrownBy(() -> servers.attempt(exchange, request))
                    .isInstanceOfSatisfying(
                            AttemptFailure.class,
                            e -> assertThat(e.kind).as(e.reason()).isEqualTo(AttemptFailure.Kind.ABORTED));
            assertThat(servers.current()).isZero();
            assertThat(servers.lastError()).isEmpty();
        }
    }
}
