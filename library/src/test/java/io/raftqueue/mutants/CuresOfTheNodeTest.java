package io.raftqueue.mutants;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.raftqueue.mutants.ChangedLibrary.Change;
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
import org.junit.platform.launcher.listeners.TestExecutionSummary.Failure;
import org.slf4j.LoggerFactory;

/**
 * Mutation tests for fixes that no simulation covers: each mutant disables one fix in the source, and the named test
 * must then fail. The mutants that simulations detect are in {@link io.raftqueue.internal.replica} and
 * {@link io.raftqueue.internal.consensus}.
 */
@Tag("campaign")
class CuresOfTheNodeTest {
    /** Some mutants only show under certain thread interleavings. */
    private static final int RUNS = 20;

    /** Each is named after the defect that it introduces. */
    enum Mutant {
        MESSAGES_ARE_READ_WHERE_HANDLERS_BLOCK(
                "node.PutBackTest#messagesAreReadAtOnceThoughAllHandlersAreBusy",
                change("node/ReplicatedNode", "threads.readers(),", "threads,"),
                change(
                        "node/CallbackThreads",
                        "MOST_MORE = 256;",
                        "MOST_MORE = 0;")), // otherwise extra threads read them late
        NOTHING_BOUNDS_WHAT_WAITS_FOR_HANDLERS(
                "node.PutBackTest#noMoreIsTakenThanThereIsMemoryFor",
                change(
                        "node/fetch/FetchCommands",
                        "long bytes = consumers.memory.reserve(one, most, callers);",
                        "long bytes = most;")),
        WHAT_NOBODY_WANTS_ANY_MORE_IS_GONE(
                "node.PutBackTest#whatNobodyWantsAnyMoreIsBackInItsOldPlace",
                change(
                        "node/fetch/WaitingCallers",
                        "handovers.putBack(messages, outside); // no caller",
                        "messages.size(); // no caller")),
        A_CANCELLED_FUTURE_GETS_ITS_MESSAGE(
                "node.PutBackTest#whatNobodyWantsAnyMoreIsBackInItsOldPlace",
                change("node/fetch/Caller", "leaving.run();", ""),
                change("node/fetch/WaitingCallers", "if (!caller.isGone()) {", "if (caller != null) {"),
                change("node/fetch/Handovers", "callers.leave(caller);", "")),
        NOBODY_WAITS_FOR_WHAT_IS_ON_ITS_WAY_BACK(
                "node.PutBackTest#whoeverComesNextDoesNotOvertakeWhatIsOnItsWayBack",
                change(
                        "node/fetch/WaitingCallers",
                        "if (!paused && fetches.cancelled == 0 && line",
                        "if (!paused && line")),
        A_TAKE_WITHOUT_A_LEADER_ENDS_WHO_WAITS(
                "node.WaitingCallersTest#waitersOutliveATimeWithoutALeader",
                change(
                        "node/fetch/WaitingCallers",
                        "= !caller.waits && caller.stopped == null && caller.due - fetch.deadline <= 0;",
                        "= caller.stopped == null;")),
        WHAT_A_TAKE_FOUND_BEFORE_ENDS_A_WAIT(
                "node.WaitingCallersTest#whoWaitedInVainIsToldOfTheEndOfHisWait",
                change("node/fetch/WaitingCallers", "!caller.waitedAfter(fetch.asked)", "!caller.waits")),
        CLOSING_FORGETS_WHAT_IS_UNDER_WAY(
                "node.PutBackTest#closingTheNodePutsBackWhatFoundNobody",
                change("node/ReplicatedNode", "consumers.finish(why);", "")),
        CLOSING_FORGETS_WHAT_HANDLERS_HAVE_NOT_BEGUN(
                "node.PutBackTest#closingTheNodePutsBackWhatHandlersHaveNotBegun",
                change("node/fetch/LocalConsumers", "lines.values().forEach(callers -> callers.recall(why));", "")),
        WHAT_COULD_NOT_BE_PUT_BACK_WAS_NEVER_TAKEN(
                "node.PutBackTest#whoseMessageCouldNotBePutBackIsNotToldThatNothingWasTaken",
                change("node/fetch/Handovers", "recalled.add(caller);", "caller.end(why.get());")),
        A_SECOND_CLOSE_RETURNS_AT_ONCE(
                "node.PutBackTest#aSecondCloseWaitsForTheFirst",
                change("node/ReplicatedNode", "lifecycle.awaitClosed();", "")),
        LEASES_END_WHILE_THEIR_HANDLERS_WORK(
                "node.WorkerTest#theShortestLeaseLastsAsLongAsItsHandler",
                change("node/worker/HandlerLeases", ".forEach(late::add);", ".count();")),
        WHO_HAS_JUST_STARTED_CALLS_RECEIPTS_MADE_UP(
                "node.LeasesTest#aMemberThatHasJustStartedTakesTheReceiptsOfOthers",
                change("node/Leases", "return node.backend.secret() != 0", "return node.backend.secret() >= 0")),
        NO_LEASE_LASTS_WHERE_HANDLERS_MAY_TAKE_FOREVER(
                "node.WorkerTest#aHandlerMayTakeForever",
                change(
                        "node/worker/HandlerRun",
                        "Calls.nanos(worker.options.maxRun())",
                        "worker.options.maxRun().toNanos()")),
        A_BAD_MESSAGE_TAKES_ITS_NEIGHBOURS_WITH_IT(
                "node.WorkerBatchesTest#aBadMessageMakesNoDeadLettersOfItsNeighbours",
                change("node/worker/UnbegunMessages", "message.isLast(settings)", "settings.paused()")),
        A_RETRY_IN_ANOTHER_TRACE_IS_REFUSED(
                "node.TracesTest#aRetryWithAKeyMayHaveAnotherTrace",
                change("queue/SendRules", "message.mark(0, queues.rules().marksTraces())", "message.mark(0, true)")),
        WHAT_A_DRAIN_COULD_NOT_ADD_IS_GONE(
                "node.QueueViewTest#whatTheTargetOfADrainRefusesIsNotLost",
                change(
                        "node/QueueView",
                        "var unused = queue.putBackNow(messages.subList(next, messages.size()));",
                        "")),
        WHO_WAITS_FOR_ROOM_TRIES_AGAIN_AND_AGAIN(
                "node.QueueViewTest#whoWaitsForRoomWritesNothing",
                change("node/QueueView", "if (mayBeSent(bytes) && (waited", "if ((waited"),
                change("node/QueueView", "return mayBeSent(bytes) && offer(element);", "return offer(element);")),
        A_LOOK_SHOWS_SEVERAL_MOMENTS(
                "node.BrowseTest#aLookAtManyShowsOneMoment",
                change("node/Browse", "ONE_MOMENT = 4_096", "ONE_MOMENT = 64")),
        NULL_IS_A_PAYLOAD(
                "node.ReplicatedQueueTest#aCodecThatGivesNullDropsNothing",
                change(
                        "node/Payloads",
                        "return Objects.requireNonNull(codec.decode(message), \"the codec returned null\");",
                        "return codec.decode(message);")),

