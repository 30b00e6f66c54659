package io.raftqueue.system.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.system.harness.Processes;
import io.raftqueue.system.harness.ThreeNodeCluster;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Three nodes configured with the same -members list, without -leader or -paddr. */
@DisabledOnOs(OS.WINDOWS)
class FixedMembersIT {
    private static final int MESSAGES = 50;

    @RegisterExtension
    final Processes processes = new Processes();

    private ThreeNodeCluster cluster;

    @BeforeEach
    void startCluster() {
        cluster = new ThreeNodeCluster(processes);
        for (int i = 0; i < 3; i++) {
            cluster.start(i, cluster.membersCommandLine(i));
        }
        cluster.awaitFormed();
    }

    private List<String> send() throws Exception {
        for (int i = 0; i < MESSAGES; i++) {
            assertThat(cluster.send(i % 3, "m" + i).status()).isEqualTo(201);
        }
        return IntStream.range(0, MESSAGES).mapToObj(i -> "m" + i).toList();
    }

    @Test
    @Tag("slow")
    void restartsWithSameCommandLines() throws Exception {
        List<String> sent = send();
        for (int i = 0; i < 3; i++) {
            cluster.node(i).kill();
        }

        for (int i = 2; i >= 0; i--) {
            cluster.start(i, cluster.membersCommandLine(i));
        }

        assertThat(cluster.awaitFormed().drain(1)).isEqualTo(sent);
    }

    @Test
    @Tag("slow")
    void nodeWithLostDirectoryRejoinsWithSameCommandLine() throws Exception {
        List<String> sent = send();
        String id = cluster.node(0).stat("cluster");
        int lost = cluster.leader();
        cluster.node(lost).kill();
        Processes.delete(processes.directory().resolve("tmp").resolve(ThreeNodeCluster.id(lost)));

        cluster.start(lost, cluster.membersCommandLine(lost));

        cluster.awaitFormed();
        assertThat(cluster.node(lost).stat("cluster")).isEqualTo(id);
        assertThat(cluster.drain(lost)).isEqualTo(sent);
    }
}
