package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.replica.Bodies.numbered;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.NodeStatus;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.spi.VoterStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/**
 * The simulated instances of an application with the {@code voters} option, under traffic. Like a platform, it starts,
 * closes and kills them, and watches their readiness.
 */
final class Fleet {
    private static final int STEPS_PER_SECOND = 100;
    private static final int STEPS_PER_SEND = 20;

    final SimulatedNodes nodes;
    final NodeScenario scenario;

    private final List<CompletableFuture<Result>> sends = new ArrayList<>();
    private final int target;
    private final Begin begin;
    private long steps;

    /** Starts {@code target} instances. Without a list, the first one bootstraps the cluster, and the others join it. */
    Fleet(long seed, int target, boolean withList) {
        this.nodes = new SimulatedNodes(seed, 40);
        this.scenario = new NodeScenario(nodes);
        this.target = target;
        this.begin = withList
                ? new Begin.Members(IntStream.range(0, target)
                        .mapToObj(i -> "node" + i + "=" + SimulatedNodes.address(i))
                        .toList())
                : new Begin.Join(SimulatedNodes.SERVICE);
        SimulatedMember first = create();
        first.begin = withList ? begin : new Begin.Bootstrap();
        start(first);
        add(target - 1);
        awaitReady(nodes.members);
        assertThat(voters()).hasSize(target);
    }

    /** Returns three voters and this many standbys, all ready. */
    static Fleet withStandbys(boolean withList, int standbys) {
        var fleet = new Fleet(1, 3, withList);
        fleet.awaitReady(fleet.add(standbys));
        return fleet;
    }

    SimulatedMember node(int slot) {
        return nodes.members.get(slot);
    }

    /** Returns a new instance with a new name and an empty disk, without starting it. */
    SimulatedMember create() {
        int slot = nodes.members.size();
        var member = new SimulatedMember(nodes, slot, "node" + slot, begin);
        member.voters = target;
        nodes.members.add(member);
        return member;
    }

    List<SimulatedMember> add(int count) {
        List<SimulatedMember> added =
                IntStream.range(0, count).mapToObj(i -> create()).toList();
        added.forEach(this::start);
        return added;
    }

    void start(SimulatedMember member) {
        nodes.start(member);
    }

    List<SimulatedMember> running() {
        return nodes.members.stream().filter(m -> m.up).toList();
    }

    /** Begins a graceful shutdown, which later steps complete. */
    void signal(SimulatedMember member) {
        nodes.shutDown(member);
    }

    void close(Collection<SimulatedMember> members) {
        members.forEach(this::signal);
        within(10, () -> members.stream().noneMatch(m -> m.up));
    }

    /** Shuts the instances down together, and returns how long the last one took. Kubernetes would allow 30 s. */
    Duration closeWithinGracePeriod(Collection<SimulatedMember> members) {
        long start = steps;
        members.forEach(this::signal);
        within(30, () -> members.stream().noneMatch(m -> m.up));
        return Duration.ofSeconds(steps - start).dividedBy(STEPS_PER_SECOND);
    }

    /** For this long, the instances receive no entries. If {@code stalled}, they receive no heartbeats either. */
    void lag(Collection<SimulatedMember> members, int seconds, boolean stalled) {
        long end = steps + (long) seconds * STEPS_PER_SECOND;
        scenario.network = (to, message) -> steps >= end || !members.contains(to) || !(stalled || message.isBulk());
    }

    NodeStatus status(SimulatedMember member) {
        return member.facade().status().status();
    }

    VoterStatus voterStatus(SimulatedMember member) {
        return member.core.membership.voters().status(member.now());
    }

    List<String> changes(SimulatedMember member) {
        return voterStatus(member).changes().stream()
                .map(VoterStatus.Change::description)
                .toList();
    }

    void awaitReady(Collection<SimulatedMember> members) {
        within(30, () -> members.stream().allMatch(m -> status(m).ready()));
    }

    private List<Member> configuration() {
        within(30, () -> scenario.leaderOrNull() != null);
        return scenario.leader().core.consensus.configuration().members();
    }

    List<String> voters() {
        return configuration().stream().filter(Member::voter).map(Member::id).toList();
    }

    List<String> members() {
        return configuration().stream().map(Member::id).toList();
    }

    void within(int seconds, BooleanSupplier condition) {
        for (int i = 0; i < seconds * STEPS_PER_SECOND && !condition.getAsBoolean(); i++) {
            step();
        }
        assertThat(nodes.violations).isEmpty();
        assertThat(condition.getAsBoolean())
                .as(() -> "within " + seconds + " s: "
                        + running().stream()
                                .map(m -> "\n" + m.name + " " + status(m).notReady() + " " + voterStatus(m))
                                .toList())
                .isTrue();
    }

    void advance(int seconds) {
        for (int i = 0; i < seconds * STEPS_PER_SECOND; i++) {
            step();
        }
    }

    void step() {
        scenario.step();
        steps++;
        List<SimulatedMember> serving = new ArrayList<>();
        for (SimulatedMember member : nodes.members) {
            if (SimulatedNodes.isRunning(member)) {
                member.facade().publishStatus(member.now(), false);
                if (member.shutdown == null
                        && steps % STEPS_PER_SEND == 0
                        && status(member).ready()) {
                    serving.add(member);
                }
            }
        }
        if (!serving.isEmpty()) {
            var unused = send(serving.get(nodes.random.nextInt(serving.size())), 10);
        }
    }

    /** Sends a unique number, by which {@link CommittedHistory} detects a send that is applied twice. */
    CompletableFuture<Result> send(SimulatedMember at, int timeoutSeconds) {
        var body = numbered(Long.BYTES, sends.size());
        CompletableFuture<Result> result =
                scenario.submit(at, new Command.Send(NodeScenario.QUEUE, body), timeoutSeconds);
        sends.add(result);
        return result;
    }

    /** Checks that the queue has each confirmed message, and no message twice. Returns how many sends were not confirmed. */
    long checkMessages() {
        within(30, () -> scenario.leaderOrNull() != null);
        SimulatedMember leader = scenario.leader();
        scenario.awaitResult(send(leader, 10));
        long confirmed = sends.stream()
                .filter(send -> send.isDone() && !send.isCompletedExceptionally())
                .count();
        assertThat(nodes.violations).isEmpty();
        assertThat(leader.core.stateWatcher.table().depth()).isBetween(confirmed, (long) sends.size());
        return sends.size() - confirmed;
    }
}
