package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.engine.log.disk.DryRunDirectory;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * What an export can read of a damaged directory. Queue 1 is in a compacted file. Queue 2 is in sealed segments, in the segment in which
 * the snapshot ends, and after it.
 */
@Tag("deterministic")
class SalvageTest {
    private static final int BYTES = 200;
    private static final int COMPACTED = 3;
    private static final int IN_SNAPSHOT = 60;
    private static final int ALL = 90;

    private final SimulatedDisk disk = new SimulatedDisk();
    private String segmentOfSnapshot;

    @BeforeEach
    void writeDirectory() {
        try (LogFixture f = LogQueueModel.openLog(disk)) {
            LogQueueModel model = new LogQueueModel(f.log);
            model.send(1, COMPACTED, BYTES);
            for (int i = 0; i < 3; i++) {
                model.send(3, 1, 3_000);
                model.take(3, 1);
            }
            model.snapshot();
            LogFixture.reclaim(f.log, 8);
            for (int id = 1; id <= ALL; id++) {
                model.send(2, 1, BYTES);
                if (id == IN_SNAPSHOT) {
                    f.log.sync();
                    model.snapshot();
                }
            }
            f.log.sync();
            f.directory.adoptCluster(new UUID(7, 7));
        }
        segmentOfSnapshot =
                disk.list("log-", ".seg").get(disk.list("log-", ".idx").size());
    }

    @Test
    void aFlippedBitAnywhereInAnIndexLosesNothing() throws IOException {
        String index = disk.list("log-", ".idx").get(1);
        for (int at = 0; at < disk.bytes(index).length; at++) {
            assertThat(lostAfterFlipping(index, at, 1 << at % 8))
                    .as("at %d", at)
                    .isEmpty();
        }
    }

    @Test
    void aFlippedBitAnywhereInTheSnapshotLosesNothing() throws IOException {
        String snapshot = disk.list("snapshot-", ".snap").get(0);
        for (int at = 0; at < disk.bytes(snapshot).length; at += 7) {
            assertThat(lostAfterFlipping(snapshot, at, 1 << at % 8))
                    .as("at %d", at)
                    .isEmpty();
        }
    }

    @Test
    void aLostIndexLosesOnlyTheMessagesOfItsSegment() throws IOException {
        assertThat(lostAfterFlipping(disk.list("log-", ".idx").get(1), 20, 0xFF))
                .hasSizeBetween(1, LogFixture.SMALL.segmentBytes() / BYTES);
    }

    @Test
    void aDamagedHeaderOfASegmentLosesNothing() throws IOException {
        for (int at = 0; at < SegmentHeader.BYTES; at++) {
            assertThat(lostAfterFlipping(disk.list("log-", ".seg").get(1), at, 2))
                    .isEmpty();
        }
    }

    @Test
    void aCompactedFileWithADamagedHeaderOrSummaryLosesNothing() throws IOException {
        String file = disk.list("carried-", ".seg").get(0);

        assertThat(lostAfterFlipping(file, 20, 0xFF)).isEmpty();
        assertThat(lostAfterFlipping(file, disk.bytes(file).length - 20, 0xFF)).isEmpty();
    }

    @Test
    void aDamagedEntryJustBeforeTheSnapshotLosesOnlyItsMessage() throws IOException {
        assertThat(lostAfterFlipping(segmentOfSnapshot, SegmentHeader.BYTES + 100, 0xFF))
                .hasSize(1);
    }

    @Test
    void aLostTermAndVoteLoseNothing() throws IOException {
        SimulatedDisk missing = disk.killed();
        missing.remove(TermAndVote.NAME);
        assertThat(lost(missing, TermAndVote.NAME)).isEmpty();

        disk.flip(TermAndVote.NAME, SlotFile.SLOT_BYTES + 20, 1);
        assertThat(lostAfterFlipping(TermAndVote.NAME, 20, 1)).isEmpty();
    }

    private List<Long> lostAfterFlipping(String file, int at, int mask) throws IOException {
        SimulatedDisk damaged = disk.killed();
        damaged.flip(file, at, mask);
        return lost(damaged, file);
    }

    /** Returns the IDs of queue 2 that cannot be read. Queue 1 must be complete, and a start must refuse the directory. */
    private static List<Long> lost(SimulatedDisk damaged, String file) throws IOException {
        assertThatThrownBy(() -> LogQueueModel.openLog(damaged.killed()))
                .hasMessageMatching("(?s).*(queue export|a newer one).*");
        try (StoppedLog stopped = StoppedLog.open(new DryRunDirectory(damaged), LogQueueModel.BODIES, true)) {
            assertThat(stopped.corruption()).contains(file);
            SegmentedLog log = new LogQueueModel(stopped.log()).log;
            assertThat(LongStream.rangeClosed(1, COMPACTED)).allMatch(id -> isReadable(log, 1, id));
            return LongStream.rangeClosed(1, ALL)
                    .filter(id -> !isReadable(log, 2, id))
                    .boxed()
                    .toList();
        }
    }

    private static boolean isReadable(SegmentedLog log, long queue, long id) {
        byte[] body;
        try {
            body = log.body(queue, id);
        } catch (CorruptLogException damaged) {
            return false;
        }
        if (body != null) {
            assertThat(body).isEqualTo(LogQueueModel.body(queue, id, BYTES));
        }
        return body != null;
    }
}
