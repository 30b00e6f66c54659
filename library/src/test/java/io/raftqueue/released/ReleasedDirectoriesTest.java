package io.raftqueue.released;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.DeadLetters;
import io.raftqueue.Delivery;
import io.raftqueue.Engine;
import io.raftqueue.KeyReusedException;
import io.raftqueue.Message;
import io.raftqueue.MessageState;
import io.raftqueue.MessageStatus;
import io.raftqueue.NodeDirectory;
import io.raftqueue.QueueSettings;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftNodeBuilder;
import io.raftqueue.RaftQueue;
import io.raftqueue.RedriveStatus;
import io.raftqueue.SendOptions;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.simulation.FreePorts;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Data written by a release opens completely. Each directory was written by that release and closed gracefully; those
 * named "snapshot" contain one.
 */
class ReleasedDirectoriesTest {
    record Order(String id, int cents) {}

    @TempDir
    private Path directory;

    private RaftNode open(String recorded) throws Exception {
        return open(recorded, RaftNode.builder());
    }

    private RaftNode open(String recorded, RaftNodeBuilder builder) throws Exception {
        try (InputStream in = resource(recorded + ".zip")) {
            unpack(new ZipInputStream(in));
        }
        return start(builder);
    }

    private InputStream resource(String name) {
        return Objects.requireNonNull(getClass().getResourceAsStream("/released/" + name), name);
    }

    private RaftNode start() throws InterruptedException {
        return start(RaftNode.builder());
    }

    private RaftNode start(RaftNodeBuilder builder) throws InterruptedException {
        RaftNode node = builder.id("node01")
                .raftAddress("localhost:" + FreePorts.of(1).get(0))
                .directory(directory)
                .start();
        node.awaitReady(Duration.ofSeconds(60));
        return node;
    }

    private void unpack(ZipInputStream in) throws IOException {
        for (ZipEntry entry = in.getNextEntry(); entry != null; entry = in.getNextEntry()) {
            if (entry.isDirectory()) {
                Files.createDirectories(directory.resolve(entry.getName()));
            } else {
                Files.copy(in, directory.resolve(entry.getName()));
            }
        }
    }

    private static void assertMailsFrom(RaftNode node, int first) throws InterruptedException {
        List<String> mails = takeAll(node.queue("mails", String.class)).stream()
                .map(Message::payload)
                .toList();
        assertThat(mails)
                .isEqualTo(IntStream.range(first, 20).mapToObj(i -> "mail " + i).toList());
    }

    private static <T> List<Message<T>> takeAll(RaftQueue<T> queue) throws InterruptedException {
        List<Message<T>> all = new ArrayList<>();
        List<Message<T>> next = queue.poll(100, Duration.ZERO);
        while (!next.isEmpty()) {
            all.addAll(next);
            next = queue.poll(100, Duration.ZERO);
        }
        return all;
    }

    private static List<String> ids(List<Message<Order>> orders) {
        return orders.stream().map(order -> order.payload().id()).toList();
    }

