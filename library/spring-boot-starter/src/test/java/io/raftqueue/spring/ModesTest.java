package io.raftqueue.spring;

import static io.raftqueue.spring.Applications.TEMPORARY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.raftqueue.NodeStatus;
import io.raftqueue.OverloadedException;
import io.raftqueue.QueueProvider;
import io.raftqueue.QueueSettings;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.RateLimit;
import io.raftqueue.Role;
import io.raftqueue.SendOptions;
import io.raftqueue.Tls;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.internal.base.access.Token;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.Proxies;
import io.raftqueue.simulation.SampleSettings;
import io.raftqueue.simulation.TestAuthority;
import io.raftqueue.spring.Applications.StarterOnly;
import io.raftqueue.spring.internal.declaration.QueueConfigurer;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/** One application as a client, as a node and in a test, by properties alone. */
class ModesTest extends StarterFixture {
    @TempDir
    static Path directory;

    static class Greetings {
        final BlockingQueue<String> received = new LinkedBlockingQueue<>();

        @QueueListener("greetings")
        void receive(String text) {
            received.add(text);
        }
    }

    private static void assertRoundTrip(ConfigurableApplicationContext application) throws InterruptedException {
        application.getBean(QueueProvider.class).awaitReady(Duration.ofMinutes(1));
        application.getBean(QueueTemplate.class).send("greetings", "hello");
        assertThat(application.getBean(Greetings.class).received.take()).isEqualTo("hello");
    }

    @Test
    void temporaryOverridesTheOtherModes() throws Exception {
        var application = applications.start(
                Greetings.class,
                TEMPORARY,
                "raftqueue.servers=localhost:" + FreePorts.one(),
                "raftqueue.directory=" + directory.resolve("unused"));
        assertRoundTrip(application);
        assertThat(directory.resolve("unused")).doesNotExist();
    }

    @Test
    void maxHeapReachesTheNode() throws Exception {
        String data = "raftqueue.directory=" + directory;
        assertThatThrownBy(() -> applications.start(Greetings.class, data, "raftqueue.max-heap=1MB"))
                .hasStackTraceContaining("maxHeapBytes is 1048576: it must be at least");
        assertRoundTrip(applications.start(Greetings.class, data, "raftqueue.max-heap=64MB"));
    }

    @Test
    void transportAndStackReachTheNode() throws Exception {
        String data = "raftqueue.directory=" + directory.resolve("engine");
        assertThatThrownBy(() ->
                        applications.start(Greetings.class, data, "raftqueue.jgroups-stack=classpath:missing.xml"))
                .hasStackTraceContaining("cannot read the JGroups stack classpath:missing.xml");
        var application = applications.start(Greetings.class, data, "raftqueue.transport=jgroups");
        assertThat(application.getBean(RaftNode.class).status().stats()).containsEntry("transport", "jgroups");
        assertRoundTrip(application);
    }

    @Test
    void olderNameSelectsTheTransport() {
        String data = "raftqueue.directory=" + directory.resolve("older");
        String engine = "raftqueue.engine=jgroups-raft";
        assertThatThrownBy(() -> applications.start(Greetings.class, data, engine, "raftqueue.transport=direct"))
                .hasStackTraceContaining("remove raftqueue.engine");
        var application = applications.start(Greetings.class, data, engine);
        assertThat(application.getBean(RaftNode.class).status().stats()).containsEntry("transport", "jgroups");
    }

    @Test
    void groupReachesTheNode() {
        String data = "raftqueue.directory=" + directory;
        assertThatThrownBy(() -> applications.start(Greetings.class, data, "raftqueue.jgroups-group=shop"))
                .hasStackTraceContaining("the JGroups group shop needs your own JGroups stack");
    }

    @Test
    void electionTimeoutReachesTheNode() throws Exception {
        String data = "raftqueue.directory=" + directory.resolve("alone");
        assertThatThrownBy(() -> applications.start(Greetings.class, data, "raftqueue.election-timeout=5ms"))
                .hasStackTraceContaining("electionTimeout is 5ms: it must be 250ms to 30s");
        assertRoundTrip(applications.start(Greetings.class, data, "raftqueue.election-timeout=3s"));
    }

    @Test
    void aNodeKeepsItsMessagesOverARestart() throws Exception {
        String data = "raftqueue.directory=" + directory.resolve("alone");
        try (var first = applications.start(Greetings.class, data, "raftqueue.listener.enabled=false")) {
            first.getBean(QueueTemplate.class).send("greetings", "kept");
            assertThat(workers(first, "greetings")).isEmpty();
        }
        var second = applications.start(Greetings.class, data, "raftqueue.servers=");
        assertThat(second.getBean(Greetings.class).received.take()).isEqualTo("kept");
    }

