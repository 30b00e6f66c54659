package io.raftqueue.internal.node.worker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.raftqueue.Settlement;
import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.node.worker.SimulatedWorker.Ending;
import io.raftqueue.internal.node.worker.SimulatedWorker.Executing;
import io.raftqueue.internal.node.worker.SimulatedWorker.Host;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates two processes with a worker for each of up to two queues. One of them closes or crashes. All run on one thread,
 * with random delays, failures and calls, so that events occur in any order.
 * {@link SimulatedWorker} checks each effect. A failure reports its seed; reproduce it with
 * {@code -Dworker.seed=7 -Dworker.seeds=1}.
 */
@Tag("deterministic")
class WorkerModelTest {
    private static final int FIRST = Integer.getInteger("worker.seed", 1);
    private static final int SEEDS = Integer.getInteger("worker.seeds", 500);
    private static final long MILLISECOND = 1_000_000;

    @Test
    void theFirstSeedsPass() {
        play(Math.min(SEEDS, 100));
    }

    @Test
    @Tag("slow")
    void everyMessageIsHandledAndEveryWorkerTerminates() {
        play(SEEDS);
    }

    private static void play(int seeds) {
        for (int seed = FIRST; seed < FIRST + seeds; seed++) {
            try {
                new Scenario(seed).play();
            } catch (RuntimeException | AssertionError e) {
                fail("seed " + seed + ": " + e.getMessage(), e);
            }
        }
    }

    private static final class Scenario {
        private final Random random;
        private final SimulatedQueue first = new SimulatedQueue();
        private final List<SimulatedQueue> queues = new ArrayList<>(List.of(first));
        private final int[] sent = new int[2];
        private boolean faulty = true;

        Scenario(int seed) {
            random = new Random(new Random(seed).nextLong());
        }

        void play() {
            if (random.nextBoolean()) {
                queues.add(new SimulatedQueue(first));
            }
            // A crash then leaves suspects in all queues at once, which compete for the quarantine.
            boolean suspects = random.nextInt(6) == 0;
            for (SimulatedQueue queue : queues) {
                queue.lease = Duration.ofSeconds(suspects ? 1 : oneOf(1, 1, 4, 30));
                queue.maxDeliveries = suspects ? oneOf(2, 2, 4, 20) : oneOf(0, 0, 1, 2, 3, 20);
                queue.pipelined = random.nextBoolean();
                queue.groups = oneOf(0, 0, 1, 5);
            }
            for (int i = 0; suspects && i < queues.size(); i++) {
                sent[i] += 10;
                queues.get(i).send(10, 100);
                queues.get(i).expireAll(oneOf(0, 1, 2));
            }
            Host leaving = newHost();
            Host survivor = newHost();
            boolean crashes = suspects || random.nextInt(8) == 0;
            int leaveAt = random.nextInt(40);
            for (int step = 0; step < 40; step++) {
                act(random.nextBoolean() ? leaving : survivor, random.nextInt(queues.size()));
                if (step == leaveAt && crashes) {
                    leaving.crash();
                } else if (step == leaveAt) {
                    leaving.workers.forEach(SimulatedWorker::close);
                }
                first.runFor(Duration.ofNanos(delay(oneOf(1, 30, 1_000) * MILLISECOND)));
            }
            faulty = false;
            survivor.workers.forEach(worker -> worker.report(worker.machine::resume));
            first.runUntilIdle(); // an idle worker sets no timer

            for (int i = 0; i < queues.size(); i++) {
                SimulatedQueue queue = queues.get(i);
                assertThat(queue.acked + queue.dead.size())
                        .as("completed messages")
                        .isEqualTo(sent[i]);
                assertThat(survivor.workers.get(i).machine.occupiedSlots())
                        .as("occupied slots")
                        .isZero();
                assertThat(queue.waitingRequests()).as("waiting requests").isPositive();
            }
            survivor.workers.forEach(SimulatedWorker::close);
            first.runUntilIdle();
            for (Host host : crashes ? List.of(survivor) : List.of(leaving, survivor)) {
                assertThat(host.quarantine.isFree())
                        .as("the quarantine is free")
                        .isTrue();
                for (SimulatedWorker worker : host.workers) {
                    assertThat(worker.terminated).as("terminated").isTrue();
                    worker.checkNothingIsHeld();
                }
            }
            assertThat(queues).as("requests after closing").allMatch(queue -> queue.waitingRequests() == 0);
        }

