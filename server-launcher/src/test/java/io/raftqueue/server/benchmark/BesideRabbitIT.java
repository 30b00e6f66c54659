package io.raftqueue.server.benchmark;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.benchmark.InterleavedComparison;
import io.raftqueue.benchmark.Load;
import io.raftqueue.codec.PayloadCodec;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares the Java client with RabbitMQ's, each connected to the leader of three processes that fsync. Messages of 100
 * bytes are sent and confirmed individually, then handled and acknowledged individually.
 */
@Tag("benchmark")
final class BesideRabbitIT {
    private static final byte[] PAYLOAD = new byte[100];
    private static final int COUNT = 20_000;
    private static final int HANDLERS = 64;

    @TempDir
    Path directory;

    private interface Subscriber {
        AutoCloseable subscribe(Runnable handler) throws Exception;
    }

    @Test
    void sendsAndWorkers() throws Exception {
        String bin = System.getProperty("rabbitmq.bin");
        assertThat(bin)
                .as("-Drabbitmq.bin=DIR names the directory with rabbitmq-server and epmd")
                .isNotNull();
        try (var rabbit = new RabbitCluster(directory.resolve("rabbit"), Path.of(bin));
                var cluster = new ShippedCluster(directory.resolve("ours"));
                var client = RaftQueueClient.builder()
                        .to(cluster.leader().toString())
                        .open()) {
            RaftQueue<byte[]> queue = client.queue("benchmark", PayloadCodec.bytes());
            // The JVM needs many more messages to warm up, and would otherwise compile during RabbitMQ's turns.
            InterleavedComparison.warmUp(turns -> {
                sendRate(64, () -> queue.sendAsync(PAYLOAD));
                sendRate(256, () -> queue.sendAsync(PAYLOAD));
                consumeRate(handler -> queue.subscribe(HANDLERS, delivery -> handler.run()));
            });
            InterleavedComparison.compareWith("RabbitMQ " + rabbit.version(), turns -> {
                for (int window : new int[] {64, 256}) {
                    turns.addSample(
                            "sends, " + window + " in flight",
                            sendRate(window, () -> queue.sendAsync(PAYLOAD)),
                            sendRate(window, () -> rabbit.send(PAYLOAD)));
                }
                turns.addSample(
                        "worker, " + HANDLERS + " at a time",
                        consumeRate(handler -> queue.subscribe(HANDLERS, delivery -> handler.run())),
                        consumeRate(handler -> rabbit.consume(HANDLERS, handler)));
            });
            assertThat(queue.size()).isZero();
        }
    }

    private static double sendRate(int window, Supplier<CompletableFuture<?>> send) throws InterruptedException {
        return Load.run(window, COUNT, send).perSecond();
    }

    /** Consumes the messages sent with both window sizes, and returns the rate. */
    private static double consumeRate(Subscriber subscriber) throws Exception {
        var remaining = new CountDownLatch(2 * COUNT);
        long start = System.nanoTime();
        try (AutoCloseable worker = subscriber.subscribe(remaining::countDown)) {
            assertThat(remaining.await(2, TimeUnit.MINUTES)).isTrue();
        }
        return 2 * COUNT * 1e9 / (System.nanoTime() - start);
    }
}
