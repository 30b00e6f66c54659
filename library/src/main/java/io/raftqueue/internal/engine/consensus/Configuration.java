package io.raftqueue.internal.engine.consensus;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The cluster membership. The latest configuration in the log takes effect whether or not it is committed (Raft thesis,
 * 4.1).
 */
public record Configuration(UUID clusterId, List<Member> members) {
    public Configuration {
        members = List.copyOf(members);
    }

    /** Returns the member with this incarnation, or null. */
    public @Nullable Member member(UUID incarnation) {
        for (Member m : members) {
            if (m.incarnation().equals(incarnation)) {
                return m;
            }
        }
        return null;
    }

    /** Whether this incarnation is a voter. */
    public boolean isVoter(UUID incarnation) {
        Member m = member(incarnation);
        return m != null && m.voter();
    }

    /** Returns the voting members. */
    public List<Member> voters() {
        return members.stream().filter(Member::voter).toList();
    }

    /** Returns the quorum size for elections and commits. */
    public int majority() {
        return voterCount() / 2 + 1;
    }

    /** Whether the cluster keeps a quorum if any one voter fails. */
    public boolean toleratesOneFailure() {
        return voterCount() > majority();
    }

    private int voterCount() {
        int votes = 0;
        for (Member m : members) {
            votes += m.voter() ? 1 : 0;
        }
        return votes;
    }

    /** Returns a copy with {@code member} added, replacing any member with the same incarnation. */
    public Configuration with(Member member) {
        List<Member> next = new ArrayList<>(members.size() + 1);
        boolean replaced = false;
        for (Member m : members) {
            if (m.incarnation().equals(member.incarnation())) {
                next.add(member);
                replaced = true;
            } else {
                next.add(m);
            }
        }
        if (!replaced) {
            next.add(member);
        }
        return new Configuration(clusterId, next);
    }

    /** Returns a copy without this incarnation. */
    public Configuration without(UUID incarnation) {
        return new Configuration(
                clusterId,
                members.stream()
                        .filter(m -> !m.incarnation().equals(incarnation))
                        .toList());
    }
}
