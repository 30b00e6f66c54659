package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class StatusCommandTest {
    @Test
    void reportsImpactOfUnreachableMembers() {
        assertThat(shortage(true, true, true)).isNull();
        assertThat(shortage(true, false, true)).isEqualTo("n2 is not reached: one more failure stops the queue");
        assertThat(shortage(true, false, true, true, true)).isEqualTo("n2 is not reached: a majority is left");
        assertThat(shortage(false, false, true, true, true))
                .isEqualTo("n1, n2 are not reached: one more failure stops the queue");
        assertThat(shortage(false, false, true))
                .isNull(); // no quorum: the node is not serving, which is reported earlier
    }

    @Test
    void accessFilesThatDifferAreNamed() {
        assertThat(AccessFiles.difference("n1", Map.of("n1", "", "n2", ""))).isNull();
        assertThat(AccessFiles.difference("n1", new TreeMap<>(Map.of("n1", "a", "n2", "b", "n3", "", "n4", "a"))))
                .isEqualTo("the access file of n2, n3 differs from that of n1: give all nodes the same one");
    }

    private static @Nullable String shortage(boolean... reachable) {
        var members = new ObjectMapper().createArrayNode();
        for (boolean reached : reachable) {
            members.addObject()
                    .put("id", "n" + members.size())
                    .put("voter", true)
                    .put("reachable", reached);
        }
        return StatusCommand.quorumWarning(members);
    }
}
