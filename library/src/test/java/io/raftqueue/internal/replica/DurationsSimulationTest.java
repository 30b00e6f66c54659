package io.raftqueue.internal.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.DeliveryCommand;
import io.raftqueue.internal.queue.MessageBody;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.queue.SendingCommand;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks every time-based guarantee across repeated full cluster restarts, idle and under load, while the wall clocks
 * keep running. {@code -Ddurations.seeds=1000} runs more schedules and {@code -Ddurations.seed=7} sets the first seed.
 */
@Tag("slow")
class DurationsSimulationTest {
    private static final int STEPS = 60;

    /** The allowance for commands, elections and heartbeats in the simulation. */
    private static final long SLACK_MILLIS = 2_500;

    /** How far the cluster wall clock may fall behind with each restart, in milliseconds. */
    private static final long SLACK_A_START = 100;

    private static final long WINDOW_MILLIS = 600_000;
    private static final long LEASE_MILLIS = 15_000;

    /** A deadline, and the restart count when it was set. */
    private record Timed(long at, int starts) {}

    private NodeStory story;
    private SplittableRandom random;
    private int starts;
    /** A member whose wall clock is occasionally set to a random time. */
    private @Nullable SimulatedMember wrong;

    /** The total time during which the cluster had a leader. */
    private long led;

    private final Map<Long, Timed> delayed = new TreeMap<>();
    private final Map<Long, Timed> living = new TreeMap<>();
    private final Map<String, Long> keyIds = new HashMap<>();
    private final Map<String, Timed> keys = new HashMap<>();

    /** When the only lease expires, measured by {@link #millisWithLeader}. */
    private @Nullable Timed lease;

