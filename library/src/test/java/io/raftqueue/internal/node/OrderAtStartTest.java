package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the order of sends submitted before the cluster has formed. */
class OrderAtStartTest {
    @Test
    @Tag("gate")
    void aPlainSendStaysBehindAKeyedOneWhenTheClusterFormsLate(@TempDir Path directory) throws InterruptedException {
        try (var cluster = new ClusterFixture(directory, 3)) {
            cluster.start(1);
            RaftQueue<String> queue = cluster.queue(1).withTimeout(Duration.ofSeconds(60));
            var keyed = queue.sendAsync("first", SendOptions.none().key("A-1"));
            var plain = queue.sendAsync("second");
            // Longer than a command may block others for a member of unknown version.
            await().during(Duration.ofMillis(3_500)).until(() -> !keyed.isDone() && !plain.isDone());

            cluster.start(2);
            cluster.start(3);

            assertThat(List.of(keyed.join(), plain.join())).containsExactly(1L, 2L);
            assertThat(List.of(queue.take(), queue.take())).containsExactly("first", "second");
        }
    }
}
