package io.raftqueue.internal.engine.log;

import java.util.ArrayList;
import java.util.List;

/** Collects the messages of one queue into records of consecutive ids, for a {@link CompactedFile}. */
final class QueueRecords {
    private final long uid;
    /** The finished records. */
    final List<byte[]> payloads = new ArrayList<>();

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

    /** Returns the size of the finished records in a file. */
    long finishedBytes() {
        return payloads.stream()
                .mapToLong(payload -> RecordFormat.HEADER_BYTES + (long) payload.length)
                .sum();
    }

    void endRecord() {
        if (!bodies.isEmpty()) {
            payloads.add(CompactedFileWriter.payload(uid, firstId, bodies));
            bodies.clear();
            recordBytes = 0;
        }
    }
}
