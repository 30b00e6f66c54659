package io.raftqueue.internal.engine.membership;

import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Consensus;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.model.command.Feature;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** Knows which other members lack bodies, and which can supply them. Owned by the Raft thread. */
public final class MemberDamage {
    /** Allows for two lost messages. */
    private static final long REPEAT_NANOS = 3 * MemberReports.INTERVAL_NANOS;

    /** @param unconfirmedNanos for how long the member has reported without a notice of its damage */
    private record Damage(long heardAt, long unconfirmedNanos) {}

    private final UUID self;
    private final Consensus consensus;
    private final FormatLevels levels;
    private final MemberLevels currentLevels;
    private final Map<UUID, Damage> damaged = Peers.mostRecent();

    MemberDamage(UUID self, Consensus consensus, FormatLevels levels, MemberLevels currentLevels) {
        this.self = self;
        this.consensus = consensus;
        this.levels = levels;
        this.currentLevels = currentLevels;
    }

    void onDamaged(UUID member, long now) {
        damaged.put(member, new Damage(now, 0));
    }

    /**
     * Handles a member's periodic report, which a damaged member sends together with a notice of its damage. The member counts as
     * repaired once reports arrive without those notices, so one that is down still counts as damaged. A report counts for at most
     * one interval, because an outage before it says nothing about a repair.
     */
    void onReport(UUID member, long now) {
        damaged.computeIfPresent(member, (same, before) -> {
            long nanos = before.unconfirmedNanos() + Math.min(now - before.heardAt(), MemberReports.INTERVAL_NANOS);
            return nanos >= REPEAT_NANOS ? null : new Damage(now, nanos);
        });
    }

    /** Whether another member has said that it lacks bodies, and is not known to be repaired. */
    boolean isDamaged(UUID member) {
        return damaged.containsKey(member);
    }

    /** Whether a voter other than this node and the given member lacks bodies. */
    public boolean isVoterDamagedBesides(UUID excepted) {
        return others().stream()
                .filter(member -> member.voter() && !member.incarnation().equals(excepted))
                .anyMatch(member -> isDamaged(member.incarnation()));
    }

    /** Whether every member is known to run a release that repairs. */
    public boolean allSupportRepair() {
        return Feature.REPAIR.isIn(levels.common());
    }

    /** Returns the other members that are known to run a release that supplies bodies. */
    public List<Member> suppliers() {
        return others().stream()
                .filter(member -> Feature.REPAIR.isIn(levels.lastKnown(member)))
                .toList();
    }

    /**
     * Returns the connected members that an uncommitted change removes, and that supply bodies. The change may commit only after a repair,
     * for which they have the only copy.
     */
    public List<Member> leavingSuppliers() {
        return consensus.leavingMembers().stream()
                .filter(member -> Feature.REPAIR.isIn(currentLevels.poll(member, 0)))
                .toList();
    }

    /** Whether another member supplies bodies, or has not stated its release yet. */
    public boolean mayBeSupplied() {
        Configuration configuration = consensus.configuration();
        for (Member member : configuration == null ? List.<Member>of() : configuration.members()) {
            int level = levels.lastKnown(member);
            if (!member.incarnation().equals(self) && (level == 0 || Feature.REPAIR.isIn(level))) {
                return true;
            }
        }
        return !leavingSuppliers().isEmpty();
    }

    private List<Member> others() {
        Configuration configuration = consensus.configuration();
        return configuration == null ? List.of() : configuration.without(self).members();
    }
}
