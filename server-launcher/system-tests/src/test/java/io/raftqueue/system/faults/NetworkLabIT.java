package io.raftqueue.system.faults;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.simulation.Prerequisites;
import io.raftqueue.simulation.SystemCommand;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the lab itself: partitions drop exactly the intended packets, and nothing is left behind. */
@Tag("machine")
class NetworkLabIT {
    @TempDir
    Path directory;

    private final List<NodeProcess> nodes = new ArrayList<>();

    @AfterEach
    void killAll() {
        nodes.forEach(NodeProcess::close);
    }

    private void start(NetworkLab lab) {
        for (int i = 0; i < lab.nodes(); i++) {
            String startFlag = i == 0 ? "-leader" : "-paddr=" + lab.httpAddress(0);
            nodes.add(NodeProcess.start(
                    directory, "-id=n%d -dir=n%d %s %s".formatted(i, i, startFlag, lab.flags(i)), Launch.in(lab, i)));
        }
        for (int i = 0; i < lab.nodes(); i++) {
            awaitLeaderAt(i);
        }
    }

    private void awaitLeaderAt(int node) {
        eventually("node " + node + " knows a leader among three")
                .until(() -> !nodes.get(node).stat("leader").isEmpty()
                        && nodes.get(node).stat("num_peers").equals("2"));
    }

    private int leader() {
        return eventually("a leader").until(this::currentLeader, node -> node >= 0);
    }

    private int currentLeader() throws InterruptedException {
        for (int i = 0; i < nodes.size(); i++) {
            if (nodes.get(i).stat("state").equals("Leader")) {
                return i;
            }
        }
        return -1;
    }

    @Test
    void anIsolatedLeaderIsReplacedAndComesBackAsAFollower() throws Exception {
        try (var lab = NetworkLab.open(3)) {
            Prerequisites.require(lab.canCut(), lab.describe());
            start(lab);
            int old = leader();

            lab.isolate(old);
            eventually("the old leader steps down, another leads").until(() -> {
                int now = currentLeader();
                return now >= 0 && now != old && !nodes.get(old).stat("state").equals("Leader");
            });

            lab.heal();
            awaitLeaderAt(old);
            assertThat(nodes.get(old).stat("state")).isEqualTo("Follower");
        }
    }

    @Test
    void cutIsOneWayAndEndsOnHeal() throws Exception {
        try (var lab = NetworkLab.open(3)) {
            Prerequisites.require(lab.canCut(), lab.describe());
            assertThat(arrives(lab, 0, 1)).isTrue();

            lab.cut(0, 1);
            assertThat(arrives(lab, 0, 1)).as("cut").isFalse();
            assertThat(arrives(lab, 1, 0)).as("the reverse direction").isTrue();
            assertThat(arrives(lab, 0, 2)).as("to the third").isTrue();

            lab.heal();
            assertThat(arrives(lab, 0, 1)).as("healed").isTrue();

            lab.bridge(2);
            assertThat(arrives(lab, 0, 1)).isFalse();
            assertThat(arrives(lab, 1, 0)).isFalse();
            assertThat(arrives(lab, 0, 2)).isTrue();
            assertThat(arrives(lab, 2, 1)).isTrue();
        }
    }

    /** Whether a datagram arrives in this direction. */
    private static boolean arrives(NetworkLab lab, int from, int to) throws IOException, InterruptedException {
        Process receiver = Datagram.java(lab.prefix(to), "receive", "1000");
        assertThat(receiver.getInputStream().read())
                .as("the receiver is listening")
                .isGreaterThan(0);
        Process sender = Datagram.java(lab.prefix(from), "send", lab.raftAddress(to));
        int exitCode = sender.waitFor();
        receiver.getOutputStream().close();
        assertThat(exitCode).as("the sender's exit code").isZero();
        return receiver.getInputStream().readAllBytes().length > 1;
    }

    @Test
    void nothingStaysBehindEvenIfProcessesStillRun() throws Exception {
        var lab = NetworkLab.open(3);
        Prerequisites.require(lab.canCut(), lab.describe());
        String before = SystemCommand.run(List.of("ip", "link"));
        start(lab);
        String name = lab.prefix(0).get(3);
        assertThat(SystemCommand.run(List.of("ip", "link")))
                .as("links of this machine")
                .isEqualTo(before);
        assertThat(SystemCommand.run(List.of("ip", "netns"))).contains(name);

        lab.close();

        assertThat(SystemCommand.run(List.of("ip", "netns"))).doesNotContain(name);
        eventually("its processes exit").until(() -> nodes.stream().noneMatch(NodeProcess::isAlive));
    }

    @Test
    void loopbackReportsThatPartitionsAreImpossible() {
        try (var lab = NetworkLab.loopback(3, "as asked")) {
            assertThat(lab.describe()).contains("NO partitions (as asked)");
            assertThatThrownBy(() -> lab.isolate(0)).isInstanceOf(IllegalStateException.class);
        }
    }
}
