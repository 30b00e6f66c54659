package io.raftqueue.system.launcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.simulation.Prerequisites;
import io.raftqueue.simulation.SystemCommand;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessCluster;
import io.raftqueue.system.harness.ProcessFixture;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/**
 * A node that can no longer write reports the failure, stays up for ten seconds so that monitoring sees it, and exits
 * with 1.
 */
@EnabledOnOs(OS.LINUX)
class FailedNodeIT extends ProcessFixture {

    @Test
    @Tag("slow")
    void writeErrorIsReportedBeforeExit() throws Exception {
        NodeProcess node = processes.startSingleNode();
        node.send("stored");
        // Makes every write beyond the first byte of a file fail in this process.
        SystemCommand.run(Prerequisites.executable("prlimit"), "--fsize=1:1", "--pid=" + node.pid());

        long failedAt = System.nanoTime();
        int status = node.post("/send?timeout=2s", ProcessCluster.comment("not stored"))
                .status();

        assertThat(status).isIn(503, 504);
        await().untilAsserted(() -> assertThat(node.get("/readyz").status()).isEqualTo(503));
        assertThat(node.get("/livez").body()).isNotEmpty();
        assertThat(node.awaitExit()).isEqualTo(1);
        assertThat(Duration.ofNanos(System.nanoTime() - failedAt))
                .as("time for monitoring to see the failure")
                .isGreaterThan(Duration.ofSeconds(9));
        assertThat(node.err()).anyMatch(line -> line.contains("node01 stopped: "));
    }
}
