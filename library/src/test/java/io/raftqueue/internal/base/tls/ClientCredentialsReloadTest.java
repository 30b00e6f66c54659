package io.raftqueue.internal.base.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.Tls;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.internal.node.SingleNodeFixture;
import io.raftqueue.simulation.FaultProxy;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.TestAuthority;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A running client follows the rotation of its CA and its token. */
class ClientCredentialsReloadTest {
    @TempDir
    Path directory;

    private Path trust(TestAuthority authority) {
        return TestAuthority.write(directory.resolve("ca.pem"), TestAuthority.pem(authority.certificate));
    }

    @Test
    void clientFollowsRotatedAuthority() {
        String address = "localhost:" + FreePorts.one();
        try (var fixture = new SingleNodeFixture();
                RaftQueueClient client = RaftQueueClient.builder()
                        .to("https://" + address)
                        .tls(Tls.trust(trust(new TestAuthority("retired"))))
                        .open()) {
            for (String name : new String[] {"first", "second"}) {
                var authority = new TestAuthority(name);
                trust(authority);
                Path own = authority.issue("localhost").writeTo(directory.resolve(name + ".pem"));
                try (HttpAdapter unused = HttpAdapter.builder(fixture.node)
                        .address(address)
                        .tls(Tls.pem(own))
                        .start()) {
                    client.queue("orders", PayloadCodec.string()).send(name);
                }
            }
            assertThat(fixture.queue().size()).isEqualTo(2);
        }
    }

    @Test
    void unusableAuthorityFileKeepsThePreviousContext() throws IOException {
        Path file = trust(new TestAuthority("shop"));
        Supplier<SSLContext> contexts = ClientTrust.of(Tls.trust(file));
        SSLContext first = contexts.get();

        Files.writeString(file, "-----BEGIN CERT");
        assertThat(contexts.get()).isSameAs(first);
        Files.delete(file);
        assertThat(contexts.get()).isSameAs(first);
        trust(new TestAuthority("next"));
        assertThat(contexts.get()).isNotSameAs(first).isSameAs(contexts.get());
    }

    @Test
    void clientSendsTheTokenThatIsInTheFile() throws IOException {
        Path file = Files.writeString(directory.resolve("token"), "\uFEFFfirst\r\n");
        Set<String> headers = ConcurrentHashMap.newKeySet();
        try (var fixture = new SingleNodeFixture();
                var proxy = new FaultProxy(fixture.serve().address()).faults(request -> {
                    request.head().lines().forEach(headers::add);
                    return FaultProxy.Fault.NONE;
                });
                RaftQueue<String> queue = RaftQueue.connect(String.class)
                        .to(proxy.address())
                        .tokenFile(file)
                        .open()) {
            queue.send("a");
            assertThat(headers).contains("Authorization: Bearer first");

            Files.writeString(file, "\"second\"\n", StandardCharsets.UTF_16);
            await().untilAsserted(() -> {
                queue.send("b");
                assertThat(headers).contains("Authorization: Bearer second");
            });
        }
    }

    @Test
    void lastTokenOutlastsMissingOrEmptyFile() throws IOException {
        Path file = Files.writeString(directory.resolve("token"), "first");
        Supplier<String> token = TokenFile.watch(file);

        Files.delete(file);
        await().during(Duration.ofMillis(300)).until(() -> token.get().equals("first"));
        Files.writeString(file, "\n");
        await().during(Duration.ofMillis(300)).until(() -> token.get().equals("first"));
        Files.writeString(file, "second");
        await().until(() -> token.get().equals("second"));
    }

    @Test
    void fileWithoutTokenIsRejectedAtStart() throws IOException {
        Path file = directory.resolve("token");
        assertThatIllegalStateException()
                .isThrownBy(() -> TokenFile.watch(file))
                .withMessageContaining("there is no file");
        Files.writeString(file, "shop secret");
        assertThatIllegalStateException()
                .isThrownBy(() -> TokenFile.watch(file))
                .withMessageContaining("more than a token")
                .withMessageNotContaining("secret");
    }
}