    @ParameterizedTest
    @ValueSource(strings = {"363b94c-log", "363b94c-snapshot"})
    void theFirstRelease(String recorded) throws Exception {
        try (RaftNode node = open(recorded)) {
            RaftQueue<Order> orders = node.queue("orders", Order.class);
            QueueStats stats = Objects.requireNonNull(node.queueStats("orders"));
            assertThat(stats.settings())
                    .isEqualTo(QueueSettings.DEFAULTS.maxMessages(100).maxBytes(100_000));
            assertThat(List.of(stats.depth(), stats.bytes(), stats.sent(), stats.taken()))
                    .containsExactly(6L, 144L, 7L, 1L);
            assertThat(orders.send(new Order("A-8", 800))).isEqualTo(8);

            List<Message<Order>> found = takeAll(orders);
            assertThat(ids(found)).containsExactly("A-2", "A-3", "A-4", "A-5", "A-6", "A-7", "A-8");
            assertThat(found.get(0).headers()).containsEntry("source", "shop");
            assertThat(found.get(5).key()).isEqualTo("order-7");
            assertMailsFrom(node, 1);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"97e8cd0-log", "97e8cd0-snapshot"})
    void theSecondRelease(String recorded) throws Exception {
        try (RaftNode node = open(recorded)) {
            RaftQueue<Order> orders = node.queue("orders", Order.class);
            QueueStats stats = Objects.requireNonNull(node.queueStats("orders"));
            assertThat(stats.settings())
                    .isEqualTo(QueueSettings.DEFAULTS
                            .maxMessages(100)
                            .maxBytes(100_000)
                            .deduplicationWindow(Duration.ofDays(7))
                            .retryDelay(Duration.ZERO)
                            .lease(Duration.ofSeconds(1)));
            assertThat(List.of(stats.sent(), stats.taken(), stats.delayed(), stats.dead(), stats.setAside()))
                    .containsExactly(11L, 1L, 1L, 1L, 1L);

            assertThat(orders.send(new Order("A-7", 700), SendOptions.none().key("order-7")))
                    .as("the idempotency key is remembered")
                    .isEqualTo(7);
            assertThatThrownBy(() ->
                            orders.send(new Order("B-7", 7), SendOptions.none().key("order-7")))
                    .isInstanceOf(KeyReusedException.class);

            MessageStatus<Order> dead = orders.deadLetters().browse(10).get(0);
            assertThat(dead.message().payload()).isEqualTo(new Order("A-2", 200));
            assertThat(dead.error()).isEqualTo("no such customer");
            assertThat(orders.inspect(EnumSet.of(MessageState.DELAYED), 0, 10))
                    .singleElement()
                    .satisfies(delayed ->
                            assertThat(delayed.message().payload().id()).isEqualTo("A-8"));

            // Its one-second lease expires only while there is a leader.
            try (Delivery<Order> again = Objects.requireNonNull(lease(orders, 3))) {
                assertThat(again.deliveryCount()).isEqualTo(2);
                again.ack();
            }
            try (Delivery<Order> first = Objects.requireNonNull(lease(orders, 9))) {
                assertThat(ids(takeAll(orders)))
                        .as("the group of %s is busy", first)
                        .containsExactly("A-4", "A-5", "A-6", "A-7", "A-11");
            }
            assertMailsFrom(node, 1);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"2d4fa509-log", "2d4fa509-snapshot"})
    void theThirdRelease(String recorded) throws Exception {
        try (RaftNode node = open(recorded)) {
            assertStateOfTheThirdRelease(node);
        }
    }

    @Test
    void aBackupOfTheThirdRelease() throws Exception {
        try (InputStream backup = resource("2d4fa509.backup")) {
            NodeDirectory.at(directory).restore(backup);
        }
        try (RaftNode node = start()) {
            assertStateOfTheThirdRelease(node);
        }
    }

    @ParameterizedTest
    @ReleasesSince("740f17c7")
    void aLog(String release) throws Exception {
        try (RaftNode node = open(release + "-log")) {
            assertResponses(release + "-directory-responses.jsonl", node);
        }
    }

    @ParameterizedTest
    @ReleasesSince("740f17c7")
    void aSnapshot(String release) throws Exception {
        try (RaftNode node = open(release + "-snapshot")) {
            assertResponses(release + "-directory-responses.jsonl", node);
        }
    }

    @ParameterizedTest
    @ReleasesSince("740f17c7")
    void aBackup(String release) throws Exception {
        try (InputStream backup = resource(release + ".backup")) {
            NodeDirectory.at(directory).restore(backup);
        }
        try (RaftNode node = start()) {
            assertResponses(release + "-backup-responses.jsonl", node);
        }
    }

    /** The segment that had the payloads, error texts and results is deleted, so they are read from compacted files. */
    @ParameterizedTest
    @ReleasesSince("c93a9305")
    void compactedFiles(String release) throws Exception {
        try (RaftNode node = open(release + "-compacted")) {
            assertThat(directory)
                    .isDirectoryContaining("glob:**carried-*.seg")
                    .isDirectoryNotContaining("glob:**log-000000000001.seg");
            if (Releases.since("2b81866c").contains(release)) {
                assertThat(directory).isDirectoryContaining("glob:**carried-*.offsets");
            }
            assertResponses(release + "-compacted-responses.jsonl", node);
        }
    }

