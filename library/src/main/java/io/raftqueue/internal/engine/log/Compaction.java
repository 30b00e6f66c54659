package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.consensus.Entry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Copies the live messages of old files into a new one, so that the old files can be deleted. A body that several queues
 * share is copied, and counted against the limit, once for each.
 */
final class Compaction implements AutoCloseable {
    /** A segment is copied in parts of about this many runs, which bounds the memory for their locations. */
    private static final int RUNS_PER_PASS = 32 << 10;

    /** Messages with consecutive ids in consecutive slots of one entry. */
    private record Run(long uid, long firstId, int count, long entry, int slot) {}

    /** Messages with consecutive ids in one record of a compacted file. */
    private record Chunk(CompactedFile file, long firstId, int count, long ordinal, int slot) {}

    private final LogComponents parts;
    private final long keptFree;
    private final LongConsumer onPublished;
    private @Nullable CompactedFileWriter writer;
    private long copiedBytes;
    private long skippedBytes;

    /**
     * @param keptFree the disk space that the new files must leave
     * @param onPublished receives the size of each new file
     */
    Compaction(LogComponents parts, long keptFree, LongConsumer onPublished) {
        this.keptFree = keptFree;
        this.parts = parts;
        this.onPublished = onPublished;
    }

    /** Returns the bytes of the messages that were read so far, whether they were copied or not. */
    long work() {
        return copiedBytes + skippedBytes;
    }

    /**
     * Copies a segment's live messages, unless they exceed {@code maxBytes} or the free space.
     *
     * @param maxMeasuredBytes how many bytes to read of messages that are not copied; at least {@code maxBytes}
     * @return null if it has copied them, otherwise the sizes of those that it has read
     */
    @Nullable
    BodySizes copy(Segment segment, long maxBytes, long maxMeasuredBytes) throws IOException {
        Records records = new Records(maxBytes, maxMeasuredBytes);
        long passes = Math.min(segment.liveMessages(), segment.runs().runs()) / RUNS_PER_PASS + 1;
        long step = (segment.lastIndex() - segment.firstIndex()) / passes + 1;
        for (long from = segment.firstIndex(); from <= segment.lastIndex() && !records.measured; from += step) {
            copyEntries(segment, from, from + step - 1, records);
        }
        long recordBytes = 0;
        for (QueueRecords queue : records.byQueue.values()) {
            queue.endRecord();
            recordBytes += queue.finishedBytes();
        }
        if (records.sizes.totalBytes() > maxBytes || !hasSpaceFor(recordBytes)) {
            skippedBytes += records.sizes.totalBytes();
            return records.sizes;
        }
        for (QueueRecords queue : records.byQueue.values()) {
            write(queue);
        }
        return null;
    }

    /**
     * The headers of the records may be larger than their messages. A copy that ran out of space would end every step at the same
     * file, before the later ones that fit.
     */
    private boolean hasSpaceFor(long recordBytes) throws IOException {
        return recordBytes + keptFree <= parts.disk.usableBytes() - SegmentHeader.BYTES;
    }

    private void copyEntries(Segment segment, long fromEntry, long toEntry, Records records) throws IOException {
        List<Run> runs = new ArrayList<>();
        segment.runs().forEach((uid, group) -> {
            QueueBodies queue =
                    group.entry > toEntry || group.lastEntry() < fromEntry ? null : parts.messages.queue(uid);
            if (queue == null || records.measured) {
                return;
            }
            for (MessageRange range : queue.readableWithin(group.firstId, group.nextId())) {
                group.forEach(range.firstId(), range.end(), (firstId, count, entry, slot) -> {
                    if (entry >= fromEntry && entry <= toEntry) {
                        runs.add(new Run(uid, firstId, count, entry, slot));
                    }
                    if (runs.size() == 2 * RUNS_PER_PASS) { // a few entries may hold most runs of the segment
                        copy(runs, records);
                        runs.clear();
                    }
                });
            }
        });
        copy(runs, records);
    }

    /** An entry may hold messages of many queues. Copying queue by queue would read the segment once for each. */
    private void copy(List<Run> runs, Records records) {
        runs.sort(Comparator.comparingLong(Run::entry)); // stable, so the ids of each queue still ascend
        Entry entry = null;
        for (Run run : runs) {
            if (!records.measured && (entry == null || entry.index() != run.entry())) {
                entry = parts.reader.entry(run.entry());
            }
            for (int i = 0; i < run.count() && entry != null && !records.measured; i++) {
                records.add(run.uid(), run.firstId() + i, parts.bodies.format.body(entry.payload(), run.slot() + i));
            }
        }
    }

