package io.raftqueue.system.operations;

import static io.raftqueue.system.harness.NodeProcess.assertStatus;
import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.server.client.NodeClient.Response;
import io.raftqueue.simulation.TestFiles;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ThreeNodeFixture;
import io.raftqueue.system.traffic.ClientThreads;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Destroys two of three data directories under load and recovers the cluster from the third. */
@Tag("campaign")
class RecoverIT extends ThreeNodeFixture {
    private static final int SURVIVOR = 2;
    private static final int SENDERS = 4;

    private final ClientThreads senders = processes.register(new ClientThreads());

    /** All message ids ever assigned. */
    private final Set<Long> assignedIds = new ConcurrentSkipListSet<>();

    private void send(NodeProcess node) throws InterruptedException {
        try {
            Response response = node.post("/queues/orders/messages", "order");
            if (response.status() == 201) {
                assignedIds.add(response.json().path("id").asLong());
            }
        } catch (IOException down) {
            senders.pause(100);
        }
    }

    private List<Long> exported(Path directory) throws Exception {
        var ids = new ArrayList<Long>();
        for (String line : processes.run("export " + directory)) {
            ids.add(new ObjectMapper().readTree(line).path("id").asLong());
        }
        return ids;
    }

    @Test
    void survivorServesAllItsDataAndOthersRejoinEmpty() throws Exception {
        cluster.useFixedMembers().startAll();
        for (int i = 0; i < SENDERS; i++) {
            NodeProcess node = cluster.node(i % 3);
            senders.repeat("sender" + i, 0, () -> send(node));
        }
        eventually().until(() -> assignedIds.size() > 1_000);
        NodeProcess early = processes.start("recover " + cluster.directory(SURVIVOR) + " --yes");
        assertThat(early.fails()).singleElement().asString().contains("is in use by node node03");

        cluster.node(0).kill();
        cluster.node(1).kill();
        Path kept = cluster.directory(1).resolveSibling("kept");
        Files.move(cluster.directory(1), kept);
        TestFiles.delete(cluster.directory(0));

        cluster.node(SURVIVOR).kill();
        senders.stop();
        List<Long> held = exported(cluster.directory(SURVIVOR));
        assertThat(held).hasSizeGreaterThan(900);

        long start = System.nanoTime();
        processes.run("recover " + cluster.directory(SURVIVOR) + " --yes");
        cluster.start(SURVIVOR).awaitLine("node03 is leader .*");
        Response next = cluster.node(SURVIVOR).post("/queues/orders/messages", "new");
        assertStatus(201, next);
        assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(Duration.ofMinutes(1));
        long id = next.json().path("id").asLong();
        assertThat(id)
                .isGreaterThan(
                        assignedIds.stream().mapToLong(item -> item).max().orElseThrow() + 1_000_000);

        Files.move(kept, cluster.directory(1));
        NodeProcess old = cluster.start(1);
        assertThat(old.fails())
                .anyMatch(line -> line.contains("node03") && line.contains("start this node with an empty one"));

        TestFiles.delete(cluster.directory(1));
        cluster.start(1);
        cluster.rejoin(0);
        cluster.node(SURVIVOR).terminate();
        NodeProcess late = processes.start("recover " + cluster.directory(SURVIVOR) + " --yes");
        assertThat(late.fails())
                .singleElement()
                .asString()
                .containsPattern("is alive, node0[12] leads it|nothing is lost");
        assertThat(exported(cluster.directory(SURVIVOR)))
                .startsWith(held.toArray(Long[]::new))
                .endsWith(id);
    }
}
