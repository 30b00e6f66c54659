package io.raftqueue.jmx;

import io.raftqueue.MemberStatus;

/**
 * A row of {@link NodeMXBean#getMembers}.
 *
 * @param role the display name of the role, or Standby; Unreachable if this node has lost contact with the member
 * @param lag the number of log entries that the member is behind; -1 if unknown
 * @param lastContactMillis the time since this node last received a message from the member; -1 if unknown
 */
public record MemberRow(
        String id,
        String raftAddress,
        String httpAddress,
        String role,
        boolean voter,
        boolean reachable,
        long lag,
        long lastContactMillis) {

    static MemberRow of(MemberStatus member, boolean standby) {
        return new MemberRow(
                member.id(),
                member.raftAddress(),
                member.httpAddress(),
                standby && (member.reachable() || member.self()) ? "Standby" : member.title(),
                member.voter(),
                member.reachable() || member.self(),
                member.lag(),
                member.lastContact() == null ? -1 : member.lastContact().toMillis());
    }
}
