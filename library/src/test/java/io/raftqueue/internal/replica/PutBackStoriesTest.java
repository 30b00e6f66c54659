package io.raftqueue.internal.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.MessageBody;
import io.raftqueue.internal.queue.MessageCodec;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.queue.StoredMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * The log retains a returned message across snapshots, reclamation and restarts for exactly as long as it is queued.
 */
class PutBackStoriesTest {
    private static final int BIG = 200 << 10;

    private final NodeStory story = new NodeStory(3);
    private final SimulatedMember leader = story.leader();
    private final SimulatedMember follower = story.followers().get(0);

    private static MessageBody body(int number) {
        return new MessageBody(new byte[BIG + number], "application/octet-stream", Map.of(), number, null);
    }

    private void send(int... numbers) {
        for (int number : numbers) {
            story.answered(story.submit(leader, new Command.Send(NodeStory.QUEUE, body(number)), 60));
        }
    }

    private Result.Taken take(int max) {
        return (Result.Taken) story.answered(story.submit(story.leader(), new Command.Take(NodeStory.QUEUE, max), 60));
    }

    private void putBack(Result.Taken taken, int... numbers) {
        List<Command.Returned> back = new ArrayList<>();
        for (int number : numbers) {
            back.add(new Command.Returned(number, body(number)));
        }
        Command command = new Command.PutBack(NodeStory.QUEUE, taken.queueUid(), back);
        assertThat(story.answered(story.submit(story.leader(), command, 60)))
                .isEqualTo(new Result.PutBack(numbers.length));
    }

    /** Snapshots and reclaims until the log retains only the messages that are still queued. */
    private void reclaimed(SimulatedMember at) {
        long last = at.core.log.lastIndex();
        at.core.snapshots.take();
        story.within(60, () -> at.core.log.snapshotIndex() >= last);
        story.passes(10);
        at.core.snapshots.take();
        story.passes(10);
    }

    private static void assertReadable(SimulatedMember at, Result.Taken taken, int... numbers) {
        assertThat(taken.firstId()).isEqualTo(numbers[0]);
        assertThat(taken.count()).isEqualTo(numbers.length);
        for (int i = 0; i < numbers.length; i++) {
            byte[] stored = at.core.log.body(taken.bodyQueue(), taken.firstBody() + i);
            assertThat(stored).as("the body of message %d", numbers[i]).isNotNull();
            assertThat(MessageCodec.decode(stored)).isEqualTo(body(numbers[i]));
        }
    }

    private void restartAll() {
        List<SimulatedMember> all = List.copyOf(story.nodes.members);
        all.forEach(member -> story.nodes.crash(member, true));
        all.forEach(SimulatedMember::start);
        story.within(60, () -> story.leaderOrNull() != null);
    }

    @Test
    void itOutlivesReclaimingAndARestartOfAll() {
        send(1, 2, 3, 4);
        Result.Taken taken = take(3);
        putBack(taken, 3);
        putBack(taken, 1);
        story.nodes.members.forEach(this::reclaimed);
        restartAll();

        assertReadable(story.leader(), take(9), 1);
        assertReadable(story.leader(), take(9), 3);
        assertReadable(story.leader(), take(9), 4);
        assertThat(take(9).count()).isZero();
    }

    @Test
    void itReachesAMemberThatWasAwayWithTheSnapshot() {
        send(1, 2, 3, 4);
        Result.Taken taken = take(3);
        long held = follower.core.log.lastIndex();
        story.nodes.crash(follower, false);
        putBack(taken, 2, 3);
        send(5, 6, 7, 8);
        reclaimed(leader);
        story.within(60, () -> leader.core.log.termAt(held) == -1);
        follower.start();
        long applied = leader.core.state().appliedIndex();
        story.within(60, () -> follower.core.state().appliedIndex() >= applied);

        CompletableFuture<Result> take = story.submit(follower, new Command.Take(NodeStory.QUEUE, 9), 60);
        assertReadable(follower, (Result.Taken) story.answered(take), 2, 3);
    }

