package io.raftqueue;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The status of a cluster member, as seen by this node.
 *
 * @param role LEADER, FOLLOWER or LEARNER; CANDIDATE is reported only for this node itself. Unreliable while the member
 *     is unreachable
 * @param lag the number of log entries that the member is behind, or -1 if unknown; only the leader knows it
 * @param lastContact the time since this node last received a message from the member, or null if it never has
 */
public record MemberStatus(
        String id,
        String raftAddress,
        String httpAddress,
        Role role,
        boolean voter,
        boolean self,
        boolean reachable,
        long lag,
        @Nullable Duration lastContact) {

    /**
     * Returns the role for display: {@code Leader}, {@code Follower} and so on, or {@code Unreachable}, in which case
     * the role is unknown.
     */
    public String title() {
        return reachable || self ? role.title() : "Unreachable";
    }
}
