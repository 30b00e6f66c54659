package io.raftqueue.server.benchmark;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.benchmark.Load;
import io.raftqueue.benchmark.Turns;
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
            Turns.warmUp(turns -> {
                sends(64, () -> queue.sendAsync(PAYLOAD));
                sends(256, () -> queue.sendAsync(PAYLOAD));
                works(handler -> queue.subscribe(HANDLERS, delivery -> handler.run()));
            });
            Turns.beside("RabbitMQ " + rabbit.version(), turns -> {
                for (int window : new int[] {64, 256}) {
                    turns.note(
                            "sends, " + window + " in flight",
                            sends(window, () -> queue.sendAsync(PAYLOAD)),
                            sends(window, () -> rabbit.send(PAYLOAD)));
                }
                turns.note(
                        "worker, " + HANDLERS + " at a time",
                        works(handler -> queue.subscribe(HANDLERS, delivery -> handler.run())),
                        works(handler -> rabbit.consume(HANDLERS, handler)));
            });
            assertThat(queue.size()).isZero();
        }
    }

    private static double sends(int window, Supplier<CompletableFuture<?>> send) throws InterruptedException {
        return Load.run(window, COUNT, send).perSecond();
    }

    /** Consumes the messages sent with both window sizes, and returns the rate. */
    private static double works(Subscriber subscriber) throws Exception {
        var left = new CountDownLatch(2 * COUNT);
        long began = System.nanoTime();
        try (AutoCloseable worker = subscriber.subscribe(left::countDown)) {
            assertThat(left.await(2, TimeUnit.MINUTES)).isTrue();
        }
        return 2 * COUNT * 1e9 / (System.nanoTime() - began);
    }
}
