package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.CodecException;
import io.raftqueue.Delivery;
import io.raftqueue.MessageState;
import io.raftqueue.NoLeaderException;
import io.raftqueue.NodeListener;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.RaftQueue;
import io.raftqueue.TakenMessages;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.EncodedPayload;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.lifecycle.Lifecycle;
import io.raftqueue.internal.node.fetch.Asking;
import io.raftqueue.internal.node.fetch.Caller;
import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.CommandCodec;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** User code may throw, block, or pass invalid values. That must not lose messages or affect other callers. */
@Timeout(60)
@Tag("slow")
class HostileCodeTest {
    private static final Duration ENDLESS = Duration.ofSeconds(Long.MAX_VALUE);

    private final LoneNode lone = new LoneNode();
    private final RaftQueue<String> queue = lone.queue();
    private final Set<String> handled = ConcurrentHashMap.newKeySet();

    @AfterEach
    void close() {
        lone.close();
    }

    /** An exception whose {@code getMessage()} throws. */
    private static final class UnspeakableException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        @Override
        public String getMessage() {
            throw new IllegalStateException("no text");
        }
    }

    @Test
    void aFailureWithoutWordsIsOneLikeAnyOther() {
        queue.configure(settings -> settings.maxDeliveries(1));
        queue.sendAll(List.of("bad", "good"));
        try (Worker worker = queue.subscribe(1, delivery -> {
            if (delivery.payload().equals("bad")) {
                throw new UnspeakableException();
            }
            handled.add(delivery.payload());
        })) {
            await().until(() -> handled.contains("good"));
            await().until(() -> worker.running() == 0);
        }
        assertThat(queue.deadLetters().browse(1).get(0).error()).contains("UnspeakableException");
    }

    /** Scala uses such throwables for control flow. */
    private static final class NeitherExceptionNorError extends Throwable {
        private static final long serialVersionUID = 1L;

        @SuppressWarnings("unchecked")
        static <E extends Throwable> void thrown() throws E {
            throw (E) new NeitherExceptionNorError();
        }
    }

    @Test
    void aHandlerMayThrowWhateverItsLanguageKnows() {
        queue.configure(settings -> settings.maxDeliveries(1));
        queue.sendAll(List.of("bad", "good"));
        try (Worker worker = queue.subscribe(1, delivery -> {
            if (delivery.payload().equals("bad")) {
                NeitherExceptionNorError.<RuntimeException>thrown();
            }
            handled.add(delivery.payload());
        })) {
            await().until(() -> handled.contains("good"));
            await().until(() -> worker.running() == 0);
        }
        assertThat(queue.deadLetters().size()).isEqualTo(1);
    }

    /** Later messages must not wait forever for the failed ones. */
    @Test
    void aMomentWithoutMemoryCostsNoMoreThanTheMessagesOfThatMoment() {
        queue.sendAll(List.of("m1", "m2", "m3", "m4"));
        lone.replica.lackOfMemory = new OutOfMemoryError("Java heap space");
        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(() -> queue.withTimeout(Duration.ofSeconds(1)).poll())
                    .isInstanceOf(OutcomeUnknownException.class);
        }
        lone.replica.lackOfMemory = null;
        assertThat(queue.withTimeout(Duration.ofSeconds(1)).poll()).isEqualTo("m3");
    }

    @Test
    void whoWaitsIsServedThoughThereWasNoMemoryToAskForHim() throws Exception {
        CompletableFuture<String> waits = queue.pollAsync(Duration.ofHours(1));
        lone.replica.broken.set(Command.Take.class);
        queue.send("a");
        assertThat(waits.get(10, TimeUnit.SECONDS)).isEqualTo("a");
        assertThat(lone.replica.broken).hasValue(null);
    }

    @Test
    void aMessageComesBackThoughThereWasNoMemoryToPutItBack() throws Exception {
        queue.send("a");
        TakenMessages<String> taken = queue.pollAsync(1, Duration.ZERO).get(10, TimeUnit.SECONDS);
        lone.replica.broken.set(Command.PutBack.class);
        taken.putBack().get(10, TimeUnit.SECONDS);
        assertThat(lone.replica.broken).hasValue(null);
        assertThat(queue.poll()).isEqualTo("a");
    }

    /** A second release might reach a closed node, which would warn about a lease that has already ended. */
    @Test
    void anExecutorThatClosesItsWorkerAndRefusesGivesItsMessageBackOnce() {
        queue.send("a");
        var itself = new CompletableFuture<Worker>();
        var refused = new CountDownLatch(1);
        WorkerOptions options = WorkerOptions.of(1).executor(task -> {
            itself.join().close();
            refused.countDown();
            throw new RejectedExecutionException("closed");
        });
        itself.complete(queue.subscribe(options, delivery -> handled.add(delivery.payload())));
        await().until(() -> refused.getCount() == 0);
        await().during(Duration.ofMillis(200))
                .until(() -> lone.node.status().appliedIndex() == 3); // send, lease, release
        assertThat(queue.poll()).isEqualTo("a");
    }

    @Test
    void aCallerForWhomThereIsNoThreadTakesNothingFromTheNext() throws Exception {
        var handle = new Lifecycle();
        long patience = TimeUnit.SECONDS.toNanos(5);
        var unlucky = new Caller<>(
                handle,
                1,
                patience,
                task -> {
                    throw new OutOfMemoryError("unable to create native thread");
                },
                messages -> messages);
        var next = new Caller<>(handle, 1, patience, Runnable::run, messages -> messages);
        lone.node.consumers.enter("orders", Asking.TAKE, unlucky, Long.MAX_VALUE);
        lone.node.consumers.enter("orders", Asking.TAKE, next, Long.MAX_VALUE);
        queue.sendAll(List.of("a", "b"));
        assertThat(next.get(10, TimeUnit.SECONDS))
                .extracting(message -> message.encoded().payload())
                .containsExactly("b".getBytes(StandardCharsets.UTF_8));
        assertThat(unlucky.cancel(false)).isTrue();
        assertThat(queue.poll()).isEqualTo("a");
    }

    @Test
    void aNodeThatCannotBeStartedLeavesNoThread() {
        var options = lone.replica.options().withListeners(List.of(new NodeListener() {}));
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        assertThatThrownBy(() -> ReplicatedNode.start(
                        options,
                        given -> {
                            throw new NoClassDefFoundError("org/jgroups/JChannel");
                        },
                        1_000))
                .isInstanceOf(NoClassDefFoundError.class);
        await().untilAsserted(() -> assertThat(Thread.getAllStackTraces().keySet())
                .filteredOn(thread -> thread.getName().startsWith("raftqueue"))
                .isSubsetOf(before));
    }

    /** Otherwise workers would keep losing leases, each counting as a failed delivery. */
    @Test
    void whatHangsOnAFutureAndWaitsKeepsNoWorkerFromWorking() {
        CountDownLatch allHandled = new CountDownLatch(10);
        List<CompletableFuture<Void>> waiting = sendsWithCallbacksThatWait(allHandled);
        queue.sendAll(Collections.nCopies(10, "more"));
        queue.configure(now -> now.maxDeliveries(3));
        try (Worker worker = queue.subscribe(1, delivery -> allHandled.countDown())) {
            await().until(() -> allHandled.getCount() == 0);
            assertThat(worker.running()).isLessThanOrEqualTo(1);
        } finally {
            while (allHandled.getCount() > 0) {
                allHandled.countDown();
            }
        }
        waiting.forEach(CompletableFuture::join);
    }

    @Test
    void aMessageIsNotLostWithTheWordsOfItsCodec() {
        RaftQueue<String> broken = lone.node.queue("orders", new PayloadCodec<>() {
            @Override
            public EncodedPayload encode(String value) {
                return new EncodedPayload(value.getBytes(StandardCharsets.UTF_8), "text/plain");
            }

            @Override
            public String decode(EncodedMessage message) {
                throw new UnspeakableException();
            }

            @Override
            public String toString() {
                throw new UnspeakableException();
            }
        });
        broken.send("kept");
        assertThatThrownBy(broken::poll)
                .isInstanceOfSatisfying(
                        CodecException.class,
                        e -> assertThat(e.undecoded().payload()).asString().isEqualTo("kept"));
    }

    @Test
    void aCodecThatGivesHalfAPayloadSendsNothing() {
        RaftQueue<String> broken = lone.node.queue("orders", new PayloadCodec<>() {
            @Override
            public EncodedPayload encode(String value) {
                return new EncodedPayload(value.getBytes(StandardCharsets.UTF_8), null);
            }

            @Override
            public @Nullable String decode(EncodedMessage message) {
                return null;
            }
        });
        assertThatThrownBy(() -> broken.send("a")).isInstanceOf(CodecException.class);
        assertThat(broken.sendAsync("a")).isCompletedExceptionally();
    }

    /** The function may make a blocking call to the queue, which would deadlock the Raft thread. */
    @Test
    void aChangeOfSettingsNeverRunsOnTheEngine() {
        Set<Thread> threads = ConcurrentHashMap.newKeySet();
        for (int i = 1; i <= 200; i++) {
            int limit = i;
            queue.configure(now -> {
                threads.add(Thread.currentThread());
                return now.maxMessages(limit);
            });
        }
        assertThat(threads).doesNotContain(lone.replica.thread);
        queue.send("a");
        queue.configure(now -> now.maxMessages(queue.size() + 1));
        assertThat(lone.node.queueStats("orders").settings().maxMessages()).isEqualTo(2);
    }

    /** Waiting for members to report their format level must not block the node's timer. */
    @Test
    void aChangeOfSettingsThatWaitsNeverRunsOnTheTimer() {
        Set<String> threads = ConcurrentHashMap.newKeySet();
        lone.replica.formatLevelUnknown();
        var change = lone.node.configureQueue("orders", now -> {
            threads.add(Thread.currentThread().getName());

            return now.lease(Duration.ofSeconds(5));
        });
        await().during(Duration.ofMillis(200)).until(() -> !threads.isEmpty());
        lone.replica.formatLevel(CommandCodec.SECOND_LEVEL);
        change.join();
        assertThat(threads).noneMatch(name -> name.contains("timer"));
    }

    @Test
    void whatIsRefusedSettlesNothing() throws Exception {
        queue.configure(settings -> settings.retryDelay(Duration.ZERO));
        queue.send("a");
        for (Duration nonsense : List.of(Duration.ofDays(400), ENDLESS)) {
            try (Delivery<String> delivery = queue.lease()) {
                assertThatThrownBy(() -> delivery.nack(nonsense)).isInstanceOf(IllegalArgumentException.class);
                assertThatThrownBy(() -> delivery.extend(nonsense)).isInstanceOf(IllegalArgumentException.class);
            }
            assertThat(lone.node.queueStats("orders").leased())
                    .as("closing released the lease")
                    .isZero();
        }
    }

    @Test
    void aLeaseHasTheLengthThatWasAskedForOrNone() {
        for (Duration nonsense : List.of(Duration.ZERO, Duration.ofNanos(1), Duration.ofNanos(-1), ENDLESS)) {
            assertThatThrownBy(() -> queue.leaseAsync(1, Duration.ZERO, nonsense))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("1s to 12h");
        }
    }

    @Test
    void aWorkerWithoutAHandlerTakesNothing() {
        queue.send("a");
        assertThatThrownBy(() -> queue.subscribe(1, null)).isInstanceOf(NullPointerException.class);
        assertThat(queue.poll()).isEqualTo("a");
    }

    @Test
    void whoWaitsForAReadyNodeCanBeInterrupted() throws Exception {
        lone.replica.leaderless(true);
        var interrupted = new AtomicBoolean();
        var waiting = new Thread(() -> {
            try {
                queue.awaitReady(Duration.ofHours(1));
            } catch (InterruptedException e) {
                interrupted.set(true);
            }
        });
        waiting.setDaemon(true);
        waiting.start();
        await().until(() -> lone.replica.barriers.get() > 1);
        waiting.interrupt();
        waiting.join(10_000);
        assertThat(interrupted).isTrue();
    }

    /** A program catches an interrupt, restores the flag, and leaves the block that closes its worker. */
    @Test
    void whoClosesAWorkerWhileInterruptedLetsItsHandlersFinish() throws Exception {
        queue.send("a");
        CountDownLatch running = new CountDownLatch(1);
        CountDownLatch goOn = new CountDownLatch(1);
        Worker worker = queue.subscribe(WorkerOptions.of(1).drain(Duration.ofMinutes(1)), delivery -> {
            running.countDown();
            goOn.await();
            handled.add(delivery.payload());
        });
        running.await();
        FutureTask<Boolean> closing = LoneNode.onItsOwnThread(() -> {
            Thread.currentThread().interrupt();
            worker.close();
            return Thread.interrupted();
        });
        await().during(Duration.ofMillis(200)).until(() -> !closing.isDone());
        goOn.countDown();
        assertThat(closing.get(30, TimeUnit.SECONDS)).as("still interrupted").isTrue();
        assertThat(handled).containsExactly("a");
        assertThat(lone.node.queueStats("orders").acked()).isEqualTo(1);
    }

    @Test
    void whoPutsMessagesBackWhenTheNodeIsClosedHearsThatTheyAreNot() {
        queue.sendAll(List.of("a", "b"));
        TakenMessages<String> early = queue.pollAsync(1, Duration.ZERO).join();
        TakenMessages<String> late = queue.pollAsync(1, Duration.ZERO).join();
        lone.replica.leaderless(true);
        var tried = early.putBack(); // retries until the node is closed
        lone.close();
        for (var back : List.of(tried, late.putBack())) {
            assertThatThrownBy(() -> back.get(10, TimeUnit.SECONDS)).hasCauseInstanceOf(OutcomeUnknownException.class);
        }
    }

    /**
     * Each caller may log its stack trace. If it included those of all the others, a hundred callers could fill a disk.
     */
    @Test
    void aFailureOfManyCallersDoesNotGrowWithThem() {
        lone.replica.hold();
        var sent = queue.sendAllAsync(
                IntStream.range(0, 100).mapToObj(i -> "m" + i).toList());
        List<FutureTask<String>> callers = IntStream.range(0, 100)
                .mapToObj(i -> LoneNode.onItsOwnThread(() -> queue.poll(Duration.ofSeconds(3))))
                .toList();
        lone.replica.leaderless(true);
        lone.replica.release();
        sent.join();
        for (FutureTask<String> caller : callers) {
            assertThatThrownBy(() -> caller.get(30, TimeUnit.SECONDS))
                    .hasCauseInstanceOf(NoLeaderException.class)
                    .satisfies(e -> assertThat(e.getCause().getSuppressed()).hasSizeLessThan(2));
        }
    }

    @Test
    void aLookAtManyMessagesDoesNotStopTheEngine() {
        queue.sendAll(Collections.nCopies(10_000, ""));
        assertThat(queue.inspect(Set.of(MessageState.READY), 0, Integer.MAX_VALUE))
                .hasSize(10_000);
        assertThat(lone.replica.mostLookedUp).hasValueLessThanOrEqualTo(Browse.ONE_MOMENT);
    }

    @Test
    void aChangeOfSettingsEndsThoughItsNodeIsClosedMeanwhile() throws Exception {
        var asked = new CountDownLatch(1);
        lone.replica.formatLevel(1);
        var change = lone.node.configureQueue("orders", now -> {
            asked.countDown();
            return now.lease(Duration.ofSeconds(5));
        });
        asked.await();
        lone.close();
        assertThat(change.handle((done, why) -> why).get(10, TimeUnit.SECONDS)).isNotNull();
    }

    /** Callbacks may wait for each other. */
    @Test
    void whatHangsOnAFutureAndWaitsKeepsNoOtherFutureWaiting() throws Exception {
        CountDownLatch over = new CountDownLatch(1);
        List<CompletableFuture<Void>> waiting = sendsWithCallbacksThatWait(over);
        ExecutorService own = Executors.newSingleThreadExecutor();
        try {
            assertThat(queue.sendAsync("last").get(5, TimeUnit.SECONDS)).isPositive();
            assertThat(queue.pollAsync().get(5, TimeUnit.SECONDS)).isEqualTo("m0");
            try (Worker worker =
                    queue.subscribe(WorkerOptions.of(1).executor(own), delivery -> handled.add(delivery.payload()))) {
                await().atMost(Duration.ofSeconds(5)).until(() -> handled.contains("last"));
                assertThat(worker.running()).isLessThanOrEqualTo(1);
            }
        } finally {
            over.countDown();
            own.shutdown();
        }
        waiting.forEach(CompletableFuture::join);
    }

    /**
     * Sends m0, m1 … with callbacks that wait for the latch. They are attached before the first send completes, because
     * on a completed future the callback would run inline and deadlock this thread.
     */
    private List<CompletableFuture<Void>> sendsWithCallbacksThatWait(CountDownLatch latch) {
        lone.replica.hold();
        List<CompletableFuture<Void>> waiting = IntStream.range(
                        0, 4 * Runtime.getRuntime().availableProcessors())
                .mapToObj(i -> queue.sendAsync("m" + i).thenRun(() -> awaited(latch)))
                .toList();
        lone.replica.release();
        return waiting;
    }

    private static void awaited(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Every callback needs the timer, and there may be no memory for its thread later. */
    @Test
    void theTimerOfANodeHasItsThreadFromTheBeginning() {
        try (var threads = new NodeThreads("thrifty")) {
            assertThat(threads.timer.getPoolSize()).isEqualTo(1);
        }
    }

    /** Codecs and callbacks use it to load classes and services. */
    @Test
    void whatHangsOnAFutureHasTheClassLoaderOfTheProgram() throws Exception {
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        try (var program = new URLClassLoader(new URL[0], before)) {
            thread.setContextClassLoader(program);
            try (var started = new LoneNode()) {
                var seen = new CompletableFuture<ClassLoader>();
                var codec = new PayloadCodec<String>() {
                    @Override
                    public EncodedPayload encode(String value) {
                        return new EncodedPayload(new byte[0], "text/plain");
                    }

                    @Override
                    public String decode(EncodedMessage message) {
                        seen.complete(Thread.currentThread().getContextClassLoader());
                        return "";
                    }
                };
                RaftQueue<String> coded = started.node.queue("orders", codec);
                coded.send("");
                coded.pollAsync().join();
                assertThat(seen).isCompletedWithValue(program);
            }
        } finally {
            thread.setContextClassLoader(before);
        }
    }

    @Test
    void anInterruptIsNotLostWithACodec() {
        RaftQueue<String> interrupted = lone.node.queue("orders", new PayloadCodec<>() {
            @Override
            public EncodedPayload encode(String value) throws InterruptedException {
                throw new InterruptedException();
            }

            @Override
            public String decode(EncodedMessage message) throws InterruptedException {
                throw new InterruptedException();
            }
        });
        assertThatThrownBy(() -> interrupted.send("a")).isInstanceOf(CodecException.class);
        assertThat(Thread.interrupted()).isTrue();
        queue.send("a");
        assertThatThrownBy(interrupted::poll).isInstanceOf(CodecException.class);
        assertThat(Thread.interrupted()).isTrue();
    }
}
