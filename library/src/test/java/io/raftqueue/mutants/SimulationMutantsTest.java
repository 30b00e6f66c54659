package io.raftqueue.mutants;

import io.raftqueue.mutants.MutatedLibrary.Change;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Plants defects in workers, runs, tenants, topics, outcomes, redrives and the cleaner, and expects a simulation to fail with
 * its default seeds. It shows that the simulations reach these rules, and that their invariants can fail.
 */
@Tag("campaign")
class SimulationMutantsTest {
    private static final String WORKERS = "node.worker.WorkerModelTest#everyMessageIsHandledAndEveryWorkerTerminates";
    private static final String NODES = "engine.replica.NodeSimulationTest#redrivesReachTheirLimits";
    private static final String TOPICS = "engine.replica.NodeSimulationTest#topicsReachTheirEvents";
    private static final String OUTCOMES = "engine.replica.NodeSimulationTest#outcomesReachTheirEvents";
    private static final Map<String, String> CLEARED_SEEDS = new HashMap<>();

    enum Mutant {
        LAST_MESSAGE_OF_A_BATCH_IS_NEVER_RETURNED(
                WORKERS,
                "node/worker/Invocation",
                "if (messages.get(i).isReturned()) {",
                "if (messages.get(i).isReturned() && (i == 0 || i < messages.size() - 1)) {"),
        WAITING_MESSAGES_OF_A_RUN_ARE_NOT_EXTENDED(
                WORKERS,
                "node/worker/WorkerMachine",
                "buffer.forEach(invocation -> held.addAll(invocation.messages));",
                "buffer.forEach(each -> each.messages.stream().filter(one -> one.runEnd() == 0).forEach(held::add));"),
        REDRIVE_SKIPS_A_MESSAGE_AT_ITS_READ_LIMIT(
                NODES,
                "engine/queue/RedrivePage",
                "messages.get(examined).id() : endId",
                "messages.get(examined).id() + (readBytes < MAX_READ_BYTES ? 0 : 1) : endId"),
        EXTENSION_COUNTS_FROM_THE_RESPONSE(
                "node.WorkerTimingTest#anExtendedLeaseCountsFromTheRequest",
                "node/Leases",
                "submittedAt + leaseNanos",
                "node.clock.nanoTime() + leaseNanos"),
        ACKS_OVERTAKE_A_RETURNED_MESSAGE(WORKERS, "node/worker/HeldMessage", "brokenRuns.add(run);", ""),
        FOLLOWERS_OF_A_RUNNING_HANDLER_ARE_FORGOTTEN(
                WORKERS,
                "node/worker/InvocationBuffer",
                "started.forEach(invocation -> collect(invocation.next, all));",
                ""),
        BATCHES_HAVE_NO_BYTE_LIMIT(WORKERS, "node/worker/Invocation", "|| bytes + next.size() > MAX_BATCH_BYTES", ""),
        PREFETCH_IGNORES_BUFFERED_BYTES(WORKERS, "node/worker/Prefetch", "buffer.bytes() >= maxBytes", "maxBytes == 0"),
        QUARANTINE_ADMITS_EVERY_WORKER(
                WORKERS,
                "node/worker/Quarantine",
                "occupant.compareAndSet(null, worker)",
                "occupant.getAndSet(worker) != worker"),
        QUARANTINE_IS_NEVER_LEFT(WORKERS, "node/worker/Quarantine", "occupant.compareAndSet(worker, null);", ""),
        RUNS_IGNORE_THE_BYTES_OF_A_FETCH(
                NODES,
                "engine/queue/LeasedRuns",
                "new HeadRun(List.of(next), 1, next.fetchBytes())",
                "new HeadRun(List.of(next), 1, 0)"),
        RUNS_ARE_FOUND_BY_A_SCAN(
                "engine.queue.CommandWorkTest#tenTimesTheSizeTakesAboutTenTimesTheWork",
                "engine/queue/LeasedRuns",
                "queue.tracked.nextInRun(runEnd, next)",
                "next + 1"),
        RUNS_IGNORE_THE_LIMITS_OF_A_TENANT(
                NODES, "engine/queue/LeasedRuns", "&& queue.tracked.allowance(tenant, time) > 0", ""),
        TENANTS_USE_NO_TOKENS(NODES, "engine/queue/Tenants", "buckets.consume(tenant, messages, time);", ""),
        TENANT_MISSES_THE_NEW_HEAD_OF_A_GROUP(
                NODES, "engine/queue/TrackedMessages", "useTenants().onAvailabilityChanged(message);", ""),
        FULL_SUBSCRIBER_MISSES_A_PUBLISH(
                TOPICS, "engine/queue/Publication", "return subscription.subscriber.dropWhenFull();", "return true;"),
        RETRY_IS_PUBLISHED_AGAIN(
                TOPICS,
                "engine/queue/AtomicSend",
                "if (key != null && content != null) {",
                "if (key != null && content != null && target.publication == null) {"),
        FILTERED_COPY_HAS_THE_BODY_OF_ITS_NEIGHBOR(
                TOPICS, "engine/queue/ChangeRuns", "|| slot != run.firstSlot + run.count", ""),
        REDRIVE_SKIPS_A_MESSAGE_AT_ITS_MOVE_LIMIT(
                NODES,
                "engine/queue/RedrivePage",
                "&& !moved.isEmpty()) {",
                "&& !moved.isEmpty()) { return true; } else if (moved == null) {"),
        REDRIVE_SKIPS_A_MESSAGE_AFTER_A_FULL_PAGE(
                NODES,
                "engine/queue/RedriveTask",
                "messages.get(limit - 1).id() + 1",
                "messages.get(limit - 1).id() + 9"),
        REPEATED_ACK_REPLACES_THE_RESULT(
                OUTCOMES,
                "engine/queue/OutcomeRules",
                "removes.set(i, queue.tracked.find(deliveries.get(i).id()) != null);",
                "removes.set(i);"),
        REFUSED_ACK_STORES_ITS_RESULT(
                "engine.queue.StateScriptsTest#everyCommandIsInAScript",
                "engine/queue/OutcomeRules",
                "index >= 0 && queue.tracked.find(id) == null",
                "index >= 0"),
        STALE_ACK_STORES_ITS_RESULT(
                "engine.queue.StateScriptsTest#everyCommandIsInAScript",
                "engine/queue/OutcomeRules",
                "settled.stale().forEach(removes::clear);",
                ""),
        TAKEN_MESSAGE_JOINS_A_RANGE_OF_SUCCESSES(
                OUTCOMES, "engine/queue/OutcomeTable", "row.get(KIND) == kind.number()", "kind != null"),
        SNAPSHOT_WAKES_NO_WAITER(
                "engine.replica.OutcomeScenariosTest#snapshotEndsTheWaitsOfALaggingMember",
                "engine/replica/StateWatcher",
                "outcomes.onReplaced();",
                ""),
        REDRIVE_READS_WITHOUT_LIMIT(NODES, "engine/queue/RedrivePage", "readBytes += size(body);", ""),
        REDRIVE_MOVES_WITHOUT_LIMIT(NODES, "engine/queue/RedrivePage", "movedBytes += size(body);", ""),
        REDRIVE_IGNORES_THE_ERROR(
                NODES, "engine/queue/RedrivePage", "return plan.error() == null ||", "return true ||"),
        DEAD_LETTERS_MOVE_WITHOUT_LIMIT(NODES, "engine/replica/DeadLetterMover", "|| bytes >= MAX_BYTES", ""),
        CLEANER_REWRITES_WITHOUT_LIMIT(NODES, "engine/replica/LogCleaner", "bytes += body.length;", ""),
        CLEANER_GIVES_UP_AT_ITS_LIMIT(NODES, "engine/replica/LogCleaner", "break;", "return List.of();"),
        CLEANER_WAITS_FOR_TOO_MUCH_GARBAGE(
                NODES,
                "engine/queue/Cleaning",
                "&& dead / minGain >= queue.tracked.logBytes()",
                "&& dead / minGain >= 20 * queue.tracked.logBytes()");

        final String test;
        final Change change;

        Mutant(String test, String file, String from, String to) {
            this.test = test;
            this.change = new Change(file, from, to);
        }
    }

    /**
     * CI passes fresh seeds. With some of them, a few schedules complete no redrive, and that failure would count as the
     * detection of any mutant.
     */
    @BeforeAll
    static void useDefaultSeeds() {
        for (String name : List.of("simulation.seed", "worker.seed")) {
            String seed = System.clearProperty(name);
            if (seed != null) {
                CLEARED_SEEDS.put(name, seed);
            }
        }
    }

    @AfterAll
    static void restoreSeeds() {
        CLEARED_SEEDS.forEach(System::setProperty);
    }

    @ParameterizedTest
    @EnumSource
    void isDetected(Mutant mutant) throws IOException, ClassNotFoundException {
        MutatedLibrary.assertDetected(mutant, List.of(mutant.change), mutant.test, 1);
    }

    @Test
    void allTestsPassWithoutMutation() throws IOException, ClassNotFoundException {
        MutatedLibrary.assertPassUnchanged(Stream.of(Mutant.values()).map(mutant -> mutant.test));
    }
}
