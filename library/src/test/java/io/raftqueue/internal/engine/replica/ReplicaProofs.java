package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.net.PeerCodecTest;
import io.raftqueue.stock.Proof;
import java.util.List;
import java.util.function.Consumer;

/** Maps rows of the jgroups-raft defect table to the tests of sessions and of the peer protocol. */
public final class ReplicaProofs {
    private ReplicaProofs() {}

    private static Proof session(String method, Consumer<ClientSessionTest> test) {
        return Proof.of("ClientSessionTest." + method, () -> test.accept(new ClientSessionTest()));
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
                        session("inFlightBatchesAreResentInOrder", ClientSessionTest::inFlightBatchesAreResentInOrder),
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
                                ClientSessionTest::sentCommandHasUnknownOutcomeAndReportsLateResult),
                        session(
                                "closeReportsKnownOutcomeToEachCaller",
                                ClientSessionTest::closeReportsKnownOutcomeToEachCaller));
            case "S3" ->
                List.of(
                        session(
                                "excessCallsAreRejectedBeforeQueuing",
                                ClientSessionTest::excessCallsAreRejectedBeforeQueuing),
                        session("unsentCommandFailsAsNotApplied", ClientSessionTest::unsentCommandFailsAsNotApplied));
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
