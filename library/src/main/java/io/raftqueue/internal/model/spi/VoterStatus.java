package io.raftqueue.internal.model.spi;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Who votes and who stands by, as one node sees it. Immutable.
 *
 * @param target this node's {@code voters} option; 0 without it
 * @param members in the order of {@link io.raftqueue.NodeStatus#members()}
 * @param changes the latest automatic changes that this node has learned of since its start, oldest first
 */
public record VoterStatus(int target, List<Member> members, List<Change> changes, List<Problem> problems) {
    /** The status of a node that is in no cluster, or that does not expose who votes. */
    public static final VoterStatus NONE = new VoterStatus(0, List.of(), List.of(), List.of());

    /** A lasting difference between the cluster and this node's settings. It does not affect readiness. */
    public record Problem(String kind, String description, String remedy) {
        @Override
        public String toString() {
            return description + ". " + remedy;
        }
    }

    /** What a member does for its cluster. */
    public enum Duty {
        VOTER,
        /** A learner that the leader could promote, but does not need as a voter. */
        STANDBY,
        /** Any other learner. */
        CATCHING_UP
    }

    /**
     * One member of the latest configuration.
     *
     * @param live whether it is reachable from this node
     * @param closing whether it has announced its shutdown
     */
    public record Member(String id, Duty duty, boolean live, boolean closing) {}

    /**
     * A committed change of the membership that the leader made by itself.
     *
     * @param index the index of its log entry
     * @param time when the leader made it, by the leader's clock
     * @param description the change and its reason, such as "node4 was promoted, because node1 is closing"
     */
    public record Change(long index, Instant time, String description) {}

    /** Returns the member with this id, or null. */
    public @Nullable Member member(String id) {
        return members.stream().filter(m -> m.id().equals(id)).findFirst().orElse(null);
    }

    /** Returns how many more voters may fail before the majority is lost; negative if it is lost. */
    public int toleratedFailures() {
        List<Member> voters =
                members.stream().filter(m -> m.duty() == Duty.VOTER).toList();
        return (int) voters.stream().filter(Member::live).count() - (voters.size() / 2 + 1);
    }
}
