package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.net.PeerCodecTest;
import io.raftqueue.stock.Proof;
import java.util.List;

/** Maps rows of the jgroups-raft defect table to the tests of sessions and of the peer protocol. */
public final class ReplicaProofs {
    private ReplicaProofs() {}

    private static Proof session(String method, Proof.Check check) {
        return Proof.of("ClientSessionTest." + method, check);
    }

    /** Pins the wire format. ArchitectureTest keeps Java serialization out of all packages. */
    private static Proof pinned() {
        return Proof.of(
                "PeerCodecTest.encodingsMatchGoldenBytes", () -> new PeerCodecTest().encodingsMatchGoldenBytes());
    }

    /** Returns the tests for the row. */
    public static List<Proof> of(String row) {
        return switch (row) {
            case "S1" ->
                List.of(
                        session(
                                "inFlightBatchesAreResentInOrder",
                                () -> new ClientSessionTest().inFlightBatchesAreResentInOrder()),
                        Proof.of(
                                "ForwardedBatchesTest.batchesAreAppendedOnceInOrder",
                                () -> new ForwardedBatchesTest().batchesAreAppendedOnceInOrder()),
                        Proof.of(
                                "ForwardedBatchesTest.batchesAppliedInEarlierTermsAreDeduplicated",
                                () -> new ForwardedBatchesTest().batchesAppliedInEarlierTermsAreDeduplicated()));
            case "S2" ->
                List.of(
                        session(
                                "sentCommandHasUnknownOutcomeAndReportsLateResult",
                                () -> new ClientSessionTest().sentCommandHasUnknownOutcomeAndReportsLateResult()),
                        session(
                                "closeReportsKnownOutcomeToEachCaller",
                                () -> new ClientSessionTest().closeReportsKnownOutcomeToEachCaller()));
            case "S3" ->
                List.of(
                        session(
                                "excessCallsAreRejectedBeforeQueuing",
                                () -> new ClientSessionTest().excessCallsAreRejectedBeforeQueuing()),
                        session(
                                "unsentCommandFailsAsNotApplied",
                                () -> new ClientSessionTest().unsentCommandFailsAsNotApplied()));
            case "S4" -> List.of(pinned());
            case "S9" ->
                List.of(
                        pinned(),
                        Proof.of(
                                "PeerCodecTest.aHostileLengthCostsNoMemory",
                                () -> new PeerCodecTest().aHostileLengthCostsNoMemory()));
            default -> List.of();
        };
    }
}
