package io.raftqueue.internal.engine.log;

import static io.raftqueue.internal.engine.log.ChecksumFixups.FIXTURE_CHECKSUM;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.engine.log.SnapshotFile.LiveQueue;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A snapshot with a valid checksum but invalid content is treated as corrupt. */
@Tag("deterministic")
class InvalidSnapshotTest {
    private static final SnapshotFile GOOD = new SnapshotFile(
            new StoredSnapshot(42, 5, 1000, EncodedState.of(new byte[3]), new byte[2]),
            7,
            2,
            40,
            List.of(new LiveQueue(1, 11, 14), new LiveQueue(2, 1, 1)),
            SnapshotFile.NO_RUNS);

    private static SnapshotFile read(byte[] file, long index) throws Exception {
        SimulatedDisk disk = new SimulatedDisk();
        disk.put(SnapshotFile.fileName(index), file);
        return SnapshotBytes.read(disk, SnapshotFile.fileName(index), FIXTURE_CHECKSUM);
    }

    @Test
    void validSnapshotIsRead() throws Exception {
        byte[] file = SnapshotBytes.file(GOOD, FIXTURE_CHECKSUM);
        assertThat(SnapshotBytes.file(read(file, 42), FIXTURE_CHECKSUM)).isEqualTo(file);
    }

    @ParameterizedTest
    @CsvSource({
        "-1, 5, 1000, 7, 2, 40, 16, index -1",
        "0, 5, 1000, 0, 2, 1, 16, index 0",
        "1000000000000000000, 5, 1000, 7, 2, 40, 16, index 1000000000000000000",
        "42, -5, 1000, 7, 2, 40, 24, term -5",
        "42, 5, -1, 7, 2, 40, 32, cluster time -1",
        "42, 5, 1000, -7, 2, 40, 40, a log that begins after entry -7",
        "42, 5, 1000, 43, 2, 43, 40, a log that begins after entry 43",
        "42, 5, 1000, 7, -2, 40, 48, first segment -2",
        "42, 5, 1000, 7, 2, 7, 56, runs from entry 7 of 8 to 42",
        "42, 5, 1000, 7, 2, 44, 56, runs from entry 44 of 8 to 42"
    })
    void everyHeaderFieldIsValidated(
            long index,
            long term,
            long time,
            long logStart,
            long firstSegment,
            long runsFrom,
            long offset,
            String reason) {
        var snapshot = new StoredSnapshot(index, term, time, EncodedState.of(new byte[3]), new byte[2]);
        var file = new SnapshotFile(snapshot, logStart, firstSegment, runsFrom, List.of(), SnapshotFile.NO_RUNS);
        assertRejected(file, offset, reason);
    }

    @ParameterizedTest
    @CsvSource({
        "1, 11, 14, queue 1 with messages 11 to 13", // duplicate uid
        "2, -1, 14, queue 2 with messages -1 to 13",
        "2, 15, 14, queue 2 with messages 15 to 13",
        // Overflows when added to the first queue.
        "2, 0, 9223372036854775807, queue 2 with messages 0 to 9223372036854775806"
    })
    void everyQueueIsValidated(long uid, long head, long next, String reason) {
        var queues = List.of(new LiveQueue(1, 11, 14), new LiveQueue(uid, head, next));
        var file = new SnapshotFile(GOOD.snapshot(), 7, 2, 40, queues, SnapshotFile.NO_RUNS);
        assertRejected(file, 64 + 4 + 3 + 4 + 2 + 4 + 24, reason);
    }

    /** Runs are read at startup, and later messages could not be appended after these. */
    @ParameterizedTest
    @CsvSource({"11, 4, 41", "11, 3, 91"})
    void runsBeyondLastMessageOrEntryAreRejected(long firstId, int count, long entry) {
        WireWriter runs = new WireWriter(10);
        RunList list = new RunList();
        list.add(firstId, count, entry, 0);
        runs.putVarint(1).putLong(1);
        list.write(runs);
        assertStartupFails(runs.toByteArray());
    }

    @Test
    void trailingBytesAfterRunsAreRejected() {
        assertStartupFails(new byte[2]);
    }

    private static void assertStartupFails(byte[] runs) {
        SimulatedDisk disk = new SimulatedDisk();
        LogFixture f = LogFixture.open(disk);
        f.log.saveTermAndVote(5, null);
        f.log.append(LogFixture.entries(1, 90, 5, 10));
        f.close();
        SnapshotFile file =
                new SnapshotFile(GOOD.snapshot(), 0, 0, 1, List.of(new LiveQueue(1, 13, 14)), EncodedState.of(runs));
        disk.put(SnapshotFile.fileName(42), SnapshotBytes.file(file, FIXTURE_CHECKSUM));
        LogCorruptionTest.assertCorrupt(
                disk, "/simulated/snapshot-000000000042.snap is damaged", "do not fit together");
    }

    private static void assertRejected(SnapshotFile file, long offset, String reason) {
        long index = file.snapshot().index();
        assertThatThrownBy(() -> read(SnapshotBytes.file(file, FIXTURE_CHECKSUM), index))
                .isInstanceOf(CorruptLogException.class)
                .hasMessageContaining(
                        "/simulated/" + SnapshotFile.fileName(index) + " at offset " + offset + " is damaged")
                .hasMessageContaining(reason)
                .hasMessageContaining("cannot be");
        byte[] frame = SnapshotBytes.firstFrame(new TransferredSnapshot(file, List.of()));

        if (offset <= 32 || offset > 56) { // the rest is not sent
            assertThatThrownBy(() -> SnapshotBytes.fromPayload(SnapshotBytes.payloadOf(frame)))
                    .as("the same in a transfer")
                    .isInstanceOf(IllegalArgumentException.class);
        }
    }
}