    /** The caller may learn of its take only from a snapshot, which is then the only source of the bodies. */
    @Test
    void takenAgainUnheardItComesWithTheSnapshotToo() {
        send(1, 2, 3);
        putBack(take(3), 1, 2, 3);
        story.network = (to, message) -> to != follower;
        CompletableFuture<Result> take = story.submit(follower, new Command.Take(NodeStory.QUEUE, 2), 200);
        story.within(10, () -> leader.core.stored.of(NodeStory.QUEUE).depth() == 1);
        story.nodes.isolate(follower);
        long held = follower.core.log.lastIndex();
        send(4, 5, 6, 7);
        leader.core.snapshots.take();
        story.within(60, () -> leader.core.log.termAt(held) == -1);
        assertThat(take).isNotDone();
        story.network = (to, message) -> true;
        story.nodes.network.heal();

        assertReadable(follower, (Result.Taken) story.answered(take), 1, 2);
    }

    @Test
    void itsRoomIsFreedWhenItHasLeft() {
        send(1);
        long empty = leader.core.log.sizeInBytes();
        for (int i = 0; i < 40; i++) {
            putBack(take(1), 1);
        }
        take(1);
        reclaimed(leader);
        send(2);
        take(1);
        reclaimed(leader);
        assertThat(leader.core.log.sizeInBytes()).isLessThan(empty + 4 * BIG);
    }

    @Test
    void whatComesBackAgainAndAgainDoesNotFillTheDiskWhileOthersWait() {
        send(1, 2, 3, 4, 5, 6, 7, 8, 9);
        Result.Taken taken = take(9);
        putBack(taken, 1);
        for (int other = 2; other <= 9; other++) {
            putBack(taken, other);
            for (int i = 0; i < 6; i++) {
                putBack(take(1), 1);
            }
            if (other % 4 == 0) {
                restartAll();
            }
        }
        SimulatedMember now = story.leader();
        reclaimed(now);
        reclaimed(now);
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
    void whateverHappensWhatWaitsCanBeRead() {
        for (long seed = 1; seed <= 3; seed++) {
            new PutBackStoriesTest().play(new Random(seed), "seed " + seed);
        }
    }

    private void play(Random random, String seed) {
        TreeSet<Integer> hands = new TreeSet<>();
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
                            hands.add(number);
                            byte[] stored = story.leader().core.log.body(taken.bodyQueue(), taken.firstBody() + i);
                            assertThat(MessageCodec.decode(stored)).as(seed).isEqualTo(body(number));
                        }
                    }
                }
                case 5, 6 -> {
                    int[] back = hands.stream()
                            .filter(number -> random.nextBoolean())
                            .mapToInt(number -> number)
                            .toArray();
                    if (back.length > 0) {
                        putBack(new Result.Taken(uid, 0, 0), back);
                        IntStream.of(back).forEach(number -> hands.remove(number));
                    }
                }
                case 7 ->
                    story.nodes.members.get(random.nextInt(3)).core.snapshots.take();
                default -> disturb(random);
            }
            story.within(60, () -> story.leaderOrNull() != null);
        }
        long applied = story.leader().core.state().appliedIndex();
        for (SimulatedMember member : story.nodes.members) {
            story.within(60, () -> member.core.state().appliedIndex() >= applied);
            List<StoredMessage> waiting = member.core.state().waiting(NodeStory.QUEUE, 0, 1_000);
            assertThat(waiting).as(seed).hasSize(next - 1 - hands.size());
            for (StoredMessage message : waiting) {
                byte[] stored = member.core.log.body(message.bodyQueue(), message.body());
                assertThat(stored)
                        .as("%s: body of %s at %s", seed, message, member.name)
                        .isNotNull();
                assertThat(MessageCodec.decode(stored)).as(seed).isEqualTo(body((int) message.id()));
            }
        }
    }

    /**
     * Cuts the power of one or all members, or keeps one down until the others have compacted the entries that it
     * lacks.
     */
    private void disturb(Random random) {
        if (random.nextInt(4) == 0) {
            restartAll();
            return;
        }
        SimulatedMember one = story.nodes.members.get(random.nextInt(3));
        story.nodes.crash(one, random.nextBoolean());
        story.within(60, () -> story.leaderOrNull() != null);
        if (random.nextBoolean()) {
            story.leader().core.snapshots.take();
            story.passes(random.nextInt(10));
        }
        one.start();
    }
}
