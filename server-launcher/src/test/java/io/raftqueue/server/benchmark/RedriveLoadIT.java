package io.raftqueue.server.benchmark;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.RedriveOptions;
import io.raftqueue.RedriveStatus;
import io.raftqueue.benchmark.InterleavedComparison;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.server.FailedOrders;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures 100-byte sends over 64 connections to nodes with 256 MB heaps, during a redrive by error without a rate limit.
 * {@code -Dbenchmark.messages=N} sets the number of dead letters in each of the two queues.
 */
@Tag("benchmark")
final class RedriveLoadIT {
    private static final int DEAD_LETTERS = Integer.getInteger("benchmark.messages", 100_000);
    private static final Duration SAMPLE = Duration.ofMillis(Integer.getInteger("benchmark.millis", 2_000));
    private static final Duration WARM_UP = Duration.ofSeconds(Integer.getInteger("benchmark.warmup", 15));
    private static final double REQUIRED_RATIO = 0.7;
    private static final String SEND = "POST /queues/benchmark/messages HTTP/1.1\r\nHost: localhost\r\n"
            + "Content-Type: text/plain\r\nContent-Length: 100\r\n\r\n" + "x".repeat(100);

    @Test
    void sendsDuringARedriveVersusWithoutOne(@TempDir Path directory) throws Exception {
        try (var cluster = new ShippedCluster(directory, Map.of("JAVA_TOOL_OPTIONS", "-Xmx256m"));
                RaftQueueClient client = RaftQueueClient.builder()
                        .to("http://" + cluster.leader())
                        .open()) {
            FailedOrders.create(client, "in-place", DEAD_LETTERS, false);
            FailedOrders.create(client, "moved", DEAD_LETTERS, true);
            HostPort leader = cluster.leader();
            HttpLoad.perSecond(leader, 64, SEND, WARM_UP);
            double inPlace = medianRatio(leader, client.queue("in-place", PayloadCodec.string()));
            double moved = medianRatio(leader, client.queue("moved", PayloadCodec.string()));

            System.out.printf(
                    Locale.ROOT, "senders keep %.2f in place, and %.2f with a dead-letter queue%n", inPlace, moved);
            assertThat(Math.min(inPlace, moved)).isGreaterThanOrEqualTo(REQUIRED_RATIO);
        }
    }

    /** Takes a sample for each error, so that each has messages to redrive, between two samples without a redrive. */
    private static double medianRatio(HostPort leader, RaftQueue<String> queue) throws Exception {
        List<Double> ratios = new ArrayList<>();
        double before = HttpLoad.perSecond(leader, 64, SEND, SAMPLE);
        for (int cause = 0; cause < 3; cause++) {
            long id = queue.deadLetters()
                    .redrive(RedriveOptions.byError(RedriveOptions.errorId(FailedOrders.error(cause))))
                    .id();
            double during = HttpLoad.perSecond(leader, 64, SEND, SAMPLE);
            RedriveStatus status = queue.deadLetters().cancelRedrive(id);
            double after = HttpLoad.perSecond(leader, 64, SEND, SAMPLE);
            System.out.printf(
                    Locale.ROOT,
                    "%s: %.0f, %.0f, %.0f sends/s before, during and after %s%n",
                    queue.name(),
                    before,
                    during,
                    after,
                    status);
            assertThat(status.state())
                    .as("the redrive must outlast the sample: raise benchmark.messages")
                    .isEqualTo(RedriveStatus.State.CANCELLED);
            assertThat(status.redriven()).isPositive();
            ratios.add(2 * during / (before + after));
            before = after;
        }
        return InterleavedComparison.median(ratios, Double::doubleValue);
    }
}
