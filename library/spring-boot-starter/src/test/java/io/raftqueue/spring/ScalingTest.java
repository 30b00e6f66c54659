package io.raftqueue.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.MemberStatus;
import io.raftqueue.NodeStatus;
import io.raftqueue.RaftNode;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.pages.Page;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.Proxies;
import io.raftqueue.spring.Applications.StarterOnly;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.availability.ApplicationAvailabilityBean;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextClosedEvent;

/** Runs the properties of the page on scaling. Loopback addresses stand for its host names. */
@Tag("slow")
@EnabledOnOs(OS.LINUX) // other systems have only one loopback address
class ScalingTest extends StarterFixture {
    private static final Duration TIMEOUT = Duration.ofSeconds(45);

    @TempDir
    Path directory;

    private final int port = FreePorts.one();

    private ConfigurableApplicationContext start(int block, int instance, String... overrides) throws IOException {
        String text = Page.of("library/docs/scaling.md")
                .blocks("properties")
                .get(block)
                .text()
                .replace("${HOSTNAME}", "app-" + instance)
                .replace("${POD_IP}", "127.0.0.1" + instance)
                .replace("bind-address=:", "bind-address=127.0.0.1" + instance + ":")
                .replaceAll("app-(\\d)\\.app-nodes", "127.0.0.1$1")
                .replace("app-nodes", "127.0.0.10")
                .replace(":3001", ":" + port)
                .replace("/data", directory.resolve("app-" + instance).toString());
        Map<String, String> properties = new LinkedHashMap<>();
        Stream.of(
                        text.lines(),
                        Stream.of("raftqueue.timeout=2s", "raftqueue.queues.orders.max-deliveries=" + (5 + instance)),
                        Stream.of(overrides))
                .flatMap(lines -> lines)
                .forEach(line -> properties.put(line.substring(0, line.indexOf('=')), line));
        return applications.start(properties.values().toArray(String[]::new));
    }

