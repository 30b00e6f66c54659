package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Message;
import io.raftqueue.RaftQueue;
import io.raftqueue.TakenMessages;
import io.raftqueue.codec.PayloadCodec;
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
import org.junit.jupiter.api.Timeout;

/** Callers cancel constantly. Their messages must not be lost, reordered, or reappear after a purge. */
@Timeout(180)
@Tag("campaign")
class GivingUpStressTest {
    private static final int MESSAGES = 5_000;

    private final LoneNode lone = new LoneNode();
    private final RaftQueue<Integer> queue = lone.node.queue("numbers", PayloadCodec.json(Integer.class));
    private final AtomicBoolean over = new AtomicBoolean();

    @AfterEach
    void close() {
        over.set(true);
        lone.close();
    }

    private static List<Integer> numbers(int from, int to) {
        return IntStream.range(from, to).boxed().toList();
    }

    /** Polls for one or more messages and cancels at a random moment. Returns any messages received anyway. */
    private List<Integer> impatient(Random random) {
        int max = 1 + random.nextInt(3);
        CompletableFuture<TakenMessages<Integer>> asked = queue.pollAsync(max, Duration.ofMillis(random.nextInt(2)));
        for (int i = random.nextInt(2_000); i > 0 && !asked.isDone(); i--) {
            Thread.onSpinWait();
        }
        asked.cancel(false);
        try {
            TakenMessages<Integer> taken = asked.join();
            if (random.nextInt(4) == 0) {
                var unused = taken.putBack();
                return List.of();
            }
            return taken.messages().stream().map(Message::payload).toList();
        } catch (CancellationException gaveUp) {
            return List.of();
        }
    }

    private FutureTask<Void> impatientUntilTheEnd(long seed) {
        var random = new Random(seed);
        return LoneNode.onItsOwnThread(() -> {
            while (!over.get()) {
                impatient(random).forEach(queue::send);
            }
            return null;
        });
    }

    @Test
    void whoGivesUpAndAsksAgainGetsAllInOrder() {
        for (int i = 0; i < MESSAGES; i += 500) {
            queue.sendAll(numbers(i, i + 500));
        }
        var random = new Random(11);
        var got = new ArrayList<Integer>();
        while (got.size() < MESSAGES) {
            got.addAll(impatient(random));
            if (random.nextInt(3) == 0) {
                Integer next = queue.poll();
                if (next != null) {
                    got.add(next);
                }
            }
        }
        assertThat(got).isEqualTo(numbers(0, MESSAGES));
        assertThat(queue.poll()).isNull();
    }

    /** A poll after a purge must not see a message from before it. */
    @Test
    void nothingFromBeforeAPurgeComesAfterItWhoeverGaveUp() throws Exception {
        List<FutureTask<Void>> others = new ArrayList<>();
        for (int i = 0; i < 2; i++) {
            var random = new Random(i);
            others.add(LoneNode.onItsOwnThread(() -> {
                while (!over.get()) {
                    impatient(random);
                }
                return null;
            }));
        }
        for (int round = 0; round < 1_000; round++) {
            queue.sendAll(numbers(10 * round, 10 * round + 10));
            queue.purge();
            assertThat(queue.poll()).isNull();
        }
        over.set(true);
        for (FutureTask<Void> other : others) {
            other.get(60, TimeUnit.SECONDS);
        }
        await().until(() -> lone.node.queues().get(0).inFlight() == 0);
        assertThat(queue.poll()).isNull();
    }

    @Test
    void thoseWhoGiveUpHoldUpNobody() throws Exception {
        List<FutureTask<Void>> others = List.of(impatientUntilTheEnd(1), impatientUntilTheEnd(2));
        queue.sendAll(numbers(0, 100));
        for (int i = 0; i < 1_000; i++) {
            queue.send(queue.poll(Duration.ofSeconds(10)));
        }
        over.set(true);
        for (FutureTask<Void> other : others) {
            other.get(60, TimeUnit.SECONDS);
        }
        await().until(() -> queue.size() == 100);
        assertThat(queue.browse(200)).extracting(Message::payload).containsExactlyInAnyOrderElementsOf(numbers(0, 100));
    }
}
