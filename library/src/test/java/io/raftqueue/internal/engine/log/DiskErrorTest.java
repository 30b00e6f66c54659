package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk.Fault;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Injects disk errors at every operation of a run, and at the most critical points. */
@Tag("gate")
class DiskErrorTest {
    private static final int STEPS = 60;
    private static final int SEQUENCES = 400;

    private static void atEveryOperation(long seed, Fault fault) {
        long operations = RecordedRun.operations(seed, STEPS);
        int failed = 0;
        for (long n = 1; n <= operations; n++) {
            SimulatedDisk disk = new SimulatedDisk();
            RecordedRun run = new RecordedRun(seed, STEPS);
            String context = "seed " + seed + ", " + fault + " at operation " + n;
            disk.faultIn(n, fault);
            try {
                run.run(disk);
            } catch (LogException e) {
                failed++;
                assertThat(e).as(context).isInstanceOfAny(LogFailedException.class, NoSpaceException.class);
            }
            disk.faultIn(0, fault);
            run.check(disk.crash(i -> false), context);
        }
        assertThat(failed).isGreaterThan(100);
    }

    @Test
    void ioErrorAtAnyOperationLosesNoDurableEntry() {
        atEveryOperation(21, Fault.IO_ERROR);
        atEveryOperation(22, Fault.IO_ERROR);
    }

    @Test
    void fullDiskAtAnyOperationLosesNoDurableEntry() {
        atEveryOperation(23, Fault.NO_SPACE);
    }

    /**
     * After a failed fsync the page cache still has data that the disk lacks, and the next fsync succeeds without
     * writing it. The next process reads that data and must not assume that it is durable.
     */
    @Test
    void stateRecoveredAfterIoErrorIsDurable() {
        for (long seed = 25; seed <= 26; seed++) {
            long operations = RecordedRun.operations(seed, STEPS);
            for (long n = 20; n <= operations; n++) {
                SimulatedDisk disk = new SimulatedDisk().faultIn(n, Fault.IO_ERROR);
                try {
                    new RecordedRun(seed, STEPS).run(disk);
                } catch (LogException failed) {
                    assertThat(failed).hasMessageContaining("Input/output error");
                }
                LogFixture next = LogFixture.open(disk.restarted());
                try (LogFixture after = LogFixture.open(disk.crash(i -> false))) {
                    String context = "seed " + seed + ", error at operation " + n;
                    assertThat(after.log.lastIndex()).as(context).isEqualTo(next.log.durableIndex());
                    assertThat(after.log.term()).as(context).isEqualTo(next.log.term());
                    assertThat(after.log.votedFor()).as(context).isEqualTo(next.log.votedFor());
                }
            }
        }
    }

    /**
     * Recovery zeroes the records after a torn one. If that fsync fails, the zeros exist only in the page cache, and
     * the next recovery finds nothing to overwrite.
     */
    @Test
    void discardedTailStaysDiscardedAfterFailedFsync() {
        int failed = 0;
        for (int torn = 0; torn < 12; torn++) {
            for (long n = 1; n <= 24; n++) {
                int lost = torn;
                SimulatedDisk before = new SimulatedDisk();
                LogFixture f = LogFixture.open(before);
                f.log.append(LogFixture.entries(1, 2, 1, 500));
                f.log.sync();
                f.log.append(LogFixture.entries(3, 5, 1, 500));
                SimulatedDisk disk = before.crash(i -> i > lost).faultIn(n, Fault.IO_ERROR);
                try {
                    LogFixture.open(disk);
                } catch (LogFailedException e) {
                    failed++;
                }
                LogFixture next = LogFixture.open(disk.restarted());
                long last = next.log.lastIndex() + 1;
                next.log.append(LogFixture.entries(last, last, 1, 500));
                next.log.sync();
                try (LogFixture after = LogFixture.open(disk.crash(i -> false))) {
                    assertThat(after.log.lastIndex())
                            .as("torn at %s, error at operation %s", lost, n)
                            .isEqualTo(last);
                }
            }
        }
        assertThat(failed).isGreaterThan(50);
    }

    /**
     * Each process ends with a fault, sometimes during startup. The machine either keeps running or loses power too.
     */
    @Test
    void durableEntriesSurviveFaultsInAnyOrder() {
        Fault[] faults = {Fault.IO_ERROR, Fault.IO_ERROR, Fault.POWER_CUT, Fault.NO_MEMORY};
        for (long seed = 1; seed <= SEQUENCES; seed++) {
            Random random = new Random(seed);
            RecordedRun run = new RecordedRun(seed, 40);
            SimulatedDisk disk = new SimulatedDisk();
            StringBuilder context = new StringBuilder("seed " + seed);
            for (int restart = 0; restart < 8; restart++) {
                Fault fault = faults[random.nextInt(faults.length)];
                int at = 1 + random.nextInt(random.nextBoolean() ? 120 : 24);
                context.append(", ").append(fault).append(" at ").append(at);
                try {
                    run.resume(disk.faultIn(at, fault), context.toString());
                } catch (CorruptLogException rejected) {
                    throw new AssertionError(context.toString(), rejected);
                } catch (LogFailedException | SimulatedDisk.PowerCut | OutOfMemoryError stopped) {
                    context.append(" (").append(stopped.getMessage(), 0, 10).append(")");
                }
                boolean powerCut = random.nextInt(3) == 0;
                context.append(powerCut ? ", no power" : "");
                disk = powerCut ? disk.crash(i -> random.nextBoolean()) : disk.restarted();
            }
            run.check(disk.crash(i -> false), context.toString());
        }
    }

