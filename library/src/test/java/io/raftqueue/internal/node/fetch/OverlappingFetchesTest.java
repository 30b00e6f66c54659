package io.raftqueue.internal.node.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.ClosedException;
import io.raftqueue.NoLeaderException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.internal.base.lifecycle.Lifecycle;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MessageBody;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Several fetches are in flight, and one comes back short because another member was faster, or loses its response. */
@Tag("deterministic")
class OverlappingFetchesTest {
    private static final long MINUTE = TimeUnit.MINUTES.toNanos(1);
    private static final String UNKNOWN = "OutcomeUnknownException";

    private final ManualClock clock = new ManualClock(0);
    private final SteppedReplica replica = new SteppedReplica(clock);
    private final LocalConsumers consumers =
            replica.newConsumers(clock.newSteppedScheduler(), Runnable::run, 100, 1L << 30);
    private final List<Caller<Integer>> callers = new ArrayList<>();
    private int sent;

    /** Other members would overtake a message that is fetched and returned. */
    @Test
    void callersOfMixedBatchSizesReturnNoMessage() {
        for (int seed = 0; seed < 600; seed++) {
            new OverlappingFetchesTest().play(seed % 2 == 0 ? FetchMode.TAKE : FetchMode.LEASE, seed);
        }
    }

    private void play(FetchMode mode, int seed) {
        var random = new Random(seed);
        for (int step = 0; step < 400; step++) {
            int event = step < 100 ? random.nextInt(11) : 4 + random.nextInt(7);
            if (step == 100) {
                consumers.stop(() -> new ClosedException("closed"));
            } else if (event == 0 && random.nextBoolean()) {
                replica.commitRemote(send(1 + random.nextInt(8)));
            } else if (event == 0) {
                var unused = replica.submit(send(1 + random.nextInt(8)), MINUTE); // an early lease may follow
            } else if (event == 1) {
                replica.commitRemote(new Command.Take("orders", 1 + random.nextInt(8), 0));
            } else if (event < 4) {
                enter(mode, random.nextBoolean() ? 1 : 3, random.nextBoolean() ? 0 : MINUTE);
            } else if (event < 6 && replica.canCommit()) {
                replica.commit();
            } else if (event == 6 && replica.canConfirm()) {
                replica.confirm();
            } else if (event > 6 && replica.canApply()) {
                applyNext();
            }
            assertThat(consumers.inFlight("orders")).as("seed %d", seed).isZero();
        }
        assertThat(callers).as("seed %d", seed).allMatch(Caller::isDone);
    }

    @Test
    void aPollOfTheEmptyQueueDoesNotWaitForTheLaterFetch() {
        emptyTheFirstFetch(MINUTE, 1, 3);
        enter(FetchMode.TAKE, 1, 0);
        replica.confirm();
        assertThat(outcome(2)).isEqualTo("0 messages");
    }

    @Test
    void theLaterFetchServesTheEarlierCallerFirst() {
        emptyTheFirstFetch(MINUTE, 1, 1);
        replica.commitRemote(send(3));
        applyNext();
        assertThat(replica.uncommitted())
                .as("only the take of the later caller")
                .isEqualTo(1);
        replica.commit();
        applyNext();
        assertThat(outcomes()).containsExactly("1 messages", "pending");
        replica.commit();
        applyNext();
        assertThat(outcomes()).containsExactly("1 messages", "1 messages");
    }

    @Test
    void closeEndsTheLineAtOnceAndLetsAFetchServeItsCaller() {
        emptyTheFirstFetch(MINUTE, 1, 1);
        consumers.stop(() -> new ClosedException("closed"));
        assertThat(outcomes()).containsExactly("ClosedException", "pending");
        replica.commitRemote(send(1));
        replica.commit();
        applyNext();
        applyNext();
        assertThat(outcomes()).containsExactly("ClosedException", "1 messages");
    }

    @ParameterizedTest
    @CsvSource({"1, false, 0 messages", "2, false, 0 messages", "1, true, ClosedException"})
    void onlyTheCallerOfAnOverdueAndThenLostTakeIsTold(int waitMinutes, boolean closes, String first) {
        emptyTheFirstFetch(waitMinutes * MINUTE, 1, 3);
        if (closes) {
            consumers.stop(() -> new ClosedException("closed"));
        }
        commitAndTimeOut();
        confirmReads();
        clock.advance(Duration.ofMinutes(1));
        confirmReads();
        replica.loseResponses();
        assertThat(outcomes()).containsExactly(first, UNKNOWN);
    }

