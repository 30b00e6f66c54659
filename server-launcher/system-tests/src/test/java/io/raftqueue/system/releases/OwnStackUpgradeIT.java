package io.raftqueue.system.releases;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.released.ReleasesSince;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;

/**
 * The upgrade of {@link RollingUpgradeIT} on JGroups' TCP, where each restart waits for a new view. Warnings are not
 * checked, because that transport logs an error when a connection closes during a read.
 */
@Tag("slow")
class OwnStackUpgradeIT extends ReleaseFixture {

    @ParameterizedTest
    @ReleasesSince(value = "2b8e069f", live = true)
    void aClusterOnAnOwnJGroupsStackUpgrades(String release) throws Exception {
        String hosts = IntStream.range(0, 3)
                .mapToObj(node -> cluster.raftAddress(node).replace(':', '[') + "]")
                .collect(joining(","));
        String xml = Files.readString(Path.of("../library/src/test/resources/released", release + "-stack.xml"))
                .replace("<TCPPING ", "<TCPPING initial_hosts=\"" + hosts + "\" ")
                .replace(
                        "join_timeout=\"100\" max_join_attempts=\"1\"", "join_timeout=\"500\" max_join_attempts=\"3\"");
        Path stack = Files.writeString(processes.directory().resolve("own.xml"), xml);
        cluster.environment(Map.of("RAFTQUEUE_JGROUPS_STACK", stack.toString()));
        upgradeUnderLoad(release, true);
        assertThat(cluster.node(0).stat("engine")).isEqualTo("jgroups-raft");
    }
}
