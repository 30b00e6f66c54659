package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.Engine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

@Tag("deterministic")
class EngineSettingsTest {
    private static EngineSettings parse(Map<String, String> environment, String... arguments) {
        var flags = new Flags();
        new CommandLine(flags).parseArgs(arguments);
        return EngineSettings.of(flags, environment);
    }

    @Test
    void engineComesFromTheFlagOrTheEnvironment() {
        Map<String, String> environment = Map.of("RAFTQUEUE_ENGINE", "JGROUPS_RAFT");
        assertThat(parse(Map.of()).engine()).isNull();
        assertThat(parse(environment).engine()).isEqualTo(Engine.JGROUPS_RAFT);
        assertThat(parse(environment, "-engine=built-in").engine()).isEqualTo(Engine.BUILT_IN);
        assertThatThrownBy(() -> parse(Map.of(), "-engine=paxos")).hasMessageContaining("use built-in or jgroups-raft");
        assertThatThrownBy(() -> parse(Map.of(), "-engine=built-in", "-jgroups-stack=a.xml"))
                .hasMessageContaining("uses no JGroups stack");
    }

    @Test
    void missingFileIsNotLookedUpInTheJar() {
        assertThatThrownBy(() -> parse(Map.of(), "-jgroups-stack=udp.xml", "-insecure"))
                .hasMessageContaining("no such file");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"<TCP bind_addr=\"site_local\"/>", "<UDP/>", "<TCP/><MPING/>", "<TCP diag.enabled=\"true\"/>"})
    void reachableStackNeedsInsecure(String protocols, @TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("stack.xml"), "<config>" + protocols + "</config>");
        assertThatThrownBy(() -> parse(Map.of(), "-jgroups-stack=" + file)).hasMessageContaining("add -insecure");
        assertThat(parse(Map.of(), "-jgroups-stack=" + file, "-insecure").stack())
                .isEqualTo(file.toString());
    }
}
