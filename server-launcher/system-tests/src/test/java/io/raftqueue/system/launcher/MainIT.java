package io.raftqueue.system.launcher;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.simulation.Prerequisites;
import io.raftqueue.simulation.SystemCommand;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.NodeSpec;
import io.raftqueue.system.harness.ProcessCluster;
import io.raftqueue.system.harness.ProcessFixture;
import java.nio.file.Files;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Starts the packaged jar as a user would. */
class MainIT extends ProcessFixture {

    private NodeProcess startWithLogback(String file) {
        return processes.start(
                "-leader " + NodeSpec.onFreePorts("node01").flags(),
                Launch.plain().withJvmFlags("-Dlogback.configurationFile=" + file));
    }

    @Test
    @Tag("slow")
    void usesCustomLogbackConfiguration() throws Exception {
        Files.writeString(processes.directory().resolve("logback.xml"), """
                <configuration>
                  <appender name="out" class="ch.qos.logback.core.ConsoleAppender"><encoder><pattern>mine: %msg%n</pattern></encoder></appender>
                  <root level="INFO"><appender-ref ref="out"/></root>
                </configuration>
                """);

        startWithLogback("logback.xml").awaitLine("mine: node01 is leader of cluster .*");
    }

    @Test
    @Tag("slow")
    void reportsMissingLogbackConfiguration() {
        NodeProcess node = startWithLogback("logbak.xml").awaitLeadership();

        assertThat(node.err())
                .singleElement()
                .asString()
                .contains("-Dlogback.configurationFile=logbak.xml does not exist");
    }

    /** By default the JVM would keep the memory that it used during startup. */
    @Test
    @Tag("campaign")
    @EnabledOnOs(OS.LINUX)
    void idleNodeReleasesMemory() {
        NodeProcess node = processes.startNode("node01", "-leader");

        eventually()
                .untilAsserted(() ->
                        assertThat(node.procStatus("VmRSS") >> 10).as("MB").isLessThan(105));
    }

    /** A node that can no longer write reports the failure, stays up for ten seconds so that monitoring sees it, and exits with 1. */
    @Test
    @EnabledOnOs(OS.LINUX)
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
