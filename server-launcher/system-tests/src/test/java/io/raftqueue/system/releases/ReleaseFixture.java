package io.raftqueue.system.releases;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.NoLeaderException;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessCluster;
import io.raftqueue.system.harness.ReleasedJars;
import io.raftqueue.system.harness.ThreeNodeFixture;
import io.raftqueue.system.traffic.LongPollClients;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.awaitility.core.ThrowingRunnable;

/** The base of tests in which three nodes, or their clients, run a mix of releases. */
abstract class ReleaseFixture extends ThreeNodeFixture {
    /** Opens a client of one node. None of its calls ends by its timeout while the test waits. */
    RaftQueueClient connect(int node) {
        return ProcessCluster.connect(NodeProcess.TIMEOUT.multipliedBy(10), cluster.httpAddress(node));
    }

    /** Repeats a call that is refused until the leader knows that all members have been upgraded. */
    static void onceSupported(ThrowingRunnable call) {
        eventually().ignoreException(NoLeaderException.class).untilAsserted(call);
    }

    /** Starts a program that uses {@link ReleasedClient}, with the library of the jar, as a client of the node. */
    NodeProcess startProgram(Class<?> program, Path jar, int node) {
        return processes.start(cluster.httpAddress(node), Launch.plain().running(program, jar));
    }

    /** Waits until the program has succeeded with the library of the jar, and returns the rest of its output. */
    static List<String> outputOf(NodeProcess program, Path jar) throws IOException, InterruptedException {
        List<String> lines = program.succeeds();
        assertThat(lines).startsWith("library " + jar.toRealPath());
        return List.copyOf(lines).subList(1, lines.size());
    }

    /**
     * Upgrades the nodes of a release one at a time, while clients of every node send, take and long-poll.
     *
     * @param alternatesLeaders whether a new node leads two old ones, and then an old node two new ones
     */
    void upgradeUnderLoad(String release, boolean alternatesLeaders) throws Exception {
        cluster.startAllWith(ReleasedJars.of(release), 0, 1, 2);
        cluster.send(0, "0"); // creates the queue
        assertThat(cluster.receive(0)).isEqualTo("0");
        LongPollClients clients = processes.register(LongPollClients.start(cluster, 1, false));

        for (int node = 0; node < 3; node++) {
            clients.awaitServed(node, 100, release);
            cluster.stop(node);
            clients.onNodeStopped(node);
            cluster.rejoin(node);
            if (alternatesLeaders && node < 2) {
                cluster.lead(node == 0 ? 0 : 2);
            }
        }
        for (int node = 0; node < 3; node++) {
            clients.awaitServed(node, 100, release);
        }

        assertThat(clients.drainAndCheck(0)).isEmpty();
    }
}