    static Stream<Arguments> directoriesOnJGroups() {
        return Releases.since("2b8e069f").stream()
                .flatMap(release -> Stream.of(Arguments.of(release, "log"), Arguments.of(release, "snapshot")));
    }

    /** The directory has format 3. It remembers its engine, so the case with a snapshot leaves the option out. */
    @ParameterizedTest
    @MethodSource("directoriesOnJGroups")
    @Tag("gate")
    void aDirectoryOnTheShippedStack(String release, String kind) throws Exception {
        RaftNodeBuilder builder =
                kind.equals("log") ? RaftNode.builder().engine(Engine.JGROUPS_RAFT) : RaftNode.builder();
        try (RaftNode node = open(release + "-jgroups-raft-" + kind, builder)) {
            assertResponses(release + "-jgroups-raft-directory-responses.jsonl", node);
        }
    }

    /** The directory has format 4. */
    @ParameterizedTest
    @MethodSource("directoriesOnJGroups")
    @Tag("gate")
    void aDirectoryOnAnOwnStack(String release, String kind) throws Exception {
        RaftNodeBuilder builder = RaftNode.builder().jgroupsStack("released/" + release + "-stack.xml");
        try (RaftNode node = open(release + "-own-stack-" + kind, builder)) {
            assertResponses(release + "-own-stack-directory-responses.jsonl", node);
        }
    }

    /** The node was stopped while it moved 200 dead letters. The snapshot has the first steps, and the log some more. */
    @ParameterizedTest
    @ReleasesSince("2b8e069f")
    @Tag("gate")
    void aRunningRedriveContinuesToItsEnd(String release) throws Exception {
        try (RaftNode node = open(release + "-redrive")) {
            DeadLetters<Integer> dead = node.queue("orders", Integer.class).deadLetters();

            await().until(() -> dead.redrives().get(0).state() == RedriveStatus.State.COMPLETED);

            assertThat(dead.redrives())
                    .singleElement()
                    .satisfies(redrive -> assertThat(
                                    List.of(redrive.total(), redrive.examined(), redrive.redriven(), redrive.skipped()))
                            .containsExactly(200L, 200L, 200L, 0L));
            assertThat(dead.browse(1)).isEmpty();
            assertThat(takeAll(node.queue("orders-v2", Integer.class)))
                    .extracting(Message::payload)
                    .isEqualTo(IntStream.rangeClosed(1, 200).boxed().toList());
        }
    }

    /** The cluster was killed while node02 had recorded damage, node03 was rejoining, and node04 was a standby. */
    @ParameterizedTest
    @ReleasesSince("dbcc26be")
    @Tag("gate")
    void aClusterFinishesItsRepairsAndKeepsItsStandby(String release) throws Exception {
        try (InputStream in = resource(release + "-cluster.zip")) {
            unpack(new ZipInputStream(in));
        }
        assertThat(directory.resolve("node02/FORMAT")).hasContent("raftqueue-data 5");
        assertThat(directory.resolve("node03/rejoin")).exists();
        List<Integer> ports = FreePorts.of(4);

        try (RaftNode standby = startMember(4, ports);
                RaftNode damaged = startMember(2, ports);
                RaftNode intact = startMember(1, ports)) {
            await().untilAsserted(() -> assertThat(standby.status().members())
                    .map(member -> member.id() + (member.voter() ? " votes" : ""))
                    .containsExactlyInAnyOrder("node01 votes", "node02 votes", "node03 votes", "node04"));
            assertHasAllMails(damaged, "node02");

            // A rejoining node replaces its former self only at the same address, but the test must use free ports.
            intact.remove("node03", false, Duration.ofMinutes(1)).join();
            try (RaftNode rejoining = startMember(3, ports)) {
                assertHasAllMails(rejoining, "node03");
                assertHasAllMails(standby, "node04");
            }
        }
    }

