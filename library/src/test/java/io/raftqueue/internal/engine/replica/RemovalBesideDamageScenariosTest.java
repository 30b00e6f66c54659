package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.replica.Failures.failureOf;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.JoinOutcome;
import io.raftqueue.MembershipException;
import io.raftqueue.internal.engine.net.PeerMessage.Admin;
import io.raftqueue.internal.engine.net.PeerMessage.BodyResponse;
import io.raftqueue.internal.engine.net.PeerMessage.Damaged;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MessageBody;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A removal without force must not take the only intact copy of a message. Repairs do not progress until a test lets them. */
@Tag("deterministic")
class RemovalBesideDamageScenariosTest {
    private NodeScenario scenario;
    private SimulatedMember leader;
    private SimulatedMember follower;

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theOnlyUndamagedVoterIsRemovedOnlyAfterTheRepair(boolean leads) {
        start(2);
        SimulatedMember intact = leads ? leader : follower;
        damage(leads ? follower : leader);

        assertRefused(intact);

        scenario.network = (to, message) -> true;
        scenario.within(60, () -> !leader.core.isDamaged() && !follower.core.isDamaged());
        scenario.advance(4); // until the other member's reports show it
        assertThat(remove(intact, false)).isCompleted();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void forceRemovesTheOnlyUndamagedVoter(boolean leads) {
        start(2);
        damage(leads ? follower : leader);

        assertThat(remove(leads ? leader : follower, true)).isCompleted();
    }

    @Test
    void anUndamagedVoterThatIsDownDoesNotCount() {
        start(4);
        SimulatedMember down = scenario.followers().get(2);
        damage(leader, scenario.followers().get(1));
        scenario.nodes.kill(down);
        scenario.advance(4);

        assertRefused(follower);
    }

    /** The two damaged voters could commit the removal, and the lagging one would never get the message. */
    @Test
    void anUndamagedVoterThatLagsDoesNotCount() {
        start(4);
        SimulatedMember lagging = scenario.followers().get(2);
        scenario.network = (to, message) -> !(message instanceof BodyResponse) && (to != lagging || !message.isBulk());
        scenario.sendInTurn(leader, 1, 400, 10);
        damage(leader, scenario.followers().get(1));

        assertRefused(follower);
    }

    @Test
    void anUndamagedVoterIsRemovedIfAnotherRemains() {
        start(3);
        damage(leader);

        assertThat(remove(follower, false)).isCompleted();
    }

    @Test
    void aDamagedVoterIsRemovedIfAnUndamagedOneRemains() {
        start(2);
        damage(follower);

        assertThat(remove(follower, false)).isCompleted();
    }

    /** A read of a damaged body would stop it before its first tick, although it then lists one other member. */
    @Test
    void aMemberThatWasRemovedFromTwoStartsAsRepairable() {
        start(2);
        assertThat(remove(follower, false)).isCompleted();
        scenario.within(
                10, () -> follower.core.consensus.configuration().members().size() == 1);

        scenario.nodes.restart(follower);

        assertThat(follower.core.log.damage().isRepairable()).isTrue();
    }

    /** Each has the only intact copy of what the other one lacks. */
    @Test
    void aDamagedVoterStaysWhileAllAreDamaged() {
        start(2);
        BacklogCluster.garble(follower, "order 3.");
        scenario.within(60, follower.core::isDamaged);
        damage(leader);

        assertRefused(follower);
        assertThat(remove(follower, true)).isCompleted();
    }

    /** The refusal would not bring its copy back, and a dead voter must be replaceable. */
    @Test
    void anUndamagedVoterThatIsDownIsRemoved() {
        start(3);
        damage(leader, scenario.followers().get(1));
        scenario.nodes.kill(follower);
        scenario.advance(4);

        assertThat(remove(follower, false)).isCompleted();
    }

    @Test
    void aResetConnectionDoesNotEndTheProtection() {
        start(2);
        damage(leader);
        CompletableFuture<JoinOutcome> removal =
                leader.requestChange(Admin.Kind.REMOVE, follower.name, "", TimeUnit.SECONDS.toNanos(5));
        scenario.advance(1);

        scenario.nodes.isolate(follower);
        scenario.nodes.breakConnections(follower);
        scenario.step(30);
        scenario.nodes.network.heal();

        scenario.within(6, removal::isDone);
        assertThat(removal).isCompletedExceptionally();
        assertThat(failureOf(removal)).hasMessageContaining("only intact copy");
    }

    /** The first messages after an outage are the likeliest to be lost. */
    @Test
    void aDamagedVoterThatReturnsIsNotTakenForRepairedAfterOneLostNotice() {
        start(3);
        SimulatedMember returning = scenario.followers().get(1);
        damage(leader, returning);
        scenario.nodes.isolate(returning);
        scenario.advance(4);

        var lost = new AtomicBoolean();
        scenario.network = (to, message) -> !(message instanceof BodyResponse)
                && !(to == leader && message instanceof Damaged && lost.compareAndSet(false, true));
        scenario.nodes.network.heal();

        assertRefused(follower);
        assertThat(lost).isTrue();
    }

    /** The leader needs a few reports to trust the repair, and must not meanwhile take the voter for dispensable. */
    @Test
    void aVoterThatWasRepairedJustBeforeAnOutageIsProtectedWhenItReturns() {
        repairOnlyTheFollowerOfThreeDamagedVoters();
        scenario.nodes.isolate(follower);
        scenario.advance(4);
        scenario.nodes.network.heal();
        scenario.advance(1);

        assertRefused(follower);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    void aVoterThatWasJustRepairedIsProtected(int seconds) {
        repairOnlyTheFollowerOfThreeDamagedVoters();
        scenario.advance(seconds);
        assertThat(List.of(leader, scenario.followers().get(1))).allMatch(member -> member.core.isDamaged());

        assertRefused(follower);
    }

    private void repairOnlyTheFollowerOfThreeDamagedVoters() {
        start(3);
        SimulatedMember other = scenario.followers().get(1);
        damage(leader, follower);
        BacklogCluster.garble(other, "order 3.");
        scenario.within(60, other.core::isDamaged);
        scenario.network = (to, message) -> to == follower || !(message instanceof BodyResponse);
        scenario.within(60, () -> !follower.core.isDamaged());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 10})
    void aDamagedVoterThatDiedIsRemoved(int seconds) {
        start(3);
        damage(leader, follower, scenario.followers().get(1));
        scenario.nodes.kill(follower);
        scenario.advance(seconds);

        assertThat(remove(follower, false)).isCompleted();
    }

    @AfterEach
    void noMemberHasStopped() {
        assertThat(scenario.nodes.violations).isEmpty();
    }

    private void start(int voters) {
        scenario = new NodeScenario(voters, 1 << 20);
        leader = scenario.leader();
        follower = scenario.followers().get(0);
        for (int id = 1; id <= 30; id++) {
            byte[] payload = ("order " + id + ".".repeat(400)).getBytes(US_ASCII);
            scenario.apply(new Command.Send(NodeScenario.QUEUE, new MessageBody(payload, "", Map.of(), 0, null)));
        }
        scenario.network = (to, message) -> !(message instanceof BodyResponse);
    }

    private void damage(SimulatedMember... members) {
        for (SimulatedMember member : members) {
            BacklogCluster.garble(member, "order 2.");
        }
        for (SimulatedMember member : members) {
            scenario.within(60, member.core::isDamaged);
        }
        scenario.advance(2); // until the others know it
    }

    private CompletableFuture<JoinOutcome> remove(SimulatedMember target, boolean force) {
        var outcome = new CompletableFuture<JoinOutcome>();
        long now = leader.now();
        leader.core
                .membership
                .requests()
                .add(Admin.Kind.REMOVE, target.name, "", force, outcome, now + TimeUnit.SECONDS.toNanos(10), now);
        scenario.within(11, outcome::isDone);
        return outcome;
    }

    private void assertRefused(SimulatedMember target) {
        long term = leader.core.consensus.term();
        long configuration = leader.core.consensus.configurationIndex();

        CompletableFuture<JoinOutcome> removal = remove(target, false);

        assertThat(removal).isCompletedExceptionally();
        assertThat(failureOf(removal))
                .isInstanceOf(MembershipException.class)
                .hasMessageContainingAll(target.name, "only intact copy", "repaired", "force");
        assertThat(leader.core.consensus.configurationIndex()).isEqualTo(configuration);
        assertThat(leader.core.consensus.term())
                .as("leadership is not transferred")
                .isEqualTo(term);
    }
}
