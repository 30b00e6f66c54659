package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.StorageFullException;
import io.raftqueue.codec.PayloadCodec;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A producer that retries must not fill the rest of a nearly full disk with the leases of a waiting worker. */
class RefusedSendTest {
    @Test
    @Tag("gate")
    void sendToANearlyFullDiskWritesNoLease(@TempDir Path directory) {
        assumeThat(directory.toFile().getUsableSpace())
                .as("an empty disk is never nearly full")
                .isLessThan(directory.toFile().getTotalSpace() / 100 * 98);
        try (RaftNode node = RaftNode.builder()
                .directory(directory)
                .standalone()
                .diskWatermarkBytes(Long.MAX_VALUE)
                .start()) {
            var member = (ReplicatedNode) node;
            RaftQueue<String> orders = node.queue("orders", PayloadCodec.string());
            await().pollInterval(Duration.ofMillis(1))
                    .until(() -> !node.status().sendsRefused().isEmpty());
            try (var worker = orders.subscribe(1, delivery -> {})) {
                long before = node.status().appliedIndex();

                for (int i = 0; i < 20; i++) {
                    await().pollInterval(Duration.ofMillis(1)).until(() -> member.consumers.hasWaiter("orders"));
                    assertThatThrownBy(() -> orders.send("m")).isInstanceOf(StorageFullException.class);
                }

                assertThat(node.status().appliedIndex() - before)
                        .as("only the node's own entries")
                        .isLessThan(10);
            }
        }
    }
}
