package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.InternalEntryCodec;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.consensus.RaftMessage.AppendRequest;
import io.raftqueue.internal.engine.consensus.RaftMessage.AppendResponse;
import io.raftqueue.internal.engine.consensus.RaftMessage.HeartbeatResponse;
import io.raftqueue.internal.engine.consensus.RaftRole;
import io.raftqueue.internal.engine.net.PeerMessage;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Knows from the injected faults which members can work, and from the delivered messages what a leader could know about them
 * when it changed the voters.
 */
final class MemberLedger {
    /** A leader notices a failure after 3 s, which take longer on a slow clock. */
    private static final long NOTICE_NANOS = 3_500 * SimulatedNodes.MILLI;

    /** A voter is lost after 3 s at the earliest, which pass sooner on a fast clock. Ticks blur that further. */
    private static final long LOSS_NANOS = 2_300 * SimulatedNodes.MILLI;

    /** What one leader has seen of a member. */
    private static final class Evidence {
        long durable;
        long storedAt;
    }

    private static final class Term {
        long electedAt;
        Configuration configuration;
        final Map<UUID, Evidence> members = new HashMap<>();
    }

    private final SimulatedNodes nodes;
    private final NodePlan plan;
    private final CustodyLedger custody;
    private final LiveBodies live;
    private final Map<SimulatedMember, Term> terms = new HashMap<>();

    private final Map<SimulatedMember, Long> outdatedReportAt = new HashMap<>();

    /** For each appended configuration, the voters that its leader could take for live. */
    private final Map<Configuration, Set<UUID>> liveAtAppend = new HashMap<>();

    /** The size of the entry that was last sent for each index. */
    private final TreeMap<Long, Integer> entryBytes = new TreeMap<>();

    MemberLedger(SimulatedNodes nodes, NodePlan plan, CustodyLedger custody, LiveBodies live) {
        this.nodes = nodes;
        this.plan = plan;
        this.custody = custody;
        this.live = live;
    }

    void onElected(SimulatedMember leader) {
        var term = new Term();
        term.electedAt = nodes.now;
        term.configuration = leader.core.consensus.configuration();
        terms.put(leader, term);
    }

    void onSend(PeerMessage message) {
        if (message instanceof PeerMessage.Consensus consensus
                && consensus.envelope().message() instanceof AppendRequest request) {
            request.entries().forEach(entry -> entryBytes.put(entry.index(), entry.payload().length));
        }
    }

    void onReceive(SimulatedMember m, PeerMessage.Envelope envelope) {
        if (envelope.message() instanceof PeerMessage.LeaderReport report
                && nodes.members.stream()
                        .noneMatch(other -> other.leads() && other.core.consensus.term() == report.term())) {
            outdatedReportAt.put(m, nodes.now);
        }
        if (envelope.message() instanceof PeerMessage.Consensus consensus) {
            if (consensus.envelope().message() instanceof AppendResponse response) {
                onDurable(m, envelope.sender(), response.durable());
            } else if (consensus.envelope().message() instanceof HeartbeatResponse response) {
                onDurable(m, envelope.sender(), response.durable());
            }
        }
    }

    /** Whether a report of a former leader has reached the member since its start, which may be older than any failure. */
    boolean hasOutdatedReport(SimulatedMember m) {
        return outdatedReportAt.getOrDefault(m, -1L) >= m.startedAt;
    }

    void observe(SimulatedMember m) {
        if (m.up) {
            onDurable(m, m.incarnation(), m.core.log.durableIndex());
        }
    }

    private void onDurable(SimulatedMember leader, UUID member, long durable) {
        if (leader.leads()) {
            Evidence known = evidence(terms.get(leader), member);
            if ((durable > known.durable && known.durable > 0) || durable >= leader.core.log.lastIndex()) {
                known.storedAt = nodes.now;
            }
            known.durable = Math.max(known.durable, durable);
        }
    }

    private static Evidence evidence(Term term, UUID member) {
        return term.members.computeIfAbsent(member, none -> {
            var first = new Evidence();
            first.storedAt = term.electedAt;
            return first;
        });
    }

