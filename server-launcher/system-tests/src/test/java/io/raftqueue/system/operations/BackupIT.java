package io.raftqueue.system.operations;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.server.client.NodeClient.Response;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.NodeSpec;
import io.raftqueue.system.harness.ThreeNodeFixture;
import io.raftqueue.system.traffic.ClientThreads;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs {@code queue backup} on a cluster under load, then {@code queue restore} into a new cluster. */
@Tag("campaign")
class BackupIT extends ThreeNodeFixture {
    private static final int SENDERS = 40;
    private static final int PER_SECOND = 1_000;
    private static final String ORDERS = "/queues/orders";

    private final NavigableMap<Long, String> acknowledged = new ConcurrentSkipListMap<>();
    private final Set<Long> taken = ConcurrentHashMap.newKeySet();

    private void send(NodeProcess node, String message) throws IOException, InterruptedException {
        Response response = node.post(ORDERS + "/messages", message);
        if (response.status() == 201) {
            acknowledged.put(response.json().path("id").asLong(), message);
        }
    }

    private static Map<Long, String> receive(NodeProcess node, int max) throws IOException, InterruptedException {
        Map<Long, String> messages = new TreeMap<>();
        Response response = node.post(ORDERS + "/receive?max=" + max, "");
        for (JsonNode message : response.json().path("messages")) {
            messages.put(message.path("id").asLong(), message.path("payload").asText());
        }
        return messages;
    }

    @Test
    void restoresMessagesAcknowledgedBeforeBackupInOrder() throws Exception {
        cluster.startAll();
        ClientThreads clients = processes.register(new ClientThreads());
        var numbers = new AtomicLong();
        long periodNanos = TimeUnit.SECONDS.toNanos(SENDERS) / PER_SECOND;
        for (int i = 0; i < SENDERS; i++) {
            NodeProcess node = cluster.node(i % 3);
            clients.repeatEvery("sender" + i, periodNanos, () -> send(node, "order " + numbers.incrementAndGet()));
        }
        clients.repeat(
                "taker", 50, () -> taken.addAll(receive(cluster.node(1), 20).keySet()));
        eventually().until(() -> acknowledged.size() > 3_000);

        Map<Long, String> before = Map.copyOf(acknowledged);
        processes.run("backup shop.backup --server=" + cluster.httpAddress(2));
        int during = acknowledged.size();
        eventually().until(() -> acknowledged.size() > during + 500);
        clients.stop();

        processes.run("restore shop.backup restored");
        List<NodeSpec> members =
                List.of(NodeSpec.onFreePorts("new01", "restored"), NodeSpec.onFreePorts("new02", "second"));
        NodeProcess first = processes.start(members.get(0).flagsAmong(members));
        NodeProcess second = processes.start(members.get(1).flagsAmong(members));
        first.awaitVoters(2);
        second.awaitVoters(2);
        long sentLater =
                first.post(ORDERS + "/messages", "later").json().path("id").asLong();

        NavigableMap<Long, String> restored = new TreeMap<>();
        for (Map<Long, String> batch = receive(second, 100); !batch.isEmpty(); batch = receive(second, 100)) {
            assertThat(restored.isEmpty()
                            || restored.lastKey() < batch.keySet().iterator().next())
                    .isTrue();
            restored.putAll(batch);
        }
        assertThat(restored.remove(sentLater)).isEqualTo("later");
        assertThat(sentLater).isGreaterThan(acknowledged.lastKey() + 1_000_000);
        assertThat(restored.size()).isGreaterThan(1_000);
        Map<Long, String> expected = new TreeMap<>(acknowledged.headMap(restored.lastKey(), true));
        expected.putAll(before);
        expected.keySet().removeIf(id -> taken.contains(id) && !restored.containsKey(id));
        assertThat(restored).isEqualTo(expected);
        assertThat(Path.of(processes.directory().toString(), "shop.backup.part"))
                .doesNotExist();
    }
}
