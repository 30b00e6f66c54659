package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.queue.TestCommands.nackOf;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.body;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.NackType;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MessageCodec;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The log retains a returned message or an error text across snapshots, reclamation and restarts for exactly as long as
 * it is queued.
 */
@Tag("deterministic")
class RetainedBodiesScenariosTest {
    private static final int BIG = 200 << 10;

    private final NodeScenario scenario = new NodeScenario(3);
    private final SimulatedMember leader = scenario.leader();
    private final SimulatedMember follower = scenario.followers().get(0);

    private static MessageBody numberedBody(int number) {
        return new MessageBody(new byte[BIG + number], "application/octet-stream", Map.of(), number, null);
    }

    private void send(int... numbers) {
        for (int number : numbers) {
            scenario.apply(leader, new Command.Send(NodeScenario.QUEUE, numberedBody(number)), 60);
        }
    }

    private Result.Taken take(int max) {
        return (Result.Taken) scenario.apply(scenario.leader(), new Command.Take(NodeScenario.QUEUE, max), 60);
    }

    private void putBack(Result.Taken taken, int... numbers) {
        List<Command.Returned> returned = new ArrayList<>();
        for (int number : numbers) {
            returned.add(new Command.Returned(number, numberedBody(number)));
        }
        Command command = new Command.PutBack(NodeScenario.QUEUE, taken.queueUid(), returned);
        assertThat(scenario.apply(scenario.leader(), command, 60)).isEqualTo(new Result.PutBack(numbers.length));
    }

    /** Snapshots and reclaims until the log retains only the messages that are still queued. */
    private void reclaim(SimulatedMember at) {
        long last = at.core.log.lastIndex();
        at.core.snapshots.take();
        scenario.within(60, () -> at.core.log.snapshotIndex() >= last);
        scenario.advance(10);
        at.core.snapshots.take();
        scenario.advance(10);
    }

    private static void assertReadable(SimulatedMember at, Result.Taken taken, int... numbers) {
        assertThat(taken.firstId()).isEqualTo(numbers[0]);
        assertThat(taken.count()).isEqualTo(numbers.length);
        for (int i = 0; i < numbers.length; i++) {
            byte[] stored = at.core.log.body(taken.bodyQueue(), taken.firstBody() + i);
            assertThat(stored).as("the body of message %d", numbers[i]).isNotNull();
            assertThat(MessageCodec.decode(stored)).isEqualTo(numberedBody(numbers[i]));
        }
    }

    @Test
    void returnedMessageSurvivesReclamationAndClusterRestart() {
        send(1, 2, 3, 4);
        Result.Taken taken = take(3);
        putBack(taken, 3);
        putBack(taken, 1);
        scenario.nodes.members.forEach(this::reclaim);
        scenario.restartAllAfterPowerCut();

        assertReadable(scenario.leader(), take(9), 1);
        assertReadable(scenario.leader(), take(9), 3);
        assertReadable(scenario.leader(), take(9), 4);
        assertThat(take(9).count()).isZero();
    }

    @Test
    void returnedMessageIsIncludedInSnapshot() {
        send(1, 2, 3, 4);
        Result.Taken taken = take(3);
        long held = follower.core.log.lastIndex();
        scenario.nodes.crash(follower, false);
        putBack(taken, 2, 3);
        send(5, 6, 7, 8);
        reclaim(leader);
        scenario.within(60, () -> leader.core.log.termAt(held) == -1);
        follower.start();
        long applied = leader.core.state().appliedIndex();
        scenario.within(60, () -> follower.core.state().appliedIndex() >= applied);

        CompletableFuture<Result> take = scenario.submit(follower, new Command.Take(NodeScenario.QUEUE, 9), 60);
        assertReadable(follower, (Result.Taken) scenario.awaitResult(take), 2, 3);
    }

    /** The caller may learn of its take only from a snapshot, which is then the only source of the bodies. */
    @Test
    void retakenMessageIsIncludedInSnapshotForItsTaker() {
        send(1, 2, 3);
        putBack(take(3), 1, 2, 3);
        scenario.network = (to, message) -> to != follower;
        CompletableFuture<Result> take = scenario.submit(follower, new Command.Take(NodeScenario.QUEUE, 2), 200);
        scenario.within(
                10, () -> leader.core.stateWatcher.of(NodeScenario.QUEUE).depth() == 1);
        scenario.nodes.isolate(follower);
        long held = follower.core.log.lastIndex();
        send(4, 5, 6, 7);
        scenario.compact(leader, held);
        assertThat(take).isNotDone();
        scenario.network = (to, message) -> true;
        scenario.nodes.network.heal();

        assertReadable(follower, (Result.Taken) scenario.awaitResult(take), 1, 2);
    }

    @Test
    void spaceIsReclaimedAfterFinalTake() {
        send(1);
        long empty = leader.core.log.sizeInBytes();
        for (int i = 0; i < 40; i++) {
            putBack(take(1), 1);
        }
        take(1);
        reclaim(leader);
        send(2);
        take(1);
        reclaim(leader);
        assertThat(leader.core.log.sizeInBytes()).isLessThan(empty + 4 * BIG);
    }