    void onMembersChanged(SimulatedMember leader) {
        Term term = terms.get(leader);
        Configuration next = leader.core.consensus.configuration();
        if (term == null || leader.core.consensus.role() != RaftRole.LEADER || next.equals(term.configuration)) {
            return;
        }
        long liveSince = nodes.now - NOTICE_NANOS;
        for (Member before : term.configuration.voters()) {
            Member demoted = next.member(before.incarnation());
            if (demoted != null && !demoted.voter() && isLost(before, term)) {
                liveSince = Math.max(liveSince, evidence(term, before.incarnation()).storedAt + LOSS_NANOS);
            }
        }
        Set<UUID> unsuspected = new HashSet<>();
        for (Member voter : next.voters()) {
            if (evidence(term, voter.incarnation()).storedAt >= liveSince) {
                unsuspected.add(voter.incarnation());
            }
        }
        liveAtAppend.put(next, unsuspected);
        for (Member before : term.configuration.voters()) {
            if (next.members().stream().noneMatch(member -> member.id().equals(before.id()))) {
                checkRemoval(leader, before, next);
            }
        }
        term.configuration = next;
    }

    /** Whether only its absence can be why this voter is demoted. */
    private boolean isLost(Member voter, Term term) {
        return term.configuration.voters().size() == plan.voters()
                && nodes.members.stream().noneMatch(m -> m.name.equals(voter.id()) && m.hasAnnouncedShutdown);
    }

    /** No removal is forced, so none may take the only copy that is not known to be damaged. */
    private void checkRemoval(SimulatedMember leader, Member removed, Configuration next) {
        SimulatedMember m = custody.ownerOf(removed);
        boolean intact = m != null
                && m.up
                && nodes.now - evidence(terms.get(leader), removed.incarnation()).storedAt < 300 * SimulatedNodes.MILLI
                && !nodes.oracle.hadDiskFault(m)
                && !custody.hasHeardOfDamage(leader, removed.incarnation());
        if (intact && next.voters().stream().allMatch(voter -> custody.knowsOfDamage(leader, voter.incarnation()))) {
            nodes.reportViolation("loss: " + leader.name + " removes " + m.name + ", the only voter without damage");
        }
    }

    /** Returns the configurations that are in some member's log, and not committed. */
    List<Configuration> pending() {
        return nodes.members.stream()
                .filter(m -> m.core != null && !m.retired)
                .filter(m -> m.core.consensus.configurationIndex() > nodes.committed.configurationIndex)
                .map(m -> m.core.consensus.configuration())
                .distinct()
                .toList();
    }

    /** Whether a pending change needs a member that does not work, and its leader could not know that it would not. */
    boolean isBlockedByUnforeseeableFailure() {
        for (Configuration change : pending()) {
            List<SimulatedMember> working = workingVoters(change);
            Set<UUID> hopedFor = new HashSet<>(liveAtAppend.getOrDefault(change, Set.of()));
            working.forEach(m -> hopedFor.add(m.incarnation()));
            if (working.size() < change.majority() && hopedFor.size() >= change.majority()) {
                return true;
            }
        }
        return false;
    }

    /** Whether no voter can be elected, only because a learner has a newer log than the voter that holds its uncommitted promotion. */
    boolean isBlockedByOvertakenPromotion() {
        List<SimulatedMember> candidates =
                instances().stream().filter(this::campaigns).toList();
        return candidates.stream().noneMatch(m -> couldWin(m, voter -> !hasNewerLog(voter, m)))
                && candidates.stream()
                        .filter(m -> m.core.consensus.configurationIndex() > nodes.committed.configurationIndex)
                        .anyMatch(m -> couldWin(m, voter -> !hasNewerLog(voter, m) || hasOvertaken(voter, m)));
    }

    private boolean couldWin(SimulatedMember candidate, Predicate<SimulatedMember> grants) {
        Configuration own = candidate.core.consensus.configuration();
        long votes = owners(own.voters()).stream()
                .filter(voter -> runs(voter) && areConnected(candidate, voter) && grants.test(voter))
                .count();
        return votes >= own.majority();
    }

