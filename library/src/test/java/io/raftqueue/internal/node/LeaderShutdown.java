package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftNode;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.engine.consensus.ConsensusOptions;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;

/**
 * Checks that a leader finishes its calls and transfers leadership before it stops. A quick failover proves nothing,
 * because followers also campaign when the leader's connections close. The evidence is the term of the stopped node:
 * only in a transfer does the next election begin while that node still runs.
 */
public final class LeaderShutdown {
    private static final int MAX_INCONCLUSIVE = 3;

    private LeaderShutdown() {}

    /**
     * Stops the leader. If that outlasts the quorum timeout, as in a pause of this process, the leader may rightly give
     * up; then the next leader is stopped instead. Any quicker shutdown is final.
     *
     * @param stop stops the node with this number, and returns the calls that it had in flight
     */
    public static void assertGraceful(ClusterFixture cluster, IntFunction<List<? extends CompletableFuture<?>>> stop) {
        for (int inconclusive = 0; ; inconclusive++) {
            cluster.awaitContact();
            long start = System.nanoTime();
            int number = cluster.awaitLeader();
            RaftNode leader = cluster.node(number);
            leader.queue("contact", PayloadCodec.string()).send("a quorum responds");
            long term = leader.status().term();

            List<? extends CompletableFuture<?>> calls = stop.apply(number);

            long elapsed = System.nanoTime() - start;
            try {
                calls.forEach(call -> assertThat(call).as("a call in flight").isCompleted());
                assertThat(leader.status().term())
                        .as("term of the stopped leader")
                        .isGreaterThan(term);
                return;
            } catch (AssertionError failure) {
                if (elapsed < ConsensusOptions.defaults().quorumTimeout().toNanos()
                        || inconclusive == MAX_INCONCLUSIVE) {
                    throw failure;
                }
                cluster.start(number);
            }
        }
    }
}
