package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.NoLeaderException;
import io.raftqueue.NodeOptions;
import io.raftqueue.NotAllowedException;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.Tracing;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.internal.member.MemberNode;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.node.worker.Workers;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledForJreRange;
import org.junit.jupiter.api.condition.JRE;

/** A worker keeps working when users' code hangs or throws, and when the cluster refuses its commands. */
@Tag("gate")
@Timeout(120)
class WorkerResilienceTest {
    private static final Duration LEASE = Duration.ofSeconds(1);
    private static final String WORKER_LOG = Workers.class.getPackageName() + ".HandlingWorker";

    /** Sees each command on the thread that submits it, and returns the exception to refuse it with, or null. */
    private volatile Function<Command, @Nullable RuntimeException> gate = command -> null;

    private final Backend replica = new Backend(SingleNodeFixture.options(1_000));
    private final ReplicatedNode node = MemberNode.withBackend(replica.options(), replica.clock(), options -> replica);
    private final RaftQueue<String> queue = node.queue("orders", PayloadCodec.string());
    private final List<String> handled = new CopyOnWriteArrayList<>();
    private final CountDownLatch proceed = new CountDownLatch(1);

    private final class Backend extends InMemoryReplica {
        Backend(NodeOptions options) {
            super(options);
        }

        @Override
        public CompletableFuture<Result> submit(Command command, long deadlineNanos, Consumer<Result> late) {
            RuntimeException refusal = gate.apply(command);
            return refusal == null
                    ? super.submit(command, deadlineNanos, late)
                    : CompletableFuture.failedFuture(refusal);
        }

        /** As on a client whose responses are slow. */
        @Override
        public boolean hasPendingCallsOnThisThread() {
            return true;
        }
    }

    @AfterEach
    void close() {
        proceed.countDown();
        node.close();
    }

    private void awaitAcked(int count) {
        await().until(() -> node.queueStats("orders").acked() == count);
    }

    /** Throws without declaring it, as Kotlin and Lombok do. */
    @SuppressWarnings({"unchecked", "DoNotCallSuggester"})
    static <E extends Throwable> void sneak(Throwable failure) throws E {
        throw (E) failure;
    }

    @Test
    void aHungHandlerTakesOneSlotAndMayStillSucceed() {
        queue.configure(settings -> settings.lease(LEASE));
        try (LoggedLines lines = new LoggedLines(WORKER_LOG);
                Worker worker = queue.subscribe(WorkerOptions.of(2).maxRun(Duration.ofSeconds(2)), delivery -> {
                    handled.add(delivery.payload());
                    if (delivery.payload().equals("hangs")) {
                        proceed.await();
                    }
                })) {
            queue.send("hangs");
            await().until(() -> !lines.causes().isEmpty());
            assertThat(lines.causes().get(0).getStackTrace())
                    .anyMatch(call -> call.getClassName().equals(CountDownLatch.class.getName()));
            assertThat(lines.drain().get(0))
                    .startsWith("WARN delivery 1 of message 1 of queue orders is still being handled after 2s");
            await().until(() -> {
                replica.advanceTime(Duration.ofMinutes(10));
                return node.queueStats("orders").redelivered() >= 2;
            });
            queue.send("next");
            awaitAcked(1);
            proceed.countDown();
            awaitAcked(2);
            await().until(() -> worker.running() == 0);
        }
        assertThat(handled).containsExactly("hangs", "next");
    }

    @Test
    void aHungHandlerIsInterruptedByOption() {
        queue.configure(settings -> settings.lease(LEASE).maxDeliveries(1));
        queue.sendAll(List.of("hangs", "next"));
        WorkerOptions options =
                WorkerOptions.of(1).maxRun(Duration.ofSeconds(2)).interruptAtMaxRun(true);
        try (Worker worker = queue.subscribe(options, delivery -> {
            try {
                if (delivery.payload().equals("hangs")) {
                    proceed.await();
                }
            } catch (InterruptedException e) {
                handled.add("swallowed the interrupt");
            }
        })) {
            awaitAcked(1);
            await().until(() -> worker.running() == 0);
        }
        assertThat(handled).containsExactly("swallowed the interrupt");
        assertThat(queue.deadLetters().browse(9).get(0).error()).startsWith("the handler exceeded maxRun");
    }

