package io.raftqueue.benchmark.library;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Message;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.Subscription;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.heap.JvmHeap;
import io.raftqueue.internal.engine.log.BackupReader;
import io.raftqueue.simulation.ChildJvm;
import io.raftqueue.system.harness.Processes;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Fills a node with a backlog that is both wide and deep, and halts its JVM. A second JVM restarts the node, backs it up,
 * and drains and verifies every message. {@code -Dwide.scale=0.1} scales the depth, and {@code -Dwide.heap=128} sets the
 * heap in MB.
 */
@Tag("benchmark")
@Timeout(value = 2, unit = TimeUnit.HOURS)
final class WideBacklogBenchmark {
    private static final double SCALE = Double.parseDouble(System.getProperty("wide.scale", "1"));
    private static final int HEAP_MB = Integer.getInteger("wide.heap", 256);
    private static final int BATCH = 1_000;

    /** The messages that a queue gets at a time. So few that every segment has messages of thousands of queues. */
    private static final int BURST = 4;

    private enum Shape {
        /** 5 GB of messages of 400 bytes. */
        QUEUES(8_000, 400, BURST * (int) Math.ceil(SCALE * 1_564 / BURST)),
        /** Each subscriber selects every other event, so that no two of its messages are adjacent. */
        SUBSCRIBERS(100, Long.BYTES, BATCH * (int) Math.ceil(SCALE * 1_000_000 / BATCH));

        final int queues;
        final int bytes;
        final int depth;

        Shape(int queues, int bytes, int depth) {
            this.queues = queues;
            this.bytes = bytes;
            this.depth = depth;
        }

        byte[] payload(int queue, long position) {
            return ByteBuffer.allocate(bytes)
                    .putLong(this == QUEUES ? position * queues + queue : 2 * position + queue % 2)
                    .array();
        }
    }

    @TempDir
    Path directory;

    @Test
    void manyQueues() throws Exception {
        run(Shape.QUEUES);
    }

    @Test
    void manySubscribers() throws Exception {
        run(Shape.SUBSCRIBERS);
    }

    private void run(Shape shape) throws IOException, InterruptedException {
        for (String phase : List.of("fill", "drain")) {
            List<String> options = List.of(
                    "-Xmx" + HEAP_MB + "m", "-XX:+UseSerialGC", "-XX:+ExitOnOutOfMemoryError", "-Dwide.scale=" + SCALE);
            Process node = new ProcessBuilder(
                            ChildJvm.command(options, Child.class, directory.toString(), shape.name(), phase))
                    .redirectErrorStream(true)
                    .start();
            try {
                node.getInputStream().transferTo(System.out);
                assertThat(node.waitFor()).as("the exit code of the %s", phase).isZero();
            } finally {
                node.destroyForcibly().waitFor();
            }
        }
    }

    /** The process with the node. */
    public static final class Child {
        private final Path directory;
        private final Shape shape;
        private final RaftNode node;
        private long since = System.nanoTime();

        private Child(Path directory, Shape shape) {
            this.directory = directory;
            this.shape = shape;
            this.node = RaftNode.builder()
                    .directory(directory.resolve("data"))
                    .standalone()
                    .fsync(false)
                    .jmx(false)
                    .timeout(Duration.ofMinutes(2))
                    .start();
        }

        public static void main(String[] arguments) throws Exception {
            Child child = new Child(Path.of(arguments[0]), Shape.valueOf(arguments[1]));
            try (RaftNode node = child.node) {
                if (arguments[2].equals("fill")) {
                    child.fill();
                    Runtime.getRuntime().halt(0);
                }
                assertThat(child.queue(0).size()).isEqualTo(child.shape.depth); // waits for the replay
                assertThat(node.queues().stream().mapToLong(QueueStats::depth).sum())
                        .isEqualTo(child.messages());
                child.report("restart");
                child.backUp();
                child.drain();
            }
        }

        private long messages() {
            return (long) shape.queues * shape.depth;
        }

        private RaftQueue<byte[]> queue(int number) {
            return node.queue("q" + number, PayloadCodec.bytes());
        }

        private void fill() {
            if (shape == Shape.QUEUES) {
                fillQueues();
            } else {
                fillSubscribers();
            }
            report("fill");
        }

        /** During the first quarter the busy queue has four fifths of the traffic, so that those segments are compacted. */
        private void fillQueues() {
            RaftQueue<byte[]> busy = node.queue("busy", PayloadCodec.bytes());
            List<CompletableFuture<?>> sends = new ArrayList<>();
            for (int sent = 0; sent < shape.depth; sent += BURST) {
                for (int queue = 0; queue < shape.queues; queue++) {
                    List<byte[]> burst = new ArrayList<>();
                    for (int i = 0; i < BURST; i++) {
                        burst.add(shape.payload(queue, sent + i));
                    }
                    sends.add(queue(queue).sendAllAsync(burst));
                    if (sends.size() == BATCH / BURST) {
                        busy.sendAll(Collections.nCopies(
                                sent < shape.depth / 4 ? 40 : 1, new byte[BATCH * shape.bytes / 10]));
                        busy.purge();
                        sends.forEach(CompletableFuture::join);
                        sends.clear();
                    }
                }
            }
        }

        private void fillSubscribers() {
            RaftQueue<byte[]> topic = node.queue("events", PayloadCodec.bytes());
            for (int queue = 0; queue < shape.queues; queue++) {
                topic.addSubscription(Subscription.of("q" + queue).where("odd", "" + queue % 2));
            }
            for (int sent = 0; sent < 2 * shape.depth; sent += BATCH) {
                topic.sendAll(
                        IntStream.range(sent, sent + BATCH)
                                .mapToObj(event -> shape.payload(event % 2, event / 2))
                                .toList(),
                        payload -> SendOptions.none().header("odd", "" + (payload[Long.BYTES - 1] & 1)));
            }
        }

        private void backUp() throws IOException, InterruptedException {
            Path backup = directory.resolve("backup");
            try (OutputStream out = Files.newOutputStream(backup)) {
                node.backup(out);
            }
            try (InputStream in = Files.newInputStream(backup)) {
                assertThat(BackupReader.check(in).bodies()).isEqualTo(messages());
            }
            report("backup of " + (Files.size(backup) >> 20) + " MiB");
            Files.delete(backup);
        }

        private void drain() throws InterruptedException {
            for (int number = 0; number < shape.queues; number++) {
                RaftQueue<byte[]> queue = queue(number);
                for (int position = 0; position < shape.depth; ) {
                    List<Message<byte[]>> messages = queue.poll(BATCH, Duration.ZERO);
                    assertThat(messages)
                            .as("queue %d after %d messages", number, position)
                            .isNotEmpty();
                    for (Message<byte[]> message : messages) {
                        if (!Arrays.equals(message.payload(), shape.payload(number, position++))) {
                            throw new AssertionError("wrong message " + position + " in queue " + number);
                        }
                    }
                }
                assertThat(queue.size()).isZero();
            }

            report("drain");
        }

        private void report(String step) {
            long disk = Processes.sizeOf(directory.resolve("data"));
            System.out.printf(
                    Locale.ROOT,
                    "%s, %,d messages, %s: %.1f s; %d MiB of live heap, %,d MiB on disk%n",
                    shape,
                    messages(),
                    step,
                    (System.nanoTime() - since) / 1e9,
                    JvmHeap.live() >> 20,
                    disk >> 20);
            since = System.nanoTime();
        }
    }
}
