package io.raftqueue.internal.engine.log;

import static io.raftqueue.internal.engine.log.LogQueueModel.openLog;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.log.SnapshotFile.LiveQueue;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The taken messages that a transfer announces must be valid, and all of them must arrive. */
@Tag("deterministic")
class TakenMessagesFramesTest {
    @Test
    void invalidFirstFrameRestartsTheTransfer() {
        MessageRange good = new MessageRange(4, 2, 3);
        assertThat(afterFirstFrame(frame(List.of(good)))).isPositive();
        assertThat(afterFirstFrame(frame(List.of(good, new MessageRange(4, 5, 5), new MessageRange(6, 1, 1)))))
                .isPositive();
        List<List<MessageRange>> invalid = List.of(
                List.of(new MessageRange(4, 0, 3)),
                List.of(new MessageRange(4, -5, 3)),
                List.of(new MessageRange(4, 2, 0)),
                List.of(new MessageRange(4, 2, -1)),
                List.of(new MessageRange(4, 9, 2)), // message 10 is waiting
                List.of(new MessageRange(4, 10, 1)),
                List.of(new MessageRange(4, 2, Long.MAX_VALUE)),
                List.of(new MessageRange(4, Long.MAX_VALUE, 2)),
                List.of(new MessageRange(4, Long.MIN_VALUE, Long.MAX_VALUE)),
                List.of(new MessageRange(5, 2, 1)), // no such queue
                List.of(new MessageRange(7, 2, 1)),
                List.of(good, new MessageRange(4, 4, 1)), // overlapping
                List.of(good, good),
                List.of(good, new MessageRange(4, 1, 1)), // in the wrong order
                List.of(new MessageRange(6, 1, 1), good));
        for (List<MessageRange> ranges : invalid) {
            assertThat(afterFirstFrame(frame(ranges))).as("%s", ranges).isZero();
        }
    }

    @Test
    void invalidRangeCountRestartsTheTransfer() {
        byte[] frame = frame(List.of(new MessageRange(4, 2, 3)));
        int countAt = frame.length - TransferFormat.FRAME_TRAILER_BYTES - 28;
        for (int count : new int[] {-1, 0, 2, 1 << 20, Integer.MAX_VALUE, Integer.MIN_VALUE}) {
            byte[] payload = Arrays.copyOfRange(
                    frame, TransferFormat.FRAME_HEADER_BYTES, frame.length - TransferFormat.FRAME_TRAILER_BYTES);
            ByteBuffer.wrap(payload).putInt(countAt - TransferFormat.FRAME_HEADER_BYTES, count);
            assertThat(afterFirstFrame(TransferFormat.frame(TransferFormat.SNAPSHOT, payload)))
                    .as("%d ranges", count)
                    .isZero();
        }
    }

    /** All announced messages must arrive, in order. */
    @Test
    void unannouncedMessagesRestartTheTransfer() {
        byte[] first = frame(List.of(new MessageRange(4, 2, 3)));
        byte[] taken = messages(4, 2, 3);
        byte[] waiting = messages(4, 10, 2);
        byte[] end = end(5);
        assertThat(completes(first, taken, waiting, end)).isTrue();
        assertThat(completes(first, messages(4, 2, 1), messages(4, 3, 2), waiting, end))
                .isTrue();
        assertThat(completes(first, waiting, end(2))).isFalse();
        assertThat(completes(first, waiting, taken, end)).isFalse();
        assertThat(completes(first, taken, end(3))).isFalse();
        assertThat(completes(first, taken, waiting, end(4))).isFalse();
        assertThat(completes(first, messages(4, 2, 4), waiting, end(6))).isFalse();
        assertThat(completes(first, messages(4, 2, 2), waiting, end(4))).isFalse();
        assertThat(completes(first, taken, taken, waiting, end(8))).isFalse();
        assertThat(completes(frame(List.of()), taken, waiting, end)).isFalse();
    }

    /** Builds a first frame in which messages 10 and 11 of queue 4 are waiting and queue 6 is empty. */
    private static byte[] frame(List<MessageRange> taken) {
        SnapshotFile file = SnapshotBytes.installed(9, new LiveQueue(4, 10, 12), new LiveQueue(6, 3, 3));
        return SnapshotBytes.firstFrame(new TransferredSnapshot(file, taken));
    }

    private static byte[] messages(long queue, long firstId, int count) {
        List<byte[]> bodies = Collections.nCopies(count, new byte[3]);
        return TransferFormat.frame(TransferFormat.MESSAGES, CompactedFileWriter.payload(queue, firstId, bodies));
    }

    private static byte[] end(long messages) {
        return TransferFormat.frame(
                TransferFormat.END,
                ByteBuffer.allocate(Long.BYTES).putLong(messages).array());
    }

    private static boolean completes(byte[]... frames) {
        IncomingSnapshot receiver = openLog(new SimulatedDisk()).log.receiveSnapshot();
        write(receiver, frames);
        boolean complete = receiver.complete();
        assertThat(receiver.offset() > 0).as("either completed or restarted").isEqualTo(complete);
        receiver.close();
        return complete;
    }

    private static long afterFirstFrame(byte[] frame) {
        IncomingSnapshot receiver = openLog(new SimulatedDisk()).log.receiveSnapshot();
        write(receiver, frame);
        return receiver.offset();
    }

    private static void write(IncomingSnapshot receiver, byte[]... frames) {
        ByteArrayOutputStream stream = new ByteArrayOutputStream();
        stream.writeBytes(
                ByteBuffer.allocate(Long.BYTES).putLong(TransferFormat.MAGIC).array());
        for (byte[] frame : frames) {
            stream.writeBytes(frame);
        }
        receiver.write(0, stream.toByteArray());
    }
}
