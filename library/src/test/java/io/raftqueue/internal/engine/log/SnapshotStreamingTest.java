package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk.Fault;
import java.io.ByteArrayInputStream;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A state of several chunks is written, read and sent piece by piece, whatever happens between two pieces. */
@Tag("deterministic")
class SnapshotStreamingTest {
    private static final int BYTES = 200_000;

    private final SimulatedDisk disk = new SimulatedDisk();
    private final SegmentedLog log = LogFixture.open(disk).log;

    /** Returns a state in which every four bytes hold their own offset. */
    static EncodedState numbered(int size) {
        return EncodedState.producedBy(sink -> WireWriter.writeChunked(
                out -> {
                    for (int offset = 0; offset < size; offset += Integer.BYTES) {
                        out.putInt(offset);
                    }
                },
                sink));
    }

    static void assertNumbered(SegmentedLog log, int size) {
        assertThat(log.snapshotStateBytes()).isEqualTo(size);
        int correct = log.snapshot().state().decode(in -> {
            int offset = 0;
            while (in.remaining() > 0 && in.getInt() == offset) {
                offset += Integer.BYTES;
            }
            return offset;
        });
        assertThat(correct).isEqualTo(size);
    }

    /** Appends an entry, and publishes the state as its snapshot. */
    static void publish(SegmentedLog log, EncodedState state) {
        long index = log.lastIndex() + 1;
        log.append(List.of(LogFixture.entry(index, 1, 10)));
        log.publish(log.draftSnapshot(new StoredSnapshot(index, 1, 1, state, new byte[] {9})));
    }

    private OutgoingSnapshot source() {
        return log.openSnapshotSource(snapshot -> List.of());
    }

    private static void send(OutgoingSnapshot source, IncomingSnapshot receiver, int chunks) {
        for (int i = 0; i < chunks && !receiver.complete(); i++) {
            receiver.write(receiver.offset(), source.read(receiver.offset(), 30_000));
        }
    }

    private static List<String> snapshotFiles(SimulatedDisk disk) {
        return disk.list().stream().filter(name -> name.startsWith("snapshot-")).toList();
    }

    @Test
    void producerRunsOnce() {
        AtomicInteger runs = new AtomicInteger();
        publish(log, EncodedState.producedBy(sink -> {
            runs.incrementAndGet();
            numbered(BYTES).writeTo(sink);
        }));
        assertNumbered(log, BYTES);
        assertNumbered(LogFixture.open(disk.crash(n -> false)).log, BYTES);
        assertThat(runs).hasValue(1);
    }

    @Test
    void failingProducerOrFullDiskKeepsThePreviousSnapshot() {
        publish(log, numbered(8));
        int handles = disk.open();
        assertThatThrownBy(() -> publish(log, EncodedState.producedBy(sink -> {
                    numbered(BYTES).writeTo(sink);
                    throw new OutOfMemoryError("in the producer");
                })))
                .hasMessage("in the producer");
        disk.capacity(disk.used() + BYTES / 2);
        assertThatThrownBy(() -> publish(log, numbered(2 * BYTES))).isInstanceOf(NoSpaceException.class);

        assertThat(snapshotFiles(disk)).containsExactly(SnapshotFile.fileName(1));
        assertThat(disk.open()).isEqualTo(handles);
        assertNumbered(log, 8);
    }

    @Test
    void watermarkLeavesRoomForTheNextSnapshot() {
        publish(log, numbered(BYTES));
        assertThat(log.disk().watermarkBytes()).isEqualTo(BYTES);
    }

    @Test
    void replacedSnapshotIsSentToItsEndAndThenDeleted() {
        publish(log, numbered(BYTES));
        SegmentedLog follower = LogFixture.open(new SimulatedDisk()).log;
        try (OutgoingSnapshot source = source()) {
            send(source, follower.receiveSnapshot(), 3);
            publish(log, numbered(8));
            log.reclaim();
            SimulatedDisk crashed = disk.crash(n -> true);
            assertNumbered(LogFixture.open(crashed).log, 8);
            assertThat(snapshotFiles(crashed)).containsExactly(SnapshotFile.fileName(2));

            IncomingSnapshot again = follower.receiveSnapshot(); // the sender must rewind into the state
            send(source, again, 100);
            again.install();
        }
        assertNumbered(follower, BYTES);
        assertThat(snapshotFiles(disk)).containsExactly(SnapshotFile.fileName(2));
    }