        WHO_HAS_APPLIED_WHAT_IT_KNOWS_IS_READY(
                "replica.ReadinessTest#whoLacksWhatTheLeaderHasCommittedIsNotReady",
                change(
                        "replica/status/Readiness",
                        "if (answeredLately(now)) {",
                        "if (f.appliedIndex() == f.commitIndex()) {")),
        THE_LOG_IS_NOT_KEPT_FOR_WHO_IS_AWAY(
                "log.SpaceInProportionTest#theLogIsKeptForAMemberThatIsAway",
                change("log/Reclaimer", "return room <= 0 ? 0 :", "return room != 0 ? 0 :")),
        WHO_COMES_BACK_IS_SENT_WHAT_IT_HOLDS(
                "log.SnapshotTransferTest#whatAMemberHoldsIsNotSentToIt",
                change("log/IncomingSnapshot", "            takeOwn();", "")),
        A_SNAPSHOT_LETS_QUEUES_GO_THAT_THE_NEXT_ONE_COUNTS(
                "log.MessagesAndSnapshotsTest#aQueueThatCameAndWentAroundTwoNotedSnapshotsDoesNotStopTheNextStart",
                change("log/MessageIndex", "for (long uid : draft.dropped()) {", "for (long uid : dropped()) {")),
        A_NODE_DOES_NOT_START_AFTER_TWO_SNAPSHOTS(
                "replica.SnapshotsOnABusyDiskTest#theNodeStartsAgainThoughAQueueCameAndWentBetweenThem",
                change("log/MessageIndex", "for (long uid : draft.dropped()) {", "for (long uid : dropped()) {"));

        private final String test;
        private final List<Change> changes;

        Mutant(String test, Change... changes) {
            this.test = test;
            this.changes = List.of(changes);
        }
    }

    private static Change change(String file, String from, String to) {
        return new Change(file, from, to);
    }

    private final Logger product = (Logger) LoggerFactory.getLogger("io.raftqueue");
    private final Level level = product.getLevel();

    @BeforeEach
    void hearNothingOfTheirTrouble() {
        product.setLevel(Level.OFF);
    }

    @AfterEach
    void hearAgain() {
        product.setLevel(level);
        Awaitility.reset();
    }

    @ParameterizedTest
    @EnumSource
    void isNoticed(Mutant mutant) throws IOException, ClassNotFoundException {
        Awaitility.setDefaultTimeout(Duration.ofSeconds(2)); // a timeout is the expected failure here
        try (ChangedLibrary library = ChangedLibrary.with(mutant.changes)) {
            List<Failure> failures = List.of();
            for (int run = 0; run < RUNS && failures.isEmpty(); run++) {
                failures = library.failures(mutant.test);
            }
            assertThat(failures).as("failures of %s", mutant.test).isNotEmpty();
            System.out.println(mutant + ": " + failures.get(0).getException());
        }
    }

    /** The control: without a mutation, the same tests pass. */
    @Test
    void withoutAChangeAllTestsPass() throws IOException, ClassNotFoundException {
        try (ChangedLibrary library = ChangedLibrary.with(List.of())) {
            for (String test : Stream.of(Mutant.values())
                    .map(mutant -> mutant.test)
                    .distinct()
                    .toList()) {
                assertThat(library.failures(test)).as(test).isEmpty();
            }
        }
    }
}