    @Test
    void shortWritesAreContinued() {
        long operations = RecordedRun.operations(24, STEPS);
        for (long n = 1; n <= operations; n++) {
            SimulatedDisk disk = new SimulatedDisk().faultIn(n, Fault.SHORT_WRITE);
            RecordedRun run = new RecordedRun(24, STEPS);
            run.run(disk);
            run.check(disk.killed(), "short write at " + n);
        }
    }

    @Test
    void afterAnErrorEveryCallThrowsAndListenerIsNotifiedOnce() {
        SimulatedDisk disk = new SimulatedDisk();
        LogFixture f = LogFixture.open(disk);
        List<Throwable> reported = new ArrayList<>();
        f.log.onFailure(reported::add);
        f.log.append(LogFixture.entries(1, 3, 1, 10));
        disk.faultIn(1, Fault.IO_ERROR);
        assertThatThrownBy(f.log::sync)
                .isInstanceOf(LogFailedException.class)
                .hasMessageContainingAll("syncing entries 1 to 3", "Input/output error");
        assertThat(f.log.failure()).isNotNull();
        assertThat(f.log.durableIndex()).isZero();
        assertThatThrownBy(f.log::sync).hasMessageContaining("has failed before");
        assertThatThrownBy(() -> f.log.append(LogFixture.entries(4, 4, 1, 10))).hasMessageContaining("failed before");
        assertThatThrownBy(() -> f.log.saveTermAndVote(9, null)).hasMessageContaining("failed before");
        assertThatThrownBy(() -> f.log.truncateFrom(2)).hasMessageContaining("failed before");
        assertThat(reported)
                .singleElement()
                .asString()
                .contains("syncing entries 1 to 3", "Input/output error", "restart the node");
        f.close();
    }

    /** The page cache may have dropped the data of the failed fsync. */
    @Test
    void entriesAreRewrittenAfterFsyncOnFullDisk() {
        SimulatedDisk disk = new SimulatedDisk();
        LogFixture f = LogFixture.open(disk);
        f.log.append(LogFixture.entries(1, 3, 1, 300));
        f.log.append(LogFixture.entries(4, 6, 1, 300));
        disk.faultIn(1, Fault.NO_SPACE);
        assertThatThrownBy(f.log::sync).isInstanceOf(NoSpaceException.class).hasMessageContaining("entries 1 to 6");
        assertThat(f.log.tryAppend(LogFixture.entries(7, 7, 1, 300))).isFalse();
        assertThat(f.log.hasSpaceFor(1)).isFalse();
        assertThat(f.log.entry(4)).isNotNull();

        f.log.sync();
        assertThat(f.log.tryAppend(LogFixture.entries(7, 7, 1, 300))).isTrue();
        f.log.sync();
        try (LogFixture after = LogFixture.open(disk.crash(n -> false))) {
            assertThat(after.all()).hasSize(7);
        }
    }

    @Test
    void appendsAreRejectedUntilNextSegmentFits() {
        SimulatedDisk disk = new SimulatedDisk();
        LogFixture f = LogFixture.open(disk);
        f.log.append(LogFixture.entries(1, 2, 1, 100));
        disk.capacity(disk.totalBytes() - disk.usableBytes());
        long rejectedAt = 0;
        for (long i = 3; rejectedAt == 0; i++) {
            try {
                f.log.append(LogFixture.entries(i, i, 1, 500));
            } catch (NoSpaceException e) {
                assertThat(e).hasMessageContaining("entry " + i + " was not written");
                rejectedAt = i;
            }
        }
        assertThat(f.log.lastIndex()).isEqualTo(rejectedAt - 1);
        assertThat(f.log.failure()).isNull();
        f.log.saveTermAndVote(5, null);
        f.log.sync();
        assertThat(f.log.durableIndex()).isEqualTo(rejectedAt - 1);
        long rejected = rejectedAt;
        assertThatThrownBy(() -> f.log.append(LogFixture.entries(rejected, rejected + 30, 5, 500)))
                .isInstanceOf(NoSpaceException.class);
        disk.capacity(1 << 30);
        f.log.append(LogFixture.entries(rejected, rejected + 30, 5, 500));
        f.log.sync();
        f.close();
        try (LogFixture again = LogFixture.open(disk.crash(n -> false))) {
            assertThat(again.log.lastIndex()).isEqualTo(rejected + 30);
        }
    }
}
