package io.raftqueue.server.benchmark;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.OverloadedException;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.simulation.FaultProxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Sends with an idempotency key each, on three processes with the default deduplication window. */
@Tag("benchmark")
final class KeyedSendsIT {
    private static final int PER_SECOND = Integer.getInteger("benchmark.rate", 10_000);
    private static final int SECONDS = Integer.getInteger("benchmark.seconds", 900);
    private static final int STEPS_PER_SECOND = 20;
    private static final int RETRY_AGE_SECONDS = 540;
    private static final int MAX_IN_FLIGHT = 50_000;
    private static final byte[] PAYLOAD = new byte[100];

    @TempDir
    Path directory;

    private static RaftQueueClient connect(ShippedCluster cluster) {
        return RaftQueueClient.builder()
                .to(cluster.addresses())
                .timeout(Duration.ofMinutes(1))
                .open();
    }

    private static SendOptions key(long number) {
        return SendOptions.none().key("order-" + number);
    }

    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void sustainsTheRateAndRecognizesOldKeysAfterFailover() throws Exception {
        try (var cluster = new ShippedCluster(directory, Map.of("JAVA_TOOL_OPTIONS", "-Xmx1g"));
                var client = connect(cluster)) {
            RaftQueue<byte[]> queue = client.queue("orders", PayloadCodec.bytes());
            List<CompletableFuture<Long>> firstOfEachSecond = new ArrayList<>();
            Deque<CompletableFuture<Long>> inFlight = new ArrayDeque<>();
            long start = System.nanoTime();
            long maxLag = 0;
            for (long sent = 0; sent < (long) PER_SECOND * SECONDS; sent++) {
                if (sent % (PER_SECOND / STEPS_PER_SECOND) == 0) {
                    long due = start + TimeUnit.SECONDS.toNanos(sent) / PER_SECOND;
                    FaultProxy.parkUntil(due);
                    maxLag = Math.max(maxLag, System.nanoTime() - due + inFlight.size() * 1_000_000_000L / PER_SECOND);
                }
                inFlight.add(queue.sendAsync(PAYLOAD, key(sent)));
                if (sent % PER_SECOND == 0) {
                    firstOfEachSecond.add(inFlight.getLast());
                }
                while (!inFlight.isEmpty() && (inFlight.element().isDone() || inFlight.size() > MAX_IN_FLIGHT)) {
                    inFlight.remove().join();
                }
            }
            inFlight.forEach(CompletableFuture::join);
            double seconds = (System.nanoTime() - start) / 1e9;
            System.out.printf(
                    Locale.ROOT,
                    "%,.0f keyed sends/s for %.0f s; the confirmations were at most %.1f s behind%n",
                    (double) PER_SECOND * SECONDS / seconds,
                    seconds,
                    maxLag / 1e9);

            cluster.killLeader();
            int old = Math.max(0, SECONDS - RETRY_AGE_SECONDS);
            assertThat(queue.send(PAYLOAD, key((long) old * PER_SECOND)))
                    .isEqualTo(firstOfEachSecond.get(old).join());
            assertThat(queue.size()).isEqualTo((long) PER_SECOND * SECONDS);
        }
    }

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void queueThatFillsTheHeapIsRefusedAndOthersGoOn() throws Exception {
        try (var cluster = new ShippedCluster(directory, Map.of("JAVA_TOOL_OPTIONS", "-Xmx256m"));
                var client = connect(cluster)) {
            RaftQueue<String> flood = client.queue("flood", PayloadCodec.string());
            long sent = 0;
            try {
                for (; sent < 10_000_000; sent += 2_000) {
                    List<String> numbers = LongStream.range(sent, sent + 2_000)
                            .mapToObj(Long::toString)
                            .toList();
                    flood.sendAll(numbers, number -> key(Long.parseLong(number)));
                }
            } catch (OverloadedException refusal) {
                System.out.printf(Locale.ROOT, "refused after %,d keys: %s%n", sent, refusal.getMessage());
                assertThat(refusal).hasMessageContaining("queue flood has used up its share");
            }

            assertThat(sent).isStrictlyBetween(1_400_000L, 10_000_000L);
            RaftQueue<byte[]> other = client.queue("other", PayloadCodec.bytes());
            long id = other.send(PAYLOAD, key(0));
            cluster.restart();
            assertThat(other.send(PAYLOAD, key(0))).isEqualTo(id);
        }
    }
}
