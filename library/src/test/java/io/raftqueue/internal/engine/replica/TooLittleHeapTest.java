package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.NodeFailedException;
import io.raftqueue.NodeOptions;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.TestNodes;
import io.raftqueue.Transport;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.heap.JvmHeap;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.engine.replica.runtime.ReplicasFixture;
import io.raftqueue.internal.engine.replica.runtime.Timing;
import io.raftqueue.internal.engine.replica.runtime.TransportChoice;
import io.raftqueue.internal.member.MemberNode;
import io.raftqueue.simulation.ChildJvm;
import java.lang.ref.Reference;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node whose stored state does not fit its heap says how much it needs, and accepts sends with that much. */
@Tag("slow")
class TooLittleHeapTest {
    /** Each has a name, so the state takes somewhat more than the small heap. */
    private static final int MESSAGES = 900_000;

    /** The messages count as at least this much toward the node's limits. */
    private static final int ACCOUNTED_MIB = 40;

    private static final String G1 = "-XX:+UseG1GC";
    private static final String SERIAL = "-XX:+UseSerialGC";
    /** As in the shipped unit and image. The error cannot be caught then. */
    private static final String EXIT = "-XX:+ExitOnOutOfMemoryError";

    /** Without this flag, the JVM skips an explicit collection now and then: while another thread loads a class. */
    private static final String NO_EXPLICIT_GC = "-XX:+DisableExplicitGC";

    @TempDir
    Path directory;

    private static RaftQueue<String> open(Path directory) {
        return RaftQueue.builder(PayloadCodec.string())
                .directory(directory.resolve("data"))
                .standalone()
                .timeout(Duration.ofSeconds(100))
                .start();
    }

    /** Starts the node, sends a message that takes heap, and prints the size of its queue or why it failed. */
    public static final class Restart {
        private Restart() {}

        public static void main(String[] arguments) {
            try (RaftQueue<String> queue = open(Path.of(arguments[0]))) {
                queue.send("waits for the replay");
                queue.send(
                        "is admitted beside the whole state", SendOptions.none().priority(1));
                System.out.println("delayed: " + queue.node().queues().get(0).delayed());
            } catch (NodeFailedException e) {
                System.out.println(e.getMessage());
            }
        }
    }

    /** A node takes a snapshot of its own after 20 s, so its clock advances by at most 15 s. */
    private void sendMessagesWithoutSnapshot() {
        var clock = new ManualClock();
        var sent = CompletableFuture.runAsync(
                () -> {
                    try (RaftNode node = open(clock)) {
                        sendMessages(node.queue("default", PayloadCodec.string()));
                    }
                },
                task -> new Thread(task).start());
        var millisLeft = new AtomicInteger(15_000);
        await().pollInterval(Duration.ofMillis(10))
                .atMost(Duration.ofMinutes(10))
                .until(() -> {
                    if (millisLeft.getAndDecrement() > 0) {
                        clock.advance(Duration.ofMillis(1));
                    }
                    return sent.isDone();
                });
        sent.join();
    }

    private RaftNode open(ManualClock clock) {
        var options = TestNodes.options(
                "node01",
                directory.resolve("data"),
                new NodeOptions.Begin.Standalone(),
                ReplicasFixture.freeAddresses(1).get(0),
                Duration.ofSeconds(100),
                true);
        var timing = new Timing(clock, Timing.DEFAULT.electionTimeout());
        var transport = new TransportChoice(Transport.DIRECT, null);
        return MemberNode.start(options, transport, timing, HeapBudget.ofThisProcess(), 0);
    }

    private static void sendMessages(RaftQueue<String> queue) {
        var number = new AtomicInteger();
        for (int sent = 0; sent < MESSAGES; sent += 1_000) {
            queue.sendAll(
                    Collections.nCopies(1_000, ""),
                    each -> SendOptions.none().delay(Duration.ofDays(1)).name("n" + number.incrementAndGet()));
        }
    }

