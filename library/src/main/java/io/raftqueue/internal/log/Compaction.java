package io.raftqueue.internal.log;

import io.raftqueue.internal.consensus.Entry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Copies the live messages of old files into a new one, so that the old files can be deleted. A body that several queues
 * share is copied, and counted against the limit, once for each.
 */
final class Compaction implements AutoCloseable {
    /** The byte limit of one compaction, because other work waits for the same thread. */
    private static final long MAX_BYTES = 8 << 20;

    /** A segment is copied in this many parts, which bounds the memory for the locations of its messages. */
    private static final int PASSES = 16;

    /** Messages with consecutive ids in consecutive slots of one entry. */
    private record Run(long uid, long firstId, int count, long entry, int slot) {}

    /** Messages with consecutive ids in one record of a compacted file. */
    private record Chunk(CompactedFile file, long firstId, int count, long ordinal, int slot) {}

    private final LogComponents parts;
    private @Nullable CompactedFileWriter writer;
    private long copiedBytes;
    private long skippedBytes;

    Compaction(LogComponents parts) {
        this.parts = parts;
    }

    boolean isFull() {
        return copiedBytes + skippedBytes >= MAX_BYTES;
    }

    /** Copies a segment's live messages. Copies nothing and returns false if they exceed {@code maxBytes}. */
    boolean copy(Segment segment, long maxBytes) throws IOException {
        if (segment.liveMessages() * Integer.BYTES > maxBytes) {
            return false; // subscribers share slots, so the locations alone could fill the heap
        }
        Records records = new Records(maxBytes);
        List<QueueBodies> queues = parts.messages.queues();
        long step = (segment.lastIndex() - segment.firstIndex()) / PASSES + 1;
        for (long from = segment.firstIndex(); from <= segment.lastIndex() && !records.overLimit; from += step) {
            copy(runsInLogOrder(queues, from, Math.min(segment.lastIndex(), from + step - 1)), records);
        }
        return write(records);
    }

    /** An entry may hold messages of many queues. Copying queue by queue would read the segment once for each. */
    private static List<Run> runsInLogOrder(List<QueueBodies> queues, long fromEntry, long toEntry) {
        List<Run> runs = new ArrayList<>();
        for (QueueBodies queue : queues) {
            queue.readableWithin(fromEntry, toEntry)
                    .forEach(
                            0,
                            Long.MAX_VALUE,
                            (firstId, count, entry, slot) -> runs.add(new Run(queue.uid, firstId, count, entry, slot)));
        }
        runs.sort(Comparator.comparingLong(Run::entry)); // stable, so the ids of each queue still ascend
        return runs;
    }

    private void copy(List<Run> runs, Records records) {
        Entry entry = null;
        for (Run run : runs) {
            if (!records.overLimit && (entry == null || entry.index() != run.entry())) {
                entry = parts.reader.entry(run.entry());
            }
            for (int i = 0; i < run.count() && entry != null && !records.overLimit; i++) {
                records.add(run.uid(), run.firstId() + i, parts.bodies.format.body(entry.payload(), run.slot() + i));
            }
        }
    }

    /** Like {@link #copy(Segment, long)} for compacted files, ordered by queue and id. */
    boolean copy(List<CompactedFile> files, long maxBytes) throws IOException {
        Records records = new Records(maxBytes);
        TreeSet<Long> uids = new TreeSet<>();
        files.forEach(file -> uids.addAll(file.runs().keySet()));
        for (long uid : uids) {
            QueueBodies queue = parts.messages.queue(uid);
            if (queue != null) {
                copy(queue, chunks(files, uid), records);
            }
        }
        return write(records);
    }

