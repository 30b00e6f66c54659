package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.NodeStatus;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.engine.consensus.RaftMessage.Heartbeat;
import io.raftqueue.internal.engine.net.PeerMessage.MemberState;
import io.raftqueue.internal.engine.net.PeerMessage.Presence;
import io.raftqueue.internal.engine.replica.runtime.ReplicasFixture;
import io.raftqueue.internal.engine.replica.status.ClockSkewMonitor;
import io.raftqueue.internal.engine.replica.status.ClusterEventLog;
import io.raftqueue.internal.engine.replica.status.PublishedStatus;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the lines that a node logs when other members become reachable or unreachable. */
class ClusterEventLogTest {
    @AutoClose
    private final LoggedLines lines = new LoggedLines(ClusterEventLog.class);

    private final IsolatedCore node = new IsolatedCore();
    private final ReplicaCore core = node.start(new Begin.Join("app1:3001"));
    private final PublishedStatus published = new PublishedStatus(new CoreStatusSource(core));
    private @Nullable String connectionProblem;

    @AutoClose
    private final ClusterEventLog log = newLog(published::status);

    private ClusterEventLog newLog(Supplier<NodeStatus> statuses) {
        return new ClusterEventLog(
                "node02",
                statuses,
                () -> published.view().cluster().voters(),
                address -> connectionProblem,
                status -> {},
                Clock.SYSTEM);
    }

    private void pass(int seconds, boolean withHeartbeats) {
        for (int i = 0; i < 2 * seconds; i++) {
            node.advance(core, 500);
            if (withHeartbeats) {
                node.receiveFromLeader(core, new Heartbeat(1, node.now, 2, 0));
            }
            published.publish(node.now, true);
            log.check(node.now);
        }
    }

    /** Makes the node a member and delivers heartbeats from its leader, node01, for ten seconds. */
    private void followLeader() {
        node.receiveCommitted(core, IsolatedCore.configuration(1, false), IsolatedCore.voters(2));
        pass(10, true);
    }

    @Test
    void leaderAndLostContactAreEachLoggedOnce() {
        followLeader();
        assertThat(lines.drain()).containsExactly("INFO node02 follows node01, the leader of cluster 0000 in term 1");
        pass(20, false);
        assertThat(lines.drain())
                .singleElement()
                .asString()
                .matches("WARN node02 has no contact with node01 for \\d s at app1:3001");
        pass(10, true);
        assertThat(lines.drain()).containsExactly("INFO node02 has contact with node01 again");
    }

    /** Otherwise an embedding application would only see that its calls block. */
    @Test
    void waitingToJoinIsLoggedOnce() {
        pass(20, false);
        assertThat(lines.drain())
                .singleElement()
                .asString()
                .startsWith("INFO node02 is not ready: in no cluster yet: waiting for a member at app1:3001");
    }

    /** For example, the addresses of a host are tried in turn and fail differently. The node may wait for months. */
    @Test
    void alternatingReasonsAreLoggedOnceButNewReasonIsLogged() {
        var other = new PublishedStatus(new CoreStatusSource(new IsolatedCore().start(new Begin.Join("app2:3001"))));
        var checks = new AtomicInteger();
        try (var both =
                newLog(() -> (checks.getAndIncrement() < 100 && checks.get() % 2 == 1 ? published : other).status())) {
            for (String address : List.of("app1:3001", "app2:3001")) {
                for (int i = 0; i < 100; i++) {
                    node.now += 500_000_000;
                    core.sampleClocks();
                    both.check(node.now);
                }
                assertThat(lines.drain()).singleElement().asString().contains(address);
            }
        }
    }

    @Test
    void fullPeerDiskAndRecoveryAreEachLoggedOnce() {
        followLeader();
        lines.drain();
        node.receive(core, new Presence(true));
        pass(10, true);
        assertThat(lines.drain())
                .containsExactly("WARN node02 refuses sends, but receives still work: nearly full disks: node01");
        node.receive(core, new Presence(false));
        pass(10, true);
        assertThat(lines.drain()).containsExactly("INFO node02 accepts sends again");
    }

    /** The node's own log explains why the others lost contact with it. */
    @Test
    void stallIsLoggedAfterResuming() {
        followLeader();
        lines.drain();
        node.now += 11_000 * IsolatedCore.MILLI;
        pass(3, true);
        assertThat(lines.drain())
                .containsExactly("WARN node02 stalled for 11 s: its process or machine was suspended, or had no"
                        + " processor time");
    }

    @Test
    void oneWayConnectivityIsLogged() {
        connectionProblem = "host app1 is not known";
        followLeader();
        assertThat(lines.drain())
                .contains("WARN node02 receives from node01, but cannot reach it at app1:3001: host app1 is not known");
    }

    /** Event logging must continue for as long as the node runs. */
    @Test
    void loggingSurvivesOutOfMemoryError() {
        var checks = new AtomicInteger();
        try (var failingOnce = newLog(() -> {
            if (checks.incrementAndGet() == 1) {
                throw new OutOfMemoryError("Java heap space");
            }
            return published.status();
        })) {
            failingOnce.start(() -> false);
            await().until(() -> checks.get() > 1);
        }
    }

    @Test
    void gracefulRestartIsNoWarningButALaterCrashIs() {
        followLeader();
        lines.drain();
        node.receive(core, new MemberState(true, false, 0));
        pass(20, false);
        pass(5, true);
        assertThat(lines.drain())
                .containsExactly(
                        "INFO node02 has no contact with node01, which has shut down",
                        "INFO node02 has contact with node01 again");
        pass(10, false);
        assertThat(lines.drain()).singleElement().asString().startsWith("WARN node02 has no contact with node01");
    }

    @Test
    void voterThatStaysAwayAfterItsShutdownIsAWarning() {
        followLeader();
        node.receive(core, new MemberState(true, false, 0));
        pass(20, false);
        lines.drain();
        pass(100, false);
        assertThat(lines.drain()).singleElement().asString().startsWith("WARN node02 has no contact with node01 for 2");
    }

    /** The last message of a stopping member may arrive after its port has closed. */
    @Test
    void stoppedVoterIsNotReportedAsOneWayConnectivity() {
        followLeader();
        lines.drain();
        connectionProblem = "Connection refused";
        pass(1, true);
        pass(10, false);
        assertThat(lines.drain()).singleElement().asString().startsWith("WARN node02 has no contact with node01");
    }

    @Test
    @Tag("gate")
    void runningNodeChecksTheClocks(@TempDir Path directory) {
        try (var skew = new LoggedLines(ClockSkewMonitor.class);
                var cluster = new ReplicasFixture(directory, 2)) {
            ClockSkewMonitor clocks = ReplicasFixture.facade(cluster.replica(2)).core.clocks;
            // Repeated, because the node's first check discards the samples.
            await().untilAsserted(() -> {
                long ahead = System.currentTimeMillis() + 3_600_000;
                clocks.recordSendTime("node01", ahead - 20_000, System.nanoTime() - 20_000 * IsolatedCore.MILLI);
                clocks.recordSendTime("node01", ahead, System.nanoTime());
                assertThat(skew.messages()).anyMatch(line -> line.matches("the clock of node01 is \\d+ s ahead .*"));
            });
        }
    }
}
