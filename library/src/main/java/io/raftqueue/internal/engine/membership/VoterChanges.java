package io.raftqueue.internal.engine.membership;

import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.ConfigurationRejectedException;
import io.raftqueue.internal.engine.consensus.Consensus;
import io.raftqueue.internal.engine.consensus.FollowerStatus;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.membership.VoterPolicy.Action;
import io.raftqueue.internal.engine.membership.VoterPolicy.Contact;
import io.raftqueue.internal.engine.membership.VoterPolicy.Node;
import io.raftqueue.internal.engine.membership.VoterPolicy.Option;
import io.raftqueue.internal.engine.membership.VoterPolicy.Step;
import io.raftqueue.internal.engine.net.PeerMessage.LeaderReport;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies {@link VoterPolicy} on a leader that has the {@code voters} option: collects the members' states, carries out
 * each step, and tells every member where it stands. Owned by the Raft thread.
 */
final class VoterChanges {
    private static final Logger LOG = LoggerFactory.getLogger(VoterChanges.class);

    /** A transfer of leadership holds back all writes for up to one election timeout, so attempts are this many apart. */
    private static final int TRANSFER_PAUSE_TIMEOUTS = 3;

    /** What this leader knows about one member. */
    private static final class Tracked {
        /** The time of its last response; at first that of the election, or of its addition. */
        long respondedAt;

        /** Until this time, a learner counts as caught up. */
        long caughtUpUntil;

        /** The last time at which it was no candidate for a vote. */
        long candidateSince;

        boolean silent;

        /** The member's {@code voters} option when it was last compared with the leader's; -1 before that. */
        int warnedTarget = -1;

        @Nullable
        LeaderReport sent;

        long sentAt;

        Tracked(long now) {
            respondedAt = now;
            caughtUpUntil = now;
            candidateSince = now;
        }
    }

    private final LocalNode self;
    private final Consensus consensus;
    private final Voters voters;
    private final PeerHealth health;
    private final Reachability reachability;
    private final BiConsumer<Member, LeaderReport> send;
    private final LongSupplier wallMillis;
    private final long electionTimeoutNanos;
    private final Map<UUID, Tracked> tracked = new HashMap<>();

    private long changeIndex;
    private long changeMillis;
    private String change = "";
    private @Nullable Long transferredAt;

    VoterChanges(
            LocalNode self,
            Consensus consensus,
            Voters voters,
            PeerHealth health,
            Reachability reachability,
            BiConsumer<Member, LeaderReport> send,
            LongSupplier wallMillis) {
        this.self = self;
        this.consensus = consensus;
        this.voters = voters;
        this.health = health;
        this.reachability = reachability;
        this.send = send;
        this.wallMillis = wallMillis;
        this.electionTimeoutNanos = consensus.options().electionTimeoutMin().toNanos();
    }

    void onLeadershipLost() {
        tracked.clear();
        changeIndex = 0;
    }

    /** Records that a learner could be promoted. That expires after an election timeout, unless {@link CatchUp} confirms it. */
    void onCaughtUp(UUID learner, long now) {
        track(learner, now).caughtUpUntil = now + electionTimeoutNanos;
    }

    /** Whether the learner could be promoted, but is not needed as a voter. */
    boolean standsBy(UUID learner) {
        Tracked member = tracked.get(learner);
        return member != null
                && member.sent != null
                && member.sent.ready()
                && !configuration().isVoter(learner);
    }

    /** Whether the member has not responded for a minute, or is unlisted and has closed. */
    boolean isSilent(Member member) {
        Tracked known = tracked.get(member.incarnation());
        return known != null && known.silent;
    }

    private Tracked track(UUID member, long now) {
        return tracked.computeIfAbsent(member, unknown -> new Tracked(now));
    }

    private Tracked track(Node node, long now) {
        return track(member(node.id()).incarnation(), now);
    }

    private Member member(String id) {
        return configuration().members().stream()
                .filter(m -> m.id().equals(id))
                .findFirst()
                .orElseThrow();
    }

    private Configuration configuration() {
        return Objects.requireNonNull(consensus.configuration(), "a leader has a configuration");
    }

    /** Call it only on a leader that is serving. */
    void tick(long now) {
        List<Node> nodes = observe(now);
        boolean settled = consensus.configurationCommitted() && configuration().isVoter(self.incarnation());
        // The longest-standing candidate goes first, or two members that pause in turn would keep swapping a vote.
        List<Node> ranked = nodes.stream()
                .sorted(Comparator.comparingLong(node -> track(node, now).candidateSince - now))
                .toList();
        Optional<Step> step = settled ? VoterPolicy.next(voters.target(), ranked) : Optional.empty();
        if (step.isPresent() && carryOut(step.get(), now)) {
            nodes = observe(now);
        }
        if (consensus.serving()) { // a full disk ends the leadership
            report(nodes, settled && step.isEmpty(), now);
        }
    }