    /** Starts the node with too little heap, and returns the heap that it asks for, in MiB. */
    private int neededHeap(String... flags) throws Exception {
        List<String> all = Stream.concat(Stream.of("-Xmx32m"), Stream.of(flags)).toList();
        String output = ChildJvm.run(Restart.class, directory, all).output();
        Matcher advice = Pattern.compile("(?s:.*)too little heap for the stored state.* -Xmx(\\d+)m") // the last one
                .matcher(output);
        assertThat(advice.lookingAt()).as(output).isTrue();
        int needed = Integer.parseInt(advice.group(1));
        assertThat(needed).as(output).isBetween(48, 500);
        return needed;
    }

    private void assertStartsWith(int heap) throws Exception {
        ChildJvm node = ChildJvm.run(Restart.class, directory, List.of("-Xmx" + heap + "m", G1, EXIT));
        assertThat(node.output()).contains("delayed: " + MESSAGES);
    }

    @Test
    void snapshotIsLargerThanTheHeap() throws Exception {
        try (RaftQueue<String> queue = open(directory)) {
            sendMessages(queue);
            queue.node().snapshot().join();
        }
        int caught = neededHeap(G1);
        int foreseen = Math.min(neededHeap(G1, EXIT), neededHeap(SERIAL, EXIT));
        assertStartsWith(Math.min(caught, foreseen));
    }

    /** Without a collection, the incomplete state cannot be measured after it was dropped. */
    @Test
    @Tag("gate")
    void snapshotHasTooManyQueuesForTheHeap() throws Exception {
        try (RaftQueue<String> queue = open(directory)) {
            IntStream.range(0, 9_500)
                    .mapToObj(i -> queue.node()
                            .queue("queue" + i, PayloadCodec.string())
                            .sendAsync(""))
                    .toList()
                    .forEach(CompletableFuture::join);
            queue.node().snapshot().join();
        }
        String littleGarbage = "-Xmn2m";
        int queuesMib = 27; // as measured, without the handles and MBeans
        int advice = 3 * queuesMib;
        assertThat(neededHeap(G1, NO_EXPLICIT_GC, littleGarbage)).isGreaterThan(advice * 95 / 100);
        assertThat(neededHeap(SERIAL, EXIT, "-Xmx24m")).as("by the forecast").isGreaterThan(advice / 2);
    }

    /** Reports 100 steps of progress while 70 % of the heap are in use. */
    public static final class LargeStateThatFits {
        private LargeStateThatFits() {}

        public static void main(String[] arguments) {
            byte[] state = new byte[(int) (0.7 * JvmHeap.max())];
            var forecast = new HeapForecast("the log", 0, 100);
            try {
                IntStream.rangeClosed(1, 100).forEach(forecast::onProgress);
            } finally {
                Reference.reachabilityFence(state);
            }
        }
    }

    @Test
    @Tag("gate")
    void forecastForAStateThatFitsTakesFewFullCollections() throws Exception {
        List<String> flags = List.of("-Xmx64m", "-Xmn2m", SERIAL, EXIT, "-Xlog:gc");
        ChildJvm jvm = ChildJvm.run(LargeStateThatFits.class, directory, flags);

        assertThat(jvm.exitCode()).as(jvm.output()).isZero();
        assertThat(jvm.output()
                        .lines()
                        .filter(line -> line.contains("Pause Full (System.gc())"))
                        .count())
                .as(jvm.output())
                .isBetween(2L, 10L);
    }

    /** The entries before the snapshot must not count as progress of the replay. */
    @Test
    void entriesAfterTheSnapshotFillTheHeap() throws Exception {
        try (RaftQueue<String> queue = open(directory)) {
            for (int entry = 0; entry < 10_000; entry++) {
                queue.purge();
            }
            queue.node().snapshot().join();
        }
        sendMessagesWithoutSnapshot();
        int caught = neededHeap(G1, NO_EXPLICIT_GC);
        assertThat(caught).isGreaterThan(2 * ACCOUNTED_MIB);
        assertStartsWith(Math.min(caught, neededHeap(SERIAL, EXIT)));
    }
}
