package io.raftqueue.internal.engine.replica;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.log.LogOptions;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MessageCodec;
import io.raftqueue.internal.model.command.Result;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * A simulated cluster that knows its confirmed messages, and restarts members that stop, as a supervisor does. Its logs have no cache for
 * their location tables, and so many queues that no table stays in memory.
 */
final class BacklogCluster {
    static final int QUEUES = 24;

    /** The payload of a taken message that {@link #fill} leaves in a sealed segment. */
    static final String TAKEN = "already taken";

    private static final String BALLAST = "ballast";

    final SimulatedNodes nodes = new SimulatedNodes(1);
    final NodeScenario scenario = new NodeScenario(nodes);
    private final Map<String, List<String>> confirmed = new TreeMap<>();
    private int sent;

    BacklogCluster(int voters) {
        nodes.logOptions = new LogOptions(16 << 10, 4 << 10, 0, 0, 0, 0, true);
        nodes.toleratesStops = true;
        nodes.promises = new Promises(nodes);
        nodes.bootstrap(voters);
        scenario.within(30, () -> scenario.leader() != null);
    }

    /** Leaves messages in a compacted file, in a sealed segment, in the segment in which the snapshot ends, and after that. */
    void fill() {
        sendToAllQueues(10);
        sendBallast(2);
        sendToAllQueues(500);
        scenario.awaitResult(send(BALLAST, TAKEN));
        sendBallast(0);
        sendToAllQueues(500);
        sendToAllQueues(10);
        snapshot();
        scenario.advance(13);
        sendToAllQueues(10);
    }

    /** Sends a message of about this size to each queue. */
    void sendToAllQueues(int bytes) {
        List<CompletableFuture<Result>> calls = new ArrayList<>();
        for (int queue = 0; queue < QUEUES; queue++) {
            String payload = "message " + ++sent + ".".repeat(bytes);
            calls.add(send("q" + queue, payload));
            confirmed.computeIfAbsent("q" + queue, name -> new ArrayList<>()).add(payload);
        }
        calls.forEach(call -> assertThat(scenario.awaitResult(call)).isInstanceOf(Result.Sent.class));
    }

    private CompletableFuture<Result> send(String queue, String payload) {
        var body = new MessageBody(payload.getBytes(US_ASCII), "", Map.of(), 0, null);
        return scenario.submit(scenario.leader(), new Command.Send(queue, body), 60);
    }

    /** Fills this many segments with messages that are taken at once. */
    void sendBallast(int segments) {
        for (int i = 0; i < 4 * segments; i++) {
            scenario.awaitResult(send(BALLAST, "b".repeat(3_900)));
        }
        scenario.apply(scenario.leader(), new Command.Take(BALLAST, 100), 60);
    }

    /** Lets each running member write a snapshot. */
    void snapshot() {
        scenario.advance(1);
        for (SimulatedMember member : nodes.members) {
            if (member.up) {
                nodes.run(member, member.core.snapshots::take);
            }
        }
        scenario.step();
    }

    void supervise(int seconds) {
        for (int i = 0; i < seconds; i++) {
            for (SimulatedMember member : nodes.members) {
                if (!member.up) {
                    member.stopped = false;
                    nodes.start(member);
                }
            }
            scenario.advance(1);
        }
    }

    private void superviseUntil(String what, BooleanSupplier condition) {
        for (int second = 0; second < 90 && !condition.getAsBoolean(); second++) {
            supervise(1);
        }
        assertThat(condition.getAsBoolean())
                .withFailMessage(() -> what + "; last stop: "
                        + (nodes.stops.isEmpty() ? "none" : nodes.stops.get(nodes.stops.size() - 1)))
                .isTrue();
    }

    void awaitHealthy() {
        superviseUntil("a member does not start", () -> nodes.members.stream().allMatch(member -> member.up));
        superviseUntil(
                "a member lacks messages",
                () -> scenario.leader() != null && nodes.members.stream().allMatch(BacklogCluster::isHealthy));
    }

    private static boolean isHealthy(SimulatedMember member) {
        return member.up
                && member.core.state.isUpToDate()
                && !member.core.log.isRejoining()
                && !member.core.log.damage().status().exists()
                && !member.core.log.damage().isSnapshotDamaged();
    }

    /** Permanently damages the first record that contains this text. */
    static void garble(SimulatedMember damaged, String text) {
        flip(damaged, text, 0xFF);
    }

    /** Flips these bits in the first byte of the text, where it first occurs on the member's disk. */
    static void flip(SimulatedMember damaged, String text, int mask) {
        for (String name : damaged.disk.list()) {
            int at = new String(damaged.disk.bytes(name), ISO_8859_1).indexOf(text);
            if (at >= 0) {
                damaged.disk.flip(name, at, mask);
                return;
            }
        }
        throw new AssertionError(damaged.name + " lacks " + text);
    }

    /** Returns the first file of this kind. */
    static String file(SimulatedMember member, String prefix, String suffix) {
        return member.disk.list(prefix, suffix).get(0);
    }

    /** The simulation restarts a member after an I/O error without listing it among the stops. */
    void assertNoMemberHasStopped() {
        assertThat(nodes.stops).isEmpty();
        assertThat(nodes.coverage).doesNotContain(CoverageEvent.DISK_ERROR);
    }

    /** Leases all messages, and reads each on every member. */
    void assertLeasesAllConfirmedMessages() {
        Map<String, CompletableFuture<Result>> leases = new TreeMap<>();
        for (String queue : confirmed.keySet()) {
            leases.put(
                    queue,
                    scenario.submit(scenario.leader(), new DeliveryCommand.Lease(queue, 100, 0, 600_000, 7), 30));
        }
        scenario.advance(1);
        leases.forEach((queue, lease) -> {
            var leased = (Result.Leased) scenario.awaitResult(lease);
            for (SimulatedMember member : nodes.members) {
                List<String> payloads = new ArrayList<>();
                for (int i = 0; i < leased.count(); i++) {
                    byte[] body = member.core.log.body(leased.bodyQueue(), leased.firstBody() + i);
                    payloads.add(
                            body == null
                                    ? "lost"
                                    : new String(MessageCodec.decode(body).payload(), US_ASCII));
                }
                assertThat(payloads)
                        .as("the payloads of %s on %s", queue, member.name)
                        .isEqualTo(confirmed.get(queue));
            }
        });
        assertThat(nodes.violations).isEmpty();
    }
}
