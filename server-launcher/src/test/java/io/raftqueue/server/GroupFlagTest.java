package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftNodeBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

@Tag("deterministic")
class GroupFlagTest {
    private static TransportSettings parse(Map<String, String> environment, String... arguments) {
        var flags = new Flags();
        new CommandLine(flags).parseArgs(arguments);
        return TransportSettings.of(flags, environment);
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
