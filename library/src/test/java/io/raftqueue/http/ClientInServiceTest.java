package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.MessageStatus;
import io.raftqueue.NoLeaderException;
import io.raftqueue.NotAllowedException;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.RaftQueueClientBuilder;
import io.raftqueue.Tls;
import io.raftqueue.Worker;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.access.AccessFile;
import io.raftqueue.internal.base.text.ErrorText;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.TestAuthority;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The Java client embedded in a service: a misconfiguration produces an error with cause and remedy, and closing leaks
 * nothing.
 */
@Timeout(60)
class ClientInServiceTest extends ServedNodeFixture {
    private static final Duration SHORT_TIMEOUT = Duration.ofMillis(300);

    @TempDir
    static Path directory;

    @AutoClose
    private static HttpAdapter https;

    private static String token;

    @BeforeAll
    static void serve() throws Exception {
        Path access = directory.resolve("access.txt");
        token = AccessFile.addToken(access, "shop", List.of("send,receive", "orders"));
        https = Https.builder(node).access(access).start();
    }

    private static RaftQueueClientBuilder client() {
        return RaftQueueClient.builder().to("https://" + https.address());
    }

    private static Path authority(TestAuthority authority) {
        return authority.writeCertificate(directory.resolve("ca.pem"));
    }

    private static RaftQueueClientBuilder authenticated() {
        return client().tls(Tls.trust(authority(Https.AUTHORITY))).token(token);
    }

    /** Retries, because the cause is not known until the first connection attempt has failed. */
    private static void assertNothingIsSent(RaftQueueClientBuilder builder, String... fragments) {
        try (RaftQueueClient client = builder.timeout(SHORT_TIMEOUT).open()) {
            await().untilAsserted(() -> assertThatThrownBy(() -> orders(client).send("one"))
                    .isInstanceOf(NoLeaderException.class)
                    .hasMessageContainingAll(fragments));
        }
    }

    private static RaftQueue<String> orders(RaftQueueClient client) {
        return client.queue("orders", PayloadCodec.string());
    }

    @Test
    void errorsAboveTheLimitForPayloadsAreStored(@TempDir Path data) throws InterruptedException {
        String frames = "\n\tat shop.Pr\u00fcfung.check(Pr\u00fcfung.java:1)".repeat(200);
        String nacked = "java.io.IOException: \u20ac\ud83d\ude00" + frames;
        String rejected = "java.lang.IllegalStateException: " + "\u20ac".repeat(2_000) + frames;
        try (RaftNode small = RaftNode.builder()
                        .id("small")
                        .directory(data)
                        .raftAddress("localhost:" + FreePorts.one())
                        .bootstrap()
                        .maxMessageBytes(100)
                        .start();
                HttpAdapter server = Loopback.serve(small);
                RaftQueueClient client = RaftQueueClient.builder()
                        .to(server.address())
                        .maxMessageBytes(100)
                        .timeout(Duration.ofSeconds(30))
                        .open()) {
            RaftQueue<String> orders = orders(client);
            orders.configure(settings -> settings.maxDeliveries(1));
            orders.sendAll(List.of("nacked", "rejected"));

            orders.lease().nack(nacked);
            orders.lease().reject(rejected);

            assertThat(orders.deadLetters().browse(10))
                    .extracting(MessageStatus::error)
                    .containsExactly(ErrorText.shorten(nacked), ErrorText.shorten(rejected))
                    .allSatisfy(error -> assertThat(error).hasSizeGreaterThan(100));
        }
    }

    @Test
    void serverListRejectsNullAndAcceptsSeparators() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> RaftQueueClient.builder().to((String) null))
                .withMessageContaining("null");
        RaftQueueClient.builder()
                .to("queue1:3000, http://queue2:3000 queue3:3000")
                .open()
                .close();
    }

    @Test
    void untrustedCertificateIsExplained() {
        assertNothingIsSent(client(), "untrusted CA", "Tls.trust");
        assertNothingIsSent(
                client().tls(Tls.trust(authority(new TestAuthority("others")))), "untrusted CA", "Tls.trust");
    }

    @Test
    void serverWithoutHttpsIsExplained() {
        assertNothingIsSent(RaftQueueClient.builder().to("https://" + http.address()), "http://");
    }

    @Test
    void missingTokenIsExplained() {
        try (RaftQueueClient client =
                client().tls(Tls.trust(authority(Https.AUTHORITY))).open()) {
            assertThatThrownBy(() -> client.awaitReady(Duration.ofSeconds(30)))
                    .isInstanceOf(NotAllowedException.class)
                    .hasMessageContaining("queue token");
            assertThatThrownBy(() -> orders(client).take()).isInstanceOf(NotAllowedException.class);
        }
    }

    /**
     * For example, a file with two tokens. The JDK would put them into an exception message, and thus into the logs.
     */
    @Test
    void malformedTokenIsNotLeaked() {
        try (RaftQueueClient client =
                client().token(token + "\n" + token).timeout(SHORT_TIMEOUT).open()) {
            // The cause is not known until the first attempt has failed. A leak in any message fails at once.
            await().until(() -> assertThatThrownBy(() -> orders(client).send("one"))
                    .isInstanceOf(NoLeaderException.class)
                    .hasMessageNotContaining(token)
                    .actual()
                    .getMessage()
                    .contains("contains whitespace"));
        }
    }

    @Test
    void forbiddenQueueIsNamed() {
        try (RaftQueueClient client = authenticated().open();
                var log = new LoggedLines("io.raftqueue")) {
            RaftQueue<String> misspelt = client.queue("ordres", PayloadCodec.string());
            assertThatThrownBy(misspelt::take)
                    .isInstanceOf(NotAllowedException.class)
                    .hasMessageContaining("ordres");
            try (Worker worker = misspelt.subscribe(1, delivery -> {})) {
                await().untilAsserted(() -> assertThat(log.drain())
                        .anyMatch(line -> line.startsWith("WARN") && line.contains("ordres") && line.contains("role")));
                assertThat(worker.running()).isZero();
            }
        }
    }

    @Test
    @Tag("gate")
    void workerWarnsWhenServerIsDown() {
        try (var log = new LoggedLines("io.raftqueue");
                RaftQueueClient client = RaftQueueClient.builder()
                        .to("localhost:" + FreePorts.one())
                        .open();
                Worker worker = orders(client).subscribe(1, delivery -> {})) {
            await().untilAsserted(() -> assertThat(log.drain())
                    .anyMatch(line -> line.startsWith("WARN") && line.contains("onnection refused")));
            assertThat(worker.running()).isZero();
        }
    }

    private static void workAndClose() {
        try (RaftQueueClient client = authenticated().open()) {
            orders(client).subscribe(1, delivery -> {}); // long-polls for longer than this test's timeout
            orders(client).send("one");
        }
    }

    /** A leaked thread would keep an application server from unloading the classes of an old release. */
    @Test
    @Tag("campaign")
    void closedClientLeaksNoThreads() {
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        workAndClose();
        await().atMost(Duration.ofSeconds(15)).untilAsserted(() -> {
            System.gc(); // the threads of the JDK's HTTP client exit when it is garbage collected
            assertThat(Thread.getAllStackTraces().keySet())
                    .filteredOn(thread -> !before.contains(thread))
                    .noneMatch(thread -> thread.getName().contains("-client")
                            || thread.getName().startsWith("HttpClient"));
        });
    }
}
