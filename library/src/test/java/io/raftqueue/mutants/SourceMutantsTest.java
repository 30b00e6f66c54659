package io.raftqueue.mutants;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.raftqueue.mutants.MutatedLibrary.Change;
import io.raftqueue.simulation.AwaitilityDefaults;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.LoggerFactory;

/**
 * Mutation tests for fixes that no simulation covers: each mutant disables one fix in the source, and the named test
 * must then fail. The mutants that simulations detect are in {@link io.raftqueue.internal.engine.replica} and
 * {@link io.raftqueue.internal.engine.consensus}.
 */
@Tag("campaign")
class SourceMutantsTest {
    /** Some mutants only show under certain thread interleavings. */
    private static final int RUNS = 20;

    /** Each is named after the defect that it introduces. */
    enum Mutant {
        MESSAGES_ARE_READ_ON_HANDLER_THREADS(
                "node.PutBackTest#messagesAreReadAtOnceThoughAllHandlersAreBusy",
                change("node/ReplicatedNode", "threads.readers(),", "threads,"),
                change(
                        "node/CallbackThreads",
                        "MAX_EXTRA_THREADS = 256;",
                        "MAX_EXTRA_THREADS = 0;")), // otherwise extra threads read them late
        FETCHED_BYTES_ARE_UNBOUNDED(
                "node.PutBackTest#noMoreIsTakenThanThereIsMemoryFor",
                change(
                        "node/fetch/FetchCommands",
                        "long bytes = consumers.memory.reserve(singleMessageBytes, maxBytes, held, ownBytes, callers);",
                        "long bytes = maxBytes;")),
        UNCLAIMED_MESSAGES_ARE_LOST(
                "node.PutBackTest#cancelledTakeRestoresThePosition",
                change(
                        "node/fetch/WaitingCallers",
                        "inTransit.putBack(messages.subList(from, messages.size()), outside);",
                        "")),
        A_CANCELLED_FUTURE_GETS_ITS_MESSAGE(
                "node.PutBackTest#cancelledTakeRestoresThePosition",
                change("node/fetch/Caller", "onWithdraw.run();", ""),
                change("node/fetch/WaitingCallers", "if (!caller.isGone()) {", "if (caller != null) {"),
                change("node/fetch/MessagesInTransit", "callers.leave(caller);", "")),
        FETCH_OVERTAKES_RETURNED_MESSAGES(
                "node.PutBackTest#nextPollDoesNotOvertakeAReturningMessage",
                change(
                        "node/fetch/WaitingCallers",
                        "!line.isEmpty() && !fetches.mayReturnSurplus()",
                        "!line.isEmpty()")),
        LEADERLESS_TAKE_FAILS_WAITERS(
                "node.WaitingCallersTest#waitersOutliveATimeWithoutALeader",
                change(
                        "node/fetch/WaitingCallers",
                        "!caller.isWaiting() && caller.stopReason == null && caller.deadline - fetch.deadline <= 0;",
                        "caller.stopReason == null;")),
        STALE_EMPTY_RESULT_ENDS_A_WAIT(
                "node.WaitingCallersTest#expiredWaitRechecksTheQueue",
                change("node/fetch/WaitingCallers", "!caller.waitedAfter(fetch.submittedAt)", "!caller.isWaiting()")),
        CLOSE_LOSES_IN_FLIGHT_FETCHES(
                "node.PutBackTest#closeReturnsUnclaimedMessages",
                change("node/ReplicatedNode", "consumers.finish(exception);", "")),
        CLOSE_LOSES_UNDELIVERED_MESSAGES(
                "node.PutBackTest#closeReturnsMessagesOfUnstartedHandlers",
                change(
                        "node/fetch/LocalConsumers",
                        "waitQueues.values().forEach(callers -> callers.recall(reason));",
                        "")),
        FAILED_RETURN_IS_REPORTED_AS_NOT_TAKEN(
                "node.PutBackTest#failedPutBackIsOutcomeUnknown",
                change("node/fetch/MessagesInTransit", "recalled.add(caller);", "caller.failDecided(failure.get());")),
        A_SECOND_CLOSE_RETURNS_AT_ONCE(
                "node.PutBackTest#aSecondCloseWaitsForTheFirst",
                change("node/ReplicatedNode", "lifecycle.awaitClosed();", "")),
        LEASES_ARE_NOT_EXTENDED(
                "node.WorkerExtensionsTest#theShortestLeaseLastsAsLongAsItsHandler",
                change("node/worker/WorkerMachine", "held.addAll(task.invocation().messages);", "held.size();")),
        STARTING_NODE_REJECTS_VALID_RECEIPTS(
                "node.LeasesTest#restartedMemberAcceptsExistingReceipts",
                change("node/Leases", "return node.backend.secret() != 0", "return node.backend.secret() >= 0")),
        UNLIMITED_MAX_RUN_OVERFLOWS(
                "node.WorkerExtensionsTest#aHandlerMayTakeForever",
                change("node/worker/WorkerMachine", "Calls.nanos(options.maxRun())", "options.maxRun().toNanos()")),
        POISON_MESSAGE_DEAD_LETTERS_ITS_BATCH(
                "node.WorkerBatchesTest#aBadMessageMakesNoDeadLettersOfItsNeighbours",
                change(
                        "node/worker/InvocationBuffer",
                        "message.isLastAttempt(maxDeliveries)",
                        "message.isLastAttempt(0)")),
        HANDLER_STARTS_WITH_AN_EXPIRED_LEASE(
                "node.WorkerResilienceTest#noHandlerStartsWithAnExpiredLease",
                change("node/worker/WorkerMachine", "if (!first.isLeaseOver(now)) {", "if (first.bytes >= 0) {")),
        HUNG_MESSAGE_TAKES_EVERY_SLOT(
                "node.worker.WorkerModelTest#everyMessageIsHandledAndEveryWorkerTerminates",
                change("node/worker/WorkerMachine", "duplicates.watch(invocation);", "")),
        ACK_OVERTAKES_THE_SENDS_OF_ITS_HANDLER(
                "node.WorkerResilienceTest#anAckFollowsTheSendsOfItsHandlerOnTheSameThread",
                change("node/ReplicatedQueue", "node.workers.onCommand();", "")),
        CRASHES_DEAD_LETTER_PREFETCHED_MESSAGES(
                "node.worker.PrefetchTest#aCrashLoopMakesOneDeadLetter",
                change("node/worker/Suspects", "if (isSuspect(message)) {", "if (message.expirations() < 0) {")),
        A_RETRY_IN_ANOTHER_TRACE_IS_REFUSED(
                "node.TracesTest#aRetryWithAKeyMayHaveAnotherTrace",
                change(
                        "engine/queue/AtomicSend",
                        "message.fingerprint(0, queues.rules())",
                        "message.fingerprint(0, Rules.of(5))")),
        FAILED_DRAIN_LOSES_MESSAGES(
                "node.QueueViewTest#drainToFullTargetLosesNothing",
                change(
                        "node/QueueView",
                        "var unused = PutBacks.submitAndWait(queue, messages.subList(next, messages.size()));",
                        "")),
        BLOCKED_PUT_SPINS(
                "node.QueueViewTest#blockedPutWritesNothing",
                change("node/QueueView", "if (attempts && (waited", "if ((waited"),
                change("node/QueueView", "return hasCapacity(bytes) && offer(element);", "return offer(element);")),
        BROWSE_IS_NOT_ATOMIC(
                "node.BrowseTest#browseIsAConsistentSnapshot",
                change("node/BrowseIterator", "PAGE_SIZE = 4_096", "PAGE_SIZE = 64")),
        NULL_IS_A_PAYLOAD(
                "node.ReplicatedQueueTest#aCodecThatGivesNullDropsNothing",
                change(
                        "node/Payloads",
                        "return Objects.requireNonNull(codec.decode(message), \"the codec returned null\");",
                        "return codec.decode(message);")),
        PRIORITY_WAITS_FOR_OLDER_MESSAGES(
                "engine.queue.StateScriptsTest#scripts",
                change("engine/queue/QueueData", " || ready.priority > 0) {", ") {")),
        RETURNED_MESSAGE_REGAINS_A_LOST_NAME(
                "engine.queue.StateScriptsTest#scripts",
                change("engine/queue/RecentTakes", "message.lostName = true;", "")),
        STALE_MOVE_IS_APPLIED(
                "engine.queue.StateScriptsTest#scripts",
                change("engine/queue/DeadLetterMoves", "message.entry > command.readAtIndex()", "message.entry < 0")),
        RATE_LIMIT_WAKES_NO_CONSUMER(
                "engine.replica.RateLimitScenariosTest#aLimitedQueueReachesItsRate",
                change("engine/queue/QueueData", "Math.min(next, rateLimit.nextDue())", "next")),