    /** The logs decide, and not the roles, so that a voter that wrongly acts as a learner is not excused. */
    private boolean campaigns(SimulatedMember m) {
        // The log's answer about its space can narrow the excuse, but not widen it.
        return runs(m)
                && (isVoterInOwnLog(m) || doubtsItsDemotion(m))
                && (hasRoom(m) || m.core.log.hasSpaceFor(InternalEntryCodec.noOp().length));
    }

    /** A former voter campaigns until it knows that the change is committed, and again after a restart. */
    private boolean doubtsItsDemotion(SimulatedMember m) {
        Configuration before = nodes.committed.previousConfiguration;
        return before != null
                && before.isVoter(m.incarnation())
                && nodes.committed.configuration.equals(m.core.consensus.configuration())
                && m.core.consensus.commitIndex() < nodes.committed.configurationIndex;
    }

    private boolean hasOvertaken(SimulatedMember learner, SimulatedMember candidate) {
        return !isVoterInOwnLog(learner)
                && !nodes.committed.configuration.isVoter(learner.incarnation())
                && lastTerm(learner) > lastTerm(candidate);
    }

    private static boolean isVoterInOwnLog(SimulatedMember m) {
        Configuration own = m.core.consensus.configuration();
        return own != null && own.isVoter(m.incarnation());
    }

    private static long lastTerm(SimulatedMember m) {
        return m.core.log.termAt(m.core.log.lastIndex());
    }

    private static boolean hasNewerLog(SimulatedMember a, SimulatedMember b) {
        long byTerm = lastTerm(a) - lastTerm(b);
        return byTerm > 0 || (byTerm == 0 && a.core.log.lastIndex() > b.core.log.lastIndex());
    }

    /**
     * Whether a swap is between its two commits, and these members lack its majority only because the closing voter has gone
     * unnoticed. Its successor was promoted first, which takes effect when it is appended.
     */
    boolean needsVoterThatHasJustClosed(Predicate<SimulatedMember> stays) {
        return Stream.concat(Stream.of(nodes.committed.configuration), pending().stream())
                .filter(change -> change.voters().size() > plan.voters())
                .anyMatch(change -> {
                    long staying =
                            owners(change.voters()).stream().filter(stays).count();
                    long closed =
                            change.voters().stream().filter(this::hasJustClosed).count();
                    return staying < change.majority() && staying + closed >= change.majority();
                });
    }

    private boolean hasJustClosed(Member voter) {
        return nodes.members.stream()
                .filter(m -> m.retired && m.hasAnnouncedShutdown && nodes.now - m.retiredAt < NOTICE_NANOS)
                .anyMatch(m -> m.name.equals(voter.id()));
    }

    /** Whether the member runs, is not closing, and has a fast disk with room. */
    boolean works(SimulatedMember m) {
        return runs(m) && hasRoom(m);
    }

    private static boolean runs(SimulatedMember m) {
        return m.up && !m.paused && m.shutdown == null && !m.isSlow();
    }

    /** Whether the member can store sends. One that lags may need a snapshot beside its own files. */
    boolean hasRoom(SimulatedMember m) {
        long needed = plan.watermarkBytes() + 2 * plan.reserveBytes() + 2L * plan.segmentBytes();
        return m.disk.usableBytes() >= needed + uncommittedBytes() + (custody.isCaughtUp(m) ? 0 : snapshotBytes());
    }

    /** Returns the size of the entries that await their commit. They may have been admitted while more space was available. */
    long uncommittedBytes() {
        return entryBytes.tailMap((long) nodes.committed.size(), false).values().stream()
                .mapToLong(Integer::longValue)
                .sum();
    }

    /** Returns the size of the entry that follows the member's log, or 0. A majority with more space may have committed it. */
    long nextEntryBytes(SimulatedMember m) {
        return m.up ? entryBytes.getOrDefault(m.core.log.lastIndex() + 1, 0) : 0;
    }

