package io.raftqueue.internal.engine.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.consensus.FollowerStatus;
import io.raftqueue.internal.engine.consensus.Member;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** When a learner may vote. Times are in milliseconds, and the first round starts at 0 with commit index 100. */
@Tag("deterministic")
class CatchUpTest {
    private static final int ELECTION_TIMEOUT = 500;
    private static final Member LEARNER = new Member("node04", new UUID(4, 4), "localhost:3007", "", false);

    /** The origin of {@link System#nanoTime} is arbitrary, so the clock overflows during the tests. */
    private static final long ORIGIN = Long.MAX_VALUE - TimeUnit.MILLISECONDS.toNanos(250);

    private final CatchUp catchUp = new CatchUp(Duration.ofMillis(ELECTION_TIMEOUT), 100, ORIGIN);

    private static long at(long millis) {
        return ORIGIN + TimeUnit.MILLISECONDS.toNanos(millis);
    }

    private boolean mayVote(long now, long stored, long committed, long silence) {
        var status = new FollowerStatus(LEARNER, stored, committed - stored, silence);
        return catchUp.advance(status, committed, at(now));
    }

    private boolean mayVoteAfterApplying(long now, long applied, long committed) {
        catchUp.onReport(applied, at(now));
        return mayVote(now, applied, committed, 0);
    }

    /** Lets a learner that does not report end a round in every 100 ms. Returns when it first may vote, or -1. */
    private long firstVoteWithoutReports(long from, long to, long silence) {
        for (long now = from; now <= to; now += 100) {
            if (mayVote(now, 100, 100, silence)) {
                return now;
            }
        }
        return -1;
    }

    @Test
    void aRoundOfAtMostAnElectionTimeoutSuffices() {
        assertThat(mayVoteAfterApplying(100, 99, 150)).isFalse();
        assertThat(mayVoteAfterApplying(ELECTION_TIMEOUT, 100, 200)).isTrue();
    }

    @Test
    void aSlowerRoundStartsAnotherFromTheCommitIndex() {
        assertThat(mayVoteAfterApplying(501, 100, 200)).isFalse();
        assertThat(mayVoteAfterApplying(600, 199, 210)).isFalse();
        assertThat(mayVoteAfterApplying(1_002, 200, 300)).isFalse();
        assertThat(mayVoteAfterApplying(1_502, 300, 400)).isTrue();
    }

    @Test
    void theRoundsEntriesMustBeBothStoredAndApplied() {
        catchUp.onReport(100, at(100));
        assertThat(mayVote(100, 99, 100, 0)).isFalse();
        catchUp.onReport(99, at(200));
        assertThat(mayVote(200, 100, 100, 0)).isFalse();
        assertThat(mayVoteAfterApplying(300, 100, 100)).isTrue();
    }

    @Test
    void theLearnerMustHaveRespondedWithinAnElectionTimeout() {
        catchUp.onReport(100, at(0));
        assertThat(mayVote(100, 100, 100, -1)).as("never responded").isFalse();
        assertThat(mayVote(100, 100, 100, ELECTION_TIMEOUT + 1)).isFalse();
        assertThat(mayVote(100, 100, 100, ELECTION_TIMEOUT)).isTrue();
    }

    @Test
    void aLearnerOfAnOlderReleaseMustRespondForTwoSeconds() {
        assertThat(firstVoteWithoutReports(0, 9_000, 0)).isEqualTo(2_000);
    }

    @Test
    void theProbationCountsOnlyUntilTheLastResponse() {
        assertThat(firstVoteWithoutReports(0, 9_000, 300)).isEqualTo(2_300);
    }

    @Test
    void silenceRestartsTheProbation() {
        assertThat(firstVoteWithoutReports(0, 1_000, 0)).isEqualTo(-1);
        assertThat(mayVote(1_100, 100, 100, ELECTION_TIMEOUT + 1)).isFalse();
        assertThat(firstVoteWithoutReports(1_200, 9_000, 0)).isEqualTo(3_200);
    }

    @Test
    void aSlowRoundIsNeverEnoughAfterTheProbation() {
        assertThat(firstVoteWithoutReports(0, 1_900, 0)).isEqualTo(-1);
        assertThat(mayVote(2_500, 100, 100, 0)).isFalse();
        assertThat(mayVote(2_600, 100, 100, 0)).isTrue();
    }

    /** The last report expires after three seconds, and the first round after it is too slow. */
    @Test
    void aLearnerThatStopsReportingStartsANewProbation() {
        assertThat(firstVoteWithoutReports(0, 900, 0)).isEqualTo(-1);
        catchUp.onReport(99, at(1_000));
        assertThat(firstVoteWithoutReports(1_000, 9_000, 0)).isEqualTo(6_100);
    }
}
