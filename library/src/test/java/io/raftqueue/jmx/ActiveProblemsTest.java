package io.raftqueue.jmx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.time.SkippingClock;
import io.raftqueue.internal.http.monitoring.PrometheusExporter;
import io.raftqueue.internal.member.MemberNode;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.model.spi.RepairFigures;
import io.raftqueue.internal.node.ClusterFixture;
import io.raftqueue.simulation.ClassPaths;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import javax.management.JMException;
import javax.management.MBeanServer;
import javax.management.Notification;
import javax.management.ObjectName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** JMX alone names the cause and the remedy of a problem of real nodes, and notifies its beginning and its end. */
class ActiveProblemsTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final MBeanServer SERVER = ManagementFactory.getPlatformMBeanServer();

    @TempDir
    Path directory;

    private static final class Console {
        final ObjectName bean;
        final List<Notification> notifications = new CopyOnWriteArrayList<>();

        Console(RaftNode node) throws JMException {
            bean = new ObjectName("io.raftqueue:type=Node,node=" + node.id());
            SERVER.addNotificationListener(bean, (event, unused) -> notifications.add(event), null, null);
        }

        String problems() throws JMException {
            return (String) SERVER.getAttribute(bean, "ActiveProblems");
        }

        String problemsOfOrders() throws JMException {
            var queue = new ObjectName("io.raftqueue:type=Queue,name=orders,node=" + bean.getKeyProperty("node"));
            await().until(() -> SERVER.isRegistered(queue));
            return (String) SERVER.getAttribute(queue, "ActiveProblems");
        }

        List<Notification> about(String id) {
            return notifications.stream()
                    .filter(event -> id.equals(event.getUserData()))
                    .toList();
        }

        void awaitBeginning(String id, String... causeAndRemedy) {
            await().untilAsserted(() -> {
                assertThat(problems()).contains(causeAndRemedy);
                String[] lines = (String[]) SERVER.getAttribute(bean, "ActiveProblemsWrapped");
                assertThat(lines).allMatch(line -> line.length() < 80);
                assertThat(String.join(" ", lines).replaceAll(" +", " ")).contains(causeAndRemedy);
                assertThat(about(id)).last().satisfies(event -> {
                    assertThat(event.getType()).isEqualTo("io.raftqueue.problem.began");
                    assertThat(event.getMessage()).contains(causeAndRemedy);
                });
            });
        }

        void awaitEnd(String id, String cause) {
            await().untilAsserted(() -> {
                assertThat(problems()).doesNotContain(cause);
                assertThat(about(id))
                        .map(Notification::getType)
                        .endsWith("io.raftqueue.problem.began", "io.raftqueue.problem.ended");
            });
        }
    }

    @Test
    void theMBeanAndTheMetricsCountTheListedProblems() throws Exception {
        try (RaftNode node = RaftNode.temporary()) {
            var console = new Console(node);
            for (String name : List.of("a", "b", "c", "d")) {
                node.queue(name, PayloadCodec.string()).changeSettings(Map.of("paused", "true", "maxMessages", "1"));
            }
            node.queue("a", PayloadCodec.string()).send("fills it");

            await().untilAsserted(() -> {
                List<String> lines = console.problems().lines().toList(); // the machine's disk may add a warning
                assertThat(lines).filteredOn(line -> line.contains("is paused")).hasSize(4);
                assertThat(SERVER.getAttribute(console.bean, "ProblemCount")).isEqualTo(lines.size());
                assertThat(SERVER.getAttribute(console.bean, "CriticalProblemCount"))
                        .isEqualTo(1);
                String scraped = new PrometheusExporter(InternalNode.of(node), Map.of(), Map.of())
                        .pieces(List.of()).stream().map(Supplier::get).collect(Collectors.joining());
                assertThat(scraped.lines())
                        .contains("raftqueue_problems " + lines.size(), "raftqueue_critical_problems 1");
            });
        }
    }

    private ClusterFixture cluster() {
        var cluster = new ClusterFixture(directory, 3)
                .with((node, builder) -> builder.timeout(TIMEOUT))
                .startAll();
        cluster.queue(1).send("the first order");
        cluster.awaitContact();
        return cluster;
    }

    @Test
    @Tag("slow")
    void aDeadVoterAndThenALostMajority() throws Exception {
        try (var cluster = cluster()) {
            var console = new Console(cluster.node(1));
            String dead = ClusterFixture.id(3);
            cluster.kill(3);
            console.awaitBeginning(
                    "member-away " + dead,
                    dead + " is unreachable: one more failure stops the queue",
                    "Start it again");

            cluster.kill(2);
            console.awaitBeginning(
                    "no-leader majority",
                    "There is no leader",
                    "Start them again: 2 of the 3",
                    "NodeDirectory.at(DIR).recover");
            assertThat(console.problems()).startsWith("Critical: There is no leader");
            assertThat(console.problemsOfOrders()).contains("no leader");
            assertThat(SERVER.getAttribute(console.bean, "Alerts")).isEqualTo("");

            cluster.start(2);
            console.awaitEnd("no-leader majority", "no leader");
            assertThat(console.about("member-away " + dead)).hasSize(1);
            cluster.start(3);
            console.awaitEnd("member-away " + dead, "unreachable");
        }
    }

    @Test
    @Tag("slow")
    void fullDisks() throws Exception {
        try (var cluster = cluster()) {
            var console = new Console(cluster.node(1));
            restartOthers(cluster, 1L << 50);
            console.awaitBeginning("sends-refused", "Sends are rejected", "nearly full disks", "Free up space");

            restartOthers(cluster, 0);
            console.awaitEnd("sends-refused", "Sends are rejected");
        }
    }

    private static void restartOthers(ClusterFixture cluster, long watermark) {
        for (int node = 2; node <= 3; node++) {
            cluster.stop(node);
            cluster.start(node, builder -> builder.members(cluster.members()).diskWatermarkBytes(watermark));
        }
    }

    @Test
    @Tag("slow")
    void aDamagedFile() throws Exception {
        try (var cluster = cluster()) {
            sealSegment(cluster.node(1));
            List.of(1, 2, 3).forEach(cluster::stop);
            damage(cluster.directory(1));
            var console = new Console(cluster.start(1));
            console.awaitBeginning("damaged-files", "has damaged files", "Check its disk", "start those that are down");

            List.of(2, 3).forEach(cluster::start);
            console.awaitEnd("damaged-files", "damaged");
        }
    }

    @Test
    @Tag("slow")
    void damageThatIsRepairedBeforeACheckSeesIt() throws Exception {
        try (var cluster = cluster()) {
            sealSegment(cluster.node(1));
            cluster.stop(1);
            Path file = damage(cluster.directory(1));
            RaftNode node = cluster.start(1);
            await().until(() -> !Files.exists(file) && node.status().figures().get(RepairFigures.DAMAGED_FILES) == 0);

            new Console(node).awaitEnd("damaged-files", "damaged");
        }
    }

    @Test
    @Tag("slow")
    void theSamplerDoesNotStopASingleNodeByReadingAFileKnownToBeDamaged() throws Exception {
        var builder = RaftNode.builder()
                .id("alone")
                .directory(directory)
                .standalone()
                .jmx(false)
                .timeout(TIMEOUT);
        try (RaftNode node = builder.start()) {
            RaftQueue<String> orders = node.queue("orders", PayloadCodec.string());
            orders.send("the first order");
            orders.lease().nack(Duration.ofHours(1), "failed");
            sealSegment(node);
        }
        damage(directory);
        try (RaftNode node = builder.start()) {
            await().until(() -> node.status().figures().get(RepairFigures.DAMAGED_FILES) > 0);
            ((MemberNode) node).whenClosed(NodeBeans.register(node)::close);
            var console = new Console(node);
            console.awaitBeginning(
                    "damaged-files", "has damaged files", "No other member has a copy", "restore a backup");

            // The end of another problem takes several rounds of the sampler.
            RaftQueue<String> orders = node.queue("orders", PayloadCodec.string());
            orders.changeSettings(Map.of("paused", "true"));
            console.awaitBeginning("paused orders", "is paused");
            orders.changeSettings(Map.of("paused", "false"));
            console.awaitEnd("paused orders", "is paused");
            assertThat(node.status().failed()).isFalse();
        }
    }

    private static void sealSegment(RaftNode node) {
        for (int i = 0; i < 9; i++) {
            node.queue("other", PayloadCodec.string()).sendAll(Collections.nCopies(20, "x".repeat(100_000)));
        }
        node.snapshot().join();
    }

    private static Path damage(Path node) throws IOException {
        Path file = node.resolve("log-000000000001.seg");
        try (var bytes = new RandomAccessFile(file.toFile(), "rw")) {
            bytes.seek(Files.readString(file, StandardCharsets.ISO_8859_1).indexOf("the first order"));
            bytes.write('?');
        }
        return file;
    }

    @Test
    @Tag("gate")
    void aBacklogAndAHangingHandlerWithoutUndertow() throws Exception {
        ClassLoader original = Thread.currentThread().getContextClassLoader();
        try (var loader = ClassPaths.without(".*(undertow|xnio).*")) {
            assertThatThrownBy(() -> loader.loadClass("io.undertow.Undertow"))
                    .isInstanceOf(ClassNotFoundException.class);
            Thread.currentThread().setContextClassLoader(loader);
            var scenario = loader.loadClass(getClass().getName()).getDeclaredMethod("aBacklogAndAHangingHandler");
            scenario.setAccessible(true);
            scenario.invoke(null);
        } finally {
            Thread.currentThread().setContextClassLoader(original);
        }
    }

    static void aBacklogAndAHangingHandler() throws Exception {
        try (RaftNode node = RaftNode.temporary()) {
            var console = new Console(node);
            assertThat(SERVER.getMBeanInfo(console.bean).getAttributes()[0].getName())
                    .isEqualTo("ActiveProblems");
            RaftQueue<String> orders = node.queue("orders", PayloadCodec.string());
            orders.changeSettings(Map.of("lease", "12h"));
            orders.send("a");
            skipTimeUntil(node, () -> console.problemsOfOrders().contains("No consumers on orders"));
            console.awaitBeginning(
                    "nobody-takes orders", "No consumers on orders", "Check that the workers are running");

            var release = new CountDownLatch(1);
            var unused = orders.subscribe(1, message -> release.await());
            try {
                await().until(() -> node.queueStats("orders").leased() == 1);
                orders.changeSettings(Map.of("lease", "1m")); // the running lease stays, and so survives the skips
                skipTimeUntil(node, () -> console.problemsOfOrders().contains("may hang"));
                console.awaitBeginning(
                        "handler-hangs orders",
                        "A handler of orders may hang",
                        "thread dump",
                        "release(1) on the MBean orders");
            } finally {
                release.countDown();
            }
            console.awaitEnd("nobody-takes orders", "No consumers");
            console.awaitEnd("handler-hangs orders", "may hang");
            assertThat(console.problemsOfOrders()).isEmpty();
        }
    }

    private static void skipTimeUntil(RaftNode node, Callable<Boolean> condition) {
        await().until(() -> {
            // Not TestClock, which would wait for the hanging handler each time.
            ((SkippingClock) ((MemberNode) node).clock()).skip(Duration.ofSeconds(10));
            return condition.call();
        });
    }
}
