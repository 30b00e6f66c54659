package io.raftqueue.internal.engine.membership;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Chooses the next change of a cluster that keeps a target number of voters. It swaps voters, and never gives up a vote
 * that no candidate can take. It is a pure function of the members' states, so a new leader finishes a swap without
 * knowing of it.
 */
final class VoterPolicy {
    static final int MAX_VOTERS = 7;

    /** How long an unlisted voter may be absent. */
    static final long UNRESPONSIVE_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** How long any member may be absent. */
    static final long SILENT_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** What the leader has heard from a member. A voter, the leader included, is absent unless it responds and stores entries. */
    enum Contact {
        LIVE,
        /** It does not respond, but may be restarting. Or it is a voter that has stored nothing for this leader yet. */
        DOWN,
        /** It has been absent for 3 s. */
        UNRESPONSIVE,
        /** It is unlisted, announced its shutdown, and is gone. */
        CLOSED,
        /** It has been absent for a minute. */
        SILENT
    }

    /** Whether a member runs with the {@code voters} option. Without it, a learner is never ready and never rejoins. */
    enum Option {
        SET,
        UNSET,
        UNKNOWN
    }

    /**
     * The state of one member.
     *
     * @param absentNanos the time since its last sign of life
     * @param responds whether it has responded in the last 3 s, even if it is absent
     * @param caughtUp whether a learner could be promoted
     */
    record Node(
            String id,
            boolean voter,
            boolean leader,
            boolean listed,
            Contact contact,
            long absentNanos,
            boolean responds,
            boolean closing,
            boolean caughtUp,
            Option option) {
        boolean isLive() {
            return contact == Contact.LIVE;
        }

        boolean isSilent() {
            return contact == Contact.CLOSED || contact == Contact.SILENT;
        }

        boolean isCandidate() {
            return !voter && isLive() && caughtUp && !closing;
        }

        boolean isCatchingUp() {
            return !voter && isLive() && !caughtUp && !closing;
        }

        /** Whether this voter may be demoted although it is not silent. */
        private boolean yields() {
            return !listed && option == Option.SET;
        }

        /** Whether this voter has been away for long enough to be replaced. Nothing says that an unlisted one returns. */
        private boolean isLost() {
            return isSilent() || (yields() && contact == Contact.UNRESPONSIVE);
        }

        /** Returns for how long this voter has been {@linkplain #isLost lost}. */
        private long lostNanos() {
            return absentNanos - (contact == Contact.CLOSED ? 0 : yields() ? UNRESPONSIVE_NANOS : SILENT_NANOS);
        }

        private Node asSilent() {
            return new Node(
                    id, voter, leader, listed, Contact.SILENT, Long.MAX_VALUE, false, closing, caughtUp, option);
        }

        private String describeSilence() {
            return contact == Contact.CLOSED
                    ? "it has closed"
                    : (responds ? "it has stored nothing for " : "it has not responded for ")
                            + (isSilent() ? "a minute" : "3 s");
        }
    }

    enum Action {
        PROMOTE,
        DEMOTE,
        REMOVE,
        /** Makes the member the leader, so that it can demote the present one. */
        TRANSFER_LEADERSHIP,
        /** Changes nothing yet: the member is lost, but the other voters have not shown that they can do without it. */
        WAIT
    }

    /** One change, with a reason that can follow "because". */
    record Step(Action action, String id, String reason) {}

    private final int target;
    private final List<Node> members;
    private final List<Node> voters;
    private final List<Node> candidates;

    private VoterPolicy(int target, List<Node> members) {
        this.target = target;
        this.members = members;
        this.voters = members.stream().filter(Node::voter).toList();
        this.candidates = members.stream()
                .filter(Node::isCandidate)
                .sorted(Comparator.comparing(node -> !node.listed()))
                .toList();
    }

    /** Returns the next step for a committed configuration, if one is due. Of equal candidates, it promotes the first. */
    static Optional<Step> next(int target, List<Node> members) {
        var policy = new VoterPolicy(target, members);
        return policy.approachTarget().or(policy::promoteWithoutOption).or(policy::removeSilent);
    }

    /** Whether a step would become due if this voter never responded again. */
    static boolean wouldReplace(int target, List<Node> members, Node voter) {
        Stream<Node> later = members.stream().map(node -> node.equals(voter) ? node.asSilent() : node);
        return next(target, later.toList()).isPresent();
    }