    @Test
    void repeatedReturnsDoNotFillDisk() {
        send(1, 2, 3, 4, 5, 6, 7, 8, 9);
        Result.Taken taken = take(9);
        putBack(taken, 1);
        for (int other = 2; other <= 9; other++) {
            putBack(taken, other);
            for (int i = 0; i < 6; i++) {
                putBack(take(1), 1);
            }
            if (other % 4 == 0) {
                scenario.restartAllAfterPowerCut();
            }
        }
        SimulatedMember now = scenario.leader();
        reclaim(now);
        reclaim(now);
        assertThat(now.core.log.sizeInBytes())
                .as("garbage takes no more space than queued messages")
                .isLessThan((2 * 9 + 3) * BIG);
        for (int number = 1; number <= 9; number++) {
            assertReadable(now, take(1), number);
        }
    }

    /**
     * Queued messages stay readable on every member after any mix of takes, returns, snapshots, power cuts and outages.
     */
    @Test
    @Tag("gate")
    void queuedMessagesStayReadableUnderRandomFaults() {
        for (long seed = 1; seed <= 3; seed++) {
            new RetainedBodiesScenariosTest().simulate(new Random(seed), "seed " + seed);
        }
    }

    private void simulate(Random random, String seed) {
        TreeSet<Integer> takenIds = new TreeSet<>();
        int next = 1;
        long uid = 0;
        for (int step = 0; step < 120; step++) {
            switch (random.nextInt(9)) {
                case 0, 1 -> send(next++);
                case 2, 3, 4 -> {
                    if (next > 1) {
                        Result.Taken taken = take(1 + random.nextInt(4));
                        uid = taken.queueUid();
                        for (int i = 0; i < taken.count(); i++) {
                            int number = (int) taken.firstId() + i;
                            takenIds.add(number);
                            byte[] stored = scenario.leader().core.log.body(taken.bodyQueue(), taken.firstBody() + i);
                            assertThat(MessageCodec.decode(stored)).as(seed).isEqualTo(numberedBody(number));
                        }
                    }
                }
                case 5, 6 -> {
                    int[] returned = takenIds.stream()
                            .filter(number -> random.nextBoolean())
                            .mapToInt(number -> number)
                            .toArray();
                    if (returned.length > 0) {
                        putBack(new Result.Taken(uid, 0, 0), returned);
                        IntStream.of(returned).forEach(number -> takenIds.remove(number));
                    }
                }
                case 7 ->
                    scenario.nodes.members.get(random.nextInt(3)).core.snapshots.take();
                default -> injectFault(random);
            }
            scenario.within(60, () -> scenario.leaderOrNull() != null);
        }
        long applied = scenario.leader().core.state().appliedIndex();
        for (SimulatedMember member : scenario.nodes.members) {
            scenario.within(60, () -> member.core.state().appliedIndex() >= applied);
            List<StoredMessage> waiting =
                    member.core.state().messages(NodeScenario.QUEUE, EnumSet.of(StoredState.READY), 0, 1_000);
            assertThat(waiting).as(seed).hasSize(next - 1 - takenIds.size());
            for (StoredMessage message : waiting) {
                byte[] stored = member.core.log.body(message.bodyQueue(), message.body());
                assertThat(stored)
                        .as("%s: body of %s at %s", seed, message, member.name)
                        .isNotNull();
                assertThat(MessageCodec.decode(stored)).as(seed).isEqualTo(numberedBody((int) message.id()));
            }
        }
    }

    /**
     * Cuts the power of one or all members, or keeps one down until the others have compacted the entries that it
     * lacks.
     */
    private void injectFault(Random random) {
        if (random.nextInt(4) == 0) {
            scenario.restartAllAfterPowerCut();
            return;
        }
        SimulatedMember victim = scenario.nodes.members.get(random.nextInt(3));
        scenario.nodes.crash(victim, random.nextBoolean());
        scenario.within(60, () -> scenario.leaderOrNull() != null);
        if (random.nextBoolean()) {
            scenario.leader().core.snapshots.take();
            scenario.advance(random.nextInt(10));
        }
        victim.start();
    }

    private void snapshotAndRestartAll() {
        for (SimulatedMember member : scenario.nodes.members) {
            long last = member.core.log.lastIndex();
            member.core.snapshots.take();
            scenario.within(60, () -> member.core.log.snapshotIndex() >= last);
        }
        scenario.restartAllAfterPowerCut();
    }

    private String read(long bodyQueue, long body) {
        byte[] stored = scenario.leader().core.log.body(bodyQueue, body);
        assertThat(stored).as("body %d of %d", body, bodyQueue).isNotNull();
        return new String(MessageCodec.decode(stored).payload(), StandardCharsets.UTF_8);
    }

    /** One nack gives several messages the same error text, which is stored once and can be read for each of them. */
    @Test
    void sharedErrorTextSurvivesClusterRestart() {
        scenario.apply(new Command.SendAll(NodeScenario.QUEUE, List.of(body("a"), body("b"), body("c"))));
        Result.Leased leased =
                (Result.Leased) scenario.apply(new DeliveryCommand.Lease(NodeScenario.QUEUE, 3, 0, 60_000, 7));
        scenario.apply(nackOf(NodeScenario.QUEUE, leased, NackType.RETRY, 0, body("no such customer")));

        snapshotAndRestartAll();

        List<StoredMessage> messages =
                scenario.leader().core.state().messages(NodeScenario.QUEUE, EnumSet.allOf(StoredState.class), 0, 9);
        assertThat(messages)
                .extracting(message -> read(message.bodyQueue(), message.body()))
                .containsExactly("a", "b", "c");
        assertThat(messages)
                .hasSize(3)
                .allSatisfy(message -> assertThat(read(message.errorQueue(), message.errorBody()))
                        .isEqualTo("no such customer"));
    }
}
