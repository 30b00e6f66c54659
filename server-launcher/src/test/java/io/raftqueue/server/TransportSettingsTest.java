package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftNodeBuilder;
import io.raftqueue.Transport;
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
class TransportSettingsTest {
    private static TransportSettings parse(Map<String, String> environment, String... arguments) {
        var flags = new Flags();
        new CommandLine(flags).parseArgs(arguments);
        return TransportSettings.of(flags, environment);
    }

    @Test
    void transportComesFromTheFlagOrTheEnvironment() {
        Map<String, String> environment = Map.of("RAFTQUEUE_TRANSPORT", "JGroups");
        assertThat(parse(Map.of()).transport()).isNull();
        assertThat(parse(environment).transport()).isEqualTo(Transport.JGROUPS);
        assertThat(parse(environment, "-transport=direct").transport()).isEqualTo(Transport.DIRECT);
        assertThatThrownBy(() -> parse(Map.of(), "-transport=udp")).hasMessageContaining("use direct or jgroups");
        assertThatThrownBy(() -> parse(Map.of(), "-transport=direct", "-jgroups-stack=a.xml"))
                .hasMessageContaining("uses no JGroups stack");
    }

    @Test
    void olderNameSelectsTheTransport() {
        Map<String, String> environment = Map.of("RAFTQUEUE_ENGINE", "JGROUPS_RAFT");
        assertThat(parse(environment).transport()).isEqualTo(Transport.JGROUPS);
        assertThat(parse(environment, "-engine=built-in").transport()).isEqualTo(Transport.DIRECT);
        assertThat(parse(environment, "-transport=direct").transport()).isEqualTo(Transport.DIRECT);
        assertThat(parse(Map.of(), "-transport=jgroups", "-engine=jgroups-raft").transport())
                .isEqualTo(Transport.JGROUPS);
        assertThatThrownBy(() -> parse(Map.of(), "-transport=direct", "-engine=jgroups-raft"))
                .hasMessageContaining("leave -engine out");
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

    @Test
    void groupIsCheckedAndReachesTheBuilder(@TempDir Path directory) throws IOException {
        String stack = "-jgroups-stack=" + Files.writeString(directory.resolve("stack.xml"), "<config><TCP/></config>");
        assertThat(parse(Map.of(), stack).group()).isNull();
        assertThat(parse(Map.of("RAFTQUEUE_JGROUPS_GROUP", "shop"), stack).group())
                .isEqualTo("shop");
        assertThatThrownBy(() -> parse(Map.of(), stack, "-jgroups-group=a/b"))
                .hasMessageContaining("-jgroups-group \"a/b\" is not usable");
        assertThatThrownBy(() -> parse(Map.of(), "-jgroups-group=shop")).hasMessageContaining("add -jgroups-stack");

        RaftNodeBuilder builder = RaftNode.builder();
        parse(Map.of(), stack, "-jgroups-group=shop").applyTo(builder);
        assertThatThrownBy(() -> builder.jgroupsGroup("other")).hasMessageContaining("already set to shop");
    }
}
