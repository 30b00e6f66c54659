package io.raftqueue.internal.replica;

import io.raftqueue.internal.net.PeerCodecTest;
import io.raftqueue.stock.Proof;
import java.util.List;

/** Maps rows of the jgroups-raft defect table to the tests of sessions and of the peer protocol. */
public final class ReplicaProofs {
    private ReplicaProofs() {}

    private static Proof session(String method, Proof.Check check) {
        return Proof.of("ClientSessionTest." + method, check);
    }

    /** Pins the wire format. RoomsTest keeps Java serialization out of all packages. */
    private static Proof pinned() {
        return Proof.of(
                "PeerCodecTest.theBytesOfEachMessageStayWhatTheyAre",
                () -> new PeerCodecTest().theBytesOfEachMessageStayWhatTheyAre());
    }

    /** Returns the tests for the row. */
    public static List<Proof> of(String row) {
        return switch (row) {
            case "S1" ->
                List.of(
                        session(
                                "whatIsUnderWayIsSentAgainInItsOrder",
                                () -> new ClientSessionTest().whatIsUnderWayIsSentAgainInItsOrder()),
                        Proof.of(
                                "ForwardedBatchesTest.eachMembersBatchesAreAppendedOnceAndInTheirOrder",
                                () -> new ForwardedBatchesTest().eachMembersBatchesAreAppendedOnceAndInTheirOrder()),
                        Proof.of(
                                "ForwardedBatchesTest.theStateKnowsWhatEarlierTermsApplied",
                                () -> new ForwardedBatchesTest().theStateKnowsWhatEarlierTermsApplied()));
            case "S2" ->
                List.of(
                        session(
                                "aCommandThatLeftHasAnUnknownOutcomeAndItsLateAnswerIsTold",
                                () -> new ClientSessionTest()
                                        .aCommandThatLeftHasAnUnknownOutcomeAndItsLateAnswerIsTold()),
                        session(
                                "theEndTellsEachCallerWhatIsKnown",
                                () -> new ClientSessionTest().theEndTellsEachCallerWhatIsKnown()));
            case "S3" ->
                List.of(
                        session(
                                "tooMuchIsRefusedBeforeAnythingIsKept",
                                () -> new ClientSessionTest().tooMuchIsRefusedBeforeAnythingIsKept()),
                        session(
                                "aCommandThatNeverLeftIsSurelyNotApplied",
                                () -> new ClientSessionTest().aCommandThatNeverLeftIsSurelyNotApplied()));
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