    private static List<Chunk> chunks(List<CompactedFile> files, long uid) {
        List<Chunk> chunks = new ArrayList<>();
        for (CompactedFile file : files) {
            RunList runs = file.runs().get(uid);
            if (runs != null) {
                runs.forEach(
                        0,
                        Long.MAX_VALUE,
                        (firstId, count, ordinal, slot) -> chunks.add(new Chunk(file, firstId, count, ordinal, slot)));
            }
        }
        chunks.sort(Comparator.comparingLong(Chunk::firstId));
        return chunks;
    }

    private void copy(QueueBodies queue, List<Chunk> chunks, Records records) {
        long next = 0; // a crash may have left a message in two files
        for (Chunk chunk : chunks) {
            if (records.overLimit
                    || !queue.isReadableWithin(Math.max(next, chunk.firstId()), chunk.firstId() + chunk.count())) {
                continue;
            }
            byte[] payload = chunk.file().read(chunk.ordinal(), parts.gate, parts.disk.path());
            List<byte[]> bodies = payload == null ? List.of() : CompactedFile.bodies(payload);
            for (int i = 0; i < chunk.count() && payload != null; i++) {
                long id = chunk.firstId() + i;
                if (id >= next && queue.isReadable(id)) {
                    records.add(queue.uid, id, bodies.get(chunk.slot() + i));
                    next = id + 1;
                }
            }
        }
    }

    private boolean write(Records records) throws IOException {
        if (records.overLimit) {
            skippedBytes += records.totalBytes;
            return false;
        }
        for (byte[] payload : records.payloads()) {
            CompactedFileWriter open = writer;
            if (open != null && (open.isFull() || !open.accepts(payload))) {
                publish();
                open = null;
            }
            if (open == null) {
                open = parts.compacted.newWriter(0);
                writer = open;
            }
            open.add(payload);
            copiedBytes += payload.length;
        }
        return true;
    }

    /** Makes the copies durable and visible to readers. The old files may then be deleted. */
    void publish() throws IOException {
        CompactedFileWriter open = writer;
        if (open != null && open.messages() > 0) {
            String name = open.publish();
            parts.disk.sync();
            parts.compacted.add(parts.compacted.open(name));
            writer = null;
        }
    }

    @Override
    public void close() throws IOException {
        if (writer != null) {
            writer.close();
        }
    }

    /** Collects messages into records, up to a limit. The ids of each queue must ascend. */
    private static final class Records {
        private final long maxBytes;
        private final Map<Long, QueueRecords> byQueue = new TreeMap<>();
        private long totalBytes;
        private boolean overLimit;

        Records(long maxBytes) {
            this.maxBytes = maxBytes;
        }

        void add(long uid, long id, byte[] body) {
            byQueue.computeIfAbsent(uid, QueueRecords::new).add(id, body);
            totalBytes += body.length + Integer.BYTES;
            overLimit |= totalBytes > maxBytes;
        }

        /** Returns the records, ordered by queue and id. */
        List<byte[]> payloads() {
            List<byte[]> all = new ArrayList<>();
            for (QueueRecords queue : byQueue.values()) {
                queue.endRecord();
                all.addAll(queue.payloads);
            }
            return all;
        }
    }

    /** Collects the messages of one queue into records of consecutive ids. */
    private static final class QueueRecords {
        private final long uid;
        private final List<byte[]> payloads = new ArrayList<>();
        private final List<byte[]> bodies = new ArrayList<>();
        private long firstId;
        private long recordBytes;

        QueueRecords(long uid) {
            this.uid = uid;
        }

        void add(long id, byte[] body) {
            if (id != firstId + bodies.size() || recordBytes > CompactedFileWriter.RECORD_BYTES) {
                endRecord();
            }
            if (bodies.isEmpty()) {
                firstId = id;
            }
            bodies.add(body);
            recordBytes += body.length + Integer.BYTES;
        }

        void endRecord() {
            if (!bodies.isEmpty()) {
                payloads.add(CompactedFileWriter.payload(uid, firstId, bodies));
                bodies.clear();
                recordBytes = 0;
            }
        }
    }
}