    private void assertHasAllMails(RaftNode node, String id) throws InterruptedException {
        Path own = directory.resolve(id);
        await().atMost(Duration.ofMinutes(2))
                .untilAsserted(() -> assertThat(own.resolve("FORMAT")).hasContent("raftqueue-data 1"));
        assertThat(own).isDirectoryNotContaining("glob:**/{rejoin,damaged-*}");
        node.awaitReady(Duration.ofMinutes(1));
        assertThat(node.queue("mails", String.class).browse(10))
                .map(Message::payload)
                .containsExactly("before", "the damaged message", "after", "in the log");
    }

    private RaftNode startMember(int number, List<Integer> ports) {
        return RaftNode.builder()
                .id("node0" + number)
                .raftAddress("localhost:" + ports.get(number - 1))
                .members(IntStream.rangeClosed(1, 3)
                        .mapToObj(listed -> "node0" + listed + "=localhost:" + ports.get(listed - 1))
                        .toArray(String[]::new))
                .voters(3)
                .directory(directory.resolve("node0" + number))
                .start();
    }

    private static void assertResponses(String recorded, RaftNode node) throws Exception {
        try (HttpAdapter http = HttpAdapter.builder(node).address("localhost:0").start()) {
            RecordedResponses.assertSame(Path.of("src/test/resources/released", recorded), http.address());
        }
    }

    /** Asserts nothing that depends on the date: delays and deduplication windows keep running while a node is down. */
    private static void assertStateOfTheThirdRelease(RaftNode node) throws InterruptedException {
        RaftQueue<Order> orders = node.queue("orders", Order.class);
        QueueStats stats = Objects.requireNonNull(node.queueStats("orders"));
        assertThat(stats.settings())
                .isEqualTo(QueueSettings.DEFAULTS
                        .maxMessages(100)
                        .maxDeliveries(5)
                        .deduplicationWindow(Duration.ofDays(7))
                        .retryDelay(Duration.ZERO)
                        .lease(Duration.ofSeconds(1)));
        assertThat(List.of(stats.sent(), stats.taken(), stats.dead())).containsExactly(7L, 1L, 1L);
        assertThat(Objects.requireNonNull(node.queueStats("paused")).settings().paused())
                .isTrue();

        MessageStatus<Order> dead = orders.deadLetters().browse(10).get(0);
        assertThat(dead.message().payload()).isEqualTo(new Order("A-2", 200));
        assertThat(dead.error()).isEqualTo("no such customer");
        assertThat(node.queue("reminders", String.class)
                        .inspect(EnumSet.of(MessageState.DELAYED, MessageState.READY), 0, 10))
                .extracting(reminder -> reminder.message().payload())
                .containsExactly("soon");

        try (Delivery<Order> first = lease(orders, 5)) {
            assertThat(first.message().group()).isEqualTo("c42");
            first.ack();
        }
        List<Message<Order>> found = takeAll(orders);
        assertThat(ids(found)).containsExactly("A-3", "A-4", "A-6", "A-7");
        assertThat(found.get(1).key()).isEqualTo("order-4");
        assertThat(found.get(1).headers()).containsEntry("source", "shop");
        assertThat(orders.send(new Order("A-8", 800))).isGreaterThan(7);
        assertMailsFrom(node, 1);
    }

    /** Leases until it gets the message with this id, then releases the others. */
    private static Delivery<Order> lease(RaftQueue<Order> orders, long id) throws InterruptedException {
        // With the recorded setting of one second, leases would expire while the test holds them.
        orders.configure(settings -> settings.lease(Duration.ofHours(1)));
        List<Delivery<Order>> others = new ArrayList<>();
        while (true) {
            Delivery<Order> next = orders.lease(Duration.ofSeconds(10));
            assertThat(next).as("message %d", id).isNotNull();
            if (next.id() == id) {
                others.forEach(Delivery::release);
                return next;
            }
            others.add(next);
        }
    }
}
