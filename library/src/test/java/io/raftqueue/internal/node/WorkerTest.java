package io.raftqueue.internal.node;

import static io.raftqueue.internal.node.SingleNodeFixture.closeOnNewThread;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.ClosedException;
import io.raftqueue.NodeFailedException;
import io.raftqueue.RaftQueue;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.node.SingleNodeFixture.AccessMode;
import io.raftqueue.internal.node.worker.Workers;
import io.raftqueue.simulation.ChildJvm;
import io.raftqueue.simulation.Threads;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests single-message handlers and the redelivery of unfinished messages. */
@Timeout(180)
class WorkerTest extends AccessModesTestBase {
    private final Set<String> handled = ConcurrentHashMap.newKeySet();

    WorkerTest(AccessMode mode) {
        super(mode);
    }

    /** Waits until another thread has started closing, after which subscriptions are rejected. */
    private static void awaitClosing(RaftQueue<String> queue) {
        await().untilAsserted(() ->
                assertThatThrownBy(() -> queue.subscribe(1, delivery -> {})).isInstanceOf(ClosedException.class));
    }

    /** A defect that loses one message in thousands needs this many to show. */
    @Test
    void everyAcknowledgedMessageWasHandled() {
        for (int from = 0; from < 10_000; from += 100) {
            queue.sendAll(IntStream.range(from, from + 100)
                    .mapToObj(Integer::toString)
                    .toList());
        }
        Worker worker = queue.subscribe(8, delivery -> handled.add(delivery.payload()));

        awaitAcked(10_000);
        assertThat(handled.size()).isEqualTo(10_000);
        await().until(() -> worker.running() == 0);
    }

    @Test
    void noMoreAreLeasedThanHandlersAreFree() throws Exception {
        queue.sendAll(messages(10));
        CountDownLatch proceed = new CountDownLatch(1);
        try (Worker worker = queue.subscribe(3, delivery -> proceed.await())) {
            await().until(() -> worker.running() == 3);
            assertThat(stats().leased()).isEqualTo(3);
            assertThat(queue.poll()).isEqualTo("m3");
            proceed.countDown();
            awaitAcked(9);
        }
    }

    /** Otherwise each handler would wait for two commits per message. */
    @Test
    void theNextMessageIsLeasedWhileTheLastIsAcknowledged() {
        queue.sendAll(messages(2));
        Worker worker = queue.subscribe(1, delivery -> {
            if (handled.isEmpty()) {
                replica.hold();
            }
            handled.add(delivery.payload());
        });
        try (worker) {
            await("an ack and a lease").until(() -> replica.heldCommands() == 2);
            replica.release();
            awaitAcked(2);
        }
    }

    @Test
    void anIdleWorkerHasNoThread() {
        RaftQueue<String> seldom = fixture.queue("seldom", PayloadCodec.string());
        try (Worker worker = seldom.subscribe(
                8, delivery -> handled.add(Thread.currentThread().getName()))) {
            assertThat(threads("seldom-handler")).isEmpty();
            seldom.send("a");
            await().until(() -> !handled.isEmpty() && worker.running() == 0);
            await().until(() -> threads("seldom-handler").isEmpty());
        }
    }

    private static List<String> threads(String name) {
        return Thread.getAllStackTraces().keySet().stream()
                .map(Thread::getName)
                .filter(item -> item.contains(name))
                .toList();
    }

    @Test
    void exceptionCausesRedelivery() {
        queue.configure(settings -> settings.retryDelay(Duration.ZERO).maxDeliveries(3));
        queue.send("poison");
        AtomicInteger tries = new AtomicInteger();
        try (Worker worker = queue.subscribe(1, delivery -> {
            assertThat(delivery.deliveryCount()).isEqualTo(tries.incrementAndGet());
            throw new IllegalStateException("no such customer");
        })) {
            await().until(() -> queue.deadLetters().size() == 1);
            assertThat(worker.running()).isLessThanOrEqualTo(1);
        }
        assertThat(tries).hasValue(3);
        assertThat(queue.deadLetters().browse(1).get(0).error()).contains("no such customer");
    }

