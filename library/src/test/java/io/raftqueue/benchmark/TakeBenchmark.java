package io.raftqueue.benchmark;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import java.nio.file.Path;
import java.util.Collections;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures takes of queued 100-byte messages on the leader of three nodes in this JVM, sequentially and with many calls
 * in flight. To compare two revisions, run them alternately.
 *
 * <pre>mvn -pl library test -Dtest=TakeBenchmark -Dgroups=benchmark -DexcludedGroups=none</pre>
 */
@Tag("benchmark")
final class TakeBenchmark {
    private static final int ROUNDS = Integer.getInteger("benchmark.rounds", 5);

    @TempDir
    Path directory;

    @Test
    void takesOnTheLeader() throws Exception {
        try (var nodes = new ThreeNodes(directory)) {
            RaftNode leader = nodes.leader();
            RaftQueue<byte[]> queue = leader.queue("default", PayloadCodec.bytes());
            for (int window : new int[] {1, 64, 256}) {
                int count = window == 1 ? 1_000 : 30_000;
                for (int round = 0; round <= ROUNDS; round++) {
                    for (int sent = 0; sent < count; sent += 1_000) {
                        queue.sendAll(Collections.nCopies(1_000, new byte[100]));
                    }
                    Load.Stats stats = Load.run(window, count, queue::pollAsync);
                    if (round > 0) { // round 0 is the warm-up
                        System.out.println("takes, " + window + " in flight: " + stats);
                    }
                }
            }
        }
    }
}
