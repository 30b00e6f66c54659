package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.replica.Bodies.zeros;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.JoinOutcome;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.engine.net.PeerMessage.Admin;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.Result;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A scripted {@link SimulatedNodes} cluster: real cores, logs and transfers on one thread, where time passes and
 * messages arrive only when the test advances it.
 */
final class NodeScenario {
    static final String QUEUE = "default";
    private static final int STEP_MILLIS = 10;

    final SimulatedNodes nodes;
    /** Called with the recipient before each message is delivered. Returning false drops the message. */
    BiPredicate<SimulatedMember, PeerMessage> network = (to, message) -> true;

    /** Bootstraps a cluster and waits for a leader. */
    NodeScenario(int voters) {
        this(voters, SimulatedMember.SMALL_LOG.retainedBytes());
    }

    /**
     * @param retainedBytes how much of its log each member retains for lagging peers
     */
    NodeScenario(int voters, long retainedBytes) {
        this(new SimulatedNodes(1));
        nodes.logOptions = nodes.logOptions.withRetainedBytes(retainedBytes);
        nodes.bootstrap(voters);
        awaitLeader();
    }

    /** Bootstraps a cluster with the options that the nodes have, and waits for a leader. */
    NodeScenario(SimulatedNodes nodes, int voters) {
        this(nodes);
        nodes.bootstrap(voters);
        awaitLeader();
    }

    /** Starts no member. */
    NodeScenario(SimulatedNodes nodes) {
        this.nodes = nodes;
        nodes.membersSleep = true;
    }

    @Nullable
    SimulatedMember leaderOrNull() {
        return nodes.servingLeader();
    }

    SimulatedMember leader() {
        return leaderOrNull();
    }

    List<SimulatedMember> followers() {
        SimulatedMember leader = leader();
        return nodes.members.stream().filter(m -> m.up && m != leader).toList();
    }

    CompletableFuture<Result> send(SimulatedMember at, int bytes, long seconds) {
        return submit(at, new Command.Send(QUEUE, zeros(bytes)), seconds);
    }

    CompletableFuture<Result> submit(SimulatedMember at, Command command, long seconds) {
        CompletableFuture<Result> result = new CompletableFuture<>();
        at.submit(command, result, seconds * 1_000_000_000L);
        return result;
    }

    /** Runs the cluster until the command, submitted on the leader, has its result. */
    Result apply(Command command) {
        return awaitResult(submit(leader(), command, 30));
    }

    /** Runs the cluster until the command, submitted on that member, has its result, which must take less than that time. */
    Result apply(SimulatedMember at, Command command, long seconds) {
        return awaitResult(submit(at, command, seconds));
    }

    /** Takes messages on the leader, and returns their number. */
    int take(String queue, int max) {
        return ((Result.Taken) apply(new Command.Take(queue, max))).count();
    }

    /** Kills the processes of all members. */
    void killAll() {
        nodes.members.forEach(member -> nodes.crash(member, false));
    }

    /** Cuts the power of all members, starts them, and waits for a leader. */
    void restartAllAfterPowerCut() {
        nodes.members.forEach(member -> nodes.crash(member, true));
        nodes.members.forEach(SimulatedMember::start);
        within(60, () -> leaderOrNull() != null);
    }

    /** Transfers leadership to the member, and waits until it is ready. */
    void elect(SimulatedMember next) {
        leader().core.consensus.transferLeadership(next.incarnation(), leader().now());
        within(30, () -> leaderOrNull() == next);
    }

    /** Has the leader write a snapshot, and waits until its log no longer has this entry. */
    void compact(SimulatedMember leader, long index) {
        var unused = leader.core.snapshots.take();
        within(60, () -> leader.core.log.termAt(index) == -1);
    }

    /** Sends a join or remove request to a member, and runs the cluster until it completes, for at most its timeout. */
    CompletableFuture<JoinOutcome> awaitChange(
            SimulatedMember via, Admin.Kind kind, SimulatedMember target, int seconds) {
        CompletableFuture<JoinOutcome> outcome = requestChange(via, kind, target, seconds);
        within(seconds, outcome::isDone);
        return outcome;
    }

    /** Sends messages one after the other, each as soon as the last is stored. */
    void sendInTurn(SimulatedMember at, int messages, int bytes, long seconds) {
        for (int i = 0; i < messages; i++) {
            awaitResult(send(at, bytes, seconds));
        }
    }

    /** Sends a join or remove request to a member. */
    CompletableFuture<JoinOutcome> requestChange(
            SimulatedMember via, Admin.Kind kind, SimulatedMember target, long seconds) {
        return via.requestChange(kind, target.name, target.address, seconds * 1_000_000_000L);
    }

    /** Runs the cluster until the call completes, and returns its result. */
    Result awaitResult(CompletableFuture<Result> call) {
        within(60, call::isDone);
        return call.join();
    }

    void within(int seconds, BooleanSupplier condition) {
        for (int i = 0; i < seconds * 1000 / STEP_MILLIS; i++) {
            if (condition.getAsBoolean()) {
                return;
            }
            step();
        }
        assertThat(condition.getAsBoolean())
                .as("within %d s of simulated time", seconds)
                .isTrue();
    }

    void advance(int seconds) {
        step(seconds * 1000 / STEP_MILLIS);
    }

    /** Waits until a leader is ready. */
    void awaitLeader() {
        within(30, () -> leader() != null);
    }

    void step(int steps) {
        for (int i = 0; i < steps; i++) {
            step();
        }
    }

    void step() {
        nodes.advance(STEP_MILLIS);
        boolean progressed = true;
        for (int round = 0; progressed && round < 400; round++) {
            progressed = false;
            for (SimulatedMember m : List.copyOf(nodes.members)) {
                if (SimulatedNodes.isRunning(m)) {
                    progressed |= runOnce(m);
                } else if (!m.up) {
                    nodes.network.dropAllOf(m.slot); // the recipient is down
                }
            }
        }
    }

    private boolean runOnce(SimulatedMember m) {
        boolean progressed = false;
        for (int from = 0; from < nodes.members.size(); from++) {
            if (m.up && nodes.network.pending(from, m.slot)) {
                PeerMessage.Envelope message = nodes.network.poll(from, m.slot, false);
                progressed = true;
                if (network.test(m, message.message()) && m.up) {
                    nodes.run(m, () -> m.receive(message));
                }
            }
        }
        progressed |= m.up && (m.dirty || !m.diskTasks.isEmpty() || !m.encodings.isEmpty() || !m.raftTasks.isEmpty());
        if (m.up) {
            nodes.run(m, m::diskWork);
            nodes.run(m, m::flush);
        }
        return progressed;
    }
}
