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
import io.raftqueue.internal.base.lifecycle.Lifecycle;
import io.raftqueue.internal.base.lifecycle.Supervisor;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.member.MemberNode;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.node.fetch.Caller;
import io.raftqueue.internal.node.fetch.FetchMode;
import io.raftqueue.simulation.Threads;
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
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** User code may throw, block, or pass invalid values. That must not lose messages or affect other callers. */
@Timeout(60)
@Tag("gate")
class MisbehavingUserCodeTest extends SingleNodeTestBase {
    private static final Duration ENDLESS = Duration.ofSeconds(Long.MAX_VALUE);

    private final Set<String> handled = ConcurrentHashMap.newKeySet();

    /** An exception whose {@code getMessage()} throws. */
    private static final class BrokenMessageException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        @Override
        public String getMessage() {
            throw new IllegalStateException("no text");
        }
    }

    /** Scala uses such throwables for control flow. */
    private static final class NeitherExceptionNorError extends Throwable {
        private static final long serialVersionUID = 1L;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void handlerMayThrowAnyThrowable(boolean brokenMessage) {
        Throwable thrown = brokenMessage ? new BrokenMessageException() : new NeitherExceptionNorError();
        queue.configure(settings -> settings.maxDeliveries(1));
        queue.sendAll(List.of("bad", "good"));
        try (Worker worker = queue.subscribe(1, delivery -> {
            if (delivery.payload().equals("bad")) {
                WorkerResilienceTest.sneak(thrown);
            }
            handled.add(delivery.payload());
        })) {
            await().until(() -> handled.contains("good"));
            await().until(() -> worker.running() == 0);
        }
        assertThat(queue.deadLetters().size()).isEqualTo(1);
        assertThat(queue.deadLetters().browse(1).get(0).error())
                .contains(thrown.getClass().getSimpleName());
    }

    /** Later messages must not wait forever for the failed ones. */
    @Test
    void outOfMemoryAffectsOnlyInFlightMessages() {
        queue.sendAll(List.of("m1", "m2", "m3", "m4"));
        replica.readError = new OutOfMemoryError("Java heap space");
        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(queue::poll).isInstanceOf(OutcomeUnknownException.class);
        }
        replica.readError = null;
        assertThat(queue.poll()).isEqualTo("m3");
    }

    @Test
    void waiterIsServedAfterSubmitError() throws Exception {
        CompletableFuture<String> waits = queue.pollAsync(Duration.ofHours(1));
        replica.failingCommand.set(Command.Take.class);
        queue.send("a");
        assertThat(waits.get(10, TimeUnit.SECONDS)).isEqualTo("a");
        assertThat(replica.failingCommand).hasValue(null);
    }

    @Test
    void putBackIsRetriedAfterSubmitError() throws Exception {
        queue.send("a");
        TakenMessages<String> taken = queue.pollAsync(1, Duration.ZERO).get(10, TimeUnit.SECONDS);
        replica.failingCommand.set(Command.PutBack.class);
        taken.putBack().get(10, TimeUnit.SECONDS);
        assertThat(replica.failingCommand).hasValue(null);
        assertThat(queue.poll()).isEqualTo("a");
    }

    /** A second release might reach a closed node, which would warn about a lease that has already ended. */
    @Test
    void executorThatClosesAndRejectsReleasesOnce() {
        queue.send("a");
        var itself = new CompletableFuture<Worker>();
        var rejected = new CountDownLatch(1);
        WorkerOptions options = WorkerOptions.of(1).executor(task -> {
            itself.join().close();
            rejected.countDown();
            throw new RejectedExecutionException("closed");
        });
        itself.complete(queue.subscribe(options, delivery -> handled.add(delivery.payload())));
        await().until(() -> rejected.getCount() == 0);
        await().during(Duration.ofMillis(200))
                .until(() -> fixture.node.status().appliedIndex() == 3); // send, lease, release
        assertThat(queue.poll()).isEqualTo("a");
    }

    @Test
    void threadCreationFailureDoesNotAffectNextCaller() throws Exception {
        var handle = new Lifecycle();
        long timeoutNanos = TimeUnit.SECONDS.toNanos(5);
        var unlucky = new Caller<>(
                handle,
                1,
                timeoutNanos,
                task -> {
                    throw new OutOfMemoryError("unable to create native thread");
                },
                messages -> messages);
        var next = new Caller<>(handle, 1, timeoutNanos, Runnable::run, messages -> messages);
        fixture.node.consumers.enter("orders", FetchMode.TAKE, unlucky, Long.MAX_VALUE);
        fixture.node.consumers.enter("orders", FetchMode.TAKE, next, Long.MAX_VALUE);
        queue.sendAll(List.of("a", "b"));
        assertThat(next.get(10, TimeUnit.SECONDS))
                .extracting(message -> message.encoded().payload())
                .containsExactly("b".getBytes(StandardCharsets.UTF_8));
        assertThat(unlucky.cancel(false)).isTrue();
        assertThat(queue.poll()).isEqualTo("a");
    }

    @Test
    void aNodeThatCannotBeStartedLeavesNoThread() {
        var options = replica.options().withListeners(List.of(new NodeListener() {}));
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        assertThatThrownBy(() -> MemberNode.start(
                        options,
                        Clock.SYSTEM,
                        ignored -> {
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
    void blockingCallbacksDoNotStarveWorkers() {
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
    void brokenCodecErrorTextLosesNoMessage() {
        RaftQueue<String> broken = fixture.node.queue("orders", new PayloadCodec<>() {
            @Override
            public EncodedPayload encode(String value) {
                return new EncodedPayload(value.getBytes(StandardCharsets.UTF_8), "text/plain");
            }

            @Override
            public String decode(EncodedMessage message) {
                throw new BrokenMessageException();
            }

            @Override
            public String toString() {
                throw new BrokenMessageException();
            }
        });
        broken.send("kept");
        assertThatThrownBy(broken::poll)
                .isInstanceOfSatisfying(
                        CodecException.class,
                        e -> assertThat(e.undecoded().payload()).asString().isEqualTo("kept"));
    }

    @Test
    void payloadWithoutContentTypeIsRejected() {
        RaftQueue<String> broken = fixture.node.queue("orders", new PayloadCodec<>() {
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
        assertThat(threads).doesNotContain(replica.thread);
        queue.send("a");
        queue.configure(now -> now.maxMessages(queue.size() + 1));
        assertThat(stats().settings().maxMessages()).isEqualTo(2);
    }

    /** Waiting for members to report their format level must not block the node's timer. */
    @Test
    void aChangeOfSettingsThatWaitsNeverRunsOnTheTimer() {
        Set<String> threads = ConcurrentHashMap.newKeySet();
        replica.formatLevelUnknown();
        var change = fixture.node.configureQueue("orders", now -> {
            threads.add(Thread.currentThread().getName());

            return now.lease(Duration.ofSeconds(5));
        });
        await().during(Duration.ofMillis(200)).until(() -> !threads.isEmpty());
        replica.formatLevel(CommandCodec.LEVEL_5);
        change.join();
        assertThat(threads).noneMatch(name -> name.contains("timer"));
    }

    @Test
    void invalidArgumentDoesNotSettle() throws Exception {
        queue.configure(settings -> settings.retryDelay(Duration.ZERO));
        queue.send("a");
        for (Duration invalid : List.of(Duration.ofDays(400), ENDLESS)) {
            try (Delivery<String> delivery = queue.lease()) {
                assertThatThrownBy(() -> delivery.nack(invalid)).isInstanceOf(IllegalArgumentException.class);
                assertThatThrownBy(() -> delivery.extend(invalid)).isInstanceOf(IllegalArgumentException.class);
            }
            assertThat(stats().leased()).as("closing released the lease").isZero();
        }
    }

    @Test
    void outOfRangeLeaseIsRejected() {
        for (Duration invalid : List.of(Duration.ZERO, Duration.ofNanos(1), Duration.ofNanos(-1), ENDLESS)) {
            assertThatThrownBy(() -> queue.leaseAsync(1, Duration.ZERO, invalid))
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
    void awaitReadyIsInterruptible() throws Exception {
        replica.leaderless(true);
        var interrupted = new AtomicBoolean();
        Thread waiting = Threads.startDaemon(() -> {
            try {
                queue.awaitReady(LONG);
            } catch (InterruptedException e) {
                interrupted.set(true);
            }
        });
        await().until(() -> replica.barriers.get() > 1);
        waiting.interrupt();
        waiting.join(10_000);
        assertThat(interrupted).isTrue();
    }

    /** A program catches an interrupt, restores the flag, and leaves the block that closes its worker. */
    @Test
    void interruptedCloseLetsHandlersFinish() throws Exception {
        queue.send("a");
        CountDownLatch running = new CountDownLatch(1);
        CountDownLatch proceed = new CountDownLatch(1);
        Worker worker = queue.subscribe(WorkerOptions.of(1).drain(Duration.ofMinutes(1)), delivery -> {
            running.countDown();
            proceed.await();
            handled.add(delivery.payload());
        });
        running.await();
        FutureTask<Boolean> closing = Threads.runOnNewThread(() -> {
            Thread.currentThread().interrupt();
            worker.close();
            return Thread.interrupted();
        });
        await().during(Duration.ofMillis(200)).until(() -> !closing.isDone());
        proceed.countDown();
        assertThat(closing.get(30, TimeUnit.SECONDS)).as("still interrupted").isTrue();
        assertThat(handled).containsExactly("a");
        assertThat(stats().acked()).isEqualTo(1);
    }

    @Test
    void putBackFailsWhenTheNodeCloses() {
        queue.sendAll(List.of("a", "b"));
        TakenMessages<String> early = queue.pollAsync(1, Duration.ZERO).join();
        TakenMessages<String> late = queue.pollAsync(1, Duration.ZERO).join();
        replica.leaderless(true);
        var tried = early.putBack(); // retries until the node is closed
        fixture.close();
        for (var back : List.of(tried, late.putBack())) {
            assertThatThrownBy(() -> back.get(10, TimeUnit.SECONDS)).hasCauseInstanceOf(OutcomeUnknownException.class);
        }
    }

    /**
     * Each caller may log its stack trace. If it included those of all the others, a hundred callers could fill a disk.
     */
    @Test
    void sharedFailureDoesNotAccumulateSuppressed() {
        replica.hold();
        var sent = queue.sendAllAsync(messages(100));
        replica.leaderless(true);
        List<FutureTask<String>> callers = IntStream.range(0, 100)
                .mapToObj(i -> Threads.runOnNewThread(() -> queue.poll(Duration.ofSeconds(3))))
                .toList();
        replica.release();
        sent.join();
        for (FutureTask<String> caller : callers) {
            assertThatThrownBy(() -> caller.get(30, TimeUnit.SECONDS))
                    .hasCauseInstanceOf(NoLeaderException.class)
                    .satisfies(e -> assertThat(e.getCause().getSuppressed()).hasSizeLessThan(2));
        }
    }

    @Test
    void largeInspectionIsPaged() {
        queue.sendAll(Collections.nCopies(10_000, ""));
        assertThat(queue.inspect(Set.of(MessageState.READY), 0, Integer.MAX_VALUE))
                .hasSize(10_000);
        assertThat(replica.maxLookupLimit).hasValueLessThanOrEqualTo(BrowseIterator.PAGE_SIZE);
    }

    @Test
    void settingsChangeFailsWhenTheNodeCloses() throws Exception {
        var invoked = new CountDownLatch(1);
        replica.formatLevel(1);
        var change = fixture.node.configureQueue("orders", now -> {
            invoked.countDown();
            return now.lease(Duration.ofSeconds(5));
        });
        invoked.await();
        fixture.close();
        assertThat(change.handle((done, error) -> error).get(10, TimeUnit.SECONDS))
                .isNotNull();
    }

    /** Callbacks may wait for each other. */
    @Test
    void blockingCallbacksDoNotStarveOtherFutures() throws Exception {
        CountDownLatch finished = new CountDownLatch(1);
        List<CompletableFuture<Void>> waiting = sendsWithCallbacksThatWait(finished);
        ExecutorService executor = Executors.newSingleThreadExecutor();
        try {
            assertThat(queue.sendAsync("last").get(30, TimeUnit.SECONDS)).isPositive();
            assertThat(queue.pollAsync().get(30, TimeUnit.SECONDS)).isEqualTo("m0");
            try (Worker worker = queue.subscribe(
                    WorkerOptions.of(1).executor(executor), delivery -> handled.add(delivery.payload()))) {
                await().atMost(Duration.ofSeconds(30)).until(() -> handled.contains("last"));
                assertThat(worker.running()).isLessThanOrEqualTo(1);
            }
        } finally {
            finished.countDown();
            executor.shutdown();
        }
        waiting.forEach(CompletableFuture::join);
    }

    /**
     * Sends m0, m1 … with callbacks that wait for the latch. They are attached before the first send completes, because
     * on a completed future the callback would run inline and deadlock this thread.
     */
    private List<CompletableFuture<Void>> sendsWithCallbacksThatWait(CountDownLatch latch) {
        replica.hold();
        List<CompletableFuture<Void>> waiting = IntStream.range(
                        0, 4 * Runtime.getRuntime().availableProcessors())
                .mapToObj(i -> queue.sendAsync("m" + i).thenRun(() -> Threads.waitFor(latch)))
                .toList();
        replica.release();
        return waiting;
    }

    /** Every callback needs the timer, and there may be no memory for its thread later. */
    @Test
    void timerThreadStartsEagerly() {
        try (var threads = new NodeThreads("thrifty", Clock.SYSTEM, new Supervisor("thrifty"))) {
            assertThat(((ThreadPoolExecutor) threads.timer).getPoolSize()).isEqualTo(1);
        }
    }

    /** Codecs and callbacks use it to load classes and services. */
    @Test
    void callbacksUseTheApplicationClassLoader() throws Exception {
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        try (var program = new URLClassLoader(new URL[0], before)) {
            thread.setContextClassLoader(program);
            try (var started = new SingleNodeFixture()) {
                var seen = new CompletableFuture<ClassLoader>();
                PayloadCodec<String> codec = PayloadCodec.of("text/plain", value -> new byte[0], bytes -> {
                    seen.complete(Thread.currentThread().getContextClassLoader());
                    return "";
                });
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
        RaftQueue<String> interrupted = fixture.node.queue("orders", new PayloadCodec<>() {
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
