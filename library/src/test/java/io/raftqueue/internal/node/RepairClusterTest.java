package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.Message;
import io.raftqueue.OverloadedException;
import io.raftqueue.QueueProvider;
import io.raftqueue.RaftQueue;
import io.raftqueue.Subscription;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.Loopback;
import io.raftqueue.internal.engine.log.LogInspector;
import io.raftqueue.internal.model.spi.RepairFigures;
import io.raftqueue.simulation.TestFiles;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import javax.management.JMException;
import javax.management.ObjectName;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Real nodes find flipped bits in their files, and repair them from each other. */
class RepairClusterTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final List<String> ORDERS = IntStream.range(0, 1_000)
            .mapToObj(i -> "order %04d".formatted(i) + ".".repeat(100))
            .toList();

    @AutoClose
    private ClusterFixture cluster;

    @BeforeEach
    void start(@TempDir Path directory) {
        cluster = new ClusterFixture(directory, 3)
                .with((node, builder) -> builder.diskWatermarkBytes(0).timeout(TIMEOUT))
                .startAll();
    }

    private RaftQueue<String> queue(int node, String name) {
        return cluster.node(node).queue(name, PayloadCodec.string());
    }

    /** Fills a segment with messages that stay, so that it is not compacted. */
    private void sealSegment() {
        for (int i = 0; i < 9; i++) {
            queue(1, "other").sendAll(Collections.nCopies(20, "x".repeat(100_000)));
        }
        for (int node = 1; node <= 3; node++) {
            queue(node, "other").size(); // this node has applied them
        }
    }

    private Path flip(int node, String text) throws IOException {
        for (Path file : TestFiles.list(cluster.directory(node), ".seg")) {
            int at = new String(Files.readAllBytes(file), StandardCharsets.ISO_8859_1).indexOf(text);
            if (at >= 0) {
                try (var bytes = new RandomAccessFile(file.toFile(), "rw")) {
                    bytes.seek(at);
                    bytes.write(text.charAt(0) ^ 1);
                }
                return file;
            }
        }
        throw new AssertionError("no file of node " + node + " holds " + text);
    }

    private double figure(int node, String key) {
        return cluster.node(node).status().figures().getOrDefault(key, -1.0);
    }

    private void awaitRepair(int node, Path damaged) {
        await().atMost(TIMEOUT)
                .until(() -> !Files.exists(damaged)
                        && Files.readString(cluster.directory(node).resolve("FORMAT"))
                                .matches("raftqueue-data [1-4]\n"));
    }

    private static List<String> drain(RaftQueue<String> queue) throws InterruptedException {
        List<String> payloads = new ArrayList<>();
        for (List<Message<String>> taken = queue.poll(100, Duration.ZERO);
                !taken.isEmpty();
                taken = queue.poll(100, Duration.ZERO)) {
            taken.forEach(message -> payloads.add(message.payload()));
        }
        return payloads;
    }

    /** Returns a stopped follower with a flipped bit in the entry of all orders. */
    private int stopAndDamageFollower() throws IOException {
        cluster.queue(1).sendAll(ORDERS);
        sealSegment();
        int damaged = cluster.follower();
        cluster.node(damaged).snapshot();
        cluster.kill(damaged);
        flip(damaged, "order 0999");
        return damaged;
    }

    @Test
    @Tag("gate")
    void aNodeRemembersItsDamageAndLosesNoMessageAfterARestart() throws Exception {
        int damaged = stopAndDamageFollower();
        List<Integer> others = IntStream.rangeClosed(1, 3)
                .filter(node -> node != damaged)
                .boxed()
                .toList();
        others.forEach(cluster::kill);
        cluster.start(damaged);
        await().atMost(TIMEOUT).until(() -> figure(damaged, RepairFigures.MISSING_BODIES) == ORDERS.size());
        assertThat(attribute(damaged, "MissingBodies")).isEqualTo(1_000L);
        assertThat(attribute(damaged, "DamagedFiles")).isEqualTo(1L);
        await().atMost(TIMEOUT).until(() -> figure(damaged, RepairFigures.VERIFIED_SECONDS) > 0);
        assertThat(Instant.parse((String) attribute(damaged, "LastVerified"))).isBeforeOrEqualTo(Instant.now());
        cluster.kill(damaged);

        cluster.start(damaged);
        var first = cluster.queue(damaged).pollAsync();
        others.forEach(cluster::start);

        assertThat(first).succeedsWithin(TIMEOUT).isEqualTo(ORDERS.get(0));
        assertThat(drain(cluster.queue(damaged))).isEqualTo(ORDERS.subList(1, ORDERS.size()));
    }

    private static Object attribute(int node, String name) throws JMException {
        return ManagementFactory.getPlatformMBeanServer()
                .getAttribute(new ObjectName("io.raftqueue:type=Node,node=" + ClusterFixture.id(node)), name);
    }

    /** The damage is in the second segment, which the verification reaches only after the first lease. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    void aLeaseThatFindsTheDamageIsReleasedUncountedAndDeliveredAfterTheRepair(boolean client) throws Exception {
        sealSegment();
        sealSegment();
        int damaged = stopAndDamageFollower();
        cluster.start(damaged);
        try (var http = Loopback.serve(cluster.node(damaged));
                var remote = Loopback.connect(http.address())) {
            RaftQueue<String> orders = client ? remote.queue("orders", PayloadCodec.string()) : cluster.queue(damaged);
            List<String> received = new ArrayList<>();
            while (received.size() < ORDERS.size()) {
                for (Delivery<String> delivery : orders.lease(100, TIMEOUT)) {
                    assertThat(delivery.deliveryCount()).isOne();
                    received.add(delivery.payload());
                    var unused = delivery.ackAsync();
                }
            }
            assertThat(received).isEqualTo(ORDERS);
        }
    }

    @Test
    @Tag("slow")
    void threeMembersWithAFlippedBitInDifferentMessagesHealWithoutARestartOrARead() throws Exception {
        cluster.queue(1).sendAll(ORDERS);
        sealSegment();
        List<Path> damaged = List.of(flip(1, "order 0100"), flip(2, "order 0500"), flip(3, "order 0900"));

        for (int node = 1; node <= 3; node++) {
            awaitRepair(node, damaged.get(node - 1));
        }

        for (int node = 1; node <= 3; node++) {
            cluster.stop(node);
            LogInspector.Report report =
                    LogInspector.of(cluster.directory(node)).verify();
            assertThat(report.intact()).as("%s", report.lines()).isTrue();
            cluster.start(node);
            assertThat(cluster.queue(node).browse(ORDERS.size()).stream().map(Message::payload))
                    .containsExactlyElementsOf(ORDERS);
        }
    }

    @Test
    @Tag("slow")
    void bodiesThatEveryMemberHasLostDoNotLookRemovedAndAPurgeEndsTheRepair() throws Exception {
        cluster.queue(1).send("order 1, order 2");
        queue(1, "failing").send("poison pill");
        queue(1, "failing").lease(TIMEOUT).reject("reason 1, reason 2");
        sealSegment();
        IntStream.rangeClosed(1, 3).forEach(node -> cluster.node(node).snapshot());
        // All are damaged before any starts, because it would repair itself from a member that is still intact.
        IntStream.rangeClosed(1, 3).forEach(cluster::stop);
        List<Path> damaged = new ArrayList<>();
        for (int node = 1; node <= 3; node++) {
            damaged.add(flip(node, "order 1"));
            for (String text : List.of("order 2", "reason 1", "reason 2")) {
                flip(node, text);
            }
        }
        IntStream.rangeClosed(1, 3).forEach(cluster::start);
        await().atMost(TIMEOUT).until(() -> figure(1, RepairFigures.MISSING_BODIES) == 2);
        cluster.node(1).awaitReady(TIMEOUT);

        try (var http = Loopback.serve(cluster.node(1));
                var client = Loopback.connect(http.address())) {
            for (QueueProvider provider : List.of(cluster.node(1), client)) {
                assertIsRepairing(
                        () -> provider.queue("orders", PayloadCodec.string()).peek());
                assertIsRepairing(() -> provider.queue("failing", PayloadCodec.string())
                        .deadLetters()
                        .browse(1));
            }
        }
        assertIsRepairing(() -> cluster.node(1).backup(OutputStream.nullOutputStream()));
        assertIsRepairing(
                () -> cluster.queue(1).withTimeout(Duration.ofSeconds(5)).poll());
        assertThat(queue(1, "other").poll()).isNotNull();

        assertThat(cluster.queue(1).purge()).isOne();
        queue(1, "failing").deadLetters().purge();
        for (int node = 1; node <= 3; node++) {
            awaitRepair(node, damaged.get(node - 1));
        }
    }

    private static void assertIsRepairing(ThrowingCallable call) {
        assertThatThrownBy(call).isInstanceOf(OverloadedException.class).hasMessageContaining("is repairing");
    }

    @Test
    @Tag("slow")
    void aBacklogOfMixedSizesWithSubscribersAndDeadLettersInAThousandQueuesIsRepairedUnderTraffic() throws Exception {
        List<String> subscribers = List.of("billing", "emails", "audit");
        subscribers.forEach(name -> queue(1, "events").addSubscription(Subscription.of(name)));
        var random = new Random(1);
        List<String> events = IntStream.range(0, 200)
                .mapToObj(i -> "event %04d".formatted(i) + "e".repeat(random.nextInt(i % 40 == 0 ? 900_000 : 3_000)))
                .toList();
        events.forEach(queue(1, "events")::send);
        queue(1, "failing").send("poison pill");
        queue(1, "failing").lease(TIMEOUT).reject("the reason of the rejection");
        IntStream.range(0, 1_000)
                .mapToObj(i -> queue(1, "wide" + i).sendAsync("wide %04d".formatted(i)))
                .toList()
                .forEach(sent -> sent.join());
        sealSegment();
        List<Path> damaged = new ArrayList<>();
        for (int node = 1; node <= 3; node++) {
            cluster.node(node).snapshot();
            cluster.stop(node);
            damaged.add(flip(node, "event %04d".formatted(40 * node)));
            flip(node, "wide %04d".formatted(300 * node));
            flip(node, List.of("poison pill", "the reason of", "event 0001").get(node - 1));
            cluster.start(node);
        }

        List<String> billed = new ArrayList<>();
        while (billed.size() < events.size()) {
            Delivery<String> delivery = queue(1 + billed.size() % 3, "billing").lease(TIMEOUT);
            assertThat(delivery.deliveryCount()).isOne();
            billed.add(delivery.payload());
            delivery.ack();
        }
        assertThat(billed).isEqualTo(events);

        for (int node = 1; node <= 3; node++) {
            awaitRepair(node, damaged.get(node - 1));
            assertThat(queue(node, "emails").browse(1_000).stream().map(Message::payload))
                    .containsExactlyElementsOf(events);
            assertThat(queue(node, "failing").deadLetters().browse(1))
                    .singleElement()
                    .satisfies(dead -> {
                        assertThat(dead.message().payload()).isEqualTo("poison pill");
                        assertThat(dead.error()).isEqualTo("the reason of the rejection");
                    });
            for (int i = 0; i < 1_000; i++) {
                assertThat(queue(node, "wide" + i).peek().payload()).isEqualTo("wide %04d".formatted(i));
            }
        }
    }
}