    @Test
    void closingTheNodeLosesNothingAndLeavesNoLeaseBehind() throws Exception {
        queue.sendAll(messages(50));
        CountDownLatch running = new CountDownLatch(8);
        CountDownLatch proceed = new CountDownLatch(1);
        queue.subscribe(8, delivery -> {
            running.countDown();
            proceed.await();
            handled.add(delivery.payload());
        });
        running.await();
        FutureTask<Void> closing = new FutureTask<>(fixture::close, null);
        Thread closer = new Thread(closing);
        closer.start();
        await("the worker is draining").until(() -> closer.getState() == Thread.State.TIMED_WAITING);
        await().during(Duration.ofMillis(100)).until(() -> !closing.isDone());
        proceed.countDown();
        closing.get(60, TimeUnit.SECONDS);
        assertThat(handled).hasSize(8);
        assertThat(replica.queueStats("orders").deliveries().acked()).isEqualTo(8);
        assertThat(replica.queueStats("orders").depth()).isEqualTo(42);
        assertThat(replica.queueStats("orders").deliveries().leased()).isZero();
    }

    @Test
    void aNodeWaitsForTheHandlerThatHasClosedItsWorker() throws Exception {
        queue.send("last");
        CountDownLatch subscribed = new CountDownLatch(1);
        CountDownLatch closed = new CountDownLatch(1);
        CountDownLatch proceed = new CountDownLatch(1);
        Worker[] worker = new Worker[1];
        worker[0] = queue.subscribe(1, delivery -> {
            subscribed.await();
            worker[0].close();
            closed.countDown();
            proceed.await();
        });
        subscribed.countDown();
        closed.await();
        CompletableFuture<Void> closing = CompletableFuture.runAsync(fixture.owner()::close, Threads::startDaemon);
        await().during(Duration.ofMillis(300)).until(() -> !closing.isDone());
        proceed.countDown();
        closing.get(60, TimeUnit.SECONDS);
        assertThat(replica.queueStats("orders").deliveries().acked()).isEqualTo(1);
    }

    @Test
    void rejectedExecutionIsRetriedWithBackoff() {
        queue.send("patience");
        List<Long> requestedAt = new CopyOnWriteArrayList<>();
        WorkerOptions options = WorkerOptions.of(1).executor(task -> {
            requestedAt.add(System.nanoTime());
            if (requestedAt.size() < 4) {
                throw new RejectedExecutionException("all threads are busy");
            }
            new Thread(task).start();
        });
        try (LoggedLines lines = new LoggedLines(Workers.class.getPackageName() + ".HandlingWorker");
                Worker worker = queue.subscribe(options, delivery -> {
                    assertThat(delivery.deliveryCount()).isEqualTo(1);
                    handled.add(delivery.payload());
                })) {
            awaitAcked(1);
            await().until(() -> worker.running() == 0);
            assertThat(lines.drain())
                    .singleElement()
                    .asString()
                    .startsWith("WARN no thread for a worker of queue orders")
                    .contains("or lower its concurrency");
        }
        assertThat(handled).containsExactly("patience");
        assertThat(TimeUnit.NANOSECONDS.toMillis(requestedAt.get(3) - requestedAt.get(0)))
                .isGreaterThan(300);
    }

    @Test
    void workersWaitUntilAllMembersKnowLeases() {
        mode.assumeMember("a client requires that all members support its commands");
        replica.formatLevel(1);
        queue.send("early");
        try (Worker worker = queue.subscribe(1, delivery -> handled.add(delivery.payload()))) {
            assertThat(worker.running()).isZero();
            replica.formatLevel(CommandCodec.LEVEL_5);
            awaitAcked(1);
        }
    }

    @Test
    void handlersMayCloseTheirQueueAtTheSameTime() {
        queue.sendAll(messages(2));
        CyclicBarrier both = new CyclicBarrier(2);
        CountDownLatch closed = new CountDownLatch(2);
        queue.subscribe(2, delivery -> {
            both.await();
            queue.close();
            closed.countDown();
        });
        await().until(() -> closed.getCount() == 0);
        awaitAcked(2);
    }

    @Test
    @SuppressWarnings("ReferenceEquality")
    void handlersOfTwoWorkersMayCloseAtTheSameTime() throws Exception {
        WorkerOptions patient = WorkerOptions.of(1).drain(Duration.ofMinutes(3));
        RaftQueue<String> other = fixture.queue("mails", PayloadCodec.string());
        for (RaftQueue<String> second :
                List.of(other, queue)) { // in the first round each handler closes the other's queue
            CyclicBarrier both = new CyclicBarrier(2);
            CountDownLatch closed = new CountDownLatch(2);
            RaftQueue<String> one = fixture.queue();
            RaftQueue<String> two = second == queue ? one : second;
            one.subscribe(patient, delivery -> closeTogether(both, two, closed));
            two.subscribe(patient, delivery -> closeTogether(both, one, closed));
            one.send("a");
            two.send("b");
            assertThat(closed.await(60, TimeUnit.SECONDS)).isTrue();
        }
        await().until(() ->
                stats().acked() == 3 && fixture.node.queueStats("mails").acked() == 1);
    }

