package io.raftqueue.internal.engine.membership;

import static io.raftqueue.internal.engine.membership.VoterPolicy.SILENT_NANOS;
import static io.raftqueue.internal.engine.membership.VoterPolicy.UNRESPONSIVE_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.membership.VoterPolicy.Action;
import io.raftqueue.internal.engine.membership.VoterPolicy.Contact;
import io.raftqueue.internal.engine.membership.VoterPolicy.Node;
import io.raftqueue.internal.engine.membership.VoterPolicy.Option;
import io.raftqueue.internal.engine.membership.VoterPolicy.Step;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks the invariants of {@link VoterPolicy} for every combination of four members, each in a representative state. */
@Tag("deterministic")
class VoterPolicyStatesTest {
    private static final int TARGET = 3;
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    /** A member that is lost has been so for a second, unless it is silent and would have been lost after 3 s. */
    private enum State {
        FRESH(Contact.LIVE, 0),
        /** A voter that may have failed unnoticed, or a learner that has not caught up. */
        BEHIND(Contact.LIVE, 2 * SECOND),
        CLOSING(Contact.LIVE, 0),
        DOWN(Contact.DOWN, SECOND),
        UNRESPONSIVE(Contact.UNRESPONSIVE, UNRESPONSIVE_NANOS + SECOND),
        SILENT(Contact.SILENT, SILENT_NANOS + SECOND),
        CLOSED(Contact.CLOSED, SECOND);

        final Contact contact;
        final long absentNanos;

        State(Contact contact, long absentNanos) {
            this.contact = contact;
            this.absentNanos = absentNanos;
        }
    }

    private final Set<Action> seen = EnumSet.noneOf(Action.class);
    private List<Node> members;
    private List<Node> voters;

    /** Returns the states of a member that is listed, unlisted, or unlisted and without the option. */
    private static List<Node> states(String id, boolean leader) {
        List<Node> nodes = new ArrayList<>();
        for (boolean voter : leader ? List.of(true) : List.of(true, false)) {
            for (State state : State.values()) {
                if (!leader || (state != State.DOWN && state != State.CLOSED)) {
                    nodes.add(node(id, voter, leader, false, state, Option.SET));
                    nodes.add(node(id, voter, leader, false, state, Option.UNSET));
                    if (state != State.CLOSED) {
                        nodes.add(node(id, voter, leader, true, state, Option.SET));
                    }
                }
            }
        }
        return nodes;
    }

    private static Node node(String id, boolean voter, boolean leader, boolean listed, State state, Option option) {
        return new Node(
                id,
                voter,
                leader,
                listed,
                state.contact,
                state.absentNanos,
                leader || state.absentNanos < UNRESPONSIVE_NANOS,
                state == State.CLOSING || state == State.CLOSED,
                state != State.BEHIND,
                option);
    }

    /** The order of the members only breaks ties, so one order of each combination suffices. */
    @Test
    void everyStateOfFourMembersKeepsTheInvariants() {
        List<Node> b = states("b", false);
        List<Node> c = states("c", false);
        List<Node> d = states("d", false);
        for (Node leader : states("a", true)) {
            for (int i = 0; i < b.size(); i++) {
                for (int j = i; j < c.size(); j++) {
                    for (int k = j; k < d.size(); k++) {
                        check(List.of(leader, b.get(i), c.get(j), d.get(k)));
                    }
                }
            }
        }

        assertThat(seen).containsExactly(Action.values());
    }

    private void check(List<Node> state) {
        members = state;
        voters = state.stream().filter(Node::voter).toList();
        Optional<Step> next = VoterPolicy.next(TARGET, state);
        next.ifPresent(this::checkStep);
        if (next.isEmpty() || next.get().action() == Action.WAIT) {
            checkNothingIsDue();
        }
    }

    private void checkStep(Step step) {
        seen.add(step.action());
        Node node = members.get(step.id().charAt(0) - 'a');
        switch (step.action()) {
            case PROMOTE -> {
                require(node.isCandidate(), "only a candidate is promoted");
                List<Node> next = new ArrayList<>(voters);
                next.add(node);
                require(isMajority(next, Node::isLive), "a promotion keeps a live majority");
                require(keepsListedMajority(next), "a promotion keeps the listed majority");
            }
            case DEMOTE -> {
                require(node.voter() && !node.leader(), "only a voting follower is demoted");
                checkDemotion(node);
            }
            case TRANSFER_LEADERSHIP -> {
                require(node.voter() && !node.leader() && node.isLive(), "the successor is a live voter");
                checkDemotion(members.get(0));
            }
            case REMOVE ->
                require(
                        !node.voter() && !node.listed() && node.isSilent() && node.option() == Option.SET,
                        "only a silent standby that would join again by itself is removed");
            case WAIT -> require(node.voter() && lostNanos(node) > 0, "it waits only beside a lost voter");
        }
    }

    private void checkDemotion(Node voter) {
        require(hasSpareVote(), "no vote is given up");
        require(voter.isSilent() || yields(voter), "a voter that is listed or lacks the option keeps its minute");
        require(
                voters.size() > TARGET || lostNanos(voter) > 0 || voter.closing(),
                "a voter that is neither lost nor closing is demoted only after a promotion");
        require(canDoWithout(voter), "the remaining majority is listed as before, and has been live since the loss");
    }

    private void checkNothingIsDue() {
        List<Node> lost = voters.stream().filter(voter -> lostNanos(voter) > 0).toList();
        require(
                lost.size() != 1 || !hasSpareVote() || !canDoWithout(lost.get(0)),
                "a lost voter is demoted as soon as that is safe");
        require(
                voters.size() >= TARGET
                        || !voters.stream().allMatch(Node::isLive)
                        || members.stream().noneMatch(node -> node.isCandidate() && node.listed()),
                "a missing vote is given to a candidate");
    }

    private boolean hasSpareVote() {
        return voters.size() > TARGET
                || (voters.size() == TARGET && members.stream().anyMatch(Node::isCandidate));
    }

    private boolean canDoWithout(Node voter) {
        List<Node> next = new ArrayList<>(voters);
        next.remove(voter);
        long lost = lostNanos(voter);
        return keepsListedMajority(next)
                && isMajority(next, other -> other.isLive() && (lost <= 0 || other.absentNanos() < lost));
    }

    private static boolean yields(Node voter) {
        return !voter.listed() && voter.option() == Option.SET;
    }

    /** Not positive for a voter that is not lost. */
    private static long lostNanos(Node voter) {
        return voter.contact() == Contact.CLOSED
                ? voter.absentNanos()
                : voter.absentNanos() - (yields(voter) ? UNRESPONSIVE_NANOS : SILENT_NANOS);
    }

    private boolean keepsListedMajority(List<Node> next) {
        return isMajority(next, Node::listed) || !isMajority(voters, Node::listed);
    }

    private static boolean isMajority(List<Node> nodes, Predicate<Node> part) {
        return nodes.stream().filter(part).count() > nodes.size() / 2;
    }

    /** Builds the message only on a failure, which keeps the enumeration fast. */
    private void require(boolean holds, String invariant) {
        if (!holds) {
            throw new AssertionError(invariant + ", but " + VoterPolicy.next(TARGET, members) + " for " + members);
        }
    }
}
