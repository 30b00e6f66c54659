package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Under heavy writing, segments are sparse files. They must be as safe as zero-filled ones. */
@Tag("deterministic")
class SparseSegmentTest {
    private static final int SEGMENT = 512 << 10;
    private static final int LARGE = 200 << 10;
    private static final int SMALL = 100;
    private static final LogOptions OPTIONS = LogFixture.SMALL.withSegmentBytes(SEGMENT);

    /** Enough large fsyncs to make the load heavy and to use up the zero-filled segments. */
    private static final int WARM_UP = 20;

    private SimulatedDisk disk = new SimulatedDisk(true);

    private static void append(LogFixture fixture, int entries, int bytes) {
        for (int i = 0; i < entries; i++) {
            fixture.log.append(List.of(LogFixture.entry(fixture.log.lastIndex() + 1, 1, bytes)));
            fixture.log.sync();
        }
    }

    private LogFixture underHeavyLoad() {
        LogFixture fixture = LogFixture.open(disk, OPTIONS);
        fixture.log.saveTermAndVote(1, null);
        append(fixture, WARM_UP, LARGE);
        return fixture;
    }

    private long segmentBytesWritten(Runnable action) {
        disk.trace().clear();
        action.run();
        return disk.trace().stream()
                .filter(line -> line.startsWith("write ") && line.contains(" of log-"))
                .mapToLong(line -> Long.parseLong(line.split(" ", -1)[1]))
                .sum();
    }

    private List<String> lastWrite(LogFixture fixture, int bytes) {
        disk.trace().clear();
        append(fixture, 1, bytes);
        String prefix = "write " + (RecordFormat.HEADER_BYTES + bytes) + " ";
        return List.of(disk.trace().stream()
                .filter(line -> line.startsWith(prefix))
                .findFirst()
                .orElseThrow()
                .split(" ", -1));
    }

    @Test
    void largeEntriesAreWrittenOnce() {
        try (LogFixture fixture = underHeavyLoad()) {
            assertThat(segmentBytesWritten(() -> append(fixture, 20, LARGE))).isLessThan(21L * LARGE);
        }
    }

    @Test
    void nearlyFullDiskKeepsReservingSpace() {
        disk.capacity(30L * SEGMENT);
        try (LogFixture fixture = underHeavyLoad()) {
            assertThat(segmentBytesWritten(() -> append(fixture, 10, LARGE))).isGreaterThan(20L * LARGE);
        }
    }

    @Test
    void smallEntriesSoonMoveToAZeroFilledSegment() {
        try (LogFixture fixture = underHeavyLoad()) {
            String sparse = lastWrite(fixture, SMALL).get(5);

            assertThat(segmentBytesWritten(() -> append(fixture, 100, SMALL))).isBetween(2L * SEGMENT, 3L * SEGMENT);
            assertThat(lastWrite(fixture, SMALL).get(5)).isGreaterThan(sparse);
        }
        try (LogFixture reopened = LogFixture.open(disk, OPTIONS)) {
            assertThat(reopened.all()).hasSize(WARM_UP + 102);
        }
    }

    /** An entry that is larger than the preallocated segment deletes it. On Windows, deleting an open file needs space for a marker. */
    @Test
    void preallocationResumesAfterAFailedDeletion() {
        try (LogFixture fixture = underHeavyLoad()) {
            disk.trace().clear();
            disk.faultIn(1, SimulatedDisk.Fault.NO_SPACE);
            assertThat(fixture.log.tryAppend(List.of(LogFixture.entry(WARM_UP + 1, 1, 2 * SEGMENT))))
                    .isFalse();
            assertThat(disk.trace()).first().asString().startsWith("delete log-");

            append(fixture, 100, SMALL);

            assertThat(fixture.log.missingSpareBytes()).isZero();
        }
        try (LogFixture reopened = LogFixture.open(disk, OPTIONS)) {
            assertThat(reopened.all()).hasSize(WARM_UP + 100);
        }
    }

    /** The run creates a sparse segment, replaces one, and leaves one early. */
    @Test
    @Tag("gate")
    void durableEntriesSurviveAPowerCutAtEveryOperation() {
        var random = new Random(1);
        boolean finished = false;
        for (int operation = 1; !finished; operation++) {
            disk = new SimulatedDisk(true);
            LogFixture fixture = underHeavyLoad();
            disk.faultIn(operation, SimulatedDisk.Fault.POWER_CUT);
            try {
                append(fixture, 2, LARGE);
                append(fixture, 55, SMALL);
                finished = true;
            } catch (SimulatedDisk.PowerCut expected) {
                assertThat(disk.isOff()).isTrue();
            }
            long durable = fixture.log.durableIndex();

            try (LogFixture recovered = LogFixture.open(disk.crash(sector -> random.nextBoolean()), OPTIONS)) {
                assertThat(recovered.log.lastIndex()).as("cut at %d", operation).isGreaterThanOrEqualTo(durable);
                for (long index = WARM_UP; index <= recovered.log.lastIndex(); index++) {
                    Entry expected = LogFixture.entry(index, 1, index <= WARM_UP + 2 ? LARGE : SMALL);
                    LogFixture.assertSame(recovered.log.entry(index), expected, "cut at " + operation);
                }
            }
        }
    }

    @Test
    void corruptionIsNotMistakenForATornWrite() {
        try (LogFixture fixture = underHeavyLoad()) {
            List<String> write = lastWrite(fixture, LARGE);
            disk.flip(write.get(5), Integer.parseInt(write.get(3)) + LARGE / 2, 1);
        }
        assertThatThrownBy(() -> LogFixture.open(disk, OPTIONS)).isInstanceOf(CorruptLogException.class);
    }
}