    @Test
    void onFailureMayThrowACheckedExceptionAndSetTheInterruptFlag() {
        queue.configure(settings -> settings.maxDeliveries(1));
        queue.sendAll(List.of("bad", "good"));
        WorkerOptions options = WorkerOptions.of(1)
                .prefetch(1)
                .drain(Duration.ZERO)
                .onFailure(failure -> {
                    Thread.currentThread().interrupt();
                    sneak(new IOException("no route to the error tracker"));
                });
        try (Worker worker = queue.subscribe(options, delivery -> {
            assertThat(delivery.payload()).isEqualTo("good");
        })) {
            awaitAcked(1);
            await().until(() -> queue.deadLetters().size() == 1 && worker.running() == 0);
        }
    }

    @Test
    void anExceptionMayThrowACheckedExceptionFromItsMessage() {
        queue.configure(settings -> settings.maxDeliveries(1));
        queue.sendAll(List.of("a", "b"));
        AtomicInteger reported = new AtomicInteger();
        WorkerOptions options = WorkerOptions.of(1).drain(Duration.ZERO).onFailure(any -> reported.incrementAndGet());
        try (Worker worker = queue.subscribe(options, delivery -> {
            throw new IllegalStateException() {
                private static final long serialVersionUID = 1L;

                @Override
                public String getMessage() {
                    sneak(new IOException("no text"));
                    return "";
                }
            };
        })) {
            await().until(() -> queue.deadLetters().size() == 2 && worker.running() == 0);
        }
        assertThat(reported).hasValue(2);
    }

    @Test
    void tracingMayThrowAnything() {
        node.tracing(new Tracing(headers -> sneak(new IOException("no tracer")), headers -> {
            if (headers.containsKey("tracestate")) {
                sneak(new IOException("no tracer"));
            }
            return () -> sneak(new Throwable("no tracer"));
        }));
        queue.send("a");
        queue.send("b", SendOptions.none().header("tracestate", "x"));
        queue.send("c", SendOptions.none().header("traceparent", "x"));
        try (Worker worker = queue.subscribe(1, delivery -> handled.add(delivery.payload()))) {
            awaitAcked(3);
            await().until(() -> worker.running() == 0);
        }
        assertThat(handled).containsExactly("a", "b", "c");
    }

    @Test
    void anExecutorMayThrowHangAndRunATaskTwice() {
        queue.configure(settings -> settings.lease(LEASE));
        queue.sendAll(List.of("a", "b"));
        AtomicInteger tasks = new AtomicInteger();
        WorkerOptions options = WorkerOptions.of(2).executor(task -> {
            switch (tasks.incrementAndGet()) {
                case 1 -> sneak(new IOException("no thread"));
                case 2 -> await().forever().until(() -> proceed.getCount() == 0);
                default -> {}
            }
            task.run();
            task.run();
        });
        try (Worker worker = queue.subscribe(options, delivery -> handled.add(delivery.payload()))) {
            awaitAcked(1);
            proceed.countDown();
            awaitAcked(2);
            await().until(() -> worker.running() == 0);
        }
        assertThat(handled).containsExactlyInAnyOrder("a", "b");
    }

    @Test
    void noHandlerStartsWithAnExpiredLease() throws Exception {
        queue.configure(settings -> settings.lease(LEASE).retryDelay(Duration.ZERO));
        queue.send("v1", SendOptions.none().group("account"));
        queue.send("v2", SendOptions.none().group("account"));
        BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
        try (Worker worker = queue.subscribe(
                WorkerOptions.of(1).executor(tasks::add), delivery -> handled.add(delivery.payload()))) {
            Runnable late = tasks.take();
            gate = command -> command instanceof DeliveryCommand.Extend ? new NoLeaderException("cut off") : null;
            long leasedBy = System.nanoTime();
            await().until(() -> System.nanoTime() - leasedBy > LEASE.toNanos());
            replica.advanceTime(Duration.ofMinutes(1));
            for (String expected : List.of("v1", "v2")) {
                Delivery<String> elsewhere = queue.lease();
                assertThat(elsewhere.payload()).isEqualTo(expected);
                elsewhere.ack();
            }
            late.run();
            assertThat(handled).isEmpty();
            gate = command -> null;
            await().until(() -> worker.running() == 0);
        }
        assertThat(handled).isEmpty();
    }

    /** A new token can reach the client before it reaches the node. */
    @Test
    void aRefusedAckIsRetriedWhileItsLeaseLasts() {
        AtomicInteger acks = new AtomicInteger();
        gate = command -> command instanceof DeliveryCommand.Ack && acks.incrementAndGet() <= 2
                ? new NotAllowedException("unknown token")
                : null;
        queue.send("a");
        try (Worker worker = queue.subscribe(1, delivery -> handled.add(delivery.payload()))) {
            awaitAcked(1);
            await().until(() -> worker.running() == 0);
        }
        assertThat(handled).containsExactly("a");
    }