    @Test
    void fullDiskEndsATransferThatKeepsAReplacedSnapshot() {
        publish(log, numbered(BYTES));
        try (OutgoingSnapshot source = source()) {
            publish(log, numbered(8));
            disk.capacity(disk.used());
            log.reclaim();
            assertThat(snapshotFiles(disk)).containsExactly(SnapshotFile.fileName(2));
            assertThat(source.read(0, 100)).isEmpty();
        }
        assertThat(log.failure()).isNull();
    }

    @Test
    void damagedStateIsNeitherSentNorDecoded() {
        publish(log, numbered(BYTES));
        disk.flip(SnapshotFile.fileName(1), BYTES / 2, 1);
        try (OutgoingSnapshot source = source()) {
            assertThatThrownBy(() -> source.read(0, 100)).isInstanceOf(MissingBodiesException.class);
        }
        assertThatThrownBy(() -> log.snapshot().state().decode(in -> in.getInt()))
                .isInstanceOf(MissingBodiesException.class)
                .hasMessageContaining(SnapshotFile.fileName(1));
        assertThat(log.damage().isSnapshotDamaged()).isTrue();
        assertThat(log.failure())
                .as("a new snapshot repairs it, also on a single node")
                .isNull();
    }

    @Test
    void ownSnapshotOfTheSameEntryDoesNotDisturbATransfer() {
        publish(log, numbered(BYTES));
        SimulatedDisk other = new SimulatedDisk();
        SegmentedLog follower = LogFixture.open(other).log;
        IncomingSnapshot receiver = follower.receiveSnapshot();
        try (OutgoingSnapshot source = source()) {
            send(source, receiver, 3);
            publish(follower, numbered(8));
            send(source, receiver, 100);
        }
        assertThat(receiver.install()).isNull();
        assertNumbered(follower, 8);
        assertThat(snapshotFiles(other)).containsExactly(SnapshotFile.fileName(1));
    }

    @Test
    void receiverSurvivesAFullDiskOrAPowerCutAtEveryOperation() {
        publish(log, numbered(BYTES));
        try (OutgoingSnapshot source = source()) {
            boolean interrupted = true;
            for (int n = 1; interrupted; n++) {
                receiveWithFault(source, n, Fault.NO_SPACE);
                interrupted = receiveWithFault(source, n, Fault.POWER_CUT);
            }
        }
    }

    /** Returns whether the machine stopped. */
    private static boolean receiveWithFault(OutgoingSnapshot source, int operation, Fault fault) {
        SimulatedDisk other = new SimulatedDisk();
        SegmentedLog follower = LogFixture.open(other).log;
        other.faultIn(operation, fault);
        boolean installed = false;
        try {
            IncomingSnapshot receiver = follower.receiveSnapshot();
            send(source, receiver, 100);
            assertThat(receiver.complete()).as("operation %d", operation).isTrue();
            installed = receiver.install() != null;
        } catch (SimulatedDisk.PowerCut | LogException expected) {
            // The directory is checked below.
        }
        SimulatedDisk after = other.crash(sector -> sector % 3 > 0);
        SegmentedLog restarted = LogFixture.open(after).log;
        if (installed || restarted.snapshotIndex() > 0) {
            assertNumbered(restarted, BYTES);
        }
        assertThat(snapshotFiles(after)).noneMatch(name -> name.endsWith(DataDirectory.TEMPORARY));
        return other.isOff();
    }

    @Test
    void backupWithADamagedStateIsRejectedAndLeavesNothing() {
        publish(log, numbered(BYTES));
        byte[] damaged = LogFixture.backup(log, new BackupOrigin(1, null));
        damaged[BYTES / 2] ^= 1;
        SimulatedDisk other = new SimulatedDisk();
        SegmentedLog empty = LogFixture.open(other).log;
        assertThatThrownBy(() -> BackupReader.restore(new ByteArrayInputStream(damaged), empty))
                .isInstanceOf(CorruptBackupException.class)
                .hasMessageContaining("its checksum does not match");
        assertThat(snapshotFiles(other)).isEmpty();
    }

    @Test
    void checksumsOfPartsAddUpToThatOfTheWhole() {
        Random random = new Random(1);
        byte[] bytes = new byte[70_000];
        random.nextBytes(bytes);
        for (int split : new int[] {0, 1, 68, 4_464, 69_999, 70_000}) {
            CRC32C second = new CRC32C();
            second.update(bytes, split, bytes.length - split);
            assertThat(Checksum.concat(
                            Checksum.UNSALTED.of(bytes, 0, split), (int) second.getValue(), bytes.length - split))
                    .isEqualTo(Checksum.UNSALTED.of(bytes, 0, bytes.length));
        }
    }
}
