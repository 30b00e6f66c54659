package io.raftqueue.internal.replica;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.net.PeerMessage.Admin;
import io.raftqueue.internal.replica.status.PublishedStatus;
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
    private static final int PATIENCE_SECONDS = 60;

    final SimulatedNodes nodes;
    final NodeRandom random;
    final LoadClients clients;
    final List<OperatorStep> done = new ArrayList<>();
    private final NodeDelivery delivery;
    private final OperatorHands hands;
    private final OperatorAdvice advice;
    /** The published status of each run of a member. */
    private final Map<ReplicaCore, PublishedStatus> boards = new IdentityHashMap<>();
    /** Readiness as last seen by a load balancer that probes once per second. */
    private final boolean[] trusted = new boolean[VOTERS];

    private long askedAt;
    /** The mutation to apply once the cluster is running. */
    Consumer<SimulatedNodes> mutant = unchanged -> {};
    /** Whether clients may send requests. */
    boolean open = true;

    OperatorSchedule(long seed) {
        nodes = new SimulatedNodes(seed);
        nodes.survivesStops = true;
        nodes.mayBeginAnew = true;
        random = nodes.random;
        delivery = new NodeDelivery(nodes, random);
        clients = new LoadClients(nodes, 10_000);
        hands = new OperatorHands(this);
        advice = new OperatorAdvice(nodes, hands);
    }

    /** Runs the schedule and returns the violations, if any. */
    List<String> run(List<OperatorStep> allowed) {
        begin();
        mutant.accept(nodes);
        for (int i = 0; i < STEPS && nodes.verdicts.isEmpty(); i++) {
            OperatorStep step = allowed.get(random.nextInt(allowed.size()));
            done.add(step);
            nodes.log(() -> "-- " + step);
            step.way.accept(hands);
            allServe(step.toString());
            passes(random.nextInt(8_000));
        }
        if (nodes.verdicts.isEmpty()) {
            drain();
        }
        return nodes.verdicts;
    }

    /** Forms the cluster from a static member list, or by joining the first node one by one. */
    private void begin() {
        if (random.nextBoolean()) {
            nodes.found(VOTERS);
        } else {
            boolean asked = random.nextBoolean();
            nodes.join(new Begin.Bootstrap());
            for (int i = 1; i < VOTERS; i++) {
                SimulatedMember m =
                        nodes.join(asked ? new Begin.AwaitJoin() : new Begin.Join(SimulatedNodes.address(0)));
                if (asked) {
                    OperatorHands.request(nodes.members.get(0), Admin.Kind.JOIN, m);
                }
            }
        }
        allServe("the beginning");
    }

    SimulatedMember any() {
        return nodes.members.get(random.nextInt(VOTERS));
    }

    /** Returns what /readyz would report. */
    boolean ready(SimulatedMember m) {
        return m.up && notReady(m).isEmpty();
    }

    List<String> notReady(SimulatedMember m) {
        PublishedStatus board = boards.computeIfAbsent(m.core, core -> new PublishedStatus(new CoreStatusSource(core)));
        if (SimulatedNodes.runs(m)) {
            board.post(m.now(), true);
            m.dirty = true; // the readiness check sends a read request to the leader
        }
        return board.status().notReady();
    }

    private void allServe(String after) {
        within("all members ready after " + after, () -> nodes.members.stream().allMatch(this::ready));
        within("completion of the calls made during " + after, () -> clients.waiting() == 0);
        for (SimulatedMember m : nodes.members) {
            if (nodes.verdicts.isEmpty()) {
                int failed = clients.failed;
                clients.send(m, QUEUE, 8);
                within("a response from " + m.name + " after " + after, () -> clients.waiting() == 0);
                if (clients.failed > failed) {
                    nodes.wrong("not served: " + m.name + " is ready after " + after + ", and a send fails: "
                            + clients.firstFailure);
                }
            }
        }
    }

    /** Checks that ready members have the same state at the same applied index. */
    private void requireTheSameOfAll() {
        Map<Long, SimulatedMember> at = new HashMap<>();
        for (SimulatedMember m : nodes.members) {
            if (trusted[m.slot] && SimulatedNodes.runs(m)) {
                SimulatedMember other = at.putIfAbsent(m.core.state().appliedIndex(), m);
                if (other != null && other.core.state().hash() != m.core.state().hash()) {
                    nodes.wrong("state: " + other.name + " and " + m.name + " are ready, and differ at entry "
                            + m.core.state().appliedIndex());
                }
            }
        }
    }

    void within(String what, BooleanSupplier condition) {
        for (int i = 0; i < PATIENCE_SECONDS * 1_000 / STEP_MILLIS && nodes.verdicts.isEmpty(); i++) {
            if (condition.getAsBoolean()) {
                return;
            }
            pass(random.nextInt(8) == 0);
        }
        if (nodes.verdicts.isEmpty()) {
            nodes.wrong(NodeSchedule.STUCK + what + " did not happen within " + PATIENCE_SECONDS + " s; "
                    + nodes.members.stream()
                            .map(m -> m.up
                                    ? notReady(m) + " " + boards.get(m.core).status()
                                    : m.name + " is down")
                            .toList());
        }
    }

    void passes(int millis) {
        for (int i = 0; i < millis / STEP_MILLIS && nodes.verdicts.isEmpty(); i++) {
            pass(true);
        }
    }

    private void pass(boolean busy) {
        SimulatedMember m = any();
        if (nodes.now - askedAt >= 1_000 * SimulatedNodes.MILLI) {
            askedAt = nodes.now;
            nodes.members.forEach(o -> trusted[o.slot] = ready(o));
            requireTheSameOfAll();
        }
        if (open && busy && clients.waiting() < 8 && trusted[m.slot] && SimulatedNodes.runs(m)) {
            if (random.nextInt(3) > 0) {
                clients.send(m, QUEUE, random.nextInt(100));
            } else {
                clients.take(m, QUEUE, 1 + random.nextInt(3));
            }
        }
        nodes.advance(STEP_MILLIS);
        delivery.all();
        if (open) {
            advice.heed();
        }
        clients.settle();
    }

    private void drain() {
        for (int i = 0; i < 1_000 && nodes.verdicts.isEmpty(); i++) {
            SimulatedMember leader = nodes.serving();
            if (leader != null && leader.core.stored.all().stream().allMatch(q -> q.depth() == 0)) {
                clients.requireNothingLost();
                return;
            }
            clients.take(any(), QUEUE, 100);
            within("a response to a take", () -> clients.waiting() == 0);
        }
        nodes.wrong(NodeSchedule.STUCK + "the queue cannot be emptied");
    }
}