    @Test
    void aRefusedAckIsGivenUpWithItsLease() {
        queue.configure(settings -> settings.lease(LEASE));
        gate = command -> command instanceof DeliveryCommand.Ack ? new NotAllowedException("unknown token") : null;
        queue.send("a");
        try (LoggedLines lines = new LoggedLines(WORKER_LOG);
                Worker worker = queue.subscribe(1, delivery -> {})) {
            await().until(() -> !lines.causes().isEmpty() && worker.running() == 0);
            assertThat(lines.drain()).singleElement().asString().contains("could not be settled");
        }
    }

    @Test
    void anAckFollowsTheSendsOfItsHandlerOnTheSameThread() {
        RaftQueue<String> mails = node.queue("mails", PayloadCodec.string());
        queue.sendAll(Collections.nCopies(200, "m"));
        Map<Long, Thread> handlers = new ConcurrentHashMap<>();
        Map<Long, Thread> ackers = new ConcurrentHashMap<>();
        gate = command -> {
            if (command instanceof DeliveryCommand.Ack ack) {
                ack.deliveries().forEach(each -> ackers.put(each.id(), Thread.currentThread()));
            }
            return null;
        };
        try (Worker worker = queue.subscribe(WorkerOptions.of(8).prefetch(100), delivery -> {
            handlers.put(delivery.id(), Thread.currentThread());
            var unused = delivery.id() % 2 == 0
                    ? mails.sendAsync("shipped")
                    : node.sendAtomicallyAsync(sends -> sends.send(mails, "shipped"));
        })) {
            awaitAcked(200);
            await().until(() -> worker.running() == 0);
        }
        assertThat(ackers).isEqualTo(handlers);
    }

    @Test
    void acksAreCoalescedWhileOneIsInFlight() {
        queue.sendAll(Collections.nCopies(100, "m"));
        AtomicInteger acks = new AtomicInteger();
        gate = command -> {
            acks.addAndGet(command instanceof DeliveryCommand.Ack ? 1 : 0);
            return null;
        };
        AtomicBoolean first = new AtomicBoolean(true);
        try (Worker worker = queue.subscribe(WorkerOptions.of(1).prefetch(200), delivery -> {
            if (first.getAndSet(false)) {
                replica.hold();
            }
            handled.add(delivery.payload());
        })) {
            await().until(() -> handled.size() == 100 && worker.running() == 0);
            replica.release();
            awaitAcked(100);
        }
        assertThat(acks).hasValue(2);
    }

    @Test
    void idleWorkersShareAFewThreads() {
        Set<Thread> threads = ConcurrentHashMap.newKeySet();
        for (int i = 0; i < 990; i++) {
            RaftQueue<String> each = node.queue("q" + i, PayloadCodec.string());
            CompletableFuture<Thread> handler = new CompletableFuture<>();
            each.subscribe(8, delivery -> handler.complete(Thread.currentThread()));
            each.send("m");
            threads.add(handler.join());
        }
        assertThat(threads).hasSizeLessThan(495);
        await().until(() -> threads.stream().noneMatch(Thread::isAlive));
    }

    /** Virtual threads are not time-sliced, so handlers that compute on them would occupy every carrier thread. */
    @Test
    void handlersThatComputeDoNotStarveOtherWorkers() {
        int computing = Runtime.getRuntime().availableProcessors();
        AtomicInteger started = new AtomicInteger();
        RaftQueue<String> videos = node.queue("videos", PayloadCodec.string());
        videos.sendAll(Collections.nCopies(computing, "video"));
        videos.subscribe(computing, delivery -> {
            started.incrementAndGet();
            while (proceed.getCount() > 0) {
                Thread.onSpinWait();
            }
        });
        await().until(() -> started.get() == computing);
        queue.subscribe(1, delivery -> {});
        queue.send("password reset");
        awaitAcked(1);
    }

    @Test
    @EnabledForJreRange(min = JRE.JAVA_21)
    void handlersRunOnVirtualThreadsByOption() {
        CompletableFuture<Thread> handler = new CompletableFuture<>();
        queue.subscribe(WorkerOptions.of(1).virtualThreads(true), any -> handler.complete(Thread.currentThread()));
        queue.send("a");
        assertThat(handler.join().toString()).startsWith("VirtualThread").contains("orders-handler");
    }
}