    long snapshotBytes() {
        return live.bytes() + live.bytes() / 4;
    }

    boolean areConnected(SimulatedMember a, SimulatedMember b) {
        return !nodes.network.isCut(a.slot, b.slot) && !nodes.network.isCut(b.slot, a.slot);
    }

    /** Returns the members that still have their directories. */
    List<SimulatedMember> owners(List<Member> members) {
        return members.stream().map(custody::ownerOf).filter(Objects::nonNull).toList();
    }

    /** Returns the largest group of working voters that are all connected with each other. */
    List<SimulatedMember> workingVoters(Configuration configuration) {
        return largestGroup(
                owners(configuration.voters()).stream().filter(this::works).toList());
    }

    private List<SimulatedMember> largestGroup(List<SimulatedMember> candidates) {
        for (SimulatedMember a : candidates) {
            for (SimulatedMember b : candidates) {
                if (!areConnected(a, b)) {
                    List<SimulatedMember> withoutA = largestGroup(without(candidates, a));
                    List<SimulatedMember> withoutB = largestGroup(without(candidates, b));
                    return withoutA.size() >= withoutB.size() ? withoutA : withoutB;
                }
            }
        }
        return candidates;
    }

    static List<SimulatedMember> without(List<SimulatedMember> all, SimulatedMember one) {
        return all.stream().filter(m -> m != one).toList();
    }

    /** Whether all instances that have not retired work, and no fault is in effect. */
    boolean isHealthy() {
        return isHealthyWithout(List.of());
    }

    boolean isHealthyWithout(List<SimulatedMember> excepted) {
        List<SimulatedMember> all =
                instances().stream().filter(m -> !excepted.contains(m)).toList();
        return isUndisturbed(all) && all.stream().allMatch(this::hasRoom) && nodes.oracle.budget.hasMajority(m -> true);
    }

    /** Like {@link #isHealthy}, but the cluster's own messages may have filled the disks, and every member must exist. */
    boolean isUndisturbed() {
        List<Member> members = nodes.committed.configuration.members();
        return isUndisturbed(instances()) && owners(members).size() == members.size();
    }

    private List<SimulatedMember> instances() {
        return nodes.members.stream().filter(m -> !m.retired).toList();
    }

    private boolean isUndisturbed(List<SimulatedMember> all) {
        return all.stream().allMatch(m -> runs(m) && !nodes.oracle.hadDiskFault(m) && !m.disk.hasForeignFiles())
                && largestGroup(all).size() == all.size();
    }

    /** Whether the voter has stored nothing of what this leader has sent it for a while. */
    boolean storesNothing(SimulatedMember leader, Member voter) {
        return nodes.now - evidence(terms.get(leader), voter.incarnation()).storedAt > NOTICE_NANOS;
    }

    /**
     * Whether a standby may take the vote of this voter. The listed members must keep their majority after both steps of the
     * swap, unless they have none.
     */
    boolean maySwap(Configuration before, Member voter, Member standby) {
        Configuration between = before.with(voter.asLearner());
        Configuration after = between.with(standby.asVoter());
        return !hasListedMajority(before) || (hasListedMajority(between) && hasListedMajority(after));
    }

    private boolean hasListedMajority(Configuration configuration) {
        return configuration.voters().stream().filter(this::isListed).count() >= configuration.majority();
    }

    /** Whether half of the listed machines or more are gone. Standbys never take so many votes, so no swap can be demanded. */
    boolean hasLostListedMajority() {
        List<SimulatedMember> listed =
                nodes.members.stream().filter(this::isListed).toList();
        return plan.listed() && 2 * listed.stream().filter(m -> m.retired).count() >= listed.size();
    }

    boolean isListed(Member member) {
        return nodes.members.stream().anyMatch(m -> m.name.equals(member.id()) && isListed(m));
    }

    boolean isListed(SimulatedMember m) {
        return plan.listed() && m.slot < (plan.voters() == 0 ? plan.members() : plan.voters());
    }
}
