package io.raftqueue.internal.engine.jgroups.stack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftNodeBuilder;
import io.raftqueue.internal.node.ClusterFixture;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.jgroups.JChannel;
import org.jgroups.fork.ForkChannel;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class GroupNameTest {
    @TempDir
    Path directory;

    @Test
    @Tag("slow")
    void clustersInDifferentGroupsDoNotMeet() throws Exception {
        try (var sites = new ClusterFixture(directory, 2).on(null)) {
            String tcp = Stacks.tcp(IntStream.of(sites.port(1), sites.port(2)));
            Path xml = Files.writeString(directory.resolve("stack.xml"), tcp);
            JChannel staging = Stacks.channel(tcp, sites.port(2));
            sites.startAt(1, builder -> builder.standalone().jgroupsStack(xml.toString()));
            sites.startAt(
                    2, builder -> builder.standalone().jgroupsGroup("staging").jgroupsChannel(staging));

            assertThat(Stacks.channelOf(sites.node(1)).getClusterName()).isEqualTo("raftqueue");
            assertThat(staging.getClusterName()).isEqualTo("staging");
            assertThat(staging.getView().size()).isEqualTo(1);
        }
    }

    private RaftNodeBuilder inGroup() {
        return RaftNode.builder()
                .directory(directory.resolve("data"))
                .standalone()
                .jgroupsGroup("shop");
    }

    @Test
    void groupWithoutEffectIsRefused() throws Exception {
        assertThatThrownBy(() -> RaftNode.builder().jgroupsGroup("../shop"))
                .hasMessageContaining("jgroupsGroup \"../shop\" is not usable");
        assertThatThrownBy(inGroup()::start).hasMessageContaining("needs your own JGroups stack");
        assertThatThrownBy(inGroup().jgroupsStack(StackXml.SHIPPED.location())::start)
                .hasMessageContaining("RaftPortTransport finds members by their Raft addresses");
        int port = new ClusterFixture(directory, 1).port(1);
        try (JChannel main = Stacks.channel(Stacks.withOnTop(Stacks.tcp(IntStream.of(port)), "<FORK/>"), port)) {
            var fork = new ForkChannel(main.connect("application"), "queue", "queue");
            assertThatThrownBy(inGroup().jgroupsChannel(fork)::start).hasMessageContaining("its own fork stack");
        }
        assertThat(directory.resolve("data")).doesNotExist();
    }
}
