package io.raftqueue.internal.engine.log;

import static io.raftqueue.internal.engine.log.LogQueueModel.openLog;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.log.SnapshotFile.LiveQueue;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A snapshot transfer includes messages taken before it, if the leader still has them, for consumers that have not read
 * them yet.
 */
@Tag("deterministic")
class TakenMessagesTransferTest {
    /**
     * Returns a leader on which 10 of 30 messages of queue 1 and all 8 of queue 2 are taken, and queue 3 is deleted.
     */
    private static LogQueueModel leader() {
        LogQueueModel model = LogQueueModel.open(new SimulatedDisk());
        model.log.saveTermAndVote(4, null);
        model.sendEntries(10, 1, 3, 300);
        model.send(2, 8, 100);
        model.send(3, 4, 100);
        model.take(1, 10);
        model.take(2, 8);
        model.take(3, 2);
        model.drop(3);
        model.snapshot();
        return model;
    }

    private static final List<MessageRange> WANTED = List.of(
            new MessageRange(1, 7, 2),
            new MessageRange(1, 2, 2),
            new MessageRange(1, 4, 1), // adjacent to the previous range
            new MessageRange(2, 1, 8),
            new MessageRange(3, 1, 2), // was dropped
            new MessageRange(9, 1, 5)); // never existed

    private final SimulatedDisk disk = new SimulatedDisk();
    private LogQueueModel leader = leader();

