package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Delivery;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.Loopback;
import io.raftqueue.simulation.ChildJvm;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The limits on large headers and large batches protect a small heap, and ordinary programs do not notice them. */
@Tag("slow")
class LargeFetchesAndBatchesTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final SendOptions LARGE_HEADERS = SendOptions.none().header("context", "x".repeat(60_000));
    private static final String PAYLOAD = "x".repeat(100_000);
    private static final int QUEUES = 4;
    private static final int REJECTED = 200;

    @TempDir
    Path directory;

    private static RaftQueue<String> open(Path directory) {
        return RaftQueue.builder(PayloadCodec.string())
                .directory(directory.resolve("data"))
                .standalone()
                .timeout(PATIENCE)
                .start();
    }

    private static RaftQueueClient connect(HttpAdapter http) {
        return RaftQueueClient.builder().to(http.address()).timeout(PATIENCE).open();
    }

    private static void sendLargeHeaders(RaftQueue<String> queue, int count) {
        for (int sent = 0; sent < count; sent += 20) {
            queue.sendAll(Collections.nCopies(20, "job"), payload -> LARGE_HEADERS);
        }
    }

    /** Returns a node that has not seen the headers in its queues, so that a lease gets more than it may read. */
    private RaftQueue<String> restartedWithLargeHeaders() {
        try (RaftQueue<String> owner = open(directory)) {
            for (int i = 0; i < QUEUES; i++) {
                sendLargeHeaders(owner.node().queue("jobs" + i, PayloadCodec.string()), 80);
            }
            owner.node().snapshot().join();
        }
        return open(directory);
    }

    /** If the release were still under way, the queue would look empty, and a crash would cost them a delivery. */
    private static void assertExcessIsBack(RaftQueue<String> queue) throws InterruptedException {
        assertThat(queue.lease(1_000, PATIENCE).all()).hasSize(70);
        assertThat(queue.lease(1_000, Duration.ZERO).all())
                .hasSize(10)
                .allMatch(delivery -> delivery.deliveryCount() == 1);
    }

    @Test
    void memberReleasesTheExcessOfALeaseBeforeItReturns() throws Exception {
        try (RaftQueue<String> owner = restartedWithLargeHeaders()) {
            for (int i = 0; i < QUEUES; i++) {
                assertExcessIsBack(owner.node().queue("jobs" + i, PayloadCodec.string()));
            }
        }
    }

    @Test
    void serverReleasesTheExcessOfALeaseBeforeItResponds() throws Exception {
        try (RaftQueue<String> owner = restartedWithLargeHeaders();
                HttpAdapter http = Loopback.serve(owner.node());
                RaftQueueClient client = connect(http)) {
            for (int i = 0; i < QUEUES; i++) {
                assertExcessIsBack(client.queue("jobs" + i, PayloadCodec.string()));
            }
        }
    }

    private void assertSucceedsOnASmallHeap(Class<?> main) throws Exception {
        ChildJvm jvm = ChildJvm.run(main, directory, List.of("-Xmx64m", "-XX:+UseG1GC", "-XX:+ExitOnOutOfMemoryError"));
        assertThat(jvm.exitCode()).as(jvm.output()).isZero();
    }

    private static void rejectLargeHeaders(RaftQueue<String> queue) throws InterruptedException {
        sendLargeHeaders(queue, REJECTED);
        for (int rejected = 0; rejected < REJECTED; ) {
            List<Delivery<String>> deliveries = queue.lease(50, PATIENCE).all();
            deliveries.forEach(delivery -> delivery.reject("unwanted"));
            rejected += deliveries.size();
        }
    }

    private static void takeAll(RaftQueue<String> queue) throws InterruptedException {
        for (int taken = 0; taken < REJECTED; ) {
            int count = queue.poll(1_000, PATIENCE).size();
            assertThat(count).isBetween(1, 70);
            taken += count;
        }
    }

    public static final class TakeFromDeadLetterQueue {
        private TakeFromDeadLetterQueue() {}

        public static void main(String[] arguments) throws InterruptedException {
            try (RaftQueue<String> queue = open(Path.of(arguments[0]))) {
                queue.node().queue("failed", PayloadCodec.string()).configure(settings -> settings.maxDeliveries(3));
                queue.configure(settings -> settings.deadLetterQueue("failed"));
                rejectLargeHeaders(queue);
                takeAll(queue.node().queue("failed", PayloadCodec.string()));
            }
        }
    }

    @Test
    void takesLargeHeadersFromADeadLetterQueue() throws Exception {
        assertSucceedsOnASmallHeap(TakeFromDeadLetterQueue.class);
    }

    public static final class TakeRequeued {
        private TakeRequeued() {}

        public static void main(String[] arguments) throws InterruptedException {
            try (RaftQueue<String> queue = open(Path.of(arguments[0]))) {
                rejectLargeHeaders(queue);
                queue.send("plain");
                assertThat(queue.poll(2, PATIENCE)).hasSize(1);
                assertThat(queue.deadLetters().requeueFirst(REJECTED)).isEqualTo(REJECTED);
                takeAll(queue);
            }
        }
    }

    @Test
    void takesRequeuedLargeHeaders() throws Exception {
        assertSucceedsOnASmallHeap(TakeRequeued.class);
    }

    public static final class SendThroughOwnServer {
        private SendThroughOwnServer() {}

        public static void main(String[] arguments) {
            try (RaftQueue<String> owner = open(Path.of(arguments[0]));
                    HttpAdapter http = Loopback.serve(owner.node());
                    RaftQueueClient client = connect(http)) {
                assertThat(client.queue("jobs", PayloadCodec.string()).sendAll(Collections.nCopies(45, PAYLOAD)))
                        .hasSize(45);
            }
        }
    }

    @Test
    void batchOfAClientDoesNotBlockItselfAtAServerInTheSameJvm() throws Exception {
        assertSucceedsOnASmallHeap(SendThroughOwnServer.class);
    }

    public static final class SendFromThreads {
        private SendFromThreads() {}

        public static void main(String[] arguments) throws Exception {
            ExecutorService threads = Executors.newCachedThreadPool();
            try (RaftQueue<String> queue = open(Path.of(arguments[0]))) {
                for (int size : new int[] {30, 30, 30, 80, 80}) {
                    Callable<List<Long>> send = () -> queue.sendAll(Collections.nCopies(size, PAYLOAD));
                    for (Future<List<Long>> sent : threads.invokeAll(Collections.nCopies(4, send))) {
                        assertThat(sent.get()).hasSize(size);
                    }
                }
            } finally {
                threads.shutdown();
            }
        }
    }

    @Test
    void blockingBatchesWaitForEachOther() throws Exception {
        assertSucceedsOnASmallHeap(SendFromThreads.class);
    }
}