    /** Adds the first lines of the manual's example, whose certificates are in the test's directory. */
    private String[] withBundleOfTheManual(int lines, String... properties) throws IOException {
        Stream<String> bundle = ManualExamplesTest.properties("library/docs/spring-boot.md", "ssl-bundle").stream()
                .limit(lines)
                .map(line -> line.replace("file:certs", "file:" + directory));
        return Stream.concat(bundle, Stream.of(properties)).toArray(String[]::new);
    }

    @Test
    @Tag("gate")
    void aMemberUsesItsSslBundleAndIsReadyWithItsCluster() throws Exception {
        String members = "node01=localhost:%d,node02=localhost:%d".formatted(FreePorts.one(), FreePorts.one());
        var authority = new TestAuthority("shop");
        authority.member("node01").writeTo(directory.resolve("node01.pem"));
        authority.writeCertificate(directory.resolve("ca.pem"));
        var application = applications.start(
                Greetings.class,
                withBundleOfTheManual(
                        4,
                        "raftqueue.id=node01",
                        "raftqueue.members=" + members,
                        "raftqueue.directory=" + directory.resolve("node01")));
        await().until(() -> readiness(application) == ReadinessState.REFUSING_TRAFFIC);
        assertThat(report(application).status()).isEqualTo(QueueHealth.Status.OUT_OF_SERVICE);

        try (RaftNode other = RaftNode.builder()
                .id("node02")
                .members(members.split(","))
                .directory(directory.resolve("node02"))
                .tls(Tls.pem(authority.member("node02").writeTo(directory.resolve("node02.pem"))))
                .start()) {
            await().until(() -> readiness(application) == ReadinessState.ACCEPTING_TRAFFIC);
            assertRoundTrip(application);
            application.close();
        }
    }

    @Test
    @Tag("gate")
    void aClientStartsBeforeItsClusterAndAppliesSettingsBeforeItListens() throws Exception {
        String address = "localhost:" + FreePorts.one();
        RaftNode node = temporaryNode();
        node.queue("greetings", PayloadCodec.string()).configure(settings -> settings.maxMessages(7));
        var application = applications.start(
                Greetings.class,
                "raftqueue.servers=" + address,
                "raftqueue.readiness=true",
                "raftqueue.queues.greetings.lease=5m",
                "raftqueue.queues.greetings.max-bytes=2MB",
                "raftqueue.queues.greetings.rate-limit=100/s",
                "raftqueue.queues.greetings.max-leased=3",
                "raftqueue.queues.greetings.dead-letter-queue=failed",
                "raftqueue.queues[Orders.EU].max-deliveries=3");
        assertThat(application.getBean(QueueProvider.class)).isInstanceOf(RaftQueueClient.class);
        await().until(() -> readiness(application) == ReadinessState.REFUSING_TRAFFIC);
        assertThat(workers(application, "greetings")).isEmpty();

        try (var http = HttpAdapter.builder(node).address(address).start()) {
            assertRoundTrip(application);
            assertThat(node.queueStats("greetings").settings())
                    .isEqualTo(QueueSettings.DEFAULTS
                            .maxMessages(7)
                            .lease(Duration.ofMinutes(5))
                            .maxBytes(2 << 20)
                            .rateLimit(RateLimit.perSecond(100))
                            .maxLeased(3)
                            .deadLetterQueue("failed"));
            await().until(() -> node.queueStats("Orders.EU") != null);
            await().until(() -> readiness(application) == ReadinessState.ACCEPTING_TRAFFIC);
            application.close();
        }
    }

    @Test
    void everyQueueSettingIsAProperty() {
        Map<String, String> samples = SampleSettings.all();
        // One queue for each, because a property must also work if it is the only one of its queue.
        Stream<String> properties = samples.entrySet().stream()
                .map(each -> "raftqueue.queues." + each.getKey() + "."
                        + each.getKey().replaceAll("[A-Z]", "-$0").toLowerCase(Locale.ROOT) + "=" + each.getValue());
        QueueProvider provider = applications
                .start(Stream.concat(Stream.of(TEMPORARY), properties).toArray(String[]::new))
                .getBean(QueueProvider.class);
        samples.forEach((name, value) -> await().untilAsserted(() ->
                assertThat(provider.queue(name, PayloadCodec.raw()).settings()).containsEntry(name, value)));
    }

