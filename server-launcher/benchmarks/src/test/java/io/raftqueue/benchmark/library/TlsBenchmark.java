package io.raftqueue.benchmark.library;

import io.raftqueue.RaftQueue;
import io.raftqueue.benchmark.InterleavedComparison;
import io.raftqueue.benchmark.Load;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.simulation.TestAuthority;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares sends with and without TLS between members, alternating between two three-node clusters in this JVM. */
@Tag("benchmark")
final class TlsBenchmark {
    private static final int WINDOW = 64;
    private static final byte[] PAYLOAD = new byte[100];

    @TempDir
    Path directory;

    @Test
    void sendsWithTlsAgainstSendsWithout() throws Exception {
        try (var plainNodes = new ThreeNodes(directory.resolve("plain"));
                var secureNodes = new ThreeNodes(directory.resolve("secure"), new TestAuthority("shop"))) {
            RaftQueue<byte[]> plain = plainNodes.leader().queue("default", PayloadCodec.bytes());
            RaftQueue<byte[]> secure = secureNodes.leader().queue("default", PayloadCodec.bytes());
            InterleavedComparison.compareWith("without", turns -> {
                double baseline = rate(plain);
                turns.addSample("sends/s with TLS", rate(secure), baseline);
            });
        }
    }

    private static double rate(RaftQueue<byte[]> queue) throws InterruptedException {
        return Load.run(WINDOW, 60_000, () -> queue.sendAsync(PAYLOAD)).perSecond();
    }
}
