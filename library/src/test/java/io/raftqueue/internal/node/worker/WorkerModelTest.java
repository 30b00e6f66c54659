package io.raftqueue.internal.node.worker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.node.worker.SimulatedWorker.Ending;
import io.raftqueue.internal.node.worker.SimulatedWorker.Executing;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates two workers on one thread, with random delays, failures and calls, so that events occur in any order.
 * {@link SimulatedWorker} checks each effect. A failure reports its seed; reproduce it with
 * {@code -Dworker.seed=7 -Dworker.seeds=1}.
 */
@Tag("deterministic")
class WorkerModelTest {
    private static final int FIRST = Integer.getInteger("worker.seed", 1);
    private static final int SEEDS = Integer.getInteger("worker.seeds", 500);
    private static final long MILLISECOND = 1_000_000;

    @Test
    void everyMessageIsHandledAndEveryWorkerTerminates() {
        for (int seed = FIRST; seed < FIRST + SEEDS; seed++) {
            try {
                new Scenario(seed).play();
            } catch (RuntimeException | AssertionError e) {
                fail("seed " + seed + ": " + e.getMessage(), e);
            }
        }
    }

    private static final class Scenario {
        private final Random random;
        private final SimulatedQueue queue = new SimulatedQueue();
        private boolean faulty = true;
        private int sent;

        Scenario(int seed) {
            random = new Random(new Random(seed).nextLong());
        }

        void play() {
            queue.lease = Duration.ofSeconds(oneOf(1, 4, 30));
            queue.maxDeliveries = oneOf(0, 0, 2, 20);
            queue.pipelined = random.nextBoolean();
            queue.groups = oneOf(0, 0, 1, 5);
            SimulatedWorker closed = newWorker();
            SimulatedWorker survivor = newWorker();
            int closeAt = random.nextInt(40);
            for (int step = 0; step < 40; step++) {
                act(random.nextBoolean() ? closed : survivor);
                if (step == closeAt) {
                    closed.close();
                }
                queue.runFor(Duration.ofNanos(delay(oneOf(1, 30, 1_000) * MILLISECOND)));
            }
            faulty = false;
            survivor.report(survivor.machine::resume);
            queue.runUntilIdle(); // an idle worker sets no timer

            assertThat(queue.acked + queue.dead.size()).as("completed messages").isEqualTo(sent);
            assertThat(survivor.machine.occupiedSlots()).as("occupied slots").isZero();
            assertThat(queue.waitingRequests()).as("waiting requests").isPositive();
            survivor.close();
            queue.runUntilIdle();
            for (SimulatedWorker worker : List.of(closed, survivor)) {
                assertThat(worker.terminated).as("terminated").isTrue();
                worker.checkNothingIsHeld();
            }
            assertThat(queue.waitingRequests()).as("requests after closing").isZero();
        }

        private void act(SimulatedWorker worker) {
            switch (random.nextInt(12)) {
                case 0 -> worker.report(worker.machine::pause);
                case 1, 2, 3 -> worker.report(worker.machine::resume);
                case 4 -> worker.report(now -> worker.machine.resize(oneOf(1, 2, 8, 20), now));
                case 5 -> worker.report(worker.machine::tick);
                default -> {
                    int count = oneOf(1, 1, 5, 40, 200);
                    sent += count;
                    queue.send(count, oneOf(100, 100, 100, 1 << 20));
                }
            }
        }

        private SimulatedWorker newWorker() {
            WorkerOptions options = WorkerOptions.of(oneOf(1, 2, 8, 20))
                    .prefetch(oneOf(WorkerOptions.AUTO_PREFETCH, WorkerOptions.AUTO_PREFETCH, 0, 15))
                    .maxRun(Duration.ofSeconds(oneOf(2, 60)))
                    .drain(Duration.ofMillis(oneOf(0, 100, 20_000)));
            var worker = new SimulatedWorker(
                    queue,
                    random.nextBoolean() ? options : options.executor(Runnable::run),
                    oneOf(1, 1, 10),
                    Duration.ofMillis(oneOf(0, 50)));
            long latency = oneOf(1, 20) * MILLISECOND;
            long handling = oneOf(1, 100, 5_000) * MILLISECOND / 50;
            int rarity = oneOf(10, 100, 10_000);
            worker.latency = () -> delay(isFault(rarity) ? 3_000 * MILLISECOND : latency);
            worker.threadDelay = () -> delay(isFault(rarity) ? 3_000 * MILLISECOND : MILLISECOND);
            worker.handlingNanos = message -> delay(isFault(rarity) ? 12_000 * MILLISECOND : handling);
            worker.failure = () -> isFault(rarity) ? oneOf(Failure.TRANSIENT, Failure.NOT_ALLOWED) : null;
            worker.executing = () -> isFault(rarity) ? oneOf(Executing.REJECTS, Executing.DISCARDS) : Executing.RUNS;
            worker.ending = message -> isFault(rarity)
                    ? Ending.THROWS
                    : oneOf(Ending.RETURNS, Ending.RETURNS, Ending.RETURNS, Ending.SENDS, Ending.ACKS);
            return worker;
        }

        private boolean isFault(int rarity) {
            return faulty && random.nextInt(rarity) == 0;
        }

        private long delay(long maxNanos) {
            return random.nextLong(maxNanos);
        }

        @SafeVarargs
        private <V> V oneOf(V... values) {
            return values[random.nextInt(values.length)];
        }
    }
}
