package io.raftqueue.mutants;

import io.raftqueue.mutants.MutatedLibrary.Change;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Removes each hardening from the subclasses of jgroups-raft, and expects a deterministic test to fail. The mutants of
 * the consensus module around them are in {@code MutantsTest}.
 */
@Tag("campaign")
class HardeningMutantsTest {

    private static final String SCENARIOS = "engine.consensus.ConsensusScenariosTest#holds";
    private static final String PROTOCOLS = "engine.consensus.JGroupsProtocolsTest#";

    /** Each is named after the defect that returns. */
    enum Mutant {
        PROBES_ARE_NOT_CHECKED(
                SCENARIOS,
                "HardenedFollower",
                "if (!has(prevIndex, prevTerm)) {",
                "if (entries.size() > 0 && !has(prevIndex, prevTerm)) {"),
        ONLY_THE_FIRST_TERM_IS_COMPARED(
                SCENARIOS, "HardenedFollower", "while (present < all.length &&", "while (present < 0 &&"),
        UNMATCHED_TAIL_IS_COMMITTED(SCENARIOS, "HardenedFollower", "Math.min(leaderCommit, matched)", "leaderCommit"),
        UNMATCHED_TAIL_IS_ACKNOWLEDGED(
                SCENARIOS, "HardenedFollower", "new AppendResult(AppendResult.Result.OK, matched)", "result"),
        CONFLICT_DELETES_ITS_WHOLE_TERM(
                SCENARIOS,
                "HardenedFollower",
                "return conflict;",
                "return super.getFirstIndexOfConflictingTerm(conflict, term);"),
        EARLIER_TERMS_ARE_COMMITTED_BY_COUNTING(
                SCENARIOS, "HardenedRaft", "Math.max(firstIndexOfTerm, commit_index + 1)", "commit_index + 1"),
        LEADER_COUNTS_BEFORE_ITS_FSYNC(
                SCENARIOS,
                "DurableRequests",
                "requests.set(index, new Entry<>(caller, options));",
                "super.create(index, leader, caller, majority, options);"),
        ONLY_THE_ACKNOWLEDGED_INDEX_COMMITS(
                SCENARIOS,
                "HardenedRaft",
                "commitTo(((DurableRequests) request_table).lastOnMajority());",
                "commitTo(durable >= firstIndexOfTerm && request_table.isCommitted(last_appended) ? last_appended : 0);"),
        REMOVED_LEADER_COUNTS_ITS_COPY(SCENARIOS, "HardenedRaft", "countedOwnIndex && isVoter()", "countedOwnIndex"),
        COPIES_OF_REMOVED_VOTERS_COUNT(SCENARIOS, "HardenedRaft", "impl.init(); //", "createCommitTable(); //"),
        MAJORITY_KEEPS_ITS_SIZE(
                SCENARIOS, "HardenedRaft", "computeMajority();", "if (majority < 0) computeMajority();"),
        FOLLOWERS_IGNORE_UNCOMMITTED_MEMBERS(
                SCENARIOS, "HardenedRaft", "host().onAppended(StoredEntry.unwrap(entries));", ""),
        LEARNERS_COUNT_BY_NAME(SCENARIOS, "Addresses", " + \" (learner)\"", ""),
        FAILED_ENTRIES_ARE_SKIPPED(SCENARIOS, "QueueStateMachine", "failure = e;", ""),
        VOTES_ARE_NOT_STORED(
                SCENARIOS,
                "WritableLog",
                "storage.saveTermAndVote(term, vote);",
                "storage.saveTermAndVote(term, null);"),
        VOTES_OF_OTHER_TERMS_COUNT(SCENARIOS, "HardenedElection", "header.currTerm() == raft.currentTerm()", "true"),
        LEARNERS_NEVER_VOTE(SCENARIOS, "HardenedElection", "voteAsLearner(message.getSrc(), header.currTerm());", ""),
        VOTES_WITH_BETTER_LOGS_COUNT(SCENARIOS, "HardenedElection", "getVotes().remove(voter);", ""),
        DIRECT_VOTES_IGNORE_THE_LOG(SCENARIOS, "JGroupsRaft", "raft.host().isUpToDate(request)", "true"),
        REFUSED_VOTES_COUNT(SCENARIOS, "JGroupsRaft", " && vote.granted()", ""),
        REMOVED_CANDIDATE_COUNTS_ITS_VOTE(SCENARIOS, "HardenedElection", "hardened.isVoter() ? 0 : 1", "0"),
        VIEW_CHANGES_DURING_A_ROUND(
                PROTOCOLS + "logOfAVoterThatLeftTheViewStillCounts",
                "HardenedElection",
                "(View ofChannel) {}",
                "(View ofChannel) { view = ofChannel; }"),
        REJECTION_IS_A_MATCH(PROTOCOLS + "rejectionIsNoMatch", "JGroupsRaft", "follower.matchIndex(matched);", ""),
        STOCK_NODES_TAKE_PART(
                PROTOCOLS + "messagesOfStockNodesAreDropped", "RaftLink", "raftHeader(message) == null ?", "true ?"),
        ANY_THREAD_CHANGES_THE_TERM(
                PROTOCOLS + "otherThreadsChangeNothing",
                "HardenedRaft",
                "raftThread == Thread.currentThread()",
                "true"),
        FAILED_REQUESTS_ARE_NEVER_COMMITTED(
                PROTOCOLS + "soleVoterStopsIfItsRequestTableFails", "DurableRequests", "failure = e;", ""),
        FULL_DISK_GOES_UNNOTICED(
                "engine.consensus.FollowerResponsesTest#appendGetsNoResponseWhileTheDiskIsFull",
                "WritableLog",
                "throw new DiskFullException();",
                "");

        final String test;
        final Change change;

        Mutant(String test, String file, String from, String to) {
            this.test = test;
            this.change = new Change("engine/jgroups/raft/" + file, from, to);
        }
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
