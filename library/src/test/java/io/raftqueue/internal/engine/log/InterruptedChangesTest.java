package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk.Fault;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Memory runs out at each disk operation of a change. Unlike after a crash, the process still writes afterwards: its
 * background tasks run, and it closes the log.
 */
@Tag("gate")
class InterruptedChangesTest {
    private static final int COMMITTED = 10;
    private static final int LAST = 24;

    private static void atEveryOperation(Consumer<SegmentedLog> change) {
        for (long n = 1; ; n++) {
            SimulatedDisk disk = new SimulatedDisk();
            LogFixture f = LogFixture.open(disk);
            f.log.append(LogFixture.entries(1, LAST - 4, 1, 500));
            f.log.sync();
            f.log.append(LogFixture.entries(LAST - 3, LAST, 1, 500));
            f.log.sync();
            f.log.committed(COMMITTED); // not stored yet, so closing writes the watermarks
            long faultAt = disk.operations() + n;
            disk.faultIn(n, Fault.NO_MEMORY);
            LogFixture.runAsBackgroundTask(() -> change.accept(f.log));
            if (disk.operations() < faultAt) {
                assertThat(n).as("operations").isGreaterThan(3);
                return;
            }
            if (f.log.failure() == null) {
                f.log.newVerifier().verify(Long.MAX_VALUE);
                LogFixture.reclaim(f.log, 3);
            }
            f.close();
            for (SimulatedDisk after : List.of(disk.killed(), disk.crash(i -> false))) {
                assertThatCode(() -> assertIntact(after)).as("operation %s", n).doesNotThrowAnyException();
            }
        }
    }

    private static void assertIntact(SimulatedDisk disk) {
        try (LogFixture f = LogFixture.open(disk)) {
            assertThat(f.log.damage().status().exists()).as("damage").isFalse();
            assertThat(f.log.lastIndex()).isGreaterThanOrEqualTo(COMMITTED);
            assertThat(f.all()).doesNotContainNull();
        }
    }

    private static void publish(SegmentedLog log, long index) {
        EncodedState state = EncodedState.of(new byte[] {1});
        log.publish(log.draftSnapshot(new StoredSnapshot(index, log.termAt(index), 1, state, new byte[] {9})));
    }

    @Test
    void truncation() {
        for (long index : new long[] {COMMITTED + 1, 15, LAST}) {
            atEveryOperation(log -> log.truncateFrom(index));
        }
    }

    /** The reclamation has found the log usable, and waits for the lock while the truncation fails. */
    @Test
    void commitIndexIsNotStoredAfterAFailedTruncation() throws IOException {
        for (long n = 1; ; n++) {
            SimulatedDisk disk = new SimulatedDisk();
            LogFixture.open(disk).close();
            var parts =
                    new LogComponents(disk, LogFixture.INCARNATION, LogFixture.SMALL, LogFixture.BODIES, Runnable::run);
            SegmentedLog log = new SegmentedLog(parts, null);
            log.append(LogFixture.entries(1, LAST, 1, 500));
            log.sync();
            log.committed(COMMITTED);
            disk.faultIn(n, Fault.IO_ERROR);
            if (catchThrowable(() -> log.truncateFrom(15)) == null) {
                assertThat(n).as("operations").isGreaterThan(3);
                return;
            }
            assertThat(catchThrowable(parts.writer::storeCommitted)).isInstanceOf(LogFailedException.class);
            assertIntact(disk.killed());
        }
    }

    @Test
    void appendOfSeveralSegmentsInANewTerm() {
        atEveryOperation(log -> {
            log.append(LogFixture.entries(LAST + 1, LAST + 20, 2, 500));
            log.sync();
        });
    }

    @Test
    void appendsThatSkipAnEmptySegment() {
        atEveryOperation(log -> {
            log.truncateFrom(15);
            log.append(LogFixture.entries(15, 16, 2, 6000));
            log.sync();
        });
    }

    @Test
    void snapshotAndReclamation() {
        atEveryOperation(log -> {
            publish(log, COMMITTED);
            LogFixture.reclaim(log, 3);
        });
    }

    @Test
    void installation() {
        try (LogFixture leader = LogFixture.open(new SimulatedDisk())) {
            leader.log.append(LogFixture.entries(1, LAST + 5, 2, 500));
            publish(leader.log, LAST + 5);
            atEveryOperation(log -> LogFixture.install(leader.log, log, 1000));
        }
    }
}