        private void act(Host host, int queue) {
            SimulatedWorker worker = host.workers.get(queue);
            switch (random.nextInt(13)) {
                case 0 -> worker.report(worker.machine::pause);
                case 1, 2, 3 -> worker.report(worker.machine::resume);
                case 4 -> worker.report(now -> worker.machine.resize(oneOf(1, 2, 8, 20), now));
                case 5 -> worker.report(worker.machine::tick);
                case 6 -> queues.get(queue).revoke(oneOf(0, 0, 1, 7));
                default -> {
                    for (int parts = oneOf(1, 1, 3); parts > 0; parts--) {
                        int count = oneOf(1, 1, 1, 5, 5, 40, 100);
                        sent[queue] += count;
                        queues.get(queue).send(count, oneOf(0, 100, 100, 100, 20_000, 1 << 20));
                    }
                }
            }
        }

        private Host newHost() {
            var host = new Host();
            host.prefetchBytes = oneOf(100_000L, 4L << 20, Long.MAX_VALUE);
            // A host whose commands never fail is healthy throughout, whatever its handlers and threads do.
            int networkRarity = oneOf(10, 100, 10_000, Integer.MAX_VALUE);
            queues.forEach(queue -> addWorker(host, queue, networkRarity));
            return host;
        }

        private void addWorker(Host host, SimulatedQueue queue, int networkRarity) {
            WorkerOptions options = WorkerOptions.of(oneOf(1, 2, 8, 20))
                    .prefetch(oneOf(WorkerOptions.AUTO_PREFETCH, WorkerOptions.AUTO_PREFETCH, 0, 15, 60))
                    .maxRun(Duration.ofSeconds(oneOf(2, 60)))
                    .drain(Duration.ofMillis(oneOf(0, 100, 20_000)));
            var worker = new SimulatedWorker(
                    queue,
                    random.nextBoolean() ? options : options.executor(Runnable::run),
                    oneOf(1, 1, 3, 10),
                    Duration.ofMillis(oneOf(0, 50)),
                    host);
            long latency = oneOf(1, 20) * MILLISECOND;
            long handling = oneOf(1, 100, 5_000) * MILLISECOND / 50;
            int rarity = oneOf(10, 100, 10_000);
            int settlingRarity = oneOf(3, 20, 1_000);
            worker.latency = () -> delay(isFault(networkRarity) ? 3_000 * MILLISECOND : latency);
            worker.failure = () -> isFault(networkRarity) ? oneOf(Failure.TRANSIENT, Failure.NOT_ALLOWED) : null;
            worker.threadDelay = () -> delay(isFault(rarity) ? 3_000 * MILLISECOND : MILLISECOND);
            worker.handlingNanos = message -> delay(isFault(rarity) ? 12_000 * MILLISECOND : handling);
            worker.reactionNanos = () -> delay(oneOf(1, 1_000, 6_000) * MILLISECOND);
            worker.executing = () -> isFault(rarity) ? oneOf(Executing.REJECTS, Executing.DISCARDS) : Executing.RUNS;
            worker.ending = message -> isFault(rarity)
                    ? Ending.THROWS
                    : isFault(settlingRarity)
                            ? Ending.SETTLES
                            : oneOf(Ending.RETURNS, Ending.RETURNS, Ending.RETURNS, Ending.SENDS, Ending.ACKS);
            worker.ownSettlement = message -> isFault(3)
                    ? oneOf(Settlement.nack("later"), Settlement.release(), Settlement.reject("no"), Settlement.ack())
                    : null;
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