    @Test
    void durationsHoldOverStopsOfAll() {
        long first = Long.getLong("durations.seed", 1);
        for (long seed = first; seed < first + Long.getLong("durations.seeds", 8); seed++) {
            try {
                new DurationsSimulationTest().play(seed);
            } catch (AssertionError e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
        }
    }

    private void play(long seed) {
        random = new SplittableRandom(seed);
        story = new NodeStory(random.nextBoolean() ? 1 : 3);
        if (story.nodes.members.size() == 3 && random.nextBoolean()) {
            wrong = story.nodes.members.get(random.nextInt(3));
        }
        for (int step = 0; step < STEPS; step++) {
            step();
        }
    }

    private void step() {
        if (wrong != null && random.nextInt(10) == 0) {
            wrong.wallError = random.nextLong(-10_000_000, 10_000_000);
        }
        switch (random.nextInt(10)) {
            case 0, 1 -> {
                long millis = 1_000 + random.nextLong(60_000);
                delayed.put(send("delayed", millis, -1, null), new Timed(now() + millis, starts));
            }
            case 2 -> {
                long millis = 1_000 + random.nextLong(60_000);
                living.put(send("living", -1, millis, null), new Timed(now() + millis, starts));
            }
            case 3, 4 -> sendWithKey("key" + random.nextInt(3));
            case 5 -> lease();
            case 6 -> take("delayed", this::cameDue);
            case 7 -> take("living", this::lived);
            case 8 -> pass(random.nextInt(random.nextInt(5) == 0 ? 60 : 4));
            default -> {
                int seconds = random.nextInt(random.nextInt(4) == 0 ? 900 : 20);
                switch (random.nextInt(4)) {
                    case 0 -> pauseAll(3 + seconds);
                    case 1 -> freezeLeader(3 + random.nextInt(20));
                    default -> stopAll(seconds);
                }
            }
        }
    }

    private long now() {
        return story.nodes.now / SimulatedNodes.MILLI;
    }

    private void pass(int seconds) {
        story.passes(seconds);
        led += seconds * 1_000L;
    }

    private void stopAll(int seconds) {
        List.copyOf(story.nodes.members).forEach(m -> story.nodes.crash(m, false));
        story.passes(seconds);
        List.copyOf(story.nodes.members).forEach(story.nodes::start);
        story.within(30, () -> story.leaderOrNull() != null);
        starts++;
    }

    /** The members cannot know whether workers kept running during the pause. */
    private void pauseAll(int seconds) {
        story.nodes.members.forEach(m -> m.paused = true);
        story.passes(seconds);
        story.nodes.members.forEach(m -> m.paused = false);
        story.passes(1); // the old leader may remain leader briefly
        story.within(30, () -> story.leaderOrNull() != null);
        starts++;
    }

    /** Suspends the leader. The other members, if any, continue without it. */
    private void freezeLeader(int seconds) {
        SimulatedMember leader = story.leader();
        leader.paused = true;
        story.passes(seconds);
        led += story.nodes.members.size() > 1 ? seconds * 1_000L - 2_000 : 0;
        leader.paused = false;
        story.passes(1);
        story.within(30, () -> story.leaderOrNull() != null);
        starts++;
    }

    private long late(Timed timed) {
        return SLACK_MILLIS + SLACK_A_START * (starts - timed.starts());
    }

    private long send(String queue, long delay, long timeToLive, String key) {
        var body = new MessageBody(new byte[10], "text/plain", Map.of(), 0, key);
        var sending = new SendingCommand.Sending(body, delay, timeToLive);
        Result sent =
                story.answered(story.submit(story.leader(), new SendingCommand.SendEach(queue, List.of(sending)), 30));
        return ((Result.SentEach) sent).ids().get(0);
    }

    private void sendWithKey(String key) {
        Timed before = keys.get(key);
        long id = send("keyed", -1, -1, key);
        boolean same = before != null && keyIds.get(key) == id;
        if (before != null && now() < before.at() - SLACK_MILLIS) {
            assertThat(same).as("%s within its window", key).isTrue();
        } else if (before != null && now() > before.at() + late(before)) {
            assertThat(same)
                    .as("%s, %d ms after its window", key, now() - before.at())
                    .isFalse();
        }
        if (!same) {
            keyIds.put(key, id);
            keys.put(key, new Timed(now() + WINDOW_MILLIS, starts));
        }
    }

    private void take(String queue, LongConsumer each) {
        pass(1); // due messages become ready
        Result taken = story.answered(story.submit(story.leader(), new Command.Take(queue, 1_000), 30));
        if (taken instanceof Result.Taken run
                && run.count() > 0) { // otherwise the queue is empty or does not exist yet
            for (long id = run.firstId(); id < run.firstId() + run.count(); id++) {
                each.accept(id);
            }
            take(queue, each);
            return;
        }
        delayed.forEach((id, timed) -> assertThat(queue.equals("delayed") && now() > timed.at() + late(timed))
                .as("message %d was due %d ms ago", id, now() - timed.at())
                .isFalse());
    }

    private void cameDue(long id) {
        Timed timed = delayed.remove(id);
        assertThat(now()).as("message %d comes", id).isGreaterThanOrEqualTo(timed.at() - SLACK_MILLIS);
    }

    private void lived(long id) {
        Timed timed = living.remove(id);
        assertThat(now()).as("message %d comes", id).isLessThan(timed.at() + late(timed));
    }

    /** Only time with a leader counts toward lease expiry, however short each run is. */
    private void lease() {
        if (lease == null) {
            send("leased", -1, -1, null);
        } else if (random.nextBoolean()) {
            for (int i = 0; i < 12; i++) {
                pass(2);
                stopAll(1);
            }
        }
        Result result = story.answered(
                story.submit(story.leader(), new DeliveryCommand.Lease("leased", 1, 0, LEASE_MILLIS, 7), 30));
        boolean came = ((Result.Leased) result).count() > 0;
        if (lease != null && came) {
            assertThat(led).as("redelivered before the lease expired").isGreaterThan(lease.at() - SLACK_MILLIS);
        } else if (lease != null) {
            assertThat(led).as("not redelivered after the lease expired").isLessThan(lease.at() + late(lease));
        }
        lease = came ? new Timed(led + LEASE_MILLIS, starts) : lease;
    }
}