    @ParameterizedTest
    @CsvSource({"true, " + UNKNOWN, "false, 3 messages"})
    void callersAroundAnOverdueTakeAreServedOnceItEnds(boolean lost, String own) {
        emptyTheFirstFetch(2 * MINUTE, 1, 3);
        commitAndTimeOut();
        enter(FetchMode.TAKE, 1, MINUTE);
        replica.commitRemote(send(5));
        replica.applyNext();
        if (lost) {
            replica.loseResponses();
        }
        completeCommands();
        assertThat(outcomes()).containsExactly("1 messages", own, "1 messages");
    }

    @Test
    void aLaterCallerDoesNotWaitForAnOverdueTakeThatCannotServeIt() {
        overdueTake(3);
        replica.rejectsAll = true;
        enter(FetchMode.TAKE, 1, 0);
        assertThat(outcome(1)).isInstanceOf(NoLeaderException.class);
    }

    @ParameterizedTest
    @CsvSource({"4, 1 messages", "5, pending"})
    void aTakeThatOvertookALostOneServesItsCallerAfterwards(int takenByOthers, String expected) {
        overdueTake(1);
        enter(FetchMode.TAKE, 1, MINUTE);
        replica.commitRemote(new Command.Take("orders", takenByOthers, 0));
        replica.applyNext();
        replica.commit();
        replica.applyNext();
        replica.respond(3);
        assertThat(outcomes()).containsExactly("pending", "pending");
        replica.loseResponses();
        assertThat(outcomes()).containsExactly(UNKNOWN, expected);
    }

    @Test
    void aLostTakeIsReportedToItsCallerAlthoughLaterTakesHaveResponded() {
        overdueTake(1);
        IntStream.range(0, 3).forEach(i -> enter(FetchMode.TAKE, 1, MINUTE)); // the last two share a take
        replica.commitRemote(new Command.Take("orders", 5, 0));
        replica.commit(); // empty
        replica.commitRemote(send(1));
        replica.commit(); // serves the caller of the empty take
        while (replica.canApply()) {
            replica.applyNext();
        }
        while (replica.pendingResponses() > 1) {
            replica.respond(1);
        }
        replica.loseResponses();
        assertThat(outcomes()).containsExactly(UNKNOWN, "1 messages", "pending", "pending");
    }

    @Test
    void lostBatchTakesOfCancelledCallersAffectNobodyElse() {
        IntStream.of(3, 3, 1, 1, 1, 1, 1, 1).forEach(max -> enter(FetchMode.TAKE, max, MINUTE));
        loseFetchesOfCancelledCallers(2, 3, 3);
        assertThat(outcomes().subList(2, 8)).containsOnly("pending");
        clock.advance(Duration.ofMinutes(1));
        confirmReads();
        assertThat(outcomes().subList(2, 8)).containsOnly("0 messages");
    }

    @Test
    void aLostTakeFailsThoseOfItsCallersThatHaveNotLeft() {
        IntStream.of(1, 1, 5, 1).forEach(max -> enter(FetchMode.TAKE, max, MINUTE));
        loseFetchesOfCancelledCallers(1, 2);
        assertThat(outcomes().subList(1, 4)).containsExactly(UNKNOWN, "pending", "pending");
    }

    @ParameterizedTest
    @CsvSource({"0, " + UNKNOWN, "1, CancellationException"})
    void aLostLeaseFailsOnlyItsOwnCaller(int cancelling, String own) {
        IntStream.of(3, 1, 1).forEach(max -> enter(FetchMode.LEASE.withRuns(FetchMode.Runs.OF_GROUPS), max, MINUTE));
        loseFetchesOfCancelledCallers(cancelling, 1);
        assertThat(outcomes()).containsExactly(own, "pending", "pending");
    }

    @Test
    void noFetchOvertakesTheSurplusOfASharedOne() {
        IntStream.of(1, 1, 1, 1).forEach(max -> enter(FetchMode.TAKE, max, MINUTE));
        replica.commitRemote(send(2));
        applyNext();
        replica.commit();
        callers.get(0).cancel(false);
        replica.commitRemote(send(2));
        replica.applyNext();
        replica.applyNext();
        assertThat(replica.uncommitted()).isZero();
        completeCommands();
        assertThat(outcomes().subList(1, 4)).containsOnly("1 messages");
        assertThat(replica.history.get(replica.history.size() - 1)).containsExactly(4L);
    }

    @Test
    void everyCallerLearnsThatItsResponseWasLost() {
        commitTwoTakes();
        replica.loseResponses();
        confirmReads();

        assertThat(replica.gone).containsExactlyInAnyOrder(1L, 2L);
        assertThat(outcome(0)).isInstanceOf(OutcomeUnknownException.class);
        assertThat(outcome(1)).isInstanceOf(OutcomeUnknownException.class);
    }

    /** The HTTP server cancels its takes before the node closes. */
    @Test
    void closeWithoutMajorityIsUnknownAfterAnEarlierCallerCancelled() {
        commitTwoTakes();
        callers.get(0).cancel(false);
        consumers.stop(() -> new ClosedException("closed"));
        replica.loseResponses();
        consumers.abandon(() -> new ClosedException("closed"));

        assertThat(replica.gone).containsExactlyInAnyOrder(1L, 2L);
        assertThat(outcome(1)).isInstanceOf(OutcomeUnknownException.class);
    }

