package io.raftqueue.benchmark.library;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftQueue;
import io.raftqueue.benchmark.InterleavedComparison;
import io.raftqueue.benchmark.Load;
import io.raftqueue.codec.PayloadCodec;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jgroups.raft.RaftHandle;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares 100-byte sends through the leader, each durable on a majority, with plain jgroups-raft and an empty state
 * machine. Both run as three nodes in this JVM, in alternating rounds.
 *
 * <pre>.ci/test SendBenchmark</pre>
 */
@Tag("benchmark")
final class SendBenchmark {
    private static final byte[] PAYLOAD = new byte[100];

    @TempDir
    Path directory;

    @Test
    void sendsVersusJGroupsRaft() throws Exception {
        try (StockEngine stock = new StockEngine(directory.resolve("stock"), 3);
                var raftQueue = new ThreeNodes(directory.resolve("ours"))) {
            RaftHandle handle = stock.awaitLeader(Duration.ofSeconds(30));
            RaftQueue<byte[]> leader = raftQueue.leader().queue("default", PayloadCodec.bytes());
            for (int window : new int[] {1, 64, 256}) {
                int count = window == 1 ? 2_000 : 60_000;
                InterleavedComparison.compareWith("bare engine", turns -> {
                    double baseline = run(window, count, () -> StockEngine.append(handle, PAYLOAD));
                    double ours = run(window, count, () -> leader.sendAsync(PAYLOAD));
                    turns.addSample("sends/s, " + window + " in flight", ours, baseline);
                });
            }
            assertThat(leader.size()).isPositive();
        }
    }

    private static double run(int window, int count, Supplier<? extends CompletableFuture<?>> send) throws Exception {
        return Load.run(window, count, send).perSecond();
    }
}
