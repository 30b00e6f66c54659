package io.raftqueue.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.NodeDirectory;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.Subscription;
import io.raftqueue.Worker;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.spring.Applications.StarterOnly;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.support.GenericApplicationContext;

/** The subscription, the settings and the schedule that a service declares survive its deployments. */
@SuppressWarnings("UnusedMethod") // the starter finds listeners by reflection
class DeploymentsTest extends StarterFixture {
    private record Version(String filter, String lease, String cron) {}

    private static final Version OLD = new Version("type=paid,refunded", "5m", "* * * * * *");
    private static final Version NEW = new Version("type=paid,shipped", "7m", "*/2 * * * * *");

    @TempDir
    Path directory;

    private final String address = "127.0.0.1:" + FreePorts.one();
    private final Billing billing = new Billing();
    private final Deque<ConfigurableApplicationContext> instances = new ArrayDeque<>();
    private boolean embedded;
    private RaftNode node;
    private HttpAdapter http;

    /** All instances share one, as they would share a database. */
    static class Billing {
        final Set<String> events = ConcurrentHashMap.newKeySet();
        volatile Instant lastTick = Instant.MIN;

        @QueueListener(value = "billing", topic = "orders", filter = "${filter}", concurrency = 4)
        void bill(String event) {
            events.add(event);
        }

        @QueueScheduled(value = "reminders", cron = "${cron}")
        void remind(Instant tick) {
            lastTick = tick;
        }
    }

    static class TakenPort implements SmartLifecycle {
        @Override
        public void start() {
            throw new IllegalStateException("the start fails");
        }

        @Override
        public void stop() {}

        @Override
        public boolean isRunning() {
            return false;
        }
    }

    @ParameterizedTest(name = "embedded: {0}")
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    void twoVersionsWithTwoInstancesEachLoseNoEventThatBothWant(boolean embeds) throws Exception {
        embedded = embeds;
        startCluster("first");
        start(OLD);
        start(OLD);

        underTraffic(List.of("paid", "refunded"), () -> failToStart(NEW));
        assertThat(queue("billing").settings()).containsEntry("lease", OLD.lease);

        underTraffic(List.of("paid"), () -> rollOut(OLD, NEW));
        var backup = new ByteArrayOutputStream();
        node.backup(backup);
        underTraffic(List.of("paid"), () -> rollOut(NEW, OLD));

        NodeDirectory.at(directory.resolve("restored")).restore(new ByteArrayInputStream(backup.toByteArray()));
        replaceCluster("restored");
        underTraffic(List.of("paid"), () -> resume(OLD));

        replaceCluster("recreated");
        underTraffic(List.of("paid", "refunded"), () -> {
            resume(OLD);
            passOnStoredEvents();
        });
    }

    @Test
    @Tag("gate")
    void aFailedStartTakesNothingFromTheRunningVersion() throws Exception {
        embedded = true;
        startCluster("first");
        start(OLD);

        underTraffic(List.of("refunded"), () -> failToStart(NEW));

        assertThat(queue("billing").settings()).containsEntry("lease", OLD.lease);
        assertLogged(OLD.filter, NEW.filter);
    }

    @Test
    @Tag("gate")
    void aClientReportsAnOperatorsChangesAndConfiguresOnlyANewCluster() throws Exception {
        startCluster("first");
        start(OLD);
        queue("orders").removeSubscription("billing");
        queue("billing").changeSettings(Map.of("lease", "9m"));

        eventually(() -> assertThat(differences()).contains("lease=9m", "no such subscription"));
        assertLogged("lease=9m", "lease=5m");
        assertThat(queue("orders").subscriptions()).isEmpty();
        assertThat(queue("billing").settings()).containsEntry("lease", "9m");

        replaceCluster("recreated", "an early event");
        eventually(() -> assertApplied(OLD));
        assertLogged("holds 1 messages", "queue move orders orders");
        eventually(() -> assertThat(differences()).isEmpty());
    }

    /** As when a canary is withdrawn, or an old instance restarts: no instance of the remaining version starts afterwards. */
    @Test
    @Tag("slow")
    void valuesGoBackOnlyWhenTheLastInstanceThatDeclaresThemStops() throws Exception {
        startCluster("first");
        start(OLD);
        start(NEW);
        ConfigurableApplicationContext first = instances.removeLast();
        start(NEW);

        underTraffic(List.of("paid", "shipped"), () -> {
            first.close();
            await().during(Duration.ofSeconds(25))
                    .atMost(Duration.ofSeconds(30))
                    .untilAsserted(() -> assertApplied(NEW));
        });

        instances.removeLast().close();
        eventually(() -> assertApplied(OLD));
    }

    /** Spring Boot publishes no {@code ApplicationFailedEvent} for a failure in these listeners. */
    @ParameterizedTest
    @ValueSource(classes = {ApplicationReadyEvent.class, AvailabilityChangeEvent.class})
    @Tag("gate")
    void aStartThatFailsInItsLastEventsRestoresTheSettings(Class<?> type) throws Exception {
        embedded = true;
        startCluster("first");
        queue("billing").changeSettings(Map.of("lease", OLD.lease));
        ApplicationListener<ApplicationEvent> warmUp = event -> {
            if (type.isInstance(event)
                    && !(event instanceof AvailabilityChangeEvent<?> change
                            && change.getState() != ReadinessState.ACCEPTING_TRAFFIC)) {
                assertThat(queue("billing").settings()).containsEntry("lease", NEW.lease);
                new TakenPort().start();
            }
        };

        assertThatThrownBy(() -> start(NEW, beans -> beans.addApplicationListener(warmUp)))
                .hasStackTraceContaining("the start fails");

        assertThat(queue("billing").settings()).containsEntry("lease", OLD.lease);
    }

