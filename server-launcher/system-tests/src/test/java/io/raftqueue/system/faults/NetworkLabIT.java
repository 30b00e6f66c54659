package io.raftqueue.system.faults;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.simulation.SystemCommand;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessCluster;
import io.raftqueue.system.harness.ProcessFixture;
import java.io.IOException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the lab itself: partitions drop exactly the intended packets, and nothing is left behind. */
@Tag("machine")
class NetworkLabIT extends ProcessFixture {

    @Test
    void cutIsOneWayAndEndsOnHeal() throws Exception {
        try (var lab = NetworkLab.openOrSkip()) {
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
        Process receiver = Namespaces.startJvm(lab.prefix(to), Datagram.class, "receive", "1000");
        assertThat(receiver.getInputStream().read())
                .as("the receiver is listening")
                .isGreaterThan(0);
        Process sender = Namespaces.startJvm(lab.prefix(from), Datagram.class, "send", lab.raftAddress(to));
        int exitCode = sender.waitFor();
        receiver.getOutputStream().close();
        assertThat(exitCode).as("the sender's exit code").isZero();
        return receiver.getInputStream().readAllBytes().length > 1;
    }

    @Test
    void nothingStaysBehindEvenIfProcessesStillRun() throws Exception {
        var lab = NetworkLab.openOrSkip();
        String before = SystemCommand.run("ip", "link");
        var cluster = new ProcessCluster(processes, lab).startAll();
        String name = lab.prefix(0).get(3);
        assertThat(SystemCommand.run("ip", "link")).as("links of this machine").isEqualTo(before);
        assertThat(SystemCommand.run("ip", "netns")).contains(name);

        lab.close();

        assertThat(SystemCommand.run("ip", "netns")).doesNotContain(name);
        eventually("its processes exit")
                .until(() -> IntStream.range(0, 3).mapToObj(cluster::node).noneMatch(NodeProcess::isAlive));
    }

    @Test
    void loopbackReportsThatPartitionsAreImpossible() {
        try (var lab = NetworkLab.loopback(3, "as asked")) {
            assertThat(lab.describe()).contains("NO partitions (as asked)");
            assertThatThrownBy(() -> lab.isolate(0)).isInstanceOf(IllegalStateException.class);
        }
    }
}
