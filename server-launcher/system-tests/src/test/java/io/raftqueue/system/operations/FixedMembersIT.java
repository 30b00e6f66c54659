package io.raftqueue.system.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.system.harness.ThreeNodeFixture;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Three nodes configured with the same -members list, without -leader or -paddr. */
@DisabledOnOs(OS.WINDOWS)
class FixedMembersIT extends ThreeNodeFixture {
    private static final int MESSAGES = 50;

    @BeforeEach
    void startCluster() {
        cluster.useFixedMembers().startAll();
    }

    @Test
    @Tag("slow")
    void restartsWithSameCommandLines() throws Exception {
        List<String> sent = cluster.storeMany(MESSAGES);
        cluster.killAll();

        for (int i = 2; i >= 0; i--) {
            cluster.start(i);
        }

        assertThat(cluster.awaitFormed().drain(1)).isEqualTo(sent);
    }
}
