package io.raftqueue.benchmark.library;

import static io.raftqueue.benchmark.InterleavedComparison.ROUNDS;
import static io.raftqueue.benchmark.InterleavedComparison.median;

import com.sun.management.OperatingSystemMXBean;
import io.raftqueue.RaftQueue;
import io.raftqueue.benchmark.Load;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.simulation.TestAuthority;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares sends with and without TLS between members, alternating between two three-node clusters in this JVM. */
@Tag("benchmark")
final class TlsBenchmark {
    private static final int WINDOW = 64;

    @TempDir
    Path directory;

    @Test
    void sendsWithTlsAgainstSendsWithout() throws Exception {
        try (var plainNodes = new ThreeNodes(directory.resolve("plain"));
                var secureNodes = new ThreeNodes(directory.resolve("secure"), new TestAuthority("shop"))) {
            RaftQueue<byte[]> plain = plainNodes.leader().queue("default", PayloadCodec.bytes());
            RaftQueue<byte[]> secure = secureNodes.leader().queue("default", PayloadCodec.bytes());
            for (int[] sizeAndCount : new int[][] {{100, 60_000}, {10_000, 10_000}}) {
                byte[] payload = new byte[sizeAndCount[0]];
                List<Double> rates = new ArrayList<>();
                List<Double> costs = new ArrayList<>();
                for (int round = 0; round <= ROUNDS; round++) {
                    long cpuBefore = cpuNanos();
                    Load.Stats without = Load.run(WINDOW, sizeAndCount[1], () -> plain.sendAsync(payload));
                    long between = cpuNanos();
                    Load.Stats with = Load.run(WINDOW, sizeAndCount[1], () -> secure.sendAsync(payload));
                    if (round > 0) { // round 0 is the warm-up
                        rates.add(with.perSecond() / without.perSecond());
                        costs.add((double) (cpuNanos() - between) / (between - cpuBefore));
                        System.out.printf("%,6d bytes: without %s; with TLS %s%n", payload.length, without, with);
                    }
                }
                System.out.printf(
                        Locale.ROOT,
                        "%,6d bytes: with TLS %.2f x the rate, for %.2f x the CPU time%n",
                        payload.length,
                        median(rates),
                        median(costs));
            }
        }
    }

    /** Returns the process CPU time, which is less sensitive to machine load than the rates. */
    private static long cpuNanos() {
        return ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getProcessCpuTime();
    }
}
