package io.raftqueue.system.launcher;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.NodeSpec;
import io.raftqueue.system.harness.ProcessFixture;
import java.nio.file.Files;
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
}
