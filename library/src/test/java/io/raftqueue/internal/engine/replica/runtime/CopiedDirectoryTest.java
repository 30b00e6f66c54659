package io.raftqueue.internal.engine.replica.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.MemberStatus;
import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.node.ClusterTestBase;
import io.raftqueue.simulation.TestFiles;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A member's data directory is copied, and a node runs on each copy. */
class CopiedDirectoryTest extends ClusterTestBase<ReplicasFixture> {
    @Test
    @Tag("gate")
    void copyIsRejectedAndOriginalKeepsMembership() throws IOException {
        cluster = new ReplicasFixture(directory, 3);
        int copied = cluster.follower();
        String id = cluster.replica(copied).id();
        cluster.stop(copied);
        TestFiles.copy(directory.resolve(id), directory.resolve("copy"));
        cluster.start(copied);
        await().until(() -> cluster.replica(copied).status().ready());
        String address = address(copied, id);
        String free = ReplicasFixture.freeAddresses(1).get(0);
        try (var copy = ReplicasFixture.start("", directory.resolve("copy"), new Begin.Restart(), free, List.of())) {
            await().untilAsserted(() -> assertThat(copy.status().notReady())
                    .anySatisfy(reason -> assertThat(reason).contains("or a copy of it")));
            for (int i = 0; i < 10; i++) {
                cluster.send(copied, "m" + i).join();
            }
            assertThat(cluster.depth(copied)).isEqualTo(10);
            await().until(() -> cluster.replica(copied).status().lastLogIndex()
                    >= copy.status().lastLogIndex() + 10);
            assertThat(address(copied, id)).isEqualTo(address);
        }
    }

    private String address(int via, String id) {
        return cluster.replica(via).status().members().stream()
                .filter(m -> m.id().equals(id))
                .map(MemberStatus::raftAddress)
                .findFirst()
                .orElseThrow();
    }
}
