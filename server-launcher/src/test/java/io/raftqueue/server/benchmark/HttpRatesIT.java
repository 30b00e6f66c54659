package io.raftqueue.server.benchmark;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.benchmark.InterleavedComparison;
import io.raftqueue.internal.base.text.HostPort;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Measures 100-byte sends, one per request, over 64 connections to the leader of three processes. */
@Tag("benchmark")
final class HttpRatesIT {
    private static final String LIVE = "GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n";
    private static final String SEND = "POST /queues/benchmark/messages HTTP/1.1\r\nHost: localhost\r\n"
            + "Content-Type: text/plain\r\nContent-Length: 100\r\n\r\n" + "x".repeat(100);

    @TempDir
    Path directory;

    private int clusters;

    @Test
    void sendsVersusNoOpRequests() throws Exception {
        try (var cluster = start()) {
            HostPort leader = cluster.leader();
            InterleavedComparison.warmUp(turns -> rate(leader, SEND, 5));
            InterleavedComparison.compareWith(
                    "GET /livez", turns -> turns.addSample("sends", rate(leader, SEND, 5), rate(leader, LIVE, 5)));
        }
    }

    @Test
    void coldNodesVersusWarmNodes() throws Exception {
        try (var warm = start()) {
            HostPort leader = warm.leader();
            InterleavedComparison.warmUp(turns -> rate(leader, SEND, 5));
            InterleavedComparison.compareWith("warm", turns -> {
                double first;
                try (var cold = start()) {
                    first = rate(cold.leader(), SEND, 15);
                }
                turns.addSample("sends in the first 15 s", first, rate(leader, SEND, 5));
            });
        }
    }

    private ShippedCluster start() throws IOException {
        return new ShippedCluster(directory.resolve("cluster" + clusters++));
    }

    private static double rate(HostPort server, String request, int seconds) throws IOException {
        double rate = HttpLoad.perSecond(server, 64, request, Duration.ofSeconds(seconds));
        assertThat(rate).isPositive();
        return rate;
    }
}
