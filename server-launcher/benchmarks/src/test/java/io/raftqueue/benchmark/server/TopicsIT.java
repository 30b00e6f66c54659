package io.raftqueue.benchmark.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.Subscription;
import io.raftqueue.benchmark.InterleavedComparison;
import io.raftqueue.benchmark.Load;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.system.harness.ProcessCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures publishes to ten subscribers on three processes with 256 MB each, with fsync. {@code -Dbenchmark.millis} sets the length
 * of a sample, and {@code -Dbenchmark.rounds} their number.
 */
@Tag("benchmark")
final class TopicsIT {
    private static final long SAMPLE_NANOS =
            TimeUnit.MILLISECONDS.toNanos(Integer.getInteger("benchmark.millis", 1_500));
    private static final int WARM_UP_SAMPLES = 6;
    private static final byte[] SMALL = Load.payload(100);
    private static final List<String> TEN =
            IntStream.range(0, 10).mapToObj(i -> "s" + i).toList();

    @TempDir
    Path directory;

    @Test
    void smallMessagesToTenSubscribers() throws Exception {
        try (var cluster = new ShippedCluster(directory, ShippedCluster.SMALL_HEAP);
                RaftQueueClient client = ProcessCluster.connect(Duration.ofMinutes(1), "http://" + cluster.leader())) {
            client.queue("topic", PayloadCodec.bytes())
                    .convertToTopic(TEN.stream().map(Subscription::of).toList());
            for (int i = 0; i < WARM_UP_SAMPLES; i++) {
                rate(client);
            }
            InterleavedComparison.compareWith(
                    "", turns -> turns.addSample("publishes/s of 100 B to ten subscribers", rate(client), Double.NaN));
        }
    }

    /** Returns the publishes per second, each of which must reach all of {@link #TEN}. Leaves those empty. */
    private static double rate(RaftQueueClient client) throws InterruptedException {
        RaftQueue<byte[]> topic = client.queue("topic", PayloadCodec.bytes());
        Load.Stats stats = Load.runFor(256, SAMPLE_NANOS, () -> topic.sendAsync(SMALL));
        for (String name : TEN) {
            assertThat(client.queue(name, PayloadCodec.bytes()).purge()).isEqualTo(stats.calls());
        }
        return stats.perSecond();
    }
}
