package io.raftqueue.internal.engine.log;

import io.raftqueue.stock.Proof;
import java.util.List;

/** Maps the rows of the table of jgroups-raft's defects to the log's tests. */
public final class LogProofs {
    private LogProofs() {}

    private static List<Proof> defects(String method, Proof.Check check) {
        return List.of(Proof.of("EngineDefectsTest." + method, check));
    }

    /** Returns the tests for a row. */
    public static List<Proof> of(String row) {
        EngineDefectsTest t = new EngineDefectsTest();
        MessagesAndSnapshotsTest messages = new MessagesAndSnapshotsTest();
        return switch (row) {
            case "D1" -> defects("fsyncIsOnUnlessItIsTurnedOff", t::fsyncIsOnUnlessItIsTurnedOff);
            case "D2" ->
                defects("anErrorStopsTheLogAndAShortWriteIsContinued", t::anErrorStopsTheLogAndAShortWriteIsContinued);
            case "D3" ->
                defects("snapshotIsDurableBeforeSegmentsAreDeleted", t::snapshotIsDurableBeforeSegmentsAreDeleted);
            case "D4" ->
                defects("nothingIsAppliedTwiceAfterSnapshotAndCrash", t::nothingIsAppliedTwiceAfterSnapshotAndCrash);
            case "D5" -> defects("aFlippedBitIsNeverServed", t::aFlippedBitIsNeverServed);
            case "D6" -> defects("droppingThePrefixCopiesNothing", t::droppingThePrefixCopiesNothing);
            case "D7" ->
                List.of(Proof.on(
                        "EngineDefectsTest.secondProcessIsRejectedImmediately", t::secondProcessIsRejectedImmediately));
            case "D8" ->
                defects(
                        "theCacheIsBoundedInBytesAndNeverDisagreesWithTheLog",
                        t::theCacheIsBoundedInBytesAndNeverDisagreesWithTheLog);
            case "D9" ->
                defects("anInstalledSnapshotSurvivesTheNextRestart", t::anInstalledSnapshotSurvivesTheNextRestart);
            case "D10" -> defects("unpublishedTemporaryFilesAreIgnored", t::unpublishedTemporaryFilesAreIgnored);
            case "D11" -> defects("aCommitIndexAheadOfTheDiskDoesNoHarm", t::aCommitIndexAheadOfTheDiskDoesNoHarm);
            case "S5" -> defects("snapshotSizeIsIndependentOfBacklog", t::snapshotSizeIsIndependentOfBacklog);
            case "S11" ->
                List.of(Proof.of(
                        "MessagesAndSnapshotsTest.afterARestartNothingBeforeTheSnapshotIsApplied",
                        messages::afterARestartNothingBeforeTheSnapshotIsApplied));
            default -> List.of();
        };
    }
}
