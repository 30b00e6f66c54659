package io.raftqueue.system.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessFixture;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

class DemoIT extends ProcessFixture {
    /** A locale with other digits, which must not reach the JSON. */
    private static final List<String> ARABIC = List.of("-Duser.language=ar", "-Duser.country=EG");

    private static Path directoryOf(NodeProcess demo) {
        return Path.of(demo.out().get(0).replaceAll(".* data in ", ""));
    }

    @Test
    @Tag("slow")
    void onceVerifiesResponsesAndCleansUp() throws Exception {
        NodeProcess demo = processes.start("demo --once", Map.of(), ARABIC);

        assertThat(demo.awaitExit()).isZero();

        assertThat(demo.out()).contains("Every answer was as expected.");
        assertThat(demo.out()).anyMatch(line -> line.matches(" *curl -X GET http://localhost:\\d+/recieve"));
        assertThat(demo.warnings()).isEmpty();
        assertThat(Files.exists(directoryOf(demo))).isFalse();
    }

    @Test
    @Tag("slow")
    @DisabledOnOs(OS.WINDOWS)
    void runsUntilCtrlC() throws Exception {
        NodeProcess demo = processes.start("demo");
        demo.awaitLine("The nodes keep running until Ctrl-C.*");
        Path directory = directoryOf(demo);
        assertThat(Files.exists(directory)).isTrue();

        assertThat(demo.interrupt()).isZero();

        assertThat(Files.exists(directory)).isFalse();
    }
}
