package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.ClosedException;
import io.raftqueue.NoLeaderException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.QueueSettings;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.Subscription;
import io.raftqueue.Transport;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.model.spi.RawQueues;
import io.raftqueue.simulation.Threads;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import javax.management.ObjectName;
import org.jgroups.raft.RaftHandle;
import org.jgroups.raft.blocks.ReplicatedStateMachine;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Uses real nodes through the methods of jgroups-raft's {@code ReplicatedStateMachine}. */
class ReplicatedStateMachineTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    /** Describes each change by the setting {@code maxMessages}. */
    private record Watcher(Consumer<String> changes)
            implements ReplicatedStateMachine.Notification<String, Map<String, String>> {
        @Override
        public void put(String queue, Map<String, String> settings, Map<String, String> previous) {
            changes.accept(queue + ": " + limitOf(previous) + " to " + limitOf(settings));
        }

        @Override
        public void remove(String queue, Map<String, String> previous) {
            put(queue, null, previous);
        }

        @Override
        public void get(String queue, Map<String, String> settings) {}
    }

    @SuppressWarnings("unchecked")
    private static ReplicatedStateMachine<String, Map<String, String>> queues(RaftNode node) {
        return node.unwrap(ReplicatedStateMachine.class);
    }

    private static List<String> watch(RaftNode node) {
        List<String> changes = new CopyOnWriteArrayList<>();
        queues(node).addNotificationListener(new Watcher(changes::add));
        return changes;
    }

    private static Map<String, String> limit(int messages) {
        return Map.of("maxMessages", Integer.toString(messages));
    }

    private static String limitOf(Map<String, String> settings) {
        return settings == null ? "none" : settings.get("maxMessages");
    }

    @Test
    void putReplacesAllSettingsAndKeepsTheMessages() throws Exception {
        try (RaftNode node = RaftNode.temporary()) {
            var queues = queues(node);
            RaftQueue<String> orders = node.queue("orders", PayloadCodec.string());
            var custom = Map.of("lease", "1m", "rateLimit", "10/m", "deadLetterQueue", "failed", "keepOutcomes", "1h");
            assertThat(queues.put("failed", Map.of())).isNull();
            orders.send("a");

            assertThat(queues.put("orders", custom)).isEqualTo(queues.get("failed"));
            assertThat(orders.settings()).containsAllEntriesOf(custom);
            assertThat(queues.put("orders", queues.get("orders"))).containsAllEntriesOf(custom);
            assertThat(queues.put("orders", Map.of())).containsAllEntriesOf(custom);

            assertThat(queues.get("orders")).isEqualTo(queues.get("failed"));
            assertThat(orders.size()).isEqualTo(1);
            queues.remove("orders");
            assertThat(orders.size()).isZero();
            assertThat(queues.size()).isEqualTo(1);
        }
    }

    @Test
    void listenersHearChangesFromAnyInterfaceAndNothingElse() throws Exception {
        try (RaftNode node = RaftNode.temporary()) {
            List<String> changes = watch(node);
            RaftQueue<String> orders = node.queue("orders", PayloadCodec.string());

            orders.send("a");
            orders.send("b");
            orders.configure(settings -> settings.maxMessages(5));
            queues(node).put("orders", limit(5));
            queues(node).remove("missing");
            node.deleteQueue("orders").join();

            await().untilAsserted(() ->
                    assertThat(changes).containsExactly("orders: none to 0", "orders: 0 to 5", "orders: 5 to none"));
        }
    }

    @Test
    void invalidArgumentsAreRefusedAndChangeNothing() throws Exception {
        try (RaftNode node = RaftNode.temporary()) {
            @SuppressWarnings("unchecked")
            ReplicatedStateMachine<Object, Object> queues = node.unwrap(ReplicatedStateMachine.class);
            queues.put("orders", Map.of("maxMessages", 5));
            QueueSettings record = node.queues().get(0).settings();
            Map<Object, String> causes = Map.of(
                    Map.of("leese", "1m"),
                    "there is no setting \"leese\"",
                    Map.of("lease", "soon"),
                    "lease cannot be \"soon\"",
                    Map.of("delay", "2m", "timeToLive", "1m"),
                    "would expire before",
                    Map.of("deadLetterQueue", "missing"),
                    "there is no such queue",
                    Collections.singletonMap("lease", null),
                    "lease is null",
                    record,
                    "must be a map of settings");

            for (String queue : List.of("orders", "new")) {
                causes.forEach((value, cause) -> assertThatThrownBy(() -> queues.put(queue, value))
                        .isInstanceOf(IllegalArgumentException.class)
                        .hasMessageContaining(cause));
            }
            assertThatThrownBy(() -> queues.put("orders", null)).hasMessageContaining("the value is null");
            assertThatThrownBy(() -> queues.put("a b", Map.of())).hasMessageContaining("queue name");
            assertThatThrownBy(() -> queues.remove(7)).hasMessageContaining("must be a queue's name");

            assertThat(limitOf(queues(node).get("orders"))).isEqualTo("5");
            assertThat(queues.size()).isEqualTo(1);
        }
    }

    @Test
    void invalidNameIsAbsentAndCannotBeRemoved() throws Exception {
        try (RaftNode node = RaftNode.temporary()) {
            assertThat(queues(node).get("a b")).isNull();
            assertThatThrownBy(() -> queues(node).remove("a b")).hasMessageContaining("queue name");
            assertThat(queues(node).allowDirtyReads(true).get("a b")).isNull();
        }
    }

    @Test
    void putKeepsSubscriptionsAndWhatOnlySqsSets() throws Exception {
        try (RaftNode node = RaftNode.temporary()) {
            RawQueues sqs = InternalNode.of(node).rawQueues();
            sqs.create("a.fifo", new RawQueues.Change(Map.of(Setting.FIFO, 1L), null, Map.of("team", "a"), Set.of()))
                    .join();
            RaftQueue<String> topic = node.queue("events", PayloadCodec.string());
            topic.addSubscription(Subscription.of("billing"));

            for (String queue : List.of("a.fifo", "events", "billing")) {
                assertThat(limitOf(queues(node).get(queue))).isEqualTo("0");
                assertThat(limitOf(queues(node).put(queue, limit(5)))).isEqualTo("0");
            }

            assertThat(sqs.stats("a.fifo").settings().isFifo()).isTrue();
            assertThat(sqs.stats("a.fifo").metadata().labels()).containsEntry("team", "a");
            assertThat(topic.subscriptions()).hasSize(1);
        }
    }

    /** This replica returns the state's own results, as a member does that has found them in a snapshot. */
    @Test
    void putWithoutPreviousSettingsHasAnUnknownOutcome() {
        try (var lone = new SingleNodeFixture()) {
            assertThatThrownBy(() -> new QueueMapOperations(lone.node).replace("orders", limit(5), TIMEOUT))
                    .isInstanceOf(OutcomeUnknownException.class)
                    .hasMessageContaining("were stored");
            assertThat(lone.node.settings("orders").maxMessages()).isEqualTo(5);
        }
    }

    @Test
    void applicationCannotBypassTheLog() throws Exception {
        try (RaftNode node = RaftNode.temporary();
                RaftNode other = RaftNode.temporary()) {
            var queues = queues(node);
            RaftHandle handle = node.unwrap(RaftHandle.class);

            assertThatThrownBy(() -> handle.stateMachine(queues(other))).hasMessageContaining("own state machine");
            assertThatThrownBy(() -> queues.apply(new byte[] {1}, 0, 1, false)).hasMessageContaining("committed");
            assertThatThrownBy(() -> queues.readContentFrom(new DataInputStream(new ByteArrayInputStream(new byte[1]))))
                    .isInstanceOf(UnsupportedOperationException.class);
            queues.put("orders", limit(5));
            assertThatThrownBy(() -> queues.get("orders").clear()).isInstanceOf(UnsupportedOperationException.class);

            assertThat(handle.stateMachine()).isSameAs(queues);
            assertThat(queues.dumpLog()).contains("index=" + queues.commitIndex());
        }
    }

    @Test
    void blockedListenerDelaysNeitherTheNodeNorItsMBeans() throws Exception {
        var release = new CompletableFuture<Void>();
        var bean = new ObjectName("io.raftqueue:type=Queue,node=watched,name=orders");
        var created = new AtomicInteger();
        try (RaftNode node = RaftNode.builder()
                .id("watched")
                .directory(directory)
                .standalone()
                .start()) {
            queues(node).addNotificationListener(new Watcher(change -> release.join()));
            InternalNode.of(node).watchQueues(created::incrementAndGet);

            queues(node).put("orders", limit(1));
            queues(node).put("orders", limit(2));
            await().until(() -> ManagementFactory.getPlatformMBeanServer().isRegistered(bean));
            queues(node).remove("orders");

            await().until(() -> !ManagementFactory.getPlatformMBeanServer().isRegistered(bean));
            await().until(() -> created.get() == 2);
        } finally {
            release.complete(null);
        }
        await().until(() -> Threads.named("raftqueue-watched-listeners").isEmpty());
    }

    @ParameterizedTest
    @EnumSource(Transport.class)
    @Tag("gate")
    void everyMemberServesTheSameMap(Transport transport) throws Exception {
        try (var cluster = new ClusterFixture(directory, 3).on(transport).startAll()) {
            List<String> changes = watch(cluster.node(3));
            assertThat(queues(cluster.node(1)).put("orders", limit(1))).isNull();
            assertThat(limitOf(queues(cluster.node(2)).put("orders", limit(2)))).isEqualTo("1");
            assertThat(limitOf(queues(cluster.node(3)).get("orders"))).isEqualTo("2");
            queues(cluster.node(3)).remove("orders");
            assertThat(queues(cluster.node(1)).get("orders")).isNull();
            await().untilAsserted(() ->
                    assertThat(changes).containsExactly("orders: none to 1", "orders: 1 to 2", "orders: 2 to none"));

            String last = racePuts(cluster);

            var closed = queues(cluster.node(1));
            closed.snapshot();
            cluster.kill(1);
            cluster.kill(2);
            var alone = queues(cluster.node(3)).timeout(100);
            assertThatThrownBy(() -> closed.put("orders", limit(1))).isInstanceOf(ClosedException.class);
            assertThatThrownBy(() -> alone.get("raced")).isInstanceOf(NoLeaderException.class);
            assertThat(limitOf(alone.allowDirtyReads(true).get("raced"))).isEqualTo(last);
            assertThat(limitOf(queues(cluster.start(1)).get("raced"))).isEqualTo(last);
            assertThat(limitOf(queues(cluster.start(2)).get("raced"))).isEqualTo(last);
        }
    }

    /** Checks that exactly one of many concurrent puts sees each value, and returns the final one. */
    private static String racePuts(ClusterFixture cluster) throws Exception {
        List<Callable<String>> puts = new ArrayList<>();
        List<String> values = new ArrayList<>(List.of("none"));
        for (int i = 0; i < 300; i++) {
            var queues = queues(cluster.node(1 + i % 3));
            var settings = limit(i);
            puts.add(() -> limitOf(queues.put("raced", settings)));
            values.add(limitOf(settings));
        }
        List<String> seen = new ArrayList<>();
        ExecutorService threads = Executors.newFixedThreadPool(24);
        try {
            for (Future<String> put : threads.invokeAll(puts)) {
                seen.add(put.get());
            }
        } finally {
            threads.shutdownNow();
        }
        String last = limitOf(queues(cluster.node(3)).get("raced"));
        seen.add(last);
        assertThat(seen).containsExactlyInAnyOrderElementsOf(values);
        return last;
    }

    @ParameterizedTest
    @EnumSource(Transport.class)
    @Tag("slow")
    void memberThatJoinsByASnapshotHearsEachQueueOnce(Transport transport) throws Exception {
        try (var cluster = new ClusterFixture(directory, 2).on(transport)) {
            RaftNode first = cluster.bootstrap();
            List<String> expected = new ArrayList<>();
            for (int i = 0; i < 1_000; i++) {
                queues(first).put("q" + i, limit(1));
                queues(first).put("q" + i, limit(2));
                expected.add("q" + i + ": none to 2");
            }
            RaftQueue<byte[]> filler = first.queue("filler", PayloadCodec.bytes());
            await().until(() -> {
                filler.sendAll(Collections.nCopies(10, new byte[1_000_000]));
                queues(first).remove("filler");
                queues(first).snapshot();
                return first.unwrap(RaftHandle.class).log().firstAppended() > 2_000;
            });
            RaftNode second = cluster.startAt(2, builder -> builder.awaitJoin());
            List<String> changes = watch(second);

            first.join(second.id(), cluster.raftAddress(2), TIMEOUT).join();

            await().untilAsserted(() -> assertThat(changes).containsExactlyInAnyOrderElementsOf(expected));
            assertThat(limitOf(queues(second).put("q7", limit(3)))).isEqualTo("2");
            assertThat(queues(second)).isEqualTo(queues(first));
        }
    }
}