    private static byte[] stream(SegmentedLog leader, List<MessageRange> wanted) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        try (OutgoingSnapshot source = leader.openSnapshotSource(snapshot -> wanted)) {
            for (byte[] chunk = source.read(0, 1000); chunk.length > 0; chunk = source.read(all.size(), 1000)) {
                all.writeBytes(chunk);
            }
        }
        return all.toByteArray();
    }

    private static IncomingSnapshot received(SegmentedLog log, byte[] stream, int chunkBytes) {
        IncomingSnapshot receiver = log.receiveSnapshot();
        for (int at = 0; at < stream.length; at += chunkBytes) {
            receiver.write(at, Arrays.copyOfRange(stream, at, Math.min(stream.length, at + chunkBytes)));
        }
        return receiver;
    }

    private static void installed(SegmentedLog log, byte[] stream) {
        IncomingSnapshot receiver = received(log, stream, stream.length);
        assertThat(receiver.complete()).isTrue();
        assertThat(receiver.install()).isNotNull();
    }

    /** Returns the readable ids below the head, and verifies their bodies. */
    private static List<Long> readable(SegmentedLog log, long queue, long head) {
        List<Long> readable = new ArrayList<>();
        for (long id = 0; id < head; id++) {
            byte[] body = log.body(queue, id);
            if (body != null) {
                assertThat(body).isEqualTo(LogQueueModel.body(queue, id, body.length));
                readable.add(id);
            }
            assertThat(log.holds(new MessageRange(queue, id, 1))).isEqualTo(body != null);
        }
        return readable;
    }

    @Test
    void onlyRequestedMessagesBelowHeadAreReadable() {
        byte[] stream = stream(leader.log, WANTED);
        for (int chunkBytes : new int[] {1, 77, stream.length}) {
            LogFixture f = openLog(new SimulatedDisk());
            received(f.log, stream, chunkBytes).install();
            LogQueueModel follower = new LogQueueModel(f.log);
            assertThat(LogQueueModel.encode(follower.queues)).isEqualTo(LogQueueModel.encode(leader.queues));
            follower.checkBodies("waiting messages");
            assertThat(readable(f.log, 1, 11)).containsExactly(2L, 3L, 4L, 7L, 8L);
            assertThat(readable(f.log, 2, 9)).hasSize(8);
            assertThat(readable(f.log, 3, 5)).isEmpty();
            assertThat(f.log.holds(new MessageRange(1, 2, 3))).isTrue();
            assertThat(f.log.holds(new MessageRange(1, 2, 4))).isFalse();
            assertThat(f.log.holds(new MessageRange(1, 8, 3))).isFalse();
        }
    }

    @Test
    void countersExcludeTakenMessages() {
        leader = LogQueueModel.open(new SimulatedDisk());
        leader.sendEntries(40, 1, 50, 10);
        leader.take(1, 1900);
        leader.snapshot();
        List<LogFixture> both = List.of(openLog(new SimulatedDisk()), openLog(new SimulatedDisk()));
        installed(both.get(0).log, stream(leader.log, List.of()));
        installed(both.get(1).log, stream(leader.log, List.of(new MessageRange(1, 1, 1))));
        for (LogFixture f : both) {
            LogQueueModel follower = new LogQueueModel(f.log);
            follower.send(2, 1, 10_000); // so that there is another file
            assertThat(f.log.snapshotWouldFreeSpace()).isFalse();
            long withoutRemovals = f.log.bytesAwaitingSnapshot();
            follower.take(1, 12);
            assertThat(f.log.bytesAwaitingSnapshot())
                    .as("the installed file counts only now, when a message has left it")
                    .isGreaterThan(withoutRemovals);
            assertThat(follower.draft().live()).containsExactly(new LiveQueue(1, 1913, 2001), new LiveQueue(2, 1, 2));
        }
    }

    @Test
    void secondReclaimReleasesTakenMessagesAndTheirFile() {
        leader.take(1, 20);
        leader.snapshot();
        LogFixture f = openLog(disk);
        installed(f.log, stream(leader.log, List.of(new MessageRange(1, 5, 3), new MessageRange(2, 1, 8))));
        f.log.reclaim();
        assertThat(readable(f.log, 1, 31)).containsExactly(5L, 6L, 7L);
        assertThat(readable(f.log, 2, 9)).hasSize(8);
        f.log.reclaim();
        assertThat(readable(f.log, 1, 31)).isEmpty();
        assertThat(readable(f.log, 2, 9)).isEmpty();
        assertThat(disk.list()).noneMatch(name -> name.startsWith("carried-"));
    }

    /** Otherwise the first reclaim would delete them with the file that they arrived in. */
    @Test
    void takenMessagesSurviveCompaction() {
        LogFixture f = openLog(disk);
        installed(f.log, stream(leader.log, List.of(new MessageRange(1, 2, 1))));
        LogQueueModel follower = new LogQueueModel(f.log);
        List<String> before = disk.list("carried-", "");
        follower.take(1, 19);
        follower.snapshot();
        f.log.reclaim();
        assertThat(readable(f.log, 1, 11)).containsExactly(2L);
        f.log.reclaim();
        f.log.reclaim();
        assertThat(disk.list()).as("it was emptied").doesNotContainAnyElementsOf(before);
        assertThat(readable(f.log, 1, 11)).isEmpty();
        follower.checkBodies("the last one");
    }

    @Test
    void restartDropsOnlyTakenMessages() {
        byte[] stream = stream(leader.log, WANTED);
        installed(openLog(disk).log, stream);
        LogFixture again = openLog(disk.crash(n -> false));
        LogQueueModel follower = new LogQueueModel(again.log);
        assertThat(LogQueueModel.encode(follower.queues)).isEqualTo(LogQueueModel.encode(leader.queues));
        follower.checkBodies("restarted");
        assertThat(readable(again.log, 1, 11)).isEmpty();
        follower.take(1, 20);
        follower.snapshot();
        LogFixture.reclaim(again.log, 3);
        assertThat(((SimulatedDisk) again.disk).list()).noneMatch(name -> name.startsWith("carried-"));
    }

    @Test
    void messagesReclaimedByLeaderAreOmitted() {
        leader.log.reclaim();
        leader.log.reclaim();
        assertThat(readable(leader.log, 1, 11)).as("forgotten").isEmpty();
        assertThat(stream(leader.log, WANTED)).isEqualTo(stream(leader.log, List.of()));
    }

    /** The forwarding member's copy has gaps. */
    @Test
    void receiverForwardsTakenMessages() {
        LogFixture second = openLog(new SimulatedDisk());
        installed(second.log, stream(leader.log, WANTED));
        LogFixture third = openLog(new SimulatedDisk());
        installed(third.log, stream(second.log, List.of(new MessageRange(1, 1, 10), new MessageRange(2, 3, 1))));
        assertThat(readable(third.log, 1, 11)).containsExactly(2L, 3L, 4L, 7L, 8L);
        assertThat(readable(third.log, 2, 9)).containsExactly(3L);
        new LogQueueModel(third.log).checkBodies("third");
    }

    /** A range may extend into the waiting messages or overlap another range. */
    @Test
    void noMessageIsSentTwice() {
        byte[] once = stream(leader.log, List.of(new MessageRange(1, 4, 7)));
        byte[] requested = stream(
                leader.log, List.of(new MessageRange(1, 6, 20), new MessageRange(1, 4, 4), new MessageRange(1, 5, 1)));
        assertThat(requested).isEqualTo(once);
    }

    @Test
    void theStreamIsTheSameFromEveryOffset() {
        byte[] stream = stream(leader.log, WANTED);
        Random random = new Random(3);
        try (OutgoingSnapshot source = leader.log.openSnapshotSource(snapshot -> WANTED)) {
            for (int offset = 0; offset <= stream.length; offset++) {
                int bytes = 1 + random.nextInt(2000);
                assertThat(source.read(offset, bytes))
                        .isEqualTo(Arrays.copyOfRange(stream, offset, Math.min(stream.length, offset + bytes)));
                int before = random.nextInt(offset + 1);
                assertThat(source.read(before, 1)[0]).isEqualTo(stream[before]);
            }
            leader.take(1, 20);
            leader.drop(2);
            leader.snapshot();
            leader.log.reclaim();
            leader.log.reclaim();
            assertThat(source.read(0, stream.length + 1)).as("while it is open").isEqualTo(stream);
        }
    }

    /** The taken messages that a transfer announces must be valid. */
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
            byte[] payload = SnapshotBytes.payloadOf(frame);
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
        IncomingSnapshot receiver = receivedFrames(frames);
        boolean complete = receiver.complete();
        assertThat(receiver.offset() > 0).as("either completed or restarted").isEqualTo(complete);
        receiver.close();
        return complete;
    }

    private static long afterFirstFrame(byte[] frame) {
        return receivedFrames(frame).offset();
    }

    private static IncomingSnapshot receivedFrames(byte[]... frames) {
        ByteArrayOutputStream stream = new ByteArrayOutputStream();
        stream.writeBytes(
                ByteBuffer.allocate(Long.BYTES).putLong(TransferFormat.MAGIC).array());
        for (byte[] frame : frames) {
            stream.writeBytes(frame);
        }
        return received(openLog(new SimulatedDisk()).log, stream.toByteArray(), stream.size());
    }
}
