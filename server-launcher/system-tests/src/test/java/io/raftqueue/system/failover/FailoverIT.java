package io.raftqueue.system.failover;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.system.harness.ProcessCluster;
import io.raftqueue.system.harness.ThreeNodeFixture;
import io.raftqueue.system.harness.Timings;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Measures the failover time, from killing or freezing the leader to the first acknowledged send. Runs three failovers
 * by default; use {@code -Dqueue.failovers=10} for a long run.
 */
@Tag("strict")
class FailoverIT extends ThreeNodeFixture {
    private static final int FAILOVERS = Integer.getInteger("queue.failovers", 3);

    private static final int FREEZES = FAILOVERS > 3 ? FAILOVERS : 1;

    /** Whether to use the bounds for an idle machine instead of those for a busy one. */
    private static final boolean STRICT = Boolean.getBoolean("queue.strict");

    /** Returns the milliseconds until a send through this node is acknowledged. A retry could store it twice. */
    private long millisToAck(int node, String content) throws Exception {
        long start = System.nanoTime();
        int status = cluster.node(node)
                .post("/send?timeout=60s", ProcessCluster.comment(content))
                .status();
        assertThat(status).isEqualTo(201);
        return (System.nanoTime() - start) / 1_000_000;
    }

    @Test
    void killedLeader() throws Exception {
        cluster.startAll();
        var timings = new Timings();

        for (int i = 0; i < FAILOVERS; i++) {
            int leader = cluster.leader();
            int other = (leader + 1) % 3;
            cluster.node(leader).kill();
            timings.add(millisToAck(other, "after failover " + i));
            int lines = cluster.node(other).out().size();
            assertThat(lines)
                    .as("start and failovers, lines: %s", cluster.node(other))
                    .isLessThanOrEqualTo(12 + 4 * i);
            cluster.rejoin(leader);
        }

        System.out.println("kill -9 of the leader to the first acknowledged send: " + timings);
        assertThat(timings.median()).as("%s", timings).isLessThanOrEqualTo(STRICT ? 500 : 30_000);
        assertThat(timings.max()).as("%s", timings).isLessThanOrEqualTo(STRICT ? 3_000 : 60_000);
    }

    @Test
    void frozenLeader() throws Exception {
        cluster.startAll();
        var timings = new Timings();
        List<String> sent = new ArrayList<>();

        for (int i = 0; i < FREEZES; i++) {
            int leader = cluster.leader();
            sent.add("while it is frozen, " + i);
            cluster.node(leader).freeze();
            timings.add(millisToAck((leader + 1 + i % 2) % 3, sent.get(i)));
            cluster.node(leader).thaw();
            eventually("the old leader becomes a follower")
                    .until(() -> cluster.node(leader).stat("state").equals("Follower"));
        }

        System.out.println("SIGSTOP of the leader to the first acknowledged send: " + timings);
        assertThat(timings.max()).as("%s", timings).isLessThanOrEqualTo(STRICT ? 3_000 : 60_000);
        assertThat(cluster.drain(cluster.leader())).isEqualTo(sent);
    }
}
