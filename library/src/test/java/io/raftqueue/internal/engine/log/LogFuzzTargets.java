package io.raftqueue.internal.engine.log;

import static io.raftqueue.internal.engine.log.ChecksumFixups.FIXTURE_CHECKSUM;
import static io.raftqueue.internal.engine.log.FileFuzzTarget.check;

import io.raftqueue.fuzz.FuzzTarget;
import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.log.SnapshotFile.LiveQueue;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;

/** Fuzzes the production readers of each file format that holds entries or messages, and of the transfer stream. */
public final class LogFuzzTargets {
    private static final long HIGH_TERM = 1L << 40;
    private static final String SEGMENT = SegmentHeader.fileName(1);
    private static final String COMPACTED = SegmentHeader.fileName(SegmentHeader.Kind.COMPACTED, 1);

    private LogFuzzTargets() {}

    public static Map<String, Supplier<FuzzTarget>> all() {
        Map<String, Supplier<FuzzTarget>> all = new TreeMap<>();
        all.put(
                "segment",
                () -> new FileFuzzTarget(
                        List.of(shortened(StoppedNode.withEntries(true).bytes(SEGMENT))),
                        file -> ChecksumFixups.segment(file, SegmentHeader.Kind.LOG, file.length),
                        LogFuzzTargets::segment));
        all.put(
                "summary",
                () -> new FileFuzzTarget(
                        List.of(summaryOf(StoppedNode.withMessages())),
                        file -> ChecksumFixups.summary(file, 0, file.length),
                        LogFuzzTargets::summary));
        all.put(
                "snapshot",
                () -> new FileFuzzTarget(
                        FileFuzzTarget.files(StoppedNode.withMessages(), ".snap"),
                        ChecksumFixups::snapshot,
                        LogFuzzTargets::snapshot));
        all.put(
                "carried",
                () -> new FileFuzzTarget(
                        List.of(compactedOf(StoppedNode.withMessages())),
                        ChecksumFixups::compacted,
                        LogFuzzTargets::compacted));
        all.put(
                "transfer",
                () -> new FileFuzzTarget(
                        List.of(
                                LogFixture.transferred(
                                        LogQueueModel.openLog(StoppedNode.withMessages()).log, List.of(), 1 << 20),
                                transferWithTaken()),
                        ChecksumFixups::frames,
                        LogFuzzTargets::transfer));
        return all;
    }

    private static byte[] shortened(byte[] segment) {
        byte[] file = Arrays.copyOf(segment, 1200);
        ChecksumFixups.segment(file, SegmentHeader.Kind.LOG, file.length);
        return file;
    }

    /** Returns the first summary on the disk, relabeled as that of segment 1. */
    private static byte[] summaryOf(SimulatedDisk disk) {
        byte[] file = FileFuzzTarget.files(disk, SegmentSummary.SUFFIX).get(0);
        ChecksumFixups.summary(file, 0, file.length);
        return file;
    }

    private static byte[] compactedOf(SimulatedDisk disk) {
        byte[] file = disk.bytes(disk.list("carried-", "").get(0));
        ChecksumFixups.compacted(file);
        return file;
    }

    private static byte[] transferWithTaken() {
        LogQueueModel model = LogQueueModel.open(new SimulatedDisk());
        model.send(1, 9, 20);
        model.send(2, 3, 20);
        model.take(1, 7);
        model.take(2, 3);
        model.snapshot();
        List<MessageRange> taken =
                List.of(new MessageRange(1, 2, 2), new MessageRange(1, 6, 1), new MessageRange(2, 1, 3));
        return LogFixture.transferred(model.log, taken, 1 << 20);
    }

    /** Returns the directory of a node with a high term and no entries. */
    private static SimulatedDisk emptyNode() {
        SimulatedDisk disk = new SimulatedDisk();
        LogFixture f = LogFixture.open(disk);
        f.log.saveTermAndVote(HIGH_TERM, null);
        f.close();
        for (String name : disk.list()) {
            if (name.endsWith(".seg") || name.equals(DurableWatermark.NAME)) {
                disk.remove(name);
            }
        }
        return disk;
    }

    private static boolean segment(byte[] file) {
        SimulatedDisk disk = emptyNode();
        disk.put(SEGMENT, file);
        long last;
        try (LogFixture f = LogFixture.open(disk)) {
            last = f.log.lastIndex();
            int at = SegmentHeader.BYTES;
            for (long i = f.log.firstIndex(); i <= last; i++) {
                Entry entry = f.log.entry(i);
                int durableLag = ByteBuffer.wrap(file).getShort(at + 2) & 0xFFFF;
                byte[] header = new byte[RecordFormat.HEADER_BYTES];
                RecordFormat.writeHeader(header, entry, i - durableLag, FIXTURE_CHECKSUM);
                check(Arrays.equals(header, Arrays.copyOfRange(file, at, at + header.length)), "the record's header");
                at += header.length + entry.payload().length;
            }
            f.log.append(LogFixture.entries(last + 1, last + 1, HIGH_TERM, 30));
            f.log.sync();
        }
        try (LogFixture f = LogFixture.open(disk.crash(n -> false))) {
            check(f.log.lastIndex() == last + 1, "the appended entry is durable");
        }
        return true;
    }