    @Test
    void settingsReachAQueueThatWasWrittenBeforeChangeSettings() {
        RaftNode real = temporaryNode();
        RaftQueue<String> orders = real.queue("orders", PayloadCodec.string());
        Object old = Proxies.of(
                RaftQueue.class,
                (proxy, method, arguments) -> method.getName().equals("changeSettings")
                        ? InvocationHandler.invokeDefault(proxy, method, arguments)
                        : method.invoke(orders, arguments));
        QueueProvider provider = Proxies.of(
                QueueProvider.class,
                (proxy, method, arguments) -> method.getName().equals("queue") ? old : method.invoke(real, arguments));
        new QueueConfigurer(provider, Map.of("orders", Map.of("lease", "5m"))).ensureApplied("orders");
        assertThat(orders.settings()).containsEntry("lease", "5m");
    }

    @Test
    void aClientUsesItsTokenAndBundleAndReportsRefusedSettings() throws Exception {
        String token = "rq_" + "a".repeat(43);
        var authority = new TestAuthority("shop");
        Path pem = authority.issue("localhost").writeTo(directory.resolve("server.pem"));
        authority.writeCertificate(directory.resolve("ca.pem"));
        int port = FreePorts.one();
        applications.closeLater(HttpAdapter.builder(temporaryNode())
                .address("localhost:" + port)
                .tls(Tls.pem(pem))
                .access(Files.writeString(
                        directory.resolve("access"), "shop sha256:" + Token.hash(token) + " send,receive\n"))
                .start());
        var application = applications.start(
                Greetings.class,
                withBundleOfTheManual(
                        2,
                        "raftqueue.servers=https://localhost:" + port,
                        "raftqueue.token=" + token,
                        "raftqueue.queues.greetings.lease=5m"));
        assertRoundTrip(application);
        await().untilAsserted(() -> assertThat(report(application).details()).containsKey("refusedSettings"));
        assertThat(report(application).status()).isEqualTo(QueueHealth.Status.DOWN);
        assertThat(readiness(application)).isEqualTo(ReadinessState.ACCEPTING_TRAFFIC);
        assertThat(application.getBean(RaftQueueProperties.class).toString()).doesNotContain(token);
    }

    @Test
    @Tag("slow")
    void aQueueBeyondTheLimitOfTheClusterIsReportedAndHoldsUpNoOther() throws Exception {
        RaftNode node = temporaryNode();
        IntStream.range(0, 10_000)
                .mapToObj(n -> node.queue(n == 0 ? "greetings" : "q" + n, PayloadCodec.string())
                        .sendAsync("hello"))
                .toList()
                .forEach(CompletableFuture::join);
        var application = applications.startOn(
                node, Greetings.class, "raftqueue.queues.extra.lease=5m", "raftqueue.queues.greetings.lease=5m");
        await().until(() -> report(application).details().containsKey("refusedSettings"));
        assertThat(application.getBean(Greetings.class).received.take()).isEqualTo("hello");
    }

    @Test
    @Tag("slow")
    void aQueueAtItsShareOfTheHeapIsNamedInTheHealthDetails(@TempDir Path data) {
        var application = applications.start(Greetings.class, "raftqueue.directory=" + data, "raftqueue.max-heap=16MB");
        RaftQueue<String> reminders = queueOf(application, "reminders");
        QueueHealth health = application.getBean(QueueHealth.class);

        var report = new AtomicReference<QueueHealth.Report>();
        await().atMost(Duration.ofMinutes(2))
                .pollInterval(Duration.ofMillis(1))
                .ignoreException(OverloadedException.class)
                .until(() -> {
                    report.set(health.check(null));
                    if (report.get().details().containsKey("refusedSends")) {
                        return true;
                    }
                    reminders.sendAll(
                            Collections.nCopies(1_000, "a"),
                            payload -> SendOptions.none().name(UUID.randomUUID().toString()));
                    return false;
                });

        assertThat(report.get().details().get("refusedSends"))
                .asString()
                .contains("on reminders: resume or add consumers");
        assertThat(report.get().status()).isEqualTo(QueueHealth.Status.UP);
    }

    @ParameterizedTest
    @ValueSource(classes = {RaftNode.class, QueueProvider.class})
    void theHealthOfAWrappedNodeNamesItsRefusals(Class<?> type) {
        RaftNode node = temporaryNode();
        RaftQueue<String> mails = node.queue("mails", PayloadCodec.string());
        mails.changeSettings(Map.of("tenantMaxMessages", "1"));
        mails.send("mail", SendOptions.none().tenant("acme"));
        var wrapper = (QueueProvider) Proxies.of(type, (proxy, method, arguments) -> method.invoke(node, arguments));
        var health = new QueueHealth(wrapper, new QueueConfigurer(wrapper, Map.of()));

        await().atMost(Duration.ofSeconds(20))
                .untilAsserted(() -> assertThat(health.check(null).details().get("refusedTenants"))
                        .asString()
                        .contains("acme of queue mails"));
    }

