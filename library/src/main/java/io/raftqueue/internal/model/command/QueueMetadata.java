package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What is stored about a queue without affecting its behaviour.
 *
 * @param labels up to {@link #MAX_LABELS} texts by name
 * @param createdAtMillis the wall clock time of the member that created the queue; 0 if it is unknown, as before level 7
 * @param modifiedAtMillis likewise, for the last change of a setting or label
 * @param idSalt makes the SQS message IDs differ from those of another cluster. 0 for a queue from before level 8, whose messages must keep their IDs
 */
public record QueueMetadata(
        SortedMap<String, String> labels, long createdAtMillis, long modifiedAtMillis, long idSalt) {
    public static final QueueMetadata NONE = new QueueMetadata(new TreeMap<>(), 0, 0, 0);

    public static final int MAX_LABELS = 64;

    private static final int MAX_NAME_LENGTH = 160;
    public static final int MAX_VALUE_LENGTH = 512;

    /** The heap bytes of a label apart from its characters. */
    private static final int LABEL_OVERHEAD_BYTES = 128;

    public QueueMetadata {
        labels = Collections.unmodifiableSortedMap(new TreeMap<>(labels));
    }

    /** Returns the heap bytes of these labels, including their share of a snapshot being encoded. */
    public static long heapBytes(Map<String, String> labels) {
        long bytes = 0;
        for (Map.Entry<String, String> label : labels.entrySet()) {
            bytes += LABEL_OVERHEAD_BYTES
                    + 5L * (label.getKey().length() + label.getValue().length());
        }
        return bytes;
    }

    /** Throws IllegalArgumentException if the label is invalid. */
    static void checkLabel(String name, String value) {
        if (name.isEmpty() || name.length() > MAX_NAME_LENGTH || value.length() > MAX_VALUE_LENGTH) {
            throw new IllegalArgumentException("a label has a name of 1 to " + MAX_NAME_LENGTH
                    + " characters and a value of up to " + MAX_VALUE_LENGTH + ", not " + name.length() + " and "
                    + value.length());
        }
        if (!StandardCharsets.UTF_8.newEncoder().canEncode(name + ' ' + value)) {
            throw new IllegalArgumentException("a label is not Unicode text: it has an unpaired surrogate");
        }
    }

    /** Reads the name of a label, which must sort after {@code previous}. */
    static String readName(WireReader in, String previous) {
        String name = in.getString(3 * MAX_NAME_LENGTH, "name of a label");
        if (name.length() > MAX_NAME_LENGTH || name.compareTo(previous) <= 0) {
            throw in.malformed("label '" + name + "' not allowed here");
        }
        return name;
    }

    /** Reads names and values, in ascending order of name. */
    static SortedMap<String, String> readLabels(WireReader in, int count) {
        var labels = new TreeMap<String, String>();
        String name = "";
        for (int i = 0; i < count; i++) {
            name = readName(in, name);
            String value = in.getString(3 * MAX_VALUE_LENGTH, "value of a label");
            if (value.length() > MAX_VALUE_LENGTH) {
                throw in.malformed("label '" + name + "' is too long");
            }
            labels.put(name, value);
        }
        return labels;
    }

    /** Returns the salt as message IDs and headers use it. */
    public String idSaltText() {
        return Long.toHexString(idSalt);
    }

    public void write(WireWriter out, int level) {
        out.putVarint(createdAtMillis).putVarint(modifiedAtMillis).putVarint(labels.size());
        labels.forEach((name, value) -> out.putString(name).putString(value));
        if (level >= CommandCodec.LEVEL_8) {
            out.putVarint(idSalt);
        }
    }

    public static QueueMetadata read(WireReader in, int level) {
        long created = in.getNumber("creation time");
        long modified = in.getNumber("modification time");
        return new QueueMetadata(
                readLabels(in, in.getCount(0, MAX_LABELS, 3, "number of labels")),
                created,
                modified,
                level < CommandCodec.LEVEL_8 ? 0 : in.getVarint(0, Long.MAX_VALUE, "salt of the message IDs"));
    }
}
