package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Message;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueException;
import io.raftqueue.TakenMessages;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.simulation.Threads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Callers cancel constantly. Their messages must not be lost, duplicated, reordered, or reappear after a purge. */
class CancellationStressTest {
    private static final int MESSAGES = 5_000;

    private final SingleNodeFixture fixture = new SingleNodeFixture();
    private final RaftQueue<Integer> queue = fixture.node.queue("numbers", PayloadCodec.json(Integer.class));
    private final AtomicBoolean stopped = new AtomicBoolean();
    private final ConcurrentLinkedQueue<Integer> delivered = new ConcurrentLinkedQueue<>();

    @AfterEach
    void close() {
        stopped.set(true);
        fixture.close();
    }

    private static List<Integer> numbers(int from, int to) {
        return IntStream.range(from, to).boxed().toList();
    }

    /** Polls for one or more messages and cancels at a random moment. Returns any messages received anyway. */
    private List<Integer> pollAndCancel(Random random) {
        int max = 1 + random.nextInt(3);
        CompletableFuture<TakenMessages<Integer>> poll = queue.pollAsync(max, Duration.ofMillis(random.nextInt(2)));
        for (int i = random.nextInt(2_000); i > 0 && !poll.isDone(); i--) {
            Thread.onSpinWait();
        }
        poll.cancel(false);
        try {
            TakenMessages<Integer> taken = poll.join();
            if (random.nextInt(4) == 0) {
                var unused = taken.putBack();
                return List.of();
            }
            return taken.messages().stream().map(Message::payload).toList();
        } catch (CancellationException gaveUp) {
            return List.of();
        }
    }

    private FutureTask<Void> pollAndCancelUntilStopped(long seed) {
        var random = new Random(seed);
        return Threads.runOnNewThread(() -> {
            while (!stopped.get()) {
                pollAndCancel(random).forEach(queue::send);
            }
            return null;
        });
    }

    private void stop(List<? extends Future<?>> callers) throws Exception {
        stopped.set(true);
        for (Future<?> caller : callers) {
            caller.get(60, TimeUnit.SECONDS);
        }
    }

    @Test
    @Tag("campaign")
    void cancellationPreservesOrder() {
        for (int i = 0; i < MESSAGES; i += 500) {
            queue.sendAll(numbers(i, i + 500));
        }
        var random = new Random(11);
        var received = new ArrayList<Integer>();
        while (received.size() < MESSAGES) {
            received.addAll(pollAndCancel(random));
            if (random.nextInt(3) == 0) {
                Integer next = queue.poll();
                if (next != null) {
                    received.add(next);
                }
            }
        }
        assertThat(received).isEqualTo(numbers(0, MESSAGES));
        assertThat(queue.poll()).isNull();
    }

    /** A poll after a purge must not see a message from before it. */
    @Test
    @Tag("campaign")
    void cancellationDoesNotUndoAPurge() throws Exception {
        List<FutureTask<Void>> others = new ArrayList<>();
        for (int i = 0; i < 2; i++) {
            var random = new Random(i);
            others.add(Threads.runOnNewThread(() -> {
                while (!stopped.get()) {
                    pollAndCancel(random);
                }
                return null;
            }));
        }
        for (int round = 0; round < 1_000; round++) {
            queue.sendAll(numbers(10 * round, 10 * round + 10));
            queue.purge();
            assertThat(queue.poll()).isNull();
        }
        stop(others);
        await().until(() -> fixture.node.queues().get(0).inFlight() == 0);
        assertThat(queue.poll()).isNull();
    }

    @Test
    @Tag("campaign")
    void cancellationDoesNotStarveOtherCallers() throws Exception {
        List<FutureTask<Void>> others = List.of(pollAndCancelUntilStopped(1), pollAndCancelUntilStopped(2));
        queue.sendAll(numbers(0, 100));
        for (int i = 0; i < 1_000; i++) {
            queue.send(queue.poll(Duration.ofSeconds(10)));
        }
        stop(others);
        await().until(() -> queue.size() == 100);
        assertThat(queue.browse(200)).extracting(Message::payload).containsExactlyInAnyOrderElementsOf(numbers(0, 100));
    }

    /** Callers time out, are interrupted and cancel while commands stall and time out. */
    @Test
    @Tag("gate")
    void everyMessageReachesExactlyOneCaller() throws Exception {
        int messages = 20_000;
        ExecutorService takers = Executors.newCachedThreadPool();
        List<Future<?>> running = new ArrayList<>();
        List<Thread> interruptible = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            long seed = i;
            running.add(takers.submit(() -> pollAndCancelAtOnce(new Random(seed))));
            running.add(takers.submit(() -> pollForAWhile(new Random(seed))));
            var taker = new Thread(this::takeInterrupted);
            taker.start();
            interruptible.add(taker);
        }
        var random = new Random(17);
        for (int i = 0; i < messages; i += 10) {
            queue.sendAll(numbers(i, i + 10));
            interruptible.get(random.nextInt(3)).interrupt();
            if (random.nextInt(50) == 0) {
                fixture.replica.hold();
                fixture.replica.heldCommands();
                fixture.replica.timeOutHeld();
                fixture.replica.release();
            }
        }
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
        while (delivered.size() < messages && System.nanoTime() < deadline) {
            Integer message = queue.poll(Duration.ofMillis(10));
            if (message != null) {
                delivered.add(message);
            }
        }
        stop(running);
        for (Thread taker : interruptible) {
            while (taker.isAlive()) {
                taker.interrupt();
                taker.join(5);
            }
        }
        takers.shutdown();
        assertThat(delivered).hasSize(messages).doesNotHaveDuplicates();
    }

    private void takeInterrupted() {
        while (!stopped.get()) {
            try {
                delivered.add(queue.take());
            } catch (InterruptedException expected) {
                Thread.onSpinWait();
            }
        }
    }

    private void pollForAWhile(Random random) {
        while (!stopped.get()) {
            try {
                Integer message = queue.poll(Duration.ofNanos(random.nextInt(2_000_000)));
                if (message != null) {
                    delivered.add(message);
                }
            } catch (RaftQueueException timedOut) {
                assertThat(timedOut.retry()).isEqualTo(RaftQueueException.Retry.MAY_HAVE_BEEN_APPLIED);
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        }
    }

    private void pollAndCancelAtOnce(Random random) {
        while (!stopped.get()) {
            CompletableFuture<Integer> poll =
                    random.nextBoolean() ? queue.pollAsync() : queue.pollAsync(Duration.ofMillis(random.nextInt(3)));
            if (random.nextInt(3) == 0) {
                poll.cancel(false);
            }
            try {
                Integer message = poll.join();
                if (message != null) {
                    delivered.add(message);
                }
            } catch (CancellationException cancelled) {
                assertThat(poll).isCancelled();
            } catch (CompletionException timedOut) {
                assertThat(timedOut).hasCauseInstanceOf(RaftQueueException.class);
            }
        }
    }
}