    @Test
    void longPollLearnsThatItsResponseWasLost() {
        commitTwoTakes();
        replica.commitRemote(send(2));
        while (replica.canApply()) {
            applyNext();
        }
        enter(FetchMode.TAKE, 1, 0);
        enter(FetchMode.TAKE, 1, TimeUnit.SECONDS.toNanos(1));
        replica.commit();
        replica.commit();
        replica.loseResponses();
        while (clock.runNextTask(TimeUnit.SECONDS.toNanos(2))) {
            confirmReads();
        }

        assertThat(replica.gone).containsExactlyInAnyOrder(3L, 4L);
        assertThat(outcome(3)).isInstanceOf(OutcomeUnknownException.class);
    }

    @Test
    void recoveryPutsBackMessagesThatWaitedForAnEarlierResponse() {
        commitTwoTakes();
        replica.applyNext();
        replica.applyNext();
        replica.respond(1);

        consumers.restart();
        consumers.restart();
        replica.respond(0);
        while (replica.canCommit()) {
            replica.commit();
            applyNext();
        }

        assertThat(outcome(1)).isInstanceOf(OutcomeUnknownException.class);
        assertThat(replica.history.get(replica.history.size() - 1)).containsExactlyInAnyOrder(1L, 2L);
        assertThat(replica.queueStats("orders").available(false)).isEqualTo(2);
    }

    /** Gives each of two callers a committed take. Neither may be told that nothing was removed if it is lost. */
    private void commitTwoTakes() {
        replica.commitRemote(send(2));
        applyNext();
        for (int i = 0; i < 2; i++) {
            enter(FetchMode.TAKE, 1, 0);
            replica.commit();
        }
    }

    /** Each send causes a fetch, which is committed. The first callers then cancel. */
    private void loseFetchesOfCancelledCallers(int cancelling, int... sends) {
        for (int count : sends) {
            replica.commitRemote(send(count));
            applyNext();
        }
        IntStream.of(sends).forEach(count -> replica.commit());
        callers.subList(0, cancelling).forEach(caller -> caller.cancel(false));
        replica.loseResponses();
    }

    /** Gives each of two waiting callers a fetch, and commits only the first. */
    private void emptyTheFirstFetch(long waitNanos, int... batchSizes) {
        replica.commitRemote(send(2));
        applyNext();
        IntStream.of(batchSizes).forEach(max -> enter(FetchMode.TAKE, max, waitNanos));
        replica.commitRemote(new Command.Take("orders", 2, 0));
        replica.commit();
        applyNext();
        applyNext();
    }

    /** The first caller waits for an overdue take, and further messages are ready. */
    private void overdueTake(int max) {
        replica.commitRemote(send(1));
        applyNext();
        enter(FetchMode.TAKE, max, 3 * MINUTE);
        commitAndTimeOut();
        replica.commitRemote(send(5));
        replica.applyNext();
    }

    /** Applies the next take, whose response does not arrive within the timeout. */
    private void commitAndTimeOut() {
        replica.commit();
        replica.applyNext();
        clock.advance(Duration.ofMinutes(1));
        replica.tick();
    }

    private void completeCommands() {
        while (replica.pendingResponses() > 0 || replica.canCommit()) {
            if (replica.pendingResponses() > 0) {
                replica.respond(0);
            } else {
                replica.commit();
                replica.applyNext();
            }
        }
    }

    private void confirmReads() {
        while (replica.canConfirm()) {
            replica.confirm();
        }
    }

    private void enter(FetchMode mode, int max, long waitNanos) {
        var caller = new Caller<Integer>(new Lifecycle(), max, MINUTE, Runnable::run, List::size);
        callers.add(caller);
        consumers.enter("orders", mode, caller, waitNanos);
    }

    private void applyNext() {
        replica.applyNext();
        replica.respond(0);
    }

    private Command send(int count) {
        Stream<MessageBody> bodies = Stream.generate(() -> new MessageBody(new byte[1], "", Map.of(), ++sent, null));
        return new Command.SendAll("orders", bodies.limit(count).toList());
    }

    /** Returns the outcome of each caller, with the name of its exception if it failed. */
    private List<String> outcomes() {
        return IntStream.range(0, callers.size())
                .mapToObj(this::outcome)
                .map(outcome -> outcome instanceof String text
                        ? text
                        : outcome.getClass().getSimpleName())
                .toList();
    }

    private Object outcome(int caller) {
        return callers.get(caller)
                .<Object>handle((count, failure) -> failure != null ? failure : count + " messages")
                .getNow("pending");
    }
}