    @Test
    void environmentVariablesOfKubernetesAndTheCommandLineAreIgnored() {
        var variables = new SystemEnvironmentPropertySource(
                "systemEnvironment",
                Map.ofEntries(
                        Map.entry("RAFTQUEUE_TEMPORARY", "true"),
                        Map.entry("RAFTQUEUE_QUEUES_ORDERS_MAXDELIVERIES", "3"),
                        Map.entry("RAFTQUEUE_PORT", "tcp://localhost:3000"),
                        Map.entry("RAFTQUEUE_SERVICE_HOST", "localhost"),
                        Map.entry("RAFTQUEUE_SERVER", "localhost:3000")));
        var application = applications.start(
                List.of(StarterOnly.class),
                beans -> beans.getEnvironment().getPropertySources().replace(variables.getName(), variables));
        var queues = application.getBean(RaftQueueProperties.class).queues();
        assertThat(queues.get("orders").maxDeliveries()).isEqualTo(3);
        RaftQueue<String> orders = queueOf(application, "orders");
        await().untilAsserted(() -> assertThat(orders.settings()).containsEntry("maxDeliveries", "3"));
    }

    @Test
    void aFailedNodeBreaksLivenessAndTheApplicationsOwnRefusalIsKept() throws Exception {
        RaftNode real = temporaryNode();
        var status = new AtomicReference<>(status(List.of(), false));
        RaftNode node = Proxies.of(
                RaftNode.class,
                (proxy, method, arguments) ->
                        method.getName().equals("status") ? status.get() : method.invoke(real, arguments));
        var application =
                applications.start(List.of(StarterOnly.class), beans -> beans.registerBean(RaftNode.class, () -> node));
        var availability = application.getBean(ApplicationAvailability.class);
        assertThat(availability.getLivenessState()).isEqualTo(LivenessState.CORRECT);
        AvailabilityChangeEvent.publish(application, ReadinessState.REFUSING_TRAFFIC);

        status.set(status(List.of("the disk is broken"), true));
        await().until(() -> availability.getLivenessState() == LivenessState.BROKEN);
        assertThat(report(application).status()).isEqualTo(QueueHealth.Status.DOWN);
        assertThat(availability.getLastChangeEvent(ReadinessState.class).getSource())
                .isSameAs(application);
    }

    private static NodeStatus status(List<String> notReady, boolean failed) {
        return new NodeStatus(
                "node01",
                null,
                Role.FOLLOWER,
                null,
                null,
                null,
                1,
                0,
                0,
                0,
                List.of(),
                notReady,
                Map.of(),
                Map.of(),
                Map.of(),
                null,
                failed,
                false);
    }

    @Test
    void withoutAModeTheFailureNamesTheThreeChoices() {
        FailureAnalysis analysis =
                new SetupFailureAnalyzer().analyze(catchThrowable(() -> applications.start(Greetings.class)));
        assertThat(analysis.getDescription()).contains("not configured");
        assertThat(analysis.getAction()).contains("raftqueue.servers=", "raftqueue.directory=", "raftqueue.temporary=");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            servers=localhost:1 directory=target/unused                       | makes it a node
            members=a=localhost:1 id=a                                        | no raftqueue.directory
            members=a=localhost:1 directory=target/unused                     | raftqueue.id is not
            members=a=localhost:1 directory=target/unused id=b                | id b is not among
            voters=3 directory=target/unused                                  | the node would run alone
            voters=4 join=localhost:1 directory=target/unused                 | raftqueue.voters is 4: use 3, 5 or 7
            voters=3 members=a=localhost:1 directory=target/unused id=a       | but raftqueue.members lists 1
            join=localhost:1 directory=target/unused id=a                     | raftqueue.raft-address is not set
            members=a=localhost:1 bootstrap=true directory=target/unused      | cannot be combined
            join=localhost:1                                                  | raftqueue.join is set, but the node has no
            servers=localhost:1 join=localhost:1                              | raftqueue.join makes it a node
            servers=https://localhost:1 ssl-bundle=absent                     | no such bundle
            servers=localhost:1 token=a token-file=b                          | Both raftqueue.token
            servers=localhost:1 drain=-1s                                     | raftqueue.drain is negative
            servers=localhost:1 queues.orders.lease=13h                       | raftqueue.queues.orders is invalid: lease
            servers=localhost:1 queues.orders.rate-limit=fast                 | rateLimit cannot be
            servers=localhost:1 queues.orders.max-delivery=3                  | raftqueue.queues.orders.max-delivery
            """)
    void aMistakeIsRefusedByName(String properties, String message) {
        String[] all = properties
                .replace("localhost:1", "localhost:" + FreePorts.one())
                .replaceAll("(^| )", "$1raftqueue.")
                .split(" ");
        assertThatThrownBy(() -> applications.start(all)).hasStackTraceContaining(message);
    }
}
