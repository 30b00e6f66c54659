package io.raftqueue.internal.engine.replica;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.engine.net.PeerMessage.Admin;
import io.raftqueue.internal.engine.replica.status.PublishedStatus;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * A seeded sequence of {@link OperatorStep}s on a cluster while clients send and take. After each step all members must
 * be ready, serve requests and hold the same state, and nothing may be lost beyond the step's documented cost. A member
 * that cannot proceed must report the cause and the remedy, which the operator then applies.
 */
final class OperatorSchedule {
    static final int VOTERS = 3;
    static final String QUEUE = "orders";
    private static final int STEPS = 6;
    private static final int STEP_MILLIS = 50;
    private static final int TIMEOUT_SECONDS = 60;

    final SimulatedNodes nodes;
    final NodeRandom random;
    final LoadClients clients;
    final List<OperatorStep> done = new ArrayList<>();
    private final NodeDelivery delivery;
    private final OperatorActions operator;
    private final OperatorAdvice advice;
    /** The published status of each run of a member. */
    private final IdentityHashMap<ReplicaCore, PublishedStatus> statuses = new IdentityHashMap<>();
    /** Readiness as last seen by a load balancer that probes once per second. */
    private final boolean[] inRotation = new boolean[VOTERS];

    private long probedAt;
    /** The mutation to apply once the cluster is running. */
    Consumer<SimulatedNodes> mutant = unchanged -> {};
    /** Whether clients may send requests. */
    boolean open = true;

    OperatorSchedule(long seed) {
        nodes = new SimulatedNodes(seed);
        nodes.toleratesStops = true;
        nodes.allowsSecondCluster = true;
        random = nodes.random;
        delivery = new NodeDelivery(nodes, random);
        clients = new LoadClients(nodes, 10_000);
        operator = new OperatorActions(this);
        advice = new OperatorAdvice(nodes, operator);
    }

    /** Runs the schedule and returns the violations, if any. */
    List<String> run(List<OperatorStep> allowed) {
        formCluster();
        mutant.accept(nodes);
        for (int i = 0; i < STEPS && nodes.violations.isEmpty(); i++) {
            OperatorStep step = allowed.get(random.nextInt(allowed.size()));
            done.add(step);
            nodes.log(() -> "-- " + step);
            step.action.accept(operator);
            requireAllServing(step.toString());
            advance(random.nextInt(8_000));
        }
        if (nodes.violations.isEmpty()) {
            drain();
        }
        return nodes.violations;
    }

    /** Forms the cluster from a static member list, or by joining the first node one by one. */
    private void formCluster() {
        if (random.nextBoolean()) {
            nodes.bootstrap(VOTERS);
        } else {
            boolean joinedByRequest = random.nextBoolean();
            nodes.join(new Begin.Bootstrap());
            for (int i = 1; i < VOTERS; i++) {
                SimulatedMember m =
                        nodes.join(joinedByRequest ? new Begin.AwaitJoin() : new Begin.Join(SimulatedNodes.address(0)));
                if (joinedByRequest) {
                    OperatorActions.request(nodes.members.get(0), Admin.Kind.JOIN, m);
                }
            }
        }
        requireAllServing("the beginning");
    }

    SimulatedMember any() {
        return nodes.members.get(random.nextInt(VOTERS));
    }

    /** Returns what /readyz would report. */
    boolean ready(SimulatedMember m) {
        return m.up && notReady(m).isEmpty();
    }

    List<String> notReady(SimulatedMember m) {
        PublishedStatus published =
                statuses.computeIfAbsent(m.core, core -> new PublishedStatus(new CoreStatusSource(core)));
        if (SimulatedNodes.isRunning(m)) {
            published.publish(m.now(), true);
            m.dirty = true; // the readiness check sends a read request to the leader
        }
        return published.status().notReady();
    }

    private void requireAllServing(String after) {
        within("all members ready after " + after, () -> nodes.members.stream().allMatch(this::ready));
        within("completion of the calls made during " + after, () -> clients.waiting() == 0);
        for (SimulatedMember m : nodes.members) {
            if (nodes.violations.isEmpty()) {
                int failed = clients.failed;
                clients.send(m, QUEUE, 8);
                within("a response from " + m.name + " after " + after, () -> clients.waiting() == 0);
                if (clients.failed > failed) {
                    nodes.reportViolation("not served: " + m.name + " is ready after " + after + ", and a send fails: "
                            + clients.firstFailure);
                }
            }
        }
    }

    /** Checks that ready members have the same state at the same applied index. */
    private void requireSameState() {
        Map<Long, SimulatedMember> at = new HashMap<>();
        for (SimulatedMember m : nodes.members) {
            if (inRotation[m.slot] && SimulatedNodes.isRunning(m)) {
                SimulatedMember other = at.putIfAbsent(m.core.state().appliedIndex(), m);
                if (other != null && other.core.state().hash() != m.core.state().hash()) {
                    nodes.reportViolation("state: " + other.name + " and " + m.name + " are ready, and differ at entry "
                            + m.core.state().appliedIndex());
                }
            }
        }
    }

    void within(String description, BooleanSupplier condition) {
        for (int i = 0; i < TIMEOUT_SECONDS * 1_000 / STEP_MILLIS && nodes.violations.isEmpty(); i++) {
            if (condition.getAsBoolean()) {
                return;
            }
            runStep(random.nextInt(8) == 0);
        }
        if (nodes.violations.isEmpty()) {
            nodes.reportViolation(NodeSchedule.STUCK + description + " did not happen within " + TIMEOUT_SECONDS
                    + " s; "
                    + nodes.members.stream()
                            .map(m -> m.up
                                    ? notReady(m) + " " + statuses.get(m.core).status()
                                    : m.name + " is down")
                            .toList());
        }
    }

    void advance(int millis) {
        for (int i = 0; i < millis / STEP_MILLIS && nodes.violations.isEmpty(); i++) {
            runStep(true);
        }
    }

    private void runStep(boolean busy) {
        SimulatedMember m = any();
        if (nodes.now - probedAt >= 1_000 * SimulatedNodes.MILLI) {
            probedAt = nodes.now;
            nodes.members.forEach(o -> inRotation[o.slot] = ready(o));
            requireSameState();
        }
        if (open && busy && clients.waiting() < 8 && inRotation[m.slot] && SimulatedNodes.isRunning(m)) {
            if (random.nextInt(3) > 0) {
                clients.send(m, QUEUE, random.nextInt(100));
            } else {
                clients.take(m, QUEUE, 1 + random.nextInt(3));
            }
        }
        nodes.advance(STEP_MILLIS);
        delivery.deliverAll();
        if (open) {
            advice.follow();
        }
        clients.processResults();
    }

    private void drain() {
        for (int i = 0; i < 1_000 && nodes.violations.isEmpty(); i++) {
            SimulatedMember leader = nodes.servingLeader();
            if (leader != null && leader.core.stateWatcher.all().stream().allMatch(q -> q.depth() == 0)) {
                clients.requireNothingLost();
                return;
            }
            clients.take(any(), QUEUE, 100);
            within("a response to a take", () -> clients.waiting() == 0);
        }
        nodes.reportViolation(NodeSchedule.STUCK + "the queue cannot be emptied");
    }
}