        STOPPED_NODE_KEEPS_LEADERSHIP(
                "node.ClusterScenariosTest#stoppedLeaderTransfersLeadership",
                change(
                        "engine/replica/ReplicaFacade",
                        "core.membership.reachability().transferLeadership(any -> true, core.now());",
                        "return true;")),
        DRAINED_LEADER_KEEPS_LEADERSHIP(
                "engine.replica.runtime.GracefulShutdownTest#closeDrainsCallsAndTransfersLeadership",
                change(
                        "engine/replica/ReplicaFacade",
                        "core.membership.reachability().transferLeadership(any -> true, core.now());",
                        "return true;")),
        SHUTDOWN_DOES_NOT_DRAIN_CALLS(
                "engine.replica.runtime.GracefulShutdownTest#closeDrainsCallsAndTransfersLeadership",
                change(
                        "engine/replica/ReplicaFacade",
                        "if (!core.session.idle()) {\n            return false;",
                        "if (!core.session.idle()) {\n            return true;")),
        SHUTDOWN_DOES_NOT_AWAIT_THE_TRANSFER(
                "engine.replica.runtime.GracefulShutdownTest#closeWaitsForTheTransfer",
                change(
                        "engine/replica/ReplicaFacade",
                        "|| members.voters().size() < 2;",
                        "|| members.voters().size() > 0;")),
        SHUTDOWN_TIMEOUT_IS_ZERO(
                "engine.replica.runtime.GracefulShutdownTest#closeWaitsForTheTransfer",
                change(
                        "engine/replica/runtime/RunningReplica",
                        "GRACEFUL_SHUTDOWN_NANOS = TimeUnit.SECONDS.toNanos(3);",
                        "GRACEFUL_SHUTDOWN_NANOS = 0;")),
        OLDER_CONNECTION_REPLACES_THE_NEWER(
                "base.tls.ReplacedConnectionTest#olderConnectionIsClosedThoughItsGreetingIsProcessedLast",
                change("engine/net/InboundConnection", "sequence > other.sequence", "sequence != other.sequence")),
        RETRIED_PUT_BACK_FORGETS_ITS_FAILURE(
                "node.PutBackTest#pollReportsWhyPutBackFails",
                change(
                        "node/fetch/Returns",
                        "Command command = command(messages);",
                        "Command command = command(messages); lastFailures.clear();")),
        LAGGING_FOLLOWER_IS_READY(
                "engine.replica.ReadinessTest#notReadyUntilCaughtUp",
                change(
                        "engine/replica/status/Readiness",
                        "if (probeSucceededRecently(now)) {",
                        "if (f.log().appliedIndex() == f.log().commitIndex()) {")),
        LOG_IS_NOT_RETAINED_FOR_ABSENT_MEMBER(
                "engine.log.SpaceAmplificationTest#logIsRetainedForLaggingMember",
                change("engine/log/Reclaimer", "return freeSpace <= 0 ? 0 :", "return freeSpace != 0 ? 0 :")),
        TRANSFER_RESENDS_LOCAL_MESSAGES(
                "engine.log.SnapshotTransferTest#bodiesTheReceiverHasAreSkipped",
                change("engine/log/IncomingSnapshot", "            copyFromLocalLog();", "")),
        REJOIN_SKIPS_THE_MARKER(
                "engine.replica.RejoinScenariosTest#crashAtEveryStepForgetsNothing",
                change(
                        "engine/log/RejoinFiles",
                        "        marker.write(disk);",
                        "replaceIncarnation(disk, marker, () -> new UUID(7, 7)); marker.write(disk);")),
        SNAPSHOT_DROPS_QUEUES_OF_THE_NEXT_ONE(
                "engine.log.MessagesAndSnapshotsTest#queueCreatedAndDeletedAroundPendingSnapshotsDoesNotBreakRecovery",
                change(
                        "engine/log/MessageIndex",
                        "for (long uid : draft.dropped()) {",
                        "for (long uid : dropped()) {")),
        A_NODE_DOES_NOT_START_AFTER_TWO_SNAPSHOTS(
                "engine.replica.SnapshotsOnBusyDiskTest#nodeRestartsAfterQueueWasDeletedBetweenSnapshots",
                change(
                        "engine/log/MessageIndex",
                        "for (long uid : draft.dropped()) {",
                        "for (long uid : dropped()) {"));

        private final String test;
        final List<Change> changes;

        Mutant(String test, Change... changes) {
            this.test = test;
            this.changes = List.of(changes);
        }
    }

    private static Change change(String file, String from, String to) {
        return new Change(file, from, to);
    }

    private final Logger logger = (Logger) LoggerFactory.getLogger("io.raftqueue");
    private final Level level = logger.getLevel();

    @BeforeEach
    void silenceLogging() {
        logger.setLevel(Level.OFF);
    }

    @AfterEach
    void restoreDefaults() {
        logger.setLevel(level);
        AwaitilityDefaults.apply();
    }

    @ParameterizedTest
    @EnumSource
    void isDetected(Mutant mutant) throws IOException, ClassNotFoundException {
        Awaitility.setDefaultTimeout(Duration.ofSeconds(2)); // a timeout is the expected failure here
        MutatedLibrary.assertDetected(mutant, mutant.changes, mutant.test, RUNS);
    }

    @Test
    void allTestsPassWithoutMutation() throws IOException, ClassNotFoundException {
        MutatedLibrary.assertPassUnchanged(Stream.of(Mutant.values()).map(mutant -> mutant.test));
    }
}
