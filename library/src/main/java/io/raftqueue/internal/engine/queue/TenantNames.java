package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.text.TenantName;
import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.engine.packed.Image;
import io.raftqueue.internal.engine.packed.PackedTable;
import io.raftqueue.internal.engine.packed.Row;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;

/** Numbers the tenants of one queue from 1, so that a message needs only a few bytes to refer to its tenant. */
final class TenantNames {
    private static final int FIRST_WORD = 2;
    private static final int WORDS = 4;
    private static final int PART_BYTES = WORDS * Long.BYTES;

    /** Far above any count of tenants, and low enough for the keys that are derived from a number. */
    static final long MAX_NUMBER = 1L << 56;

    /** Rows of number, part, and that part of the name in UTF-8, padded with zeros. A name has no zero byte. */
    private final PackedTable parts = PackedTable.withSubkey();

    /** Rows of the hash of a name and its number. */
    private final PackedTable numbers = PackedTable.withSubkey();

    private long lastNumber;

    /** The result of the latest search, because a send needs it several times. */
    private String foundName = "";

    private long foundNumber;

    int size() {
        return numbers.size();
    }

    boolean has(long number) {
        return parts.find(number, 0) != null;
    }

    /** Returns the number of this tenant, or -1 if it has none. */
    long find(String name) {
        if (name.equals(foundName)) {
            return foundNumber;
        }
        long hash = hash(name);
        for (Row row = numbers.ceiling(hash); row != null && row.get(0) == hash; row = row.next()) {
            if (name.equals(name(parts, row.get(1)))) {
                foundName = name;
                foundNumber = row.get(1);
                return foundNumber;
            }
        }
        return -1;
    }

    long findOrAdd(String name) {
        long number = find(name);
        if (number < 0) {
            number = ++lastNumber;
            put(number, name);
        }
        return number;
    }

    private void put(long number, String name) {
        byte[] bytes = name.getBytes(StandardCharsets.UTF_8);
        for (int from = 0; from < bytes.length; from += PART_BYTES) {
            long[] row = new long[FIRST_WORD + WORDS];
            row[0] = number;
            row[1] = from / PART_BYTES;
            for (int i = 0; i < Math.min(PART_BYTES, bytes.length - from); i++) {
                row[FIRST_WORD + i / Long.BYTES] |= (bytes[from + i] & 0xFFL) << (i % Long.BYTES * Byte.SIZE);
            }
            parts.put(row);
        }
        numbers.put(hash(name), number);
    }

    /** Returns the name of this tenant; empty if it has none. */
    String name(long number) {
        return name(parts, number);
    }

    private static String name(PackedTable parts, long number) {
        var bytes = new ByteArrayOutputStream(PART_BYTES);
        for (Row row = parts.ceiling(number); row != null && row.get(0) == number; row = row.next()) {
            for (int i = 0; i < WORDS; i++) {
                for (long word = row.get(FIRST_WORD + i); word != 0; word >>>= Byte.SIZE) {
                    bytes.write((int) word);
                }
            }
        }
        return bytes.toString(StandardCharsets.UTF_8);
    }

    /** Forgets this tenant, if it is known. Numbers start again once none is in use. */
    void remove(long number) {
        numbers.remove(hash(name(number)), number);
        for (long part = 0; parts.find(number, part) != null; part++) {
            parts.remove(number, part);
        }
        foundName = "";
        lastNumber = numbers.isEmpty() ? 0 : lastNumber;
    }

    /** FNV-1a, which unlike {@link String#hashCode} gives similar names different hashes. */
    static long hash(String name) {
        long hash = 0xcbf29ce484222325L;
        for (int i = 0; i < name.length(); i++) {
            hash = (hash ^ name.charAt(i)) * 0x100000001b3L;
        }
        return hash;
    }

    long heapBytes() {
        return parts.heapBytes() + numbers.heapBytes();
    }

    /** Writes varints for the last number and the count, then for each tenant: the distance of its number, and its name. */
    void write(Image image) {
        image.out().putVarint(lastNumber).putVarint(size());
        image.add(parts, (frozen, out) -> {
            long previous = 0;
            for (Row row = frozen.first(); row != null; row = frozen.ceiling(previous + 1)) {
                out.putVarint(row.get(0) - previous).putString(name(frozen, row.get(0)));
                previous = row.get(0);
            }
        });
    }

    void read(WireReader in) {
        lastNumber = in.getVarint(0, MAX_NUMBER, "last number of a tenant");
        long number = 0;
        for (int left = in.getCount(lastNumber == 0 ? 0 : 1, Integer.MAX_VALUE, 3, "number of tenants");
                left > 0;
                left--) {
            number += in.getVarint(1, lastNumber - number, "distance of a tenant");
            String name = in.getString(TenantName.MAX_BYTES, "name of a tenant");
            if (!TenantName.isValid(name) || find(name) > 0) {
                throw in.malformed("tenant '" + name + "' not allowed here");
            }
            put(number, name);
        }
    }
}
