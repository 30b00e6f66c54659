package io.raftqueue.system.launcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.Processes;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Starts the packaged jar as a user would. */
class MainIT {
    @RegisterExtension
    final Processes processes = new Processes();

    private NodeProcess startWithLogback(String file) {
        return processes.start(
                "-leader -id=node01 -raddr=localhost:%d -haddr=localhost:%d"
                        .formatted(processes.freePort(), processes.freePort()),
                Map.of(),
                List.of("-Dlogback.configurationFile=" + file));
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
        NodeProcess node = startWithLogback("logbak.xml").awaitLine("node01 is leader of cluster .*");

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
        NodeProcess node = processes.start("-leader -id=node01 -raddr=localhost:%d -haddr=localhost:%d"
                .formatted(processes.freePort(), processes.freePort()));
        Path status = Path.of("/proc", Long.toString(node.pid()), "status");
        assumeTrue(Files.exists(status), "only Linux reports the memory of a process");

        await().atMost(NodeProcess.TIMEOUT)
                .untilAsserted(() -> assertThat(Files.readAllLines(status))
                        .filteredOn(line -> line.startsWith("VmRSS:"))
                        .singleElement()
                        .satisfies(line -> assertThat(Integer.parseInt(line.replaceAll("\\D", "")) >> 10)
                                .as("MB")
                                .isLessThan(105)));
    }
}