    private Optional<Step> approachTarget() {
        String count = "the cluster had " + voters.size() + (voters.size() == 1 ? " voter" : " voters") + " instead of "
                + target;
        if (voters.size() < target) {
            return promote(any -> true, count).or(this::swap); // the listed majority may forbid another voter
        }
        if (voters.size() > target) {
            return demoteLost()
                    .or(this::demoteClosing)
                    .or(() -> demote(voter -> voter.yields() && !voter.isLive(), count))
                    .or(() -> demote(Node::yields, count));
        }
        return swap();
    }

    private Optional<Step> swap() {
        // A lost voter goes first: a fourth voter would raise the majority to three, all of which must then stay up.
        return candidates.isEmpty()
                ? Optional.empty()
                : demoteLost().or(this::replaceClosing).or(this::replaceUnlisted);
    }

    /** Promotes a candidate for a closing voter. If that is not {@linkplain #isSafe safe}, demotes the voter first. */
    private Optional<Step> replaceClosing() {
        return voters.stream()
                .filter(voter -> voter.yields() && voter.closing())
                .findFirst()
                .flatMap(closing ->
                        promote(any -> true, closing.id() + " is closing").or(this::demoteClosing));
    }

    private Optional<Step> replaceUnlisted() {
        return voters.stream()
                .filter(voter -> voter.yields() || (!voter.listed() && voter.isSilent()))
                .findFirst()
                .flatMap(voter -> promote(Node::listed, "members lists it, and not " + voter.id()));
    }

    private Optional<Step> promoteWithoutOption() {
        return voters.size() < MAX_VOTERS
                ? promote(node -> node.option() == Option.UNSET, "it runs without the voters option")
                : Optional.empty();
    }

    private Optional<Step> removeSilent() {
        return members.stream()
                .filter(node -> !node.voter() && !node.listed() && node.isSilent() && node.option() != Option.UNSET)
                .findFirst()
                .map(node -> new Step(Action.REMOVE, node.id(), node.describeSilence()));
    }

    private Optional<Step> promote(Predicate<Node> eligible, String reason) {
        return candidates.stream()
                .filter(eligible)
                .filter(node ->
                        isSafe(Stream.concat(voters.stream(), Stream.of(node)).toList()))
                .findFirst()
                .map(node -> new Step(Action.PROMOTE, node.id(), reason));
    }

    /**
     * A voter that has failed only just now still counts as live. If the remaining majority needed it, the demotion could never
     * commit, and the return of the lost voter would no longer help. So that majority must have been live since the loss.
     */
    private Optional<Step> demoteLost() {
        return demotable(Node::isLost, this::keepsListedMajority)
                .flatMap(lost ->
                        isMajority(without(lost), other -> other.isLive() && other.absentNanos() < lost.lostNanos())
                                ? demote(lost, lost.describeSilence())
                                : Optional.of(new Step(Action.WAIT, lost.id(), lost.describeSilence())));
    }

    private Optional<Step> demoteClosing() {
        return demote(voter -> voter.yields() && voter.closing(), "it is closing");
    }

    private Optional<Step> demote(Predicate<Node> eligible, String reason) {
        return demotable(eligible, this::isSafe).flatMap(voter -> demote(voter, reason));
    }

    private Optional<Step> demote(Node voter, String reason) {
        return voter.leader()
                ? successor().map(next -> new Step(Action.TRANSFER_LEADERSHIP, next.id(), reason))
                : Optional.of(new Step(Action.DEMOTE, voter.id(), reason));
    }

    private List<Node> without(Node voter) {
        return voters.stream().filter(other -> !other.equals(voter)).toList();
    }

    /** Prefers followers, which spares an election, and then unlisted voters, which may never return. */
    private Optional<Node> demotable(Predicate<Node> eligible, Predicate<List<Node>> isAllowed) {
        return voters.stream()
                .filter(eligible)
                .filter(node -> isAllowed.test(without(node)))
                .min(Comparator.comparing(Node::leader).thenComparing(Node::listed));
    }

    /** Prefers a voter that applies this policy too, and then one that stays. */
    private Optional<Node> successor() {
        return voters.stream()
                .filter(node -> !node.leader() && node.isLive())
                .min(Comparator.comparing((Node node) -> node.option() != Option.SET)
                        .thenComparing(Node::closing));
    }

    private boolean isSafe(List<Node> next) {
        return isMajority(next, Node::isLive) && keepsListedMajority(next);
    }

    /**
     * The listed members keep their majority even between the two steps of a swap, because all instances may stop at any time,
     * and only the listed ones are certain to return.
     */
    private boolean keepsListedMajority(List<Node> next) {
        return isMajority(next, Node::listed) || !isMajority(voters, Node::listed);
    }

    private static boolean isMajority(List<Node> voters, Predicate<Node> part) {
        return 2 * voters.stream().filter(part).count() > voters.size();
    }
}
