package io.raftqueue.stock;

import io.raftqueue.internal.consensus.ConsensusProofs;
import io.raftqueue.internal.log.LogProofs;
import io.raftqueue.internal.replica.ReplicaProofs;
import java.util.ArrayList;
import java.util.List;

/** The table: each way in which jgroups-raft 1.1.4 is found to fail, shown on it, and shown not to be a way of ours. */
final class EngineTable {
    /**
     * One row.
     *
     * @param id its name in jgroups-raft.md and in comments
     * @param what goes wrong
     * @param stock plays it on the engine, and fails if nothing goes wrong
     * @param here play it on ours, and fail if anything goes wrong
     */
    record Row(String id, String what, Proof.Schedule stock, List<Proof> here) {}

    private EngineTable() {}

    static List<Row> rows() {
        List<Row> rows = new ArrayList<>();
        row(rows, "C1", "a read commits what no majority has", StockReplication::aReadCommitsWhatNoMajorityHas);
        row(rows, "C2", "a deposed leader applies its own tail", StockReplication::aDeposedLeaderAppliesItsOwnTail);
        row(
                rows,
                "C3",
                "an overlapping batch is acked, not taken",
                StockReplication::anOverlappingBatchIsAckedNotTaken);
        row(
                rows,
                "C4",
                "old terms' entries committed by counting",
                StockReplication::oldTermsEntriesCommittedByCounting);
        row(rows, "C5", "a deposed leader appends and sends", StockReplication::aDeposedLeaderAppendsAndSends);
        row(rows, "C6", "sent before it is appended", StockReplication::sentBeforeItIsAppended);
        row(rows, "C7", "never catches up under load", StockReplication::neverCatchesUpUnderLoad);
        row(rows, "C8", "acked by all, not committed", StockReplication::ackedByAllNotCommitted);
        row(rows, "C9", "one frozen follower stops everybody", StockReplication::oneFrozenFollowerStopsEverybody);
        row(rows, "E1", "vote and ack at the same time", StockElections::voteAndAckAtTheSameTime);
        row(rows, "E2", "an old leader installed in a new term", StockElections::anOldLeaderInstalledInANewTerm);
        row(rows, "E3", "votes of other terms count", StockElections::votesOfOtherTermsCount);
        row(rows, "E4", "the term goes back, votes are forgotten", StockElections::theTermGoesBackVotesAreForgotten);
        row(rows, "E5", "elected by an old membership", StockElections::electedByAnOldMembership);
        row(rows, "E6", "the pre-vote waits for all, for ever", StockElections::thePreVoteWaitsForAllForEver);
        row(rows, "E7", "who has a higher term is left behind", StockElections::whoHasAHigherTermIsLeftBehind);
        row(rows, "E8", "learners and strangers are a majority", StockElections::learnersAndStrangersAreAMajority);
        row(rows, "E9", "an isolated leader leads for 40 s", StockElections::anIsolatedLeaderLeadsFor40S);
        row(rows, "E10", "the majority of before the snapshot", StockElections::theMajorityOfBeforeTheSnapshot);
        row(rows, "E11", "a learner raises the term for ever", StockElections::aLearnerRaisesTheTermForEver);
        row(rows, "E12", "two clusters merge, two leaders", StockElections::twoClustersMergeTwoLeaders);
        row(rows, "E13", "an empty disk votes by its old name", StockElections::anEmptyDiskVotesByItsOldName);
        row(rows, "D1", "fsync is off", StockDisk::fsyncIsOff);
        row(rows, "D2", "I/O errors are printed", StockDisk::ioErrorsArePrinted);
        row(rows, "D3", "snapshots and votes are not forced", StockDisk::snapshotsAndVotesAreNotForced);
        row(rows, "D4", "a snapshot without its index", StockDisk::aSnapshotWithoutItsIndex);
        row(rows, "D5", "no checksums", StockDisk::noChecksums);
        row(rows, "D6", "dropping a prefix copies the rest", StockDisk::droppingAPrefixCopiesTheRest);
        row(rows, "D7", "two open one directory", StockDisk::twoOpenOneDirectory);
        row(rows, "D8", "a cache beside the log", StockDisk::aCacheBesideTheLog);
        row(rows, "D9", "an installed snapshot loses the log", StockDisk::anInstalledSnapshotLosesTheLog);
        row(rows, "D10", "left-over and partial files", StockDisk::leftOverAndPartialFiles);
        row(rows, "D11", "a commit index ahead of the log", StockDisk::aCommitIndexAheadOfTheLog);
        row(rows, "S1", "told it failed, yet it was committed", StockClients::toldItFailedYetItWasCommitted);
        row(rows, "S2", "a forwarded call never ends", StockClients::aForwardedCallNeverEnds);
        row(rows, "S3", "one failure, three forms", StockClients::oneFailureThreeForms);
        row(rows, "S4", "Throwables travel Java-serialized", StockClients::throwablesTravelJavaSerialized);
        row(rows, "S5", "snapshots cost what the backlog weighs", StockClients::snapshotsCostWhatTheBacklogWeighs);
        row(rows, "S6", "a newcomer knows only itself", StockClients::aNewcomerKnowsOnlyItself);
        row(rows, "S9", "any class is deserialized for anybody", StockClients::anyClassIsDeserializedForAnybody);
        row(rows, "S11", "a second start applies again", StockClients::aSecondStartAppliesAgain);
        return rows;
    }

    private static void row(List<Row> rows, String id, String what, Proof.Schedule stock) {
        List<Proof> here = new ArrayList<>(ConsensusProofs.of(id));
        here.addAll(LogProofs.of(id));
        here.addAll(ReplicaProofs.of(id));
        rows.add(new Row(id, what, stock, here));
    }
}