    @Test
    @Tag("slow")
    void whatAnOperatorHasChangedIsNotHandedOver() throws Exception {
        embedded = true;
        startCluster("first");
        start(OLD);
        start(NEW);
        queue("billing").changeSettings(Map.of("lease", "9m"));

        instances.removeLast().close();

        eventually(() -> assertApplied(new Version(OLD.filter, "9m", OLD.cron)));
        eventually(() -> assertThat(differences()).contains("lease=9m").doesNotContain(NEW.filter));

        queue("orders").addSubscription(Subscription.of("billing").filter(List.of(NEW.filter)));
        eventually(() -> assertThat(differences()).contains(NEW.filter));
        assertApplied(new Version(NEW.filter, "9m", OLD.cron));
    }

    private void startCluster(String name, String... earlyEvents) throws InterruptedException {
        node = applications.closeLater(RaftNode.builder()
                .directory(directory.resolve(name))
                .standalone()
                .start());
        node.awaitReady(Duration.ofMinutes(1));
        Stream.of(earlyEvents).forEach(queue("orders")::send);
        http = applications.closeLater(
                HttpAdapter.builder(node).address(address).start());
        instances.forEach(applications::closeLater); // before their cluster
    }

    /** Clients keep running, whereas an embedded node stops with its application. */
    private void replaceCluster(String name, String... earlyEvents) throws InterruptedException {
        while (embedded && !instances.isEmpty()) {
            instances.remove().close();
        }
        http.close();
        node.close();
        startCluster(name, earlyEvents);
    }

    /** Does what the log advises. No instance may do it, because other services may not have subscribed again yet. */
    private void passOnStoredEvents() {
        RaftQueue<String> orders = queue("orders");
        try (Worker unused = orders.subscribe(
                4,
                event -> event.ack(sends -> sends.send(
                        orders,
                        event.payload(),
                        SendOptions.none()
                                .header("type", event.message().headers().get("type")))))) {
            eventually(
                    () -> assertThat(node.queueStats("orders")).matches(stats -> stats.depth() + stats.leased() == 0));
        }
    }

    private void resume(Version version) {
        while (instances.size() < 2) {
            start(version);
        }
        eventually(() -> assertApplied(version));
        awaitTick();
    }

    private void start(Version version) {
        start(version, beans -> {});
    }

    private void start(Version version, Consumer<GenericApplicationContext> more) {
        instances.add(applications.start(
                List.of(StarterOnly.class),
                more.andThen(beans -> {
                    beans.registerBean(Billing.class, () -> billing);
                    if (embedded) {
                        beans.getBeanFactory().registerSingleton("node", node);
                    }
                }),
                embedded ? "embedded" : "raftqueue.servers=" + address,
                "filter=" + version.filter,
                "cron=" + version.cron,
                "raftqueue.queues.billing.lease=" + version.lease));
    }

    /** Spring reports a failure during the refresh differently from a later one. */
    private void failToStart(Version version) {
        assertThatThrownBy(() -> start(version, beans -> beans.registerBean(TakenPort.class)))
                .hasStackTraceContaining("the start fails");
        ApplicationRunner failing = arguments -> new TakenPort().start();
        assertThatThrownBy(() -> start(version, beans -> beans.registerBean(ApplicationRunner.class, () -> failing)))
                .hasStackTraceContaining("the start fails");
    }

    private void rollOut(Version from, Version to) {
        warnings.lines.clear();
        start(to);
        eventually(() -> assertThat(differences()).contains(to.filter, to.lease));
        assertLogged(from.filter, to.filter);
        assertLogged(from.lease, to.lease);
        assertLogged(from.cron, to.cron);
        start(to);
        instances.remove().close();
        instances.remove().close();
        assertApplied(to);
        awaitTick();
    }

    /** Publishes events of these types before, during and after the step, and expects all of them to be handled. */
    private void underTraffic(List<String> types, Runnable step) throws Exception {
        Set<String> confirmed = ConcurrentHashMap.newKeySet();
        Runnable publish = () -> types.forEach(type -> {
            String event = type + " " + UUID.randomUUID();
            queue("orders").send(event, SendOptions.none().header("type", type));
            confirmed.add(event);
        });
        ScheduledExecutorService publisher = Executors.newSingleThreadScheduledExecutor();
        try {
            publish.run();
            Future<?> traffic = publisher.scheduleWithFixedDelay(publish, 0, 10, TimeUnit.MILLISECONDS);
            step.run();
            assertThat(traffic.cancel(false))
                    .as("%s was still running", traffic)
                    .isTrue();
            publisher.submit(publish).get();
        } finally {
            publisher.shutdown();
        }
        eventually(() -> assertThat(confirmed.stream().filter(event -> !billing.events.contains(event)))
                .isEmpty());
    }

    private void assertApplied(Version version) {
        assertThat(queue("orders").subscriptions())
                .map(status -> status.subscription())
                .containsExactly(Subscription.of("billing").filter(List.of(version.filter)));
        assertThat(queue("billing").settings()).containsEntry("lease", version.lease);
    }

    private void awaitTick() {
        Instant now = Instant.now();
        eventually(() -> assertThat(billing.lastTick).isAfter(now));
    }

    private void assertLogged(String... parts) {
        eventually(() ->
                assertThat(warnings.lines).anyMatch(line -> Stream.of(parts).allMatch(line::contains)));
    }

    /** Returns what the oldest instance reports. */
    private String differences() {
        return report(instances.element())
                .details()
                .getOrDefault("differences", "")
                .toString();
    }

    private RaftQueue<String> queue(String name) {
        return node.queue(name, PayloadCodec.string());
    }

    private static void eventually(ThrowingRunnable assertion) {
        await().atMost(Duration.ofSeconds(45)).untilAsserted(assertion);
    }
}
