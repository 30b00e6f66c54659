package io.raftqueue.system.launcher;

import static io.raftqueue.system.harness.NodeProcess.assertStatus;
import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ThreeNodeFixture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

@DisabledOnOs(OS.WINDOWS)
class StatusIT extends ThreeNodeFixture {

    /** The removed node still knows the leader, but cannot serve messages. */
    @Test
    @Tag("slow")
    void printsMemberTableAndReportsRemovedNode() throws Exception {
        cluster.startAll();

        eventually("node02 is ready and reaches the others")
                .until(() -> cluster.node(1).get("/readyz").status() == 200
                        && !cluster.node(1)
                                .get("/members")
                                .json()
                                .findValuesAsText("reachable")
                                .contains("false"));

        NodeProcess status = processes.start("status " + cluster.httpAddress(1));

        assertThat(status.awaitExit()).isZero();
        assertThat(status.out().get(0)).matches("cluster \\S+, leader node0\\d, term \\d+, seen by node02");
        assertThat(status.out().get(1).split(" {2,}"))
                .containsExactly("ID", "ROLE", "RAFT", "HTTP", "LAG", "LAST CONTACT");
        assertThat(status.out().stream().skip(2).flatMap(line -> Stream.of(line.split(" +")[0])))
                .containsExactlyInAnyOrder("node01", "node02", "node03");
        assertThat(status.out())
                .anySatisfy(
                        line -> assertThat(line).contains("node01", cluster.raftAddress(0), cluster.httpAddress(0)));
        assertThat(status.out()).filteredOn(line -> line.contains("Leader")).hasSize(1);

        assertStatus(204, cluster.node(0).delete("/members/node03"));
        cluster.node(2).awaitLine("node03 was removed from cluster \\S+: stop it");

        NodeProcess removed = processes.start("status " + cluster.httpAddress(2));

        assertThat(removed.awaitExit()).isEqualTo(1);
        assertThat(removed.out()).last().asString().startsWith("node03 does not serve: removed from cluster");
    }

    @Test
    @Tag("gate")
    void nodeWaitingToJoinGivesExitCodeOne() throws Exception {
        NodeProcess node = processes.startNode("node01", "").awaitLine("node01 waits .*");

        NodeProcess status = processes.start("status " + node.http());

        assertThat(status.awaitExit()).isEqualTo(1);
        assertThat(status.out().get(0)).isEqualTo("cluster -, leader -, term 0, seen by node01");
        assertThat(status.out()).last().asString().startsWith("node01 does not serve: in no cluster yet");
    }

    @Test
    @Tag("slow")
    void aNodeThatWaitsForTheOthersNamesThem() throws Exception {
        int other = processes.freePort();
        processes
                .start(
                        "-id=node01 -dir=./tmp/node01 -members=node01=localhost:%d,node02=localhost:%d -haddr=localhost:%d"
                                .formatted(processes.freePort(), other, processes.freePort()))
                .awaitLine("node01 does not serve: in no cluster yet: waiting for node02 at localhost:" + other
                        + " \\(Connection refused\\)");
    }
}
