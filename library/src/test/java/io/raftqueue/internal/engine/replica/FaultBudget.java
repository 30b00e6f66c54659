package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.consensus.Configuration;
import java.util.List;
import java.util.function.Predicate;

/**
 * The only guard between faults. It skips one that would permanently destroy a majority, or the last clean copy of a body,
 * because nothing could be demanded afterwards. A {@linkplain NodePlan#reckless reckless} plan applies it only to wipes and to damage at the start,
 * which could otherwise form a second cluster or be beyond undoing.
 */
final class FaultBudget {
    private final SimulatedNodes nodes;
    private final NodePlan plan;
    private final CustodyLedger custody;
    private final MemberLedger members;

    FaultBudget(SimulatedNodes nodes, NodePlan plan, CustodyLedger custody, MemberLedger members) {
        this.nodes = nodes;
        this.plan = plan;
        this.custody = custody;
        this.members = members;
    }

    /** Whether the damage that has just been tried may stay. A running leader can repair it before it ever restarts. */
    boolean allowsPresentState() {
        return plan.reckless() || (hasMajority(m -> m.leads() || canStart(m)) && hasCopies(m -> true));
    }

    /** Whether the member may be lost with its directory. */
    boolean allowsLossOf(SimulatedMember gone) {
        return plan.reckless() || survivesLossOf(gone);
    }

    boolean survivesLossOf(SimulatedMember gone) {
        return hasMajority(m -> m != gone && canStart(m)) && hasCopies(m -> m != gone);
    }

    boolean canStart(SimulatedMember m) {
        return !custody.view(m).mayNotStart();
    }

    /** Whether these members are a majority of the committed voters, and of those of each pending change. */
    boolean hasMajority(Predicate<SimulatedMember> counts) {
        return isMajority(nodes.committed.configuration, counts)
                && members.pending().stream().allMatch(change -> isMajority(change, counts));
    }

    /** Like {@link #hasMajority}, but a pending change suffices if one of these members has it in its log. */
    boolean canElect(Predicate<SimulatedMember> counts) {
        return hasMajority(counts)
                || members.pending().stream()
                        .filter(change -> isMajority(change, counts))
                        .anyMatch(change -> members.owners(change.voters()).stream()
                                .anyMatch(m -> counts.test(m) && change.equals(m.core.consensus.configuration())));
    }

    private boolean isMajority(Configuration configuration, Predicate<SimulatedMember> counts) {
        return members.owners(configuration.voters()).stream().filter(counts).count() >= configuration.majority();
    }

    /** Whether damage has hit the last copy of a live body. A single node also needs those that are live in its snapshot. */
    boolean hasLostLastCopy() {
        List<SimulatedMember> all = members.owners(nodes.committed.configuration.members());
        boolean aloneAndDamaged = all.size() == 1
                && !all.get(0).up
                && !custody.view(all.get(0)).damagedFiles().isEmpty();
        return aloneAndDamaged || !hasCopies(m -> true);
    }

    /** Whether these members of the committed configuration have a clean copy of every live body. */
    boolean hasCopies(Predicate<SimulatedMember> counts) {
        return custody.withoutCleanCopy(committedMembers(counts)).isEmpty();
    }

    /** Whether they can also read those copies while the present faults last. */
    boolean canReadCopies(Predicate<SimulatedMember> counts) {
        return custody.withoutReadableCopy(committedMembers(counts)).isEmpty();
    }

    private List<SimulatedMember> committedMembers(Predicate<SimulatedMember> counts) {
        return members.owners(nodes.committed.configuration.members()).stream()
                .filter(counts)
                .toList();
    }
}
