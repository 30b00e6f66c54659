package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.NodeListener;
import io.raftqueue.simulation.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ElectionTimeoutFlagTest {
    /** Nothing but the duration of a failover shows the value from outside, and no test may depend on that. */
    @Test
    void flagReachesTheConsensusModule(@TempDir Path directory) {
        Settings settings = SettingsTest.settings(
                "-id=node01",
                "-leader",
                "-election-timeout=7s",
                "-dir=" + directory,
                "-raddr=localhost:" + FreePorts.one(),
                "-haddr=localhost:" + FreePorts.one());

        RunningNode server = RunningNode.start(settings, new NodeListener() {});
        try {
            assertThat(server.node())
                    .extracting("backend.core.core.env.consensus.electionTimeoutMin")
                    .isEqualTo(Duration.ofSeconds(7));
        } finally {
            server.close();
        }
    }
}