    /** Returns the state of each member, in the order of the configuration. */
    private List<Node> observe(long now) {
        Configuration members = configuration();
        tracked.keySet().removeIf(id -> members.member(id) == null);
        track(self.incarnation(), now).respondedAt = now;
        for (FollowerStatus follower : consensus.followers(now)) {
            if (follower.millisSinceContact() >= 0) {
                track(follower.member().incarnation(), now).respondedAt =
                        now - TimeUnit.MILLISECONDS.toNanos(follower.millisSinceContact());
            }
        }
        List<Node> nodes = new ArrayList<>();
        for (Member member : members.members()) {
            UUID id = member.incarnation();
            Tracked known = track(id, now);
            long silence = now - known.respondedAt;
            // A learner stores nothing while it receives a snapshot, and nothing depends on it.
            long absence = member.voter() ? consensus.nanosSinceStored(id, now) : silence;
            var node = new Node(
                    member.id(),
                    member.voter(),
                    id.equals(self.incarnation()),
                    voters.isListed(member),
                    contact(member, absence, now),
                    absence,
                    silence < VoterPolicy.UNRESPONSIVE_NANOS,
                    voters.reports.isClosing(id),
                    now - known.caughtUpUntil < 0 && silence <= electionTimeoutNanos,
                    voters.reports.optionOf(id));
            known.silent = node.contact() == Contact.CLOSED || silence >= VoterPolicy.SILENT_NANOS;
            if (!node.isCandidate()) {
                known.candidateSince = now;
            }
            if (node.isLive()) {
                checkTarget(member, known);
            }
            nodes.add(node);
        }
        return nodes;
    }

    private Contact contact(Member member, long absentNanos, long now) {
        UUID id = member.incarnation();
        if (!health.isUp(id, now) && voters.reports.isClosing(id) && !voters.isListed(member)) {
            return Contact.CLOSED;
        } else if (absentNanos >= VoterPolicy.SILENT_NANOS) {
            return Contact.SILENT;
        } else if (absentNanos >= VoterPolicy.UNRESPONSIVE_NANOS) {
            return Contact.UNRESPONSIVE;
        } else if (member.voter() && !consensus.hasStoredInTerm(id)) {
            return Contact.DOWN; // its absence counts from the election, but its disk may have been full before
        }
        return id.equals(self.incarnation()) || reachability.isReachable(member, now) ? Contact.LIVE : Contact.DOWN;
    }

    private void checkTarget(Member member, Tracked known) {
        int target = voters.reports.targetOf(member.incarnation());
        if (target < 0 || target == known.warnedTarget) {
            return;
        }
        known.warnedTarget = target;
        if (target == 0) {
            LOG.warn(
                    "{} runs without the voters option, or a release before 0.7.0: it votes for as long as it runs, and as"
                            + " the leader it would promote every standby; start it with voters={}",
                    member.id(),
                    voters.target());
        } else if (target != voters.target()) {
            LOG.warn(
                    "{} has voters={}, but the leader, {}, has voters={}: the leader's value applies, so the number of"
                            + " voters changes with the leader until all members have the same",
                    member.id(),
                    target,
                    self.name(),
                    voters.target());
        }
    }

    /** Returns whether the configuration has changed. */
    private boolean carryOut(Step step, long now) {
        Configuration members = configuration();
        Member member = member(step.id());
        if (step.action() == Action.WAIT) {
            return false;
        } else if (step.action() == Action.TRANSFER_LEADERSHIP) {
            Long last = transferredAt;
            if (last == null || now - last >= TRANSFER_PAUSE_TIMEOUTS * electionTimeoutNanos) {
                transferredAt = now;
                consensus.transferLeadership(member.incarnation(), now);
            }
            return false;
        }
        boolean promotes = step.action() == Action.PROMOTE;
        Configuration next = step.action() == Action.REMOVE
                ? members.without(member.incarnation())
                : members.with(promotes ? member.asVoter() : member.asLearner());
        try {
            changeIndex = consensus.changeConfiguration(next, false, now);
        } catch (ConfigurationRejectedException e) {
            LOG.debug("{} must wait: {}", step, e.getMessage()); // the next tick decides again
            return false;
        }
        changeMillis = wallMillis.getAsLong();
        change =
                member.id() + " was " + (promotes ? "promoted" : step.action() == Action.DEMOTE ? "demoted" : "removed")
                        + ", because " + step.reason();
        return true;
    }

    /**
     * Whether a candidate may still have to replace a voter. One whose machine has just failed counts as live, so each must
     * have been live since the candidate caught up.
     */
    private boolean mayBeNeeded(Node candidate, List<Node> nodes, long now) {
        long since = track(candidate, now).candidateSince;
        return nodes.stream()
                .filter(node -> node.voter() && (!node.isLive() || node.absentNanos() >= now - since))
                .anyMatch(voter -> VoterPolicy.wouldReplace(voters.target(), nodes, voter));
    }

    /** @param idle whether the configuration is committed, and no step is due */
    private void report(List<Node> nodes, boolean idle, long now) {
        List<String> standbys = nodes.stream()
                .filter(node -> !node.voter() && !node.isCatchingUp())
                .map(Node::id)
                .toList();
        // A standby that does not respond counts too: it may be paused, or behind a congested link.
        boolean expectsCandidate =
                nodes.stream().anyMatch(node -> !node.voter() && !node.closing() && !node.isSilent());
        long index = consensus.configurationIndex();
        for (int i = 0; i < nodes.size(); i++) {
            Node node = nodes.get(i);
            var report = new LeaderReport(
                    consensus.term(),
                    index,
                    standbys,
                    node.voter()
                            || (idle
                                    && node.isCandidate()
                                    && node.option() == Option.SET
                                    && !mayBeNeeded(node, nodes, now)),
                    node.closing() && (node.voter() ? idle && !expectsCandidate : consensus.configurationCommitted()),
                    index == changeIndex ? changeMillis : 0,
                    index == changeIndex ? change : "");
            Member member = configuration().members().get(i);
            Tracked known = track(member.incarnation(), now);
            if (!report.equals(known.sent) || now - known.sentAt >= MemberReports.INTERVAL_NANOS) {
                known.sent = report;
                known.sentAt = now;
                send.accept(member, report);
            }
        }
    }
}
