package io.raftqueue.internal.engine.log;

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
 * Runs a random workload on a log and tracks the expected state: the written entries, the durable index, and the saved
 * term and vote. The run may be interrupted anywhere; {@link #check} then compares the recovered log with that state.
 */
final class RecordedRun {
    private final Random random;
    private final int steps;

    /** The expected log if nothing is lost. */
    private List<Entry> written = new ArrayList<>();

    private long durableFloor;
    private long savedTerm;
    private @Nullable UUID savedVote;
    private long pendingTerm;
    private @Nullable UUID pendingVote;
    private boolean saving;

    RecordedRun(long seed, int steps) {
        this.random = new Random(seed);
        this.steps = steps;
    }

    /** Opens a log on the disk and runs the workload until it ends or is interrupted. */
    void run(SimulatedDisk disk) {
        run(LogFixture.open(disk));
    }

    /** Returns the number of file operations in a run without faults. */
    static long operations(long seed, int steps) {
        var disk = new SimulatedDisk();
        new RecordedRun(seed, steps).run(disk);
        return disk.operations();
    }

    /** Recovers the directory of an interrupted run, verifies it, and continues the workload. */
    void resume(SimulatedDisk crashed, String context) {
        LogFixture f = LogFixture.open(crashed);
        compare(f, context);
        written = new ArrayList<>(written.subList(0, (int) f.log.lastIndex()));
        durableFloor = f.log.durableIndex();
        savedTerm = f.log.term();
        savedVote = f.log.votedFor();
        saving = false;
        run(f);
    }

    void run(LogFixture f) {
        for (int step = 0; step < steps; step++) {
            int choice = random.nextInt(100);
            if (choice < 55) {
                append(f, 1 + random.nextInt(6), 1 + random.nextInt(random.nextInt(20) == 0 ? 6000 : 300));
            } else if (choice < 85) {
                f.log.sync();
                durableFloor = Math.max(durableFloor, f.log.durableIndex());
            } else if (choice < 93) {
                saveTermAndVote(f, f.log.term() + 1, random.nextBoolean() ? new UUID(random.nextLong(), 1) : null);
            } else if (f.log.lastIndex() > 0) {
                truncate(f, Math.max(1, f.log.lastIndex() - random.nextInt(random.nextInt(4) == 0 ? 60 : 6)));
            }
        }
        f.close();
        if (f.log.failure() == null) { // otherwise another thread failed, and closing did not fsync
            durableFloor = written.size();
        }
    }

    private void append(LogFixture f, int count, int bytes) {
        long first = f.log.lastIndex() + 1;
        if (f.log.term() == 0) {
            saveTermAndVote(f, 1, null);
        }
        List<Entry> batch = LogFixture.entries(first, first + count - 1, f.log.term(), bytes);
        written.addAll(batch);
        try {
            f.log.append(batch);
        } catch (NoSpaceException rejected) {
            written = new ArrayList<>(written.subList(0, (int) first - 1));
            assertThat(f.log.lastIndex()).isEqualTo(first - 1);
            throw rejected;
        }
        durableFloor = Math.max(durableFloor, f.log.durableIndex());
    }

    private void saveTermAndVote(LogFixture f, long term, @Nullable UUID vote) {
        saving = true;
        pendingTerm = term;
        pendingVote = vote;
        f.log.saveTermAndVote(term, vote);
        savedTerm = term;
        savedVote = vote;
        saving = false;
    }

    private void truncate(LogFixture f, long index) {
        durableFloor = Math.min(durableFloor, index - 1);
        f.log.truncateFrom(index);
        written = new ArrayList<>(written.subList(0, (int) index - 1));
    }

    /** Recovers the directory, verifies it, and checks that the log accepts further appends. */
    void check(SimulatedDisk crashed, String context) {
        try (LogFixture f = LogFixture.open(crashed)) {
            compare(f, context);
            long last = f.log.lastIndex();
            f.log.append(LogFixture.entries(last + 1, last + 60, f.log.term() + 1, 150));
            f.log.sync();
        }
        try (LogFixture again = LogFixture.open(crashed.crash(n -> false))) {
            assertThat(again.log.lastIndex()).as(context).isGreaterThanOrEqualTo(durableFloor + 60);
        }
    }

    private void compare(LogFixture f, String context) {
        long last = f.log.lastIndex();
        assertThat(last).as("%s: durable up to %s", context, durableFloor).isBetween(durableFloor, (long)
                written.size());
        assertThat(f.log.durableIndex()).as(context).isEqualTo(last);
        for (Entry entry : f.all()) {
            LogFixture.assertSame(entry, written.get((int) entry.index() - 1), context);
        }
        boolean kept = f.log.term() == savedTerm && Objects.equals(f.log.votedFor(), savedVote);
        boolean newer = saving && f.log.term() == pendingTerm && Objects.equals(f.log.votedFor(), pendingVote);
        assertThat(kept || newer)
                .as(
                        "%s: promised %s to %s, found %s to %s",
                        context, savedTerm, savedVote, f.log.term(), f.log.votedFor())
                .isTrue();
    }
}
