package io.raftqueue.internal.engine.log;

import static io.raftqueue.internal.engine.log.LogFixture.runAsBackgroundTask;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Simulates a follower under changing leaders and tracks its expected state. It votes, appends tails that the next
 * leader truncates, applies committed entries, takes snapshots, reclaims space, and installs snapshots when it lags.
 * The committed entries are in the log of a leader that never fails. The run may be interrupted anywhere;
 * {@link #check} then verifies the directory.
 */
final class FollowerRun {
    private static final int MAX_CHUNKS = 60;

    private final Random random;
    private final LogQueueModel leader;
    /** The leader's state after each entry. */
    private final List<byte[]> states = new ArrayList<>(List.of(new byte[0]));
    /** The follower's expected log if nothing is lost. */
    private List<Entry> written = new ArrayList<>();

    private long term = 1;
    private long durableFloor;
    private long committed;
    private long installing;
    private long savedTerm;
    private @Nullable UUID savedVote;
    private long pendingTerm;
    private @Nullable UUID pendingVote;

    int truncations;
    int installs;
    int rejections;

    FollowerRun(long seed) {
        random = new Random(seed);
        leader = LogQueueModel.open(new SimulatedDisk());
    }

    void run(SimulatedDisk disk, int steps, Runnable afterEachStep) {
        LogQueueModel follower = LogQueueModel.open(disk);
        for (int step = 0; step < steps; step++) {
            try {
                step(follower.log, follower);
            } catch (NoSpaceException rejected) {
                rejections++;
            }
            afterEachStep.run();
        }
        follower.close();
        durableFloor = written.size();
    }

    private void step(SegmentedLog log, LogQueueModel follower) {
        int choice = random.nextInt(100);
        if (choice < 40) {
            advanceLeader(1 + random.nextInt(4));
            follow(log, follower, leader.applied);
        } else if (choice < 52) {
            lead(log);
        } else if (choice < 60) {
            log.sync();
            durableFloor = log.durableIndex();
        } else if (choice < 66) {
            saveTermAndVote(log, ++term, random.nextBoolean() ? new UUID(random.nextLong(), 1) : null);
        } else if (choice < 71) {
            follower.draftForLater();
        } else if (choice < 78) {
            runAsBackgroundTask(follower::publishPending);
        } else if (choice < 92) {
            runAsBackgroundTask(log::reclaim);
        } else {
            advanceLeader(10 + random.nextInt(20));
            leader.snapshot();
            install(log, follower);
        }
    }

    private void advanceLeader(int entries) {
        if (random.nextInt(3) == 0) {
            leader.log.saveTermAndVote(++term, null);
        }
        for (int i = 0; i < entries; i++) {
            long queue = random.nextInt(3) == 0 ? leader.third : 1 + random.nextInt(2);
            if (random.nextInt(5) < 3) {
                leader.send(queue, 1 + random.nextInt(4), LogQueueModel.bytes(random));
            } else if (random.nextInt(8) > 0) {
                leader.take(queue, 1 + random.nextInt(5));
            } else {
                leader.dropThird();
            }
            states.add(LogQueueModel.encode(leader.queues));
        }
    }

    /** Makes the follower lead briefly and append entries that never reach a majority. */
    private void lead(SegmentedLog log) {
        saveTermAndVote(log, ++term, null);
        long first = log.lastIndex() + 1;
        append(log, LogFixture.entries(first, first + random.nextInt(12), term, 20 + random.nextInt(400)));
    }

    /** Replicates the leader's entries up to the index, replacing conflicting ones, and commits them. */
    private void follow(SegmentedLog log, LogQueueModel follower, long index) {
        if (leader.log.term() > log.term()) {
            saveTermAndVote(log, leader.log.term(), null);
        }
        long next = committed + 1;
        while (next <= Math.min(index, log.lastIndex()) && log.termAt(next) == leader.log.termAt(next)) {
            next++;
        }
        if (next <= log.lastIndex()) {
            durableFloor = Math.min(durableFloor, next - 1);
            log.truncateFrom(next);
            written = new ArrayList<>(written.subList(0, (int) next - 1));
            truncations++;
        }
        append(log, leader.log.entries(next, index, Integer.MAX_VALUE));
        log.sync();
        durableFloor = log.durableIndex();
        committed = index;
        follower.applyTo(index);
    }

    private void append(SegmentedLog log, List<Entry> entries) {
        List<Entry> before = written;
        written = new ArrayList<>(before);
        written.addAll(entries);
        try {
            log.append(entries);
        } catch (NoSpaceException rejected) {
            written = before;
            throw rejected;
        } finally {
            durableFloor = Math.max(durableFloor, log.durableIndex());
        }
    }

    private void saveTermAndVote(SegmentedLog log, long newTerm, @Nullable UUID vote) {
        pendingTerm = newTerm;
        pendingVote = vote;
        log.saveTermAndVote(newTerm, vote);
        savedTerm = newTerm;
        savedVote = vote;
    }

    private void install(SegmentedLog log, LogQueueModel follower) {
        if (leader.log.term() > log.term()) {
            saveTermAndVote(log, leader.log.term(), null);
        }
        List<MessageRange> taken = randomTakenRanges();
        IncomingSnapshot receiver = log.receiveSnapshot();
        runAsBackgroundTask(() -> {
            try (OutgoingSnapshot source = leader.log.openSnapshotSource(snapshot -> taken)) {
                for (int i = 0; i < MAX_CHUNKS && !receiver.complete(); i++) {
                    receiver.write(receiver.offset(), source.read(receiver.offset(), 2000));
                }
            }
        });
        if (!receiver.complete()) {
            receiver.close();
            return;
        }
        installing = leader.log.snapshotIndex();
        StoredSnapshot installed;
        try {
            installed = receiver.install();
        } catch (NoSpaceException rejected) {
            installing = 0;
            throw rejected;
        }
        if (installed != null) {
            follower.load(installed);
            written = new ArrayList<>(leader.log.entries(1, installed.index(), Integer.MAX_VALUE));
            durableFloor = installed.index();
            committed = installed.index();
            installs++;
            for (MessageRange range : taken) {
                assertThat(log.holds(range)).as("%s, requested", range).isTrue();
                for (long id = range.firstId(); id < range.end(); id++) {
                    byte[] body = log.body(range.queueUid(), id);
                    assertThat(body).isEqualTo(LogQueueModel.body(range.queueUid(), id, body.length));
                }
            }
        }
        installing = 0;
    }

    /** Picks ranges of taken messages to request. The leader never reclaims, so it has all of them. */
    private List<MessageRange> randomTakenRanges() {
        List<MessageRange> taken = new ArrayList<>();
        leader.queues.forEach((uid, counters) -> {
            if (counters[0] > 1 && random.nextInt(3) > 0) {
                long first = 1 + random.nextLong(counters[0] - 1);
                taken.add(new MessageRange(uid, first, 1 + random.nextLong(counters[0] - first)));
            }
        });
        return taken;
    }

    /** Recovers the directory, compares it with the expected state, and catches up with the leader. */
    void check(SimulatedDisk crashed, String context) {
        try (LogFixture f = LogQueueModel.openLog(crashed)) {
            boolean justInstalled = installing > 0 && f.log.snapshotIndex() == installing;
            long applied = justInstalled ? installing : committed;
            long last = f.log.lastIndex();
            if (justInstalled) {
                assertThat(last).as(context).isEqualTo(installing);
            } else {
                assertThat(last)
                        .as("%s: durable up to %s", context, durableFloor)
                        .isBetween(durableFloor, (long) written.size());
                for (Entry entry : f.all()) {
                    LogFixture.assertSame(entry, written.get((int) entry.index() - 1), context);
                }
            }
            boolean kept = f.log.term() == savedTerm && Objects.equals(f.log.votedFor(), savedVote);
            boolean newer = f.log.term() == pendingTerm && Objects.equals(f.log.votedFor(), pendingVote);
            assertThat(kept || newer).as("%s: term %s", context, f.log.term()).isTrue();
            LogQueueModel follower = new LogQueueModel(f.log, applied);
            assertThat(LogQueueModel.encode(follower.queues)).as(context).isEqualTo(states.get((int) applied));
            follower.checkBodies(context);

            f.log.truncateFrom(applied + 1);
            if (applied < leader.applied) {
                f.log.append(leader.log.entries(applied + 1, leader.applied, Integer.MAX_VALUE));
            }
            follower.applyTo(leader.applied);
            follower.snapshot();
            LogFixture.reclaim(f.log, 3);
            follower.checkBodies(context + ", later");
        }
        try (LogQueueModel follower = LogQueueModel.open(crashed.crash(n -> false))) {
            assertThat(LogQueueModel.encode(follower.queues))
                    .as(context)
                    .isEqualTo(LogQueueModel.encode(leader.queues));
            follower.checkBodies(context + ", and again");
        }
    }
}
