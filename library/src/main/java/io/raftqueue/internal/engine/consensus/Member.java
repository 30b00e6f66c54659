package io.raftqueue.internal.engine.consensus;

import java.util.UUID;

/**
 * A member of the replicated configuration.
 *
 * @param id its unique name
 * @param incarnation the random id of its data directory; votes and acknowledgements are tied to this, not to the name
 * @param voter false for a learner, which receives the log but neither votes nor counts towards a quorum
 */
public record Member(String id, UUID incarnation, String raftAddress, String httpAddress, boolean voter) {
    /** Returns this member as a voter. */
    public Member asVoter() {
        return new Member(id, incarnation, raftAddress, httpAddress, true);
    }

    /** Returns this member as a learner. */
    public Member asLearner() {
        return new Member(id, incarnation, raftAddress, httpAddress, false);
    }
}
