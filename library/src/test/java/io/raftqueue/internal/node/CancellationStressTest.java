package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Message;
import io.raftqueue.RaftQueue;
import io.raftqueue.TakenMessages;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.simulation.Threads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Callers cancel constantly. Their messages must not be lost, reordered, or reappear after a purge. */
@Tag("campaign")
class CancellationStressTest {
    private static final int MESSAGES = 5_000;

    private final SingleNodeFixture fixture = new SingleNodeFixture();
    private final RaftQueue<Integer> queue = fixture.node.queue("numbers", PayloadCodec.json(Integer.class));
    private final AtomicBoolean stopped = new AtomicBoolean();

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

    @Test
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
        stopped.set(true);
        for (FutureTask<Void> other : others) {
            other.get(60, TimeUnit.SECONDS);
        }
        await().until(() -> fixture.node.queues().get(0).inFlight() == 0);
        assertThat(queue.poll()).isNull();
    }

    @Test
    void cancellationDoesNotStarveOtherCallers() throws Exception {
        List<FutureTask<Void>> others = List.of(pollAndCancelUntilStopped(1), pollAndCancelUntilStopped(2));
        queue.sendAll(numbers(0, 100));
        for (int i = 0; i < 1_000; i++) {
            queue.send(queue.poll(Duration.ofSeconds(10)));
        }
        stopped.set(true);
        for (FutureTask<Void> other : others) {
            other.get(60, TimeUnit.SECONDS);
        }
        await().until(() -> queue.size() == 100);
        assertThat(queue.browse(200)).extracting(Message::payload).containsExactlyInAnyOrderElementsOf(numbers(0, 100));
    }
}
