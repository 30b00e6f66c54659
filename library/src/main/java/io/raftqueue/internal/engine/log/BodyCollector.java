package io.raftqueue.internal.engine.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Reads the {@link BodyCopies} for one step of a repair, and skips what is unreadable. Not thread-safe. */
final class BodyCollector {
    /** Bounds the time of a step in a file that has few intact records. */
    private static final int MAX_BROKEN_RECORDS = 4_096;
    /** Bounds the heap of a step. */
    private static final long MAX_CORRECTED_BYTES = 8 << 20;

    private static final int READ_BYTES = 256 << 10;
    private static final byte[] UNREADABLE = {};

    private record RecordId(Segment file, long index) {}

    private final LogComponents parts;
    private final long maxBytes;
    /** The payload of each broken record after its correction. A record may hold messages of thousands of queues. */
    private final Map<RecordId, byte[]> broken = new HashMap<>();

    private @Nullable CorrectedSummaries summaries;
    private long correctedBytes;
    private long bytes;
    private boolean full;

    BodyCollector(LogComponents parts, long maxBytes) {
        this.parts = parts;
        this.maxBytes = maxBytes;
    }

    BodyCopies collect(List<MessageRange> wanted) {
        try {
            return collectAll(wanted);
        } finally {
            if (summaries != null) {
                summaries.close();
            }
        }
    }

    private BodyCopies collectAll(List<MessageRange> wanted) {
        List<byte[]> intact = new ArrayList<>();
        List<byte[]> corrected = new ArrayList<>();
        long covered = 0;
        for (int i = 0; i < wanted.size() && !full; i++) {
            MessageRange range = wanted.get(i);
            var ofIntact = new QueueRecords(range.queueUid());
            var ofCorrected = new QueueRecords(range.queueUid());
            covered += collect(range, ofIntact, ofCorrected) - range.firstId();
            ofIntact.endRecord();
            ofCorrected.endRecord();
            intact.addAll(ofIntact.payloads);
            corrected.addAll(ofCorrected.payloads);
        }
        parts.gate.check(); // a closed log has no bodies
        return new BodyCopies(covered, intact, corrected);
    }

    /** Returns the ID of the first message that it has not looked for. */
    private long collect(MessageRange range, QueueRecords intact, QueueRecords corrected) {
        QueueBodies queue = parts.messages.queue(range.queueUid());
        long id = range.firstId();
        for (MessageRange held : parts.messages.readable(range)) {
            id = readUnlocated(range.queueUid(), id, held.firstId(), corrected);
            while (queue != null && !full && id < held.end()) {
                id += readFrom(queue, id, held.end() - id, intact, corrected);
            }
            if (full) {
                return id;
            }
        }
        return readUnlocated(range.queueUid(), id, range.end(), corrected);
    }

    /** Looks for messages without a readable location, and returns the ID of the first that it has not looked for. */
    private long readUnlocated(long uid, long fromId, long toId, QueueRecords corrected) {
        if (fromId >= toId) {
            return toId;
        }
        if (summaries == null) {
            summaries = new CorrectedSummaries(parts);
        }
        return summaries.read(uid, fromId, toId, (id, body) -> add(List.of(body), id, 1, corrected) == 1);
    }

    /** Reads or skips up to {@code count} messages, and returns how many. */
    private long readFrom(QueueBodies queue, long id, long count, QueueRecords intact, QueueRecords corrected) {
        MessageIndex.Place place;
        try {
            place = parts.messages.locate(queue, id, true);
        } catch (MissingBodiesException damagedTable) {
            List<Extents.Extent> files = queue.extentsWithin(id, id + count);
            return files.isEmpty()
                    ? 1
                    : readUnlocated(queue.uid, id, files.get(0).to(), corrected) - id;
        }
        RecordId record = place == null ? null : recordAt(place);
        if (place == null || record == null) { // released or moved meanwhile
            return 1;
        }
        if (!broken.containsKey(record)) {
            try {
                List<byte[]> bodies = parts.bodies.bodies(queue.uid, id, count == 1 ? 0 : READ_BYTES);
                return bodies == null ? 1 : add(bodies, id, count, intact);
            } catch (MissingBodiesException damagedRecord) {
                if (broken.size() >= MAX_BROKEN_RECORDS || correctedBytes >= MAX_CORRECTED_BYTES) {
                    full = true;
                    return 0;
                }
                byte[] payload = correct(record);
                correctedBytes += payload.length;
                broken.put(record, payload);
            }
        }
        int adjacent = (int) Math.min(Math.min(count, place.adjacent()), BodyStore.MAX_BATCH_MESSAGES);
        List<byte[]> bodies = correctedBodies(record, place.location().slot(), adjacent);
        return bodies.isEmpty() ? adjacent : add(bodies, id, count, corrected);
    }

    private @Nullable RecordId recordAt(MessageIndex.Place place) {
        long index = place.location().entry();
        Segment file = place.file() == null ? parts.segments.containing(index) : place.file();
        return file == null ? null : new RecordId(file, index);
    }

    private int add(List<byte[]> bodies, long firstId, long maxCount, QueueRecords target) {
        int added = 0;
        while (added < Math.min(maxCount, bodies.size())) {
            byte[] body = bodies.get(added);
            long size = (long) body.length + CompactedFile.RECORD_HEADER_BYTES;
            if (bytes > 0 && bytes + size > maxBytes) {
                full = true;
                break;
            }
            bytes += size;
            target.add(firstId + added++, body);
        }
        return added;
    }

    private List<byte[]> correctedBodies(RecordId record, int firstSlot, int count) {
        byte[] payload = broken.getOrDefault(record, UNREADABLE);
        if (payload.length == 0) {
            return List.of();
        }
        try {
            if (record.file().compacted) {
                return CompactedRecord.bodies(payload, firstSlot, ReadAhead.MAX_WINDOW);
            }
            List<byte[]> bodies = new ArrayList<>(count);
            for (int i = 0; i < count; i++) {
                bodies.add(parts.bodies.format.body(payload, firstSlot + i));
            }
            return bodies;
        } catch (IllegalArgumentException | IndexOutOfBoundsException notAFlippedBit) {
            return List.of();
        }
    }

    /** Returns the payload of a record whose checksum matches after one bit is flipped, otherwise {@link #UNREADABLE}. */
    private byte[] correct(RecordId record) {
        Segment file = record.file();
        if (!file.acquire()) {
            return UNREADABLE;
        }
        try {
            SegmentCursor cursor = parts.records.before(file, record.index(), RecordFinder.POINT_BUFFER);
            if (!cursor.nextHeaderIs(record.index()) || cursor.recordStart() + cursor.recordBytes() > file.end()) {
                return UNREADABLE;
            }
            byte[] payload = new byte[cursor.header().length()];
            Rereads.confirmed(file.file(), ByteBuffer.wrap(payload), cursor.recordStart() + RecordFormat.HEADER_BYTES);
            CRC32C crc = cursor.startChecksum();
            crc.update(payload, 0, payload.length);
            int difference = (int) crc.getValue() ^ cursor.header().checksum();
            return FlippedBit.correct(payload, payload.length, difference) ? payload : UNREADABLE;
        } catch (IOException badSector) {
            return UNREADABLE;
        } finally {
            file.release();
        }
    }
}