    private static void awaitReady(ConfigurableApplicationContext application) {
        await().atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(report(application).status()).isEqualTo(QueueHealth.Status.UP);
            assertThat(readiness(application)).isEqualTo(ReadinessState.ACCEPTING_TRAFFIC);
        });
    }

    private static void awaitMembers(ConfigurableApplicationContext observer, List<String> voters, int members) {
        await().atMost(TIMEOUT).untilAsserted(() -> {
            List<MemberStatus> all = observer.getBean(RaftNode.class).status().members();
            assertThat(all).hasSize(members);
            assertThat(all.stream().filter(MemberStatus::voter).map(MemberStatus::id))
                    .containsExactlyInAnyOrderElementsOf(voters);
        });
    }

    @Test
    void anUnlistedPodWaitsForTheListedOnesAndThenStandsBy() throws Exception {
        var standby = start(0, 3);
        assertThat(report(standby).status()).isEqualTo(QueueHealth.Status.OUT_OF_SERVICE);
        start(0, 4).close(); // scaled down before it was ever ready

        List<ConfigurableApplicationContext> listed = new ArrayList<>();
        for (int pod = 0; pod < 3; pod++) {
            listed.add(start(0, pod));
        }
        awaitReady(standby);
        awaitMembers(standby, List.of("app-0", "app-1", "app-2"), 4);
        standby.getBean(QueueTemplate.class).send("orders", "hello");

        var newest = start(0, 5);
        awaitReady(newest);
        var orders = listed.get(0).getBean(QueueTemplate.class).queue("orders", String.class);
        await().atMost(TIMEOUT)
                .until(() -> orders.settings().get("maxDeliveries").equals("10"));

        newest.close();
        standby.close();
        awaitMembers(listed.get(0), List.of("app-0", "app-1", "app-2"), 3);
        assertThat(orders.take()).isEqualTo("hello");
    }

    /** Spring Boot declares readiness at startup, and a single probe that sees it lets a platform stop an old instance. */
    @Test
    void aPodOutsideTheClusterIsNotReadyEvenForAMoment() {
        List<ReadinessState> probed = new CopyOnWriteArrayList<>();
        applications.start(
                List.of(StarterOnly.class),
                context -> context.addApplicationListener(event -> {
                    if (event instanceof ApplicationReadyEvent) {
                        // Only this listener gets the event, as if the monitor's turn had not come yet.
                        var availability = context.getBean(ApplicationAvailabilityBean.class);
                        availability.onApplicationEvent(
                                new AvailabilityChangeEvent<>(context, ReadinessState.ACCEPTING_TRAFFIC));
                        probed.add(availability.getReadinessState());
                    }
                }),
                "raftqueue.voters=3",
                "raftqueue.id=new",
                "raftqueue.raft-address=127.0.0.11:" + port,
                "raftqueue.join=127.0.0.10:" + port,
                "raftqueue.directory=" + directory);

        assertThat(probed).containsExactly(ReadinessState.REFUSING_TRAFFIC);
    }

    @Test
    void readinessFollowsTheStatusThatAnApplicationsWrapperReports() throws InterruptedException {
        NodeStatus ready;
        try (RaftNode alone = RaftNode.builder()
                .directory(directory.resolve("alone"))
                .standalone()
                .start()) {
            alone.awaitReady(TIMEOUT);
            ready = alone.status();
        }
        RaftNode outside = RaftNode.builder()
                .id("new")
                .raftAddress("127.0.0.11:" + port)
                .join("127.0.0.10:" + port)
                .directory(directory.resolve("new"))
                .start();
        var wrapper = Proxies.of(
                RaftNode.class,
                (proxy, method, arguments) ->
                        method.getName().equals("status") ? ready : method.invoke(outside, arguments));

        var application = applications.start(
                List.of(StarterOnly.class), context -> context.registerBean(RaftNode.class, () -> wrapper));

        assertThat(readiness(application)).isEqualTo(ReadinessState.ACCEPTING_TRAFFIC);
    }

    /** A node whose bean has no destroy method outlives the context. */
    @ParameterizedTest
    @CsvSource({"(inferred), true", "'', false"})
    void theApplicationsOwnNodeBeginsItsHandoverBeforeTheDrain(String destroyMethod, boolean expected)
            throws Exception {
        RaftNode node = applications.closeLater(RaftNode.builder()
                .id("own")
                .voters(3)
                .raftAddress("127.0.0.1:" + port)
                .directory(directory)
                .bootstrap()
                .start());
        node.awaitReady(TIMEOUT);
        var announced = new AtomicBoolean();
        var observed = Proxies.of(InternalNode.class, (proxy, method, arguments) -> {
            announced.compareAndSet(false, method.getName().equals("announceClosing"));
            return method.invoke(node, arguments);
        });
        var application = applications.start(
                List.of(StarterOnly.class),
                context -> context.registerBean(
                        RaftNode.class, () -> observed, bean -> bean.setDestroyMethodName(destroyMethod)));

        application.close();

        assertThat(announced.get()).isEqualTo(expected);
    }

    @Test
    void bootstrapWithJoinCreatesOneClusterWhoseHealthNamesMissingVoters() throws Exception {
        var first = start(1, 0, "raftqueue.bootstrap=true");
        QueueHealth health = first.getBean(QueueHealth.class);
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(
                                String.valueOf(health.check(null).details().get("problems")))
                        .contains("only 1 of 3 voters"));
        awaitReady(first);

        start(1, 1, "raftqueue.bootstrap=true");
        start(1, 2);
        awaitMembers(first, List.of("app-0", "app-1", "app-2"), 3);
        await().atMost(TIMEOUT)
                .until(() -> !String.valueOf(health.check(null).details().get("problems"))
                        .contains("of 3 voters"));
    }

    @Test
    void theInstanceThatBootstrapsHandsItsVoteOverWhileItDrains() throws Exception {
        var first = start(1, 0, "raftqueue.bootstrap=true", "raftqueue.join=");
        awaitReady(first);
        first.getBean(QueueTemplate.class).send("orders", "hello");
        List<ConfigurableApplicationContext> others = List.of(start(1, 1), start(1, 2), start(1, 3));
        others.forEach(ScalingTest::awaitReady);

        var handedOver = new AtomicBoolean();
        first.addApplicationListener(event -> {
            if (event instanceof ContextClosedEvent) { // stands for a long drain, which precedes the node's close
                awaitMembers(others.get(0), List.of("app-1", "app-2", "app-3"), 4);
                handedOver.set(true);
            }
        });
        first.close();

        assertThat(handedOver).isTrue();
        awaitMembers(others.get(0), List.of("app-1", "app-2", "app-3"), 3);
        assertThat(others.get(0)
                        .getBean(QueueTemplate.class)
                        .queue("orders", String.class)
                        .take())
                .isEqualTo("hello");
    }
}
