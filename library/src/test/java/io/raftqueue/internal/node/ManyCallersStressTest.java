package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Message;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueException;
import io.raftqueue.TakenMessages;
import io.raftqueue.codec.PayloadCodec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Stresses one queue with many callers that use varied timeouts and batch sizes, cancel, and have their handle closed,
 * while the leader is lost and responses are delayed. Each message must reach one caller or stay queued, and every call
 * must complete.
 */
@Tag("campaign")
class ManyCallersStressTest {
    private static final int STEPS = 8_000;
    private static final int INDEFINITE_WAITERS = 300;

    private final Queue<Integer> handled = new ConcurrentLinkedQueue<>();
    private final Queue<Throwable> unexpectedErrors = new ConcurrentLinkedQueue<>();
    private final Set<Integer> attempted = new HashSet<>();
    private final List<CompletableFuture<?>> sends = new ArrayList<>();
    private final Set<Integer> sent = ConcurrentHashMap.newKeySet();
    private final List<CompletableFuture<?>> calls = new ArrayList<>();
    private final List<CompletableFuture<?>> callbacks = new ArrayList<>();

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void allCallsCompleteWithoutLossOrDuplicates(long seed) {
        var random = new Random(seed);
        try (var fixture = new SingleNodeFixture()) {
            RaftQueue<Integer> handle = open(fixture);
            RaftQueue<Integer> other = open(fixture);
            for (int i = 0; i < INDEFINITE_WAITERS; i++) {
                startPoll(other, 1, Duration.ofDays(5_000));
            }
            for (int step = 0; step < STEPS; step++) {
                int kind = random.nextInt(1_000);
                if (kind < 380) {
                    send(other, step);
                } else if (kind < 850) {
                    Duration wait =
                            random.nextInt(3) == 0 ? Duration.ZERO : Duration.ofNanos(random.nextInt(40_000_000));
                    startPoll(random.nextBoolean() ? handle : other, random.nextInt(5) == 0 ? 4 : 1, wait);
                } else if (kind < 985) {
                    calls.get(Math.max(0, calls.size() - 1 - random.nextInt(60)))
                            .cancel(false);
                } else if (kind < 988) {
                    handle.close();
                    handle = open(fixture);
                } else {
                    injectFault(fixture.replica, kind);
                }
            }
            fixture.replica.leaderless(false);
            fixture.replica.release();
            sends.forEach(send -> send.handle((id, failure) -> null).join());
            other.close(); // fails the callers that would wait forever
            await().until(() -> callbacks.stream().allMatch(CompletableFuture::isDone));
            await().until(() -> fixture.node.queues().get(0).inFlight() == 0);
            for (Integer rest = handle.poll(); rest != null; rest = handle.poll()) {
                handled.add(rest);
            }
            assertThat(unexpectedErrors).isEmpty();
            assertThat(handled).doesNotHaveDuplicates().containsAll(sent);
            assertThat(attempted).containsAll(handled);
        }
    }

    private static RaftQueue<Integer> open(SingleNodeFixture fixture) {
        return fixture.node.queue("crowded", PayloadCodec.json(Integer.class));
    }

    private void send(RaftQueue<Integer> queue, int number) {
        attempted.add(number);
        sends.add(queue.sendAsync(number).thenRun(() -> sent.add(number)));
    }

    /** Starts a poll. Some polls return their messages to the queue. */
    private void startPoll(RaftQueue<Integer> queue, int max, Duration wait) {
        boolean returnsMessages = calls.size() % 11 == 0;
        CompletableFuture<TakenMessages<Integer>> call = queue.pollAsync(max, wait);
        calls.add(call);
        callbacks.add(call.whenComplete((taken, failure) -> {
            if (taken != null && returnsMessages) {
                var unusedBack = taken.putBack();
            } else if (taken != null) {
                taken.messages().stream().map(Message::payload).forEach(handled::add);
            } else if (!call.isCancelled() && !(failure instanceof RaftQueueException)) {
                unexpectedErrors.add(failure);
            }
        }));
    }

    private static void injectFault(InMemoryReplica replica, int kind) {
        if (kind < 991) {
            replica.hold();
        } else if (kind < 993) {
            replica.timeOutHeld();
        } else if (kind < 994) {
            replica.leaderless(true);
        } else {
            replica.leaderless(false);
            replica.release();
        }
    }
}
