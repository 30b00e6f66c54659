package io.raftqueue.stock;

import io.raftqueue.internal.engine.consensus.ConsensusProofs;
import io.raftqueue.internal.engine.log.LogProofs;
import io.raftqueue.internal.engine.replica.ReplicaProofs;
import java.util.ArrayList;
import java.util.List;

/**
 * The known defects of jgroups-raft 1.1.4, each with a reproduction and with tests showing that RaftQueue does not have
 * it.
 */
final class EngineTable {
    /**
     * One defect.
     *
     * @param id the identifier used in UPSTREAM-DEFECTS.md and in comments
     * @param defect a short description
     * @param stock reproduces the defect on jgroups-raft, and fails if it does not occur
     */
    record Row(String id, String defect, Proof.Schedule stock) {

        /** The scenarios that fail if the defect occurs in RaftQueue. */
        List<Proof> proofs() {
            List<Proof> proofs = new ArrayList<>(ConsensusProofs.of(id));
            proofs.addAll(LogProofs.of(id));
            proofs.addAll(ReplicaProofs.of(id));
            return proofs;
        }
    }

    private EngineTable() {}

    static List<Row> rows() {
        List<Row> rows = new ArrayList<>();
        row(rows, "C1", "a read commits an entry without a majority", StockReplication::readCommitsWithoutAMajority);
        row(rows, "C2", "a deposed leader applies its own tail", StockReplication::aDeposedLeaderAppliesItsOwnTail);
        row(
                rows,
                "C3",
                "an overlapping batch is acked but not stored",
                StockReplication::overlappingBatchIsAckedButNotStored);
        row(
                rows,
                "C4",
                "old-term entries are committed by counting replicas",
                StockReplication::oldTermsEntriesCommittedByCounting);
        row(rows, "C5", "a deposed leader appends and sends", StockReplication::aDeposedLeaderAppendsAndSends);
        row(rows, "C6", "entries are sent before they are appended", StockReplication::sentBeforeItIsAppended);
        row(rows, "C7", "a follower never catches up under load", StockReplication::neverCatchesUpUnderLoad);
        row(rows, "C8", "an entry acked by all is not committed", StockReplication::ackedByAllNotCommitted);
        row(rows, "C9", "one frozen follower blocks the cluster", StockReplication::frozenFollowerBlocksTheCluster);
        row(rows, "C10", "a conflict deletes committed entries", StockReplication::conflictDeletesItsWholeTerm);
        row(rows, "C11", "an entry that fails to apply is skipped", StockReplication::failedEntryIsSkipped);
        row(rows, "E1", "a vote races with an ack", StockElections::voteRacesWithAck);
        row(rows, "E2", "an old leader installed in a new term", StockElections::anOldLeaderInstalledInANewTerm);
        row(rows, "E3", "votes of other terms count", StockElections::votesOfOtherTermsCount);
        row(
                rows,
                "E4",
                "the term decreases and votes are forgotten",
                StockElections::termDecreasesAndVotesAreForgotten);
        row(rows, "E5", "a leader is elected by an old membership", StockElections::electedByAnOldMembership);
        row(rows, "E6", "pre-vote waits forever for all members", StockElections::preVoteWaitsForeverForAllMembers);
        row(rows, "E7", "a member with a higher term is left behind", StockElections::memberWithHigherTermIsLeftBehind);
        row(
                rows,
                "E8",
                "learners and non-members count toward a majority",
                StockElections::nonVotersCountTowardAMajority);
        row(rows, "E9", "an isolated leader leads for 40 s", StockElections::anIsolatedLeaderLeadsFor40S);
        row(rows, "E10", "the majority size is stale after a snapshot", StockElections::majorityIsStaleAfterASnapshot);
        row(rows, "E11", "a learner raises the term without bound", StockElections::learnerRaisesTheTermWithoutBound);
        row(rows, "E12", "two clusters merge and keep two leaders", StockElections::twoClustersMergeTwoLeaders);
        row(
                rows,
                "E13",
                "a node with an empty disk votes under its old id",
                StockElections::emptyNodeVotesUnderItsOldId);
        row(
                rows,
                "E14",
                "the log of a voter that left the view is ignored",
                StockElections::logOfADepartedVoterIsIgnored);
        row(rows, "D1", "fsync is off", StockDisk::fsyncIsOff);
        row(rows, "D2", "I/O errors are only printed", StockDisk::ioErrorsArePrinted);
        row(rows, "D3", "snapshots and votes are not fsynced", StockDisk::snapshotsAndVotesAreNotForced);
        row(rows, "D4", "a snapshot does not record its index", StockDisk::aSnapshotWithoutItsIndex);
        row(rows, "D5", "no checksums", StockDisk::noChecksums);
        row(rows, "D6", "dropping a prefix copies the rest", StockDisk::droppingAPrefixCopiesTheRest);
        row(rows, "D7", "two nodes can open one directory", StockDisk::twoLogsOpenOneDirectory);
        row(rows, "D8", "the log cache diverges from the log", StockDisk::cacheDivergesFromTheLog);
        row(rows, "D9", "an installed snapshot loses the log", StockDisk::anInstalledSnapshotLosesTheLog);
        row(rows, "D10", "leftover and partial files", StockDisk::leftOverAndPartialFiles);
        row(rows, "D11", "a commit index ahead of the log", StockDisk::aCommitIndexAheadOfTheLog);
        row(rows, "S1", "a write reported as failed is committed", StockClients::failedWriteIsCommitted);
        row(rows, "S2", "a forwarded call never completes", StockClients::forwardedCallNeverCompletes);
        row(rows, "S3", "failures are reported in three ways", StockClients::failuresAreReportedInThreeWays);
        row(rows, "S4", "Throwables are sent with Java serialization", StockClients::throwablesTravelJavaSerialized);
        row(rows, "S5", "snapshot cost grows with the backlog", StockClients::snapshotCostGrowsWithTheBacklog);
        row(rows, "S6", "a new member knows only itself", StockClients::newMemberKnowsOnlyItself);
        row(
                rows,
                "S9",
                "any peer can trigger deserialization of any class",
                StockClients::anyPeerCanTriggerDeserialization);
        row(rows, "S11", "a restart applies entries again", StockClients::restartAppliesEntriesAgain);
        return rows;
    }

    private static void row(List<Row> rows, String id, String defect, Proof.Schedule stock) {
        rows.add(new Row(id, defect, stock));
    }
}
