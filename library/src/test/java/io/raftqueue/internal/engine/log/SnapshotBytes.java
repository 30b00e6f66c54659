package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.log.SnapshotFile.LiveQueue;
import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.List;

/** Converts small snapshots to and from arrays, through the streaming writers and readers. */
final class SnapshotBytes {
    private SnapshotBytes() {}

    /** Returns a snapshot without a state, as a member installs it. */
    static SnapshotFile installed(long index, LiveQueue... queues) {
        var snapshot = new StoredSnapshot(index, 1, 1, EncodedState.of(new byte[0]), new byte[0]);
        return new SnapshotFile(snapshot, index, 0, index + 1, List.of(queues), SnapshotFile.NO_RUNS);
    }

    static SnapshotFile read(DiskDirectory disk, String name, Checksum checksum) throws IOException {
        return SnapshotFile.read(disk, name, checksum, new FailureGate(disk.path(), false));
    }

    static byte[] file(SnapshotFile snapshot, Checksum checksum) {
        SimulatedDisk disk = new SimulatedDisk();
        return disk.bytes(write(disk, snapshot, checksum).stateInFile().name());
    }

    private static SnapshotFile write(SimulatedDisk disk, SnapshotFile snapshot, Checksum checksum) {
        try (SnapshotFileWriter writer = new SnapshotFileWriter(disk, 0)) {
            writer.write(snapshot.snapshot().state());
            return writer.publish(snapshot, checksum, new FailureGate(disk.path(), false));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static byte[] firstFrame(TransferredSnapshot transferred) {
        SnapshotFile stored = write(new SimulatedDisk(), transferred.file(), Checksum.UNSALTED);
        var opening = TransferFormat.opening(new TransferredSnapshot(stored, transferred.taken()));
        ByteArrayOutputStream frame = new ByteArrayOutputStream();
        frame.write(opening.head(), TransferFormat.MAGIC_BYTES, TransferFormat.SNAPSHOT_HEAD_BYTES);
        stored.snapshot().state().writeTo((bytes, count) -> frame.write(bytes, 0, count));
        frame.writeBytes(opening.tail());
        return frame.toByteArray();
    }

    static byte[] payloadOf(byte[] frame) {
        return Arrays.copyOfRange(
                frame, TransferFormat.FRAME_HEADER_BYTES, frame.length - TransferFormat.FRAME_TRAILER_BYTES);
    }

    /** Decodes the payload of a first frame, with its state. */
    static TransferredSnapshot fromPayload(byte[] payload) {
        byte[] frame = TransferFormat.frame(TransferFormat.SNAPSHOT, payload);
        ByteArrayOutputStream state = new ByteArrayOutputStream();
        SnapshotFrameReader reader = new SnapshotFrameReader(state::write);
        try {
            for (int at = 0; at < frame.length; ) {
                at += reader.read(frame, at, frame.length - at);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        TransferredSnapshot read = reader.snapshot();
        return new TransferredSnapshot(read.file().withState(EncodedState.of(state.toByteArray())), read.taken());
    }

    static boolean sameState(EncodedState a, EncodedState b) {
        return a.toBuffer().equals(b.toBuffer());
    }
}
