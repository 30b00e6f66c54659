package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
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
    private static final long SLACK_PER_RESTART_MILLIS = 100;

    private static final long WINDOW_MILLIS = 600_000;
    private static final long LEASE_MILLIS = 15_000;

    /** A deadline, and the restart count when it was set. */
    private record Deadline(long at, int starts) {}

    private NodeScenario scenario;
    private SplittableRandom random;
    private int starts;
    /** A member whose wall clock is occasionally set to a random time. */
    private @Nullable SimulatedMember skewedMember;

    /** The total time during which the cluster had a leader. */
    private long millisWithLeader;

    private final Map<Long, Deadline> delayed = new TreeMap<>();
    private final Map<Long, Deadline> expiring = new TreeMap<>();
    private final Map<String, Long> keyIds = new HashMap<>();
    private final Map<String, Deadline> keys = new HashMap<>();

    /** When the only lease expires, measured by {@link #millisWithLeader}. */
    private @Nullable Deadline lease;

    @Test
    void durationsHoldAcrossClusterRestarts() {
        long first = Long.getLong("durations.seed", 1);
        for (long seed = first; seed < first + Long.getLong("durations.seeds", 8); seed++) {
            try {
                new DurationsSimulationTest().simulate(seed);
            } catch (AssertionError e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
        }
    }

    private void simulate(long seed) {
        random = new SplittableRandom(seed);
        scenario = new NodeScenario(random.nextBoolean() ? 1 : 3);
        if (scenario.nodes.members.size() == 3 && random.nextBoolean()) {
            skewedMember = scenario.nodes.members.get(random.nextInt(3));
        }
        for (int step = 0; step < STEPS; step++) {
            step();
        }
    }

    private void step() {
        if (skewedMember != null && random.nextInt(10) == 0) {
            skewedMember.wallClockOffset = random.nextLong(-10_000_000, 10_000_000);
        }
        switch (random.nextInt(10)) {
            case 0, 1 -> {
                long millis = 1_000 + random.nextLong(60_000);
                delayed.put(send("delayed", millis, -1, null), new Deadline(now() + millis, starts));
            }
            case 2 -> {
                long millis = 1_000 + random.nextLong(60_000);
                expiring.put(send("living", -1, millis, null), new Deadline(now() + millis, starts));
            }
            case 3, 4 -> sendWithKey("key" + random.nextInt(3));
            case 5 -> lease();
            case 6 -> take("delayed", this::assertDue);
            case 7 -> take("living", this::assertNotExpired);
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
        return scenario.nodes.now / SimulatedNodes.MILLI;
    }

    private void pass(int seconds) {
        scenario.advance(seconds);
        millisWithLeader += seconds * 1_000L;
    }

    private void stopAll(int seconds) {
        scenario.killAll();
        scenario.advance(seconds);
        List.copyOf(scenario.nodes.members).forEach(scenario.nodes::start);
        scenario.awaitLeader();
        starts++;
    }

    /** The members cannot know whether workers kept running during the pause. */
    private void pauseAll(int seconds) {
        scenario.nodes.members.forEach(m -> m.paused = true);
        scenario.advance(seconds);
        scenario.nodes.members.forEach(m -> m.paused = false);
        scenario.advance(1); // the old leader may remain leader briefly
        scenario.awaitLeader();
        starts++;
    }

    /** Suspends the leader. The other members, if any, continue without it. */
    private void freezeLeader(int seconds) {
        SimulatedMember leader = scenario.leader();
        leader.paused = true;
        scenario.advance(seconds);
        millisWithLeader += scenario.nodes.members.size() > 1 ? seconds * 1_000L - 2_000 : 0;
        leader.paused = false;
        scenario.advance(1);
        scenario.awaitLeader();
        starts++;
    }

    private long allowedLateness(Deadline deadline) {
        return SLACK_MILLIS + SLACK_PER_RESTART_MILLIS * (starts - deadline.starts());
    }

    private long send(String queue, long delay, long timeToLive, String key) {
        var body = new MessageBody(new byte[10], "text/plain", Map.of(), 0, key);
        var sending = new SendingCommand.OutgoingMessage(body, delay, timeToLive);
        Result sent = scenario.apply(new SendingCommand.SendEach(queue, List.of(sending)));
        return ((Result.SentEach) sent).ids().get(0);
    }

    private void sendWithKey(String key) {
        Deadline before = keys.get(key);
        long id = send("keyed", -1, -1, key);
        boolean same = before != null && keyIds.get(key) == id;
        if (before != null && now() < before.at() - SLACK_MILLIS) {
            assertThat(same).as("%s within its window", key).isTrue();
        } else if (before != null && now() > before.at() + allowedLateness(before)) {
            assertThat(same)
                    .as("%s, %d ms after its window", key, now() - before.at())
                    .isFalse();
        }
        if (!same) {
            keyIds.put(key, id);
            keys.put(key, new Deadline(now() + WINDOW_MILLIS, starts));
        }
    }

    private void take(String queue, LongConsumer check) {
        pass(1); // due messages become ready
        Result taken = scenario.apply(new Command.Take(queue, 1_000));
        if (taken instanceof Result.Taken run
                && run.count() > 0) { // otherwise the queue is empty or does not exist yet
            for (long id = run.firstId(); id < run.firstId() + run.count(); id++) {
                check.accept(id);
            }
            take(queue, check);
            return;
        }
        delayed.forEach((id, deadline) -> assertThat(
                        queue.equals("delayed") && now() > deadline.at() + allowedLateness(deadline))
                .as("message %d was due %d ms ago", id, now() - deadline.at())
                .isFalse());
    }

    private void assertDue(long id) {
        Deadline deadline = delayed.remove(id);
        assertThat(now()).as("message %d comes", id).isGreaterThanOrEqualTo(deadline.at() - SLACK_MILLIS);
    }

    private void assertNotExpired(long id) {
        Deadline deadline = expiring.remove(id);
        assertThat(now()).as("message %d comes", id).isLessThan(deadline.at() + allowedLateness(deadline));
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
        Result result = scenario.apply(new DeliveryCommand.Lease("leased", 1, 0, LEASE_MILLIS, 7));
        boolean delivered = ((Result.Leased) result).count() > 0;
        if (lease != null && delivered) {
            assertThat(millisWithLeader)
                    .as("redelivered before the lease expired")
                    .isGreaterThan(lease.at() - SLACK_MILLIS);
        } else if (lease != null) {
            assertThat(millisWithLeader)
                    .as("not redelivered after the lease expired")
                    .isLessThan(lease.at() + allowedLateness(lease));
        }
        lease = delivered ? new Deadline(millisWithLeader + LEASE_MILLIS, starts) : lease;
    }
}
