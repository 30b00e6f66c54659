package io.raftqueue.internal.log;

import io.raftqueue.internal.consensus.Entry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Copies the live messages of old files into a new one, so that the old files can be deleted. */
final class Compaction implements AutoCloseable {
    /** The byte limit of one compaction, because other work waits for the same thread. */
    private static final long MAX_BYTES = 8 << 20;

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
        Records records = new Records(maxBytes);
        for (QueueBodies queue : parts.messages.queues()) {
            RunList readable = queue.readableWithin(segment.firstIndex(), segment.lastIndex());
            records.begin(queue.uid);
            readable.forEach(0, Long.MAX_VALUE, (firstId, count, entry, slot) -> {
                Entry found = records.overLimit ? null : parts.reader.entry(entry);
                for (int i = 0; i < count && found != null && !records.overLimit; i++) {
                    records.add(firstId + i, parts.bodies.format.body(found.payload(), slot + i));
                }
            });
            records.end();
        }
        return write(records);
    }

    /** Like {@link #copy(Segment, long)} for compacted files, ordered by queue and id. */
    boolean copy(List<CompactedFile> files, long maxBytes) throws IOException {
        Records records = new Records(maxBytes);
        TreeSet<Long> uids = new TreeSet<>();
        files.forEach(file -> uids.addAll(file.runs().keySet()));
        for (long uid : uids) {
            QueueBodies queue = parts.messages.queue(uid);
            if (queue != null) {
                records.begin(uid);
                copy(queue, chunks(files, uid), records);
                records.end();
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
                    records.add(id, bodies.get(chunk.slot() + i));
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
        for (byte[] payload : records.payloads) {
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

    /** Collects single messages into records of consecutive ids. */
    private static final class Records {
        private final long maxBytes;
        private final List<byte[]> payloads = new ArrayList<>();
        private final List<byte[]> bodies = new ArrayList<>();
        private long uid;
        private long firstId;
        private long recordBytes;
        private long totalBytes;
        private boolean overLimit;

        Records(long maxBytes) {
            this.maxBytes = maxBytes;
        }

        void begin(long queueUid) {
            uid = queueUid;
        }

        void add(long id, byte[] body) {
            if (!bodies.isEmpty()
                    && (id != firstId + bodies.size() || recordBytes > CompactedFileWriter.RECORD_BYTES)) {
                end();
            }
            if (bodies.isEmpty()) {
                firstId = id;
            }
            bodies.add(body);
            recordBytes += body.length + Integer.BYTES;
            totalBytes += body.length + Integer.BYTES;
            overLimit |= totalBytes > maxBytes;
        }

        void end() {
            if (!bodies.isEmpty()) {
                payloads.add(CompactedFileWriter.payload(uid, firstId, bodies));
                bodies.clear();
                recordBytes = 0;
            }
        }
    }
}
