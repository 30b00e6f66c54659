package io.raftqueue.internal.node;

import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sends continuously exceed the network's bandwidth. They may be slow, but must keep completing. */
@Tag("strict") // needs an idle machine; LoadSimulationTest covers this in simulated time
class SaturatedNetworkTest {
    private static final long BYTES_PER_SECOND = Long.getLong("mbit", 100) * 125_000;
    private static final int MESSAGE_BYTES = 10_000;
    private static final int OUTSTANDING = 2_000;
    private static final int SECONDS = Integer.getInteger("seconds", 20);

    @TempDir
    Path directory;

    @Test
    void sendsKeepCompleting() throws Exception {
        AtomicBoolean stopped = new AtomicBoolean();
        try (var cluster =
                new ClusterFixture(directory, 3).withBandwidth(BYTES_PER_SECOND).startAll()) {
            AtomicInteger acknowledged = new AtomicInteger();
            for (RaftNode node : cluster.nodes()) {
                keepSending(node.queue("q", PayloadCodec.bytes()), acknowledged, stopped);
            }
            // A message crosses a link at most twice, so a quarter of the bandwidth is a conservative minimum.
            int minAcks = (int) (5 * BYTES_PER_SECOND / MESSAGE_BYTES / 4);
            Duration timeout = Duration.ofSeconds(10); // the network has to fill first
            long end = System.nanoTime() + Duration.ofSeconds(SECONDS).toNanos();
            while (System.nanoTime() - end < 0) {
                int before = acknowledged.get();
                await().atMost(timeout).until(() -> acknowledged.get() - before > minAcks);
                timeout = Duration.ofSeconds(5);
            }
            System.out.println("acknowledged in " + SECONDS + " s: " + acknowledged);
        } finally {
            stopped.set(true);
        }
    }

    private static void keepSending(RaftQueue<byte[]> queue, AtomicInteger acknowledged, AtomicBoolean stopped) {
        Semaphore permits = new Semaphore(OUTSTANDING);
        Thread sender = new Thread(() -> {
            while (!stopped.get()) {
                permits.acquireUninterruptibly();
                var unused = queue.sendAsync(new byte[MESSAGE_BYTES]).whenComplete((id, failure) -> {
                    permits.release();
                    if (failure == null) {
                        acknowledged.incrementAndGet();
                    }
                });
            }
        });
        sender.setDaemon(true);
        sender.start();
    }
}
