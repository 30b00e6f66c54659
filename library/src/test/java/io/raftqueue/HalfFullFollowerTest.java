package io.raftqueue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.Resources;
import io.raftqueue.simulation.SmallDisk;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests a follower that returns to a backlog which fills more than half of each member's real file system. */
@Tag("machine")
@Timeout(600)
class HalfFullFollowerTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final int DISK_MEGABYTES = 400;
    private static final int MESSAGE_BYTES = 500_000;
    private static final int BACKLOG = 440;

    @TempDir
    Path directory;

    @AutoClose
    private final Resources resources = new Resources();

    private final List<SmallDisk> disks = new ArrayList<>();
    private final RaftNode[] nodes = new RaftNode[3];
    private final String[] members = IntStream.range(0, 3)
            .mapToObj(i -> "n" + i + "=127.0.0.1:" + FreePorts.one())
            .toArray(String[]::new);

    private void start(int node) {
        nodes[node] = resources.add(RaftNode.builder()
                .id("n" + node)
                .directory(disks.get(node).mountPoint().resolve("data"))
                .members(members)
                .electionTimeout(Duration.ofSeconds(3))
                .timeout(PATIENCE)
                .jmx(false)
                .start());
    }

    private RaftQueue<byte[]> queue(int node, String name) {
        return nodes[node].queue(name, PayloadCodec.bytes());
    }

    private static byte[] message(int number) {
        byte[] bytes = new byte[MESSAGE_BYTES];
        Arrays.fill(bytes, (byte) number);
        return bytes;
    }

    /** A node measures its free space twice a second, and a file system in memory can take far more than its watermark meanwhile. */
    private void awaitMeasurement(int node) {
        File disk = disks.get(node).mountPoint().toFile();
        await().atMost(PATIENCE)
                .pollDelay(Duration.ZERO)
                .until(() -> nodes[node].status().figures().get(NodeFigure.DISK_FREE_BYTES.key())
                        <= disk.getUsableSpace() + MESSAGE_BYTES);
    }

    @Test
    void followerCatchesUpWithoutASecondCopy() throws Exception {
        for (int i = 0; i < nodes.length; i++) {
            var disk = SmallDisk.mountOrSkip(SmallDisk.Kind.TMPFS, directory.resolve("n" + i), DISK_MEGABYTES);
            disks.add(resources.add(disk));
            start(i);
        }
        for (int i = 0; i < BACKLOG; i++) {
            queue(0, "backlog").send(message(i));
        }
        assertThat(queue(2, "backlog").size()).isEqualTo(BACKLOG);
        nodes[2].close();
        // More than fits beside the backlog, so the others must delete entries that the follower lacks.
        for (int i = BACKLOG; i <= (DISK_MEGABYTES << 20) / MESSAGE_BYTES; i++) {
            await().atMost(PATIENCE)
                    .pollDelay(Duration.ZERO)
                    .ignoreException(StorageFullException.class)
                    .untilAsserted(() -> queue(0, "traffic").send(message(0)));
            assertThat(queue(0, "traffic").poll()).isNotNull();
            awaitMeasurement(0);
            awaitMeasurement(1);
        }

        try (var lines = new LoggedLines("io.raftqueue.internal.engine.replica.TransferSpace")) {
            start(2);
            nodes[2].awaitReady(PATIENCE);
            assertThat(lines.drain()).anyMatch(line -> line.contains("to make room for a snapshot"));
        }

        for (int i = 0; i < BACKLOG; i++) {
            assertThat(Arrays.equals(queue(2, "backlog").poll(), message(i)))
                    .as("message %d", i)
                    .isTrue();
        }
    }
}
