package io.raftqueue.server.client.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.Loopback;
import io.raftqueue.server.client.CommandRun;
import io.raftqueue.testing.TestCluster;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EmbeddedLeaderTest {
    @Test
    @Tag("slow")
    void aLeaderThatAdvertisesNoHttpAddressIsNamedWithTheRemedy(@TempDir Path directory) throws InterruptedException {
        try (TestCluster cluster = TestCluster.start(3)) {
            int follower = cluster.leader() % 3 + 1;
            try (HttpAdapter http = Loopback.serve(cluster.node(follower))) {
                CommandRun lead = CommandRun.queue(
                        Map.of("HOME", directory.toString()),
                        "members",
                        "lead",
                        cluster.node(follower).id(),
                        "--server=" + http.address());

                assertThat(lead.err()).contains("advertises no HTTP address", "httpAddress(");
            }
        }
    }
}