    private static void closeTogether(CyclicBarrier both, RaftQueue<String> queue, CountDownLatch closed)
            throws Exception {
        both.await();
        queue.close();
        closed.countDown();
    }

    /** On a library thread, the next handler could otherwise see the previous handler's interrupt. */
    @Test
    void noHandlerSeesTheInterruptOfAnother() {
        queue.sendAll(messages(20));
        var interrupted = new CopyOnWriteArrayList<Boolean>();
        try (Worker worker = queue.subscribe(WorkerOptions.of(1).executor(Runnable::run), delivery -> {
            interrupted.add(Thread.currentThread().isInterrupted());
            delivery.ack();
            Thread.currentThread().interrupt();
        })) {
            await().until(() -> interrupted.size() == 20);
            assertThat(worker.running()).isBetween(0, 1);
        }
        assertThat(interrupted).containsOnly(false);
    }

    @Test
    void noHandlerBeginsAfterItsWorkerWasClosed() throws Exception {
        AtomicInteger late = new AtomicInteger();
        for (int round = 0; round < 200; round++) {
            AtomicBoolean closed = new AtomicBoolean();
            Worker worker = queue.subscribe(WorkerOptions.of(1).executor(Runnable::run), delivery -> {
                if (closed.get()) {
                    late.incrementAndGet();
                }
            });
            var sent = queue.sendAsync("m" + round);
            long started = System.nanoTime();
            while (System.nanoTime() - started < round * 1_000L) {
                Thread.onSpinWait();
            }
            worker.close();
            closed.set(true);
            sent.join();
        }
        assertThat(late).hasValue(0);
        await().until(() -> stats().leased() == 0);
    }

    @Test
    @SuppressWarnings("ReferenceEquality")
    void subscribeIsRejectedWhileClosing() throws Exception {
        for (AutoCloseable item : List.of(queue, fixture.owner())) {
            RaftQueue<String> handle = item == queue ? queue : fixture.queue();
            CountDownLatch running = new CountDownLatch(1);
            CountDownLatch proceed = new CountDownLatch(1);
            handle.send("slow");
            handle.subscribe(1, delivery -> {
                running.countDown();
                proceed.await();
            });
            running.await();
            FutureTask<Void> closing = closeOnNewThread(item);
            awaitClosing(handle);
            assertThat(closing.isDone()).isFalse();
            proceed.countDown();
            closing.get(60, TimeUnit.SECONDS);
        }
    }

    @Test
    void aHandlerDoesNotWaitForTheNodeThatWaitsForIt() throws Exception {
        queue.send("last");
        CountDownLatch running = new CountDownLatch(1);
        CountDownLatch proceed = new CountDownLatch(1);
        Worker worker = queue.subscribe(1, delivery -> {
            running.countDown();
            proceed.await();
            fixture.owner().close();
        });
        running.await();
        FutureTask<Void> closing = closeOnNewThread(fixture.owner());
        awaitClosing(queue);
        proceed.countDown();
        closing.get(60, TimeUnit.SECONDS);
        assertThat(worker.running()).isZero();
        assertThat(replica.queueStats("orders").deliveries().acked()).isEqualTo(1);
    }

    /** Runs {@code task} while the node can create no thread for reading messages and passing them on. */
    private void withoutThreads(Runnable task) throws ReflectiveOperationException {
        Field field = NodeThreads.class.getDeclaredField("readers");
        field.setAccessible(true);
        var readers = (ThreadPoolExecutor) field.get(fixture.owner().threads);
        ThreadFactory original = readers.getThreadFactory();
        readers.setThreadFactory(none -> {
            throw new OutOfMemoryError("unable to create native thread");
        });
        task.run();
        replica.heldCommands(); // waits for the engine's pending tasks
        readers.setThreadFactory(original);
    }

    @Test
    void workerRecoversFromThreadCreationFailure() throws Exception {
        try (Worker worker = queue.subscribe(1, delivery -> handled.add(delivery.payload()))) {
            withoutThreads(() -> queue.send("a"));
            queue.send("b");
            await().atMost(Duration.ofSeconds(20)).until(() -> handled.contains("b"));
            assertThat(worker.running()).isLessThanOrEqualTo(1);
        }
    }