    /** Like {@link #copy(Segment, long, long)}. The file is read twice, so that its messages need not fit into the heap. */
    @Nullable
    BodySizes copy(CompactedFile file, long maxBytes, long maxMeasuredBytes) throws IOException {
        BodySizes sizes = new BodySizes();
        long[] recordBytes = new long[1];
        read(List.of(file), queue -> {
            recordBytes[0] += queue.finishedBytes();
            for (byte[] payload : queue.payloads) {
                CompactedFile.bodies(payload).forEach(body -> sizes.add(body.length + Integer.BYTES));
            }
            queue.payloads.clear();
            return sizes.totalBytes() <= maxMeasuredBytes;
        });
        if (sizes.totalBytes() > maxBytes || !hasSpaceFor(recordBytes[0])) {
            skippedBytes += sizes.totalBytes();
            return sizes;
        }
        merge(List.of(file));
        return null;
    }

    /** Copies the live messages of compacted files as a stream, ordered by queue and id. */
    void merge(List<CompactedFile> files) throws IOException {
        read(files, queue -> {
            write(queue);
            return true;
        });
    }

    /** Removes the finished records of a queue, and returns whether it wants more. */
    private interface RecordSink {
        boolean drain(QueueRecords queue) throws IOException;
    }

    private void read(List<CompactedFile> files, RecordSink sink) throws IOException {
        Set<Long> uids = new TreeSet<>();
        for (CompactedFile file : files) {
            file.segment.runs().forEachRange(range -> uids.add(range.queueUid()));
        }
        for (long uid : uids) {
            QueueBodies queue = parts.messages.queue(uid);
            if (queue != null && !read(queue, chunks(files, uid), sink)) {
                return;
            }
        }
    }

    private static List<Chunk> chunks(List<CompactedFile> files, long uid) {
        List<Chunk> chunks = new ArrayList<>();
        for (CompactedFile file : files) {
            file.segment
                    .runs()
                    .forEach(
                            uid,
                            0,
                            Long.MAX_VALUE,
                            (firstId, count, ordinal, slot) ->
                                    chunks.add(new Chunk(file, firstId, count, ordinal, slot)));
        }
        chunks.sort(Comparator.comparingLong(Chunk::firstId));
        return chunks;
    }

    private boolean read(QueueBodies queue, List<Chunk> chunks, RecordSink sink) throws IOException {
        QueueRecords records = new QueueRecords(queue.uid);
        long next = 0; // a crash may have left a message in two files
        for (Chunk chunk : chunks) {
            if (!queue.isReadableWithin(Math.max(next, chunk.firstId()), chunk.firstId() + chunk.count())) {
                continue;
            }
            byte[] payload = chunk.file().read(chunk.ordinal(), parts.gate, parts.disk.path());
            List<byte[]> bodies = payload == null ? List.of() : CompactedFile.bodies(payload);
            for (int i = 0; i < chunk.count() && payload != null; i++) {
                long id = chunk.firstId() + i;
                if (id >= next && queue.isReadable(id)) {
                    records.add(id, bodies.get(chunk.slot() + i));
                    next = id + 1;
                }
            }
            if (!sink.drain(records)) {
                return false;
            }
        }
        records.endRecord();
        return sink.drain(records);
    }

    private void write(QueueRecords queue) throws IOException {
        write(queue.payloads);
        queue.payloads.clear();
    }

    /** Adds finished records. */
    void write(List<byte[]> payloads) throws IOException {
        for (byte[] payload : payloads) {
            CompactedFileWriter open = writer;
            if (open != null && (open.isFull() || !open.accepts(payload))) {
                publish();
                open = null;
            }
            if (open == null) {
                open = parts.compacted.newWriter(0, keptFree);
                writer = open;
            }
            open.add(payload);
            copiedBytes += payload.length;
        }
    }

    /** Makes the copies durable and visible to readers. The old files then have no live messages. */
    void publish() throws IOException {
        CompactedFileWriter open = writer;
        if (open != null && open.messages() > 0) {
            String name = open.publish();
            parts.disk.sync();
            CompactedFile file = parts.compacted.open(name);
            writer = null; // from here on the log may read from the file, so closing must not delete it
            parts.compacted.add(file);
            parts.messages.assign(file.segment);
            onPublished.accept(file.segment.capacity);
        }
    }

    @Override
    public void close() throws IOException {
        if (writer != null) {
            writer.discard();
        }
    }

    /** Collects messages into records, up to a limit, and beyond it only their sizes. The ids of each queue must ascend. */
    private static final class Records {
        private final long maxBytes;
        private final long maxMeasuredBytes;
        private final Map<Long, QueueRecords> byQueue = new TreeMap<>();
        private final BodySizes sizes = new BodySizes();
        private boolean measured;

        Records(long maxBytes, long maxMeasuredBytes) {
            this.maxBytes = maxBytes;
            this.maxMeasuredBytes = maxMeasuredBytes;
        }

        void add(long uid, long id, byte[] body) {
            sizes.add(body.length + Integer.BYTES);
            if (sizes.totalBytes() <= maxBytes) {
                byQueue.computeIfAbsent(uid, QueueRecords::new).add(id, body);
            }
            measured = sizes.totalBytes() > maxMeasuredBytes;
        }
    }
}
