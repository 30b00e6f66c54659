package io.raftqueue.stock;

import io.raftqueue.internal.engine.consensus.ConsensusProofs;
import io.raftqueue.internal.engine.log.LogProofs;
import io.raftqueue.internal.engine.replica.ReplicaProofs;
import java.util.ArrayList;
import java.util.List;

/**
 * The known defects of jgroups-raft 1.1.6, each with a reproduction and with tests showing that RaftQueue does not have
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
        return List.of(
                new Row(
                        "C1",
                        "a read commits an entry without a majority",
                        StockReplication::readCommitsWithoutAMajority),
                new Row(
                        "C2",
                        "a deposed leader applies its own tail",
                        StockReplication::aDeposedLeaderAppliesItsOwnTail),
                new Row(
                        "C3",
                        "an overlapping batch is acked but not stored",
                        StockReplication::overlappingBatchIsAckedButNotStored),
                new Row(
                        "C4",
                        "old-term entries are committed by counting replicas",
                        StockReplication::oldTermsEntriesCommittedByCounting),
                new Row("C5", "a deposed leader appends and sends", StockReplication::aDeposedLeaderAppendsAndSends),
                new Row("C6", "entries are sent before they are appended", StockReplication::sentBeforeItIsAppended),
                new Row("C7", "a follower never catches up under load", StockReplication::neverCatchesUpUnderLoad),
                new Row("C8", "an entry acked by all is not committed", StockReplication::ackedByAllNotCommitted),
                new Row(
                        "C9",
                        "one frozen follower blocks the cluster",
                        StockReplication::frozenFollowerBlocksTheCluster),
                new Row("C10", "a conflict deletes committed entries", StockReplication::conflictDeletesItsWholeTerm),
                new Row("C11", "an entry that fails to apply is skipped", StockReplication::failedEntryIsSkipped),
                new Row("E1", "a vote races with an ack", StockElections::voteRacesWithAck),
                new Row("E2", "an old leader installed in a new term", StockElections::anOldLeaderInstalledInANewTerm),
                new Row("E3", "votes of other terms count", StockElections::votesOfOtherTermsCount),
                new Row(
                        "E4",
                        "the term decreases and votes are forgotten",
                        StockElections::termDecreasesAndVotesAreForgotten),
                new Row("E5", "a leader is elected by an old membership", StockElections::electedByAnOldMembership),
                new Row(
                        "E6",
                        "pre-vote waits forever for all members",
                        StockElections::preVoteWaitsForeverForAllMembers),
                new Row(
                        "E7",
                        "a member with a higher term is left behind",
                        StockElections::memberWithHigherTermIsLeftBehind),
                new Row("E9", "an isolated leader leads for 40 s", StockElections::anIsolatedLeaderLeadsFor40S),
                new Row(
                        "E10",
                        "the majority size is stale after a snapshot",
                        StockElections::majorityIsStaleAfterASnapshot),
                new Row("E12", "two clusters merge and keep two leaders", StockElections::twoClustersMergeTwoLeaders),
                new Row(
                        "E13",
                        "a node with an empty disk votes under its old id",
                        StockElections::emptyNodeVotesUnderItsOldId),
                new Row(
                        "E14",
                        "the log of a voter that left the view is ignored",
                        StockElections::logOfADepartedVoterIsIgnored),
                new Row("D1", "fsync is off", StockDisk::fsyncIsOff),
                new Row("D2", "I/O errors are only printed", StockDisk::ioErrorsArePrinted),
                new Row("D3", "snapshots and votes are not fsynced", StockDisk::snapshotsAndVotesAreNotForced),
                new Row("D4", "a snapshot does not record its index", StockDisk::aSnapshotWithoutItsIndex),
                new Row("D5", "no checksums", StockDisk::noChecksums),
                new Row("D6", "dropping a prefix copies the rest", StockDisk::droppingAPrefixCopiesTheRest),
                new Row("D7", "two nodes can open one directory", StockDisk::twoLogsOpenOneDirectory),
                new Row("D8", "the log cache diverges from the log", StockDisk::cacheDivergesFromTheLog),
                new Row("D9", "an installed snapshot loses the log", StockDisk::anInstalledSnapshotLosesTheLog),
                new Row("D10", "leftover and partial files", StockDisk::leftOverAndPartialFiles),
                new Row("D11", "a commit index ahead of the log", StockDisk::aCommitIndexAheadOfTheLog),
                new Row("S1", "a write reported as failed is committed", StockClients::failedWriteIsCommitted),
                new Row("S2", "a forwarded call never completes", StockClients::forwardedCallNeverCompletes),
                new Row("S3", "failures are reported in three ways", StockClients::failuresAreReportedInThreeWays),
                new Row(
                        "S4",
                        "Throwables are sent with Java serialization",
                        StockClients::throwablesTravelJavaSerialized),
                new Row("S5", "snapshot cost grows with the backlog", StockClients::snapshotCostGrowsWithTheBacklog),
                new Row("S6", "a new member knows only itself", StockClients::newMemberKnowsOnlyItself),
                new Row(
                        "S9",
                        "any peer can trigger deserialization of any class",
                        StockClients::anyPeerCanTriggerDeserialization),
                new Row("S11", "a restart applies entries again", StockClients::restartAppliesEntriesAgain));
    }
}