    /** The second message is not cached, so a reader thread is needed. */
    @Test
    void pollRecoversFromThreadCreationFailure() throws Exception {
        queue.sendAll(List.of("a", "b", "c"));
        assertThat(queue.poll()).isEqualTo("a");
        withoutThreads(() -> queue.pollAsync(Duration.ofHours(1)));
        assertThat(queue.pollAsync(Duration.ofHours(1)).get(20, TimeUnit.SECONDS))
                .isEqualTo("c");
    }

    @Test
    void joinWaitsForAHandlerThatHasClosedItsOwnWorker() throws Exception {
        queue.sendAll(messages(3));
        CountDownLatch closed = new CountDownLatch(1);
        CountDownLatch proceed = new CountDownLatch(1);
        CompletableFuture<Worker> worker = new CompletableFuture<>();
        worker.complete(queue.subscribe(1, delivery -> {
            worker.join().close();
            closed.countDown();
            proceed.await();
        }));
        FutureTask<Void> waits = Threads.runOnNewThread(() -> {
            worker.join().join();
            return null;
        });
        closed.await();
        await().during(Duration.ofMillis(100)).until(() -> !waits.isDone());
        proceed.countDown();
        waits.get(60, TimeUnit.SECONDS);
        assertThat(replica.queueStats("orders").deliveries().acked()).isEqualTo(1);
        assertThat(stats().depth()).isEqualTo(2);
    }

    @Test
    void joinReportsNodeFailure() {
        mode.assumeMember("a client fails over to another node");
        try (Worker worker = queue.subscribe(1, delivery -> {})) {
            replica.fail(new IllegalStateException("disk"));
            assertThatThrownBy(worker::join)
                    .isInstanceOf(NodeFailedException.class)
                    .hasMessageContaining("disk");
        }
    }

    /** Sends SIGTERM while the program is joining its worker. */
    @Test
    void sigtermDrainsRunningHandlers(@TempDir Path directory) throws Exception {
        mode.assumeMember("the program has a node of its own");
        Path output = directory.resolve("said");
        Process program = program(Waiting.class, output);
        try {
            await().until(() -> Files.readString(output).contains("begins"));
            program.destroy();
            assertThat(program.waitFor(60, TimeUnit.SECONDS)).isTrue();
            assertThat(Files.readString(output)).contains("ends", "acknowledged 1");
        } finally {
            program.destroyForcibly();
        }
    }

    static final class Waiting {
        public static void main(String[] arguments) throws InterruptedException {
            Thread main = Thread.currentThread();
            var fixture = new SingleNodeFixture();
            fixture.queue().send("a");
            try (RaftQueue<String> queue = fixture.queue();
                    Worker worker = queue.subscribe(1, delivery -> {
                        await("join has installed its shutdown hook")
                                .forever()
                                .until(() -> main.getState() == Thread.State.WAITING);
                        System.out.println("begins");
                        TimeUnit.SECONDS.sleep(1);
                        System.out.println("ends");
                    })) {
                fixture.owner()
                        .whenClosed(() -> System.out.println("acknowledged "
                                + fixture.replica
                                        .queueStats("orders")
                                        .deliveries()
                                        .acked()));
                worker.join();
            }
        }
    }

    /** A handler that exits the JVM never returns. Programs close their node in a shutdown hook, as Spring does. */
    @Test
    void aHandlerMayEndTheProgram(@TempDir Path directory) throws Exception {
        mode.assumeMember("the program has a node of its own");
        Path output = directory.resolve("said");
        Process program = program(Exiting.class, output);
        try {
            assertThat(program.waitFor(60, TimeUnit.SECONDS)).isTrue();
            assertThat(program.exitValue()).as(Files.readString(output)).isEqualTo(7);
        } finally {
            program.destroyForcibly();
        }
    }

    private static Process program(Class<?> main, Path output) throws IOException {
        return ChildJvm.of(main)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
    }

    static final class Exiting {
        public static void main(String[] arguments) {
            var fixture = new SingleNodeFixture();
            Runtime.getRuntime().addShutdownHook(new Thread(fixture::close));
            fixture.queue().send("a");
            WorkerOptions patient = WorkerOptions.of(1).drain(Duration.ofMinutes(3));
            fixture.queue().subscribe(patient, delivery -> System.exit(7));
            new CompletableFuture<Void>().join();
        }
    }
}