    private static boolean summary(byte[] file) throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        disk.put("summary", file);
        Segment segment = new Segment(disk, SEGMENT, 1, 1 << 20);
        RunTable.Region runs = SegmentSummary.read(
                disk.open("summary"), 0, file.length, segment, new TermIndex(), new InternalIndex(), FIXTURE_CHECKSUM);
        if (runs == null) {
            return false;
        }
        long point = segment.sparseIndex.floor((int) (segment.lastIndex() - segment.firstIndex()));
        check((point & 0xFFFFFFFFL) < segment.capacity, "a point inside the segment");
        RunTable table;
        try {
            table = RunTable.open(
                    new RecordFinder(disk, FIXTURE_CHECKSUM, new MetadataCache(0)),
                    new FailureGate(disk.path(), false),
                    runs);
        } catch (IllegalArgumentException rejected) {
            return false; // LogComponents turns this into a CorruptLogException
        }
        table.forEach((uid, group) -> check(table.find(uid, group.firstId, true) != null, "a listed message is found"));
        return true;
    }

    private static boolean snapshot(byte[] file) throws IOException {
        SimulatedDisk disk = emptyNode();
        String name = SnapshotFile.fileName(
                file.length < 24 ? 1 : ByteBuffer.wrap(file).getLong(16));
        disk.put(name, file);
        SnapshotFile read = SnapshotBytes.read(disk, name, FIXTURE_CHECKSUM);
        check(Arrays.equals(SnapshotBytes.file(read, FIXTURE_CHECKSUM), file), "the snapshot's bytes");
        try (LogFixture f = LogFixture.open(disk)) {
            check(f.log.snapshotIndex() == read.snapshot().index(), "the snapshot's index");
            check(f.log.lastIndex() >= f.log.snapshotIndex(), "a log that reaches the snapshot");
        } catch (CorruptLogException missingLog) {
            check(missingLog.getMessage().contains("/simulated"), "the message names the path");
        }
        return true;
    }

    private static boolean compacted(byte[] file) throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        disk.put(COMPACTED, file);
        FailureGate gate = new FailureGate(disk.path(), false);
        CompactedFile compacted = CompactedFile.open(
                new RecordFinder(disk, FIXTURE_CHECKSUM, new MetadataCache(1 << 20)),
                gate,
                COMPACTED,
                1,
                LogFixture.INCARNATION);
        check(compacted.segment.messages() <= file.length, "no more messages than fit into the file");
        compacted
                .segment
                .runs()
                .forEach((uid, group) -> group.forEach(0, Long.MAX_VALUE, (firstId, count, entry, slot) -> {
                    byte[] record = compacted.read(entry, gate, disk.path());
                    check(record != null, "an indexed record is readable");
                    for (int i = 0; i < count; i++) {
                        CompactedRecord.bodies(record, slot + i, 0);
                    }
                }));
        return true;
    }

    /** A complete transfer installs with all announced messages, and every waiting message survives a restart. */
    private static boolean transfer(byte[] stream) throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        LogFixture f = LogQueueModel.openLog(disk);
        IncomingSnapshot receiver = f.log.receiveSnapshot();
        for (int chunk = 0; chunk < 40 && !receiver.complete() && receiver.offset() < stream.length; chunk++) {
            int from = (int) receiver.offset();
            receiver.write(from, Arrays.copyOfRange(stream, from, Math.min(stream.length, from + 1000)));
        }
        check(f.log.failure() == null, "the log has not failed: " + f.log.failure());
        if (!receiver.complete()) {
            receiver.close();
            return false;
        }
        if (receiver.install() == null) {
            return false;
        }
        int length = ByteBuffer.wrap(stream).getInt(TransferFormat.MAGIC_BYTES + 1);
        int at = TransferFormat.MAGIC_BYTES + TransferFormat.FRAME_HEADER_BYTES;
        for (MessageRange taken : SnapshotBytes.fromPayload(Arrays.copyOfRange(stream, at, at + length))
                .taken()) {
            check(f.log.holds(taken), "the " + taken + " that was announced");
            for (long id = taken.firstId(); id < taken.end(); id++) {
                check(f.log.body(taken.queueUid(), id) != null, "message " + id + " of " + taken);
            }
        }
        String name = SnapshotFile.fileName(f.log.snapshotIndex());
        List<LiveQueue> queues =
                SnapshotBytes.read(disk, name, FIXTURE_CHECKSUM).queues();
        LogFixture again = LogQueueModel.openLog(disk.crash(n -> false));
        for (LogFixture node : List.of(f, again)) {
            for (LiveQueue queue : queues) {
                for (long id = queue.head(); id < queue.next(); id++) {
                    check(node.log.body(queue.uid(), id) != null, "message " + id + " of queue " + queue.uid());
                }
            }
        }
        return true;
    }
}
