package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * What one member holds of the bodies that a repair has asked for. The bodies are in payloads of {@link CompactedFile} records.
 *
 * @param covered how many of the wanted messages the member has looked for, in their order
 * @param intact the bodies whose checksums match
 * @param corrected the bodies of records whose checksums match after one bit is flipped. Other damage can look like that, so they
 *     count only if a second member arrives at the same bytes
 */
public record BodyCopies(long covered, List<byte[]> intact, List<byte[]> corrected) {
    private static final String FORMAT_NAME = "bodies of a repair";

    private record MessageId(long queueUid, long id) {}

    public static byte[] encodeRequest(List<MessageRange> wanted) {
        WireWriter out = new WireWriter(256).putInt(wanted.size());
        wanted.forEach(
                range -> out.putLong(range.queueUid()).putLong(range.firstId()).putLong(range.count()));
        return out.toByteArray();
    }

    /** Throws an IllegalArgumentException if the bytes are malformed. */
    public static List<MessageRange> decodeRequest(byte[] bytes) {
        WireReader in = new WireReader(FORMAT_NAME, bytes, 0, bytes.length);
        List<MessageRange> wanted = new ArrayList<>();
        for (int count = in.getInt(); count > 0; count--) {
            var range = new MessageRange(in.getLong(), in.getLong(), in.getLong());
            if (range.firstId() < 0 || range.count() <= 0 || range.end() < 0) {
                throw in.malformed("the range " + range);
            }
            wanted.add(range);
        }
        in.end();
        return wanted;
    }

    public byte[] encode() {
        WireWriter out = new WireWriter(256).putLong(covered);
        for (List<byte[]> records : List.of(intact, corrected)) {
            out.putInt(records.size());
            records.forEach(record -> out.putInt(record.length).putBytes(record));
        }
        return out.toByteArray();
    }

    /** Throws an IllegalArgumentException if the bytes are malformed. */
    public static BodyCopies decode(byte[] bytes) {
        WireReader in = new WireReader(FORMAT_NAME, bytes, 0, bytes.length);
        var copies = new BodyCopies(in.getLong(), records(in), records(in));
        in.end();
        return copies;
    }

    private static List<byte[]> records(WireReader in) {
        List<byte[]> records = new ArrayList<>();
        for (int count = in.getInt(); count > 0; count--) {
            byte[] record = in.getBytes(in.getLength());
            CompactedFile.messagesIn(record);
            records.add(record);
        }
        return records;
    }

    static MessageRange rangeOf(byte[] record) {
        ByteBuffer fields = ByteBuffer.wrap(record);
        return new MessageRange(fields.getLong(), fields.getLong(), fields.getInt());
    }

    /** Returns the wanted messages after the first {@code count}. */
    public static List<MessageRange> after(List<MessageRange> wanted, long count) {
        long left = count;
        int skipped = 0;
        while (skipped < wanted.size() && left >= wanted.get(skipped).count()) {
            left -= wanted.get(skipped++).count();
        }
        List<MessageRange> rest = new ArrayList<>(wanted.subList(skipped, wanted.size()));
        if (!rest.isEmpty()) {
            MessageRange first = rest.get(0);
            rest.set(0, new MessageRange(first.queueUid(), first.firstId() + left, first.count() - left));
        }
        return rest;
    }

    /**
     * Returns the records that a repair may store, ordered by queue and ID: those that were asked for, and are intact or confirmed.
     *
     * @param witness the corrected or intact records of another member
     */
    List<byte[]> trusted(List<MessageRange> wanted, List<byte[]> witness) {
        Map<MessageId, byte[]> witnessed = new HashMap<>();
        for (byte[] record : witness) {
            MessageRange range = rangeOf(record);
            long id = range.firstId();
            for (byte[] body : CompactedFile.bodies(record)) {
                witnessed.put(new MessageId(range.queueUid(), id++), body);
            }
        }
        List<byte[]> records = new ArrayList<>(intact);
        for (byte[] record : corrected) {
            MessageRange range = rangeOf(record);
            var confirmed = new QueueRecords(range.queueUid());
            long id = range.firstId();
            for (byte[] body : CompactedFile.bodies(record)) {
                if (Arrays.equals(body, witnessed.get(new MessageId(range.queueUid(), id)))) {
                    confirmed.add(id, body);
                }
                id++;
            }
            confirmed.endRecord();
            records.addAll(confirmed.payloads);
        }
        records.removeIf(record -> !isWithin(rangeOf(record), wanted));
        records.sort(Comparator.comparing(
                BodyCopies::rangeOf,
                Comparator.comparingLong(MessageRange::queueUid).thenComparingLong(MessageRange::firstId)));
        return records;
    }

    private static boolean isWithin(MessageRange range, List<MessageRange> wanted) {
        return wanted.stream()
                .anyMatch(each -> each.queueUid() == range.queueUid()
                        && range.firstId() >= each.firstId()
                        && range.firstId() <= each.end() - range.count());
    }
}
