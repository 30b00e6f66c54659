package io.raftqueue.internal.engine.log.disk;

import java.util.BitSet;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Finds message bodies in the bytes of a file, without knowing its format. A marked body has a send time that no clock shows,
 * and whose encoding is three bytes with its number, followed by five constant ones.
 */
public final class Markers {
    private static final int NUMBER_BYTES = 3;
    private static final int NUMBER_BITS = 7 * NUMBER_BYTES - 1; // the lowest bit of the encoding is the sign
    private static final byte[] SUFFIX = {(byte) 0xD7, (byte) 0xA9, (byte) 0xE3, (byte) 0x9B, 0x0D};
    private static final long BASE = base();

    static final int BYTES = NUMBER_BYTES + SUFFIX.length;

    private final TreeMap<Integer, Integer> numberAt = new TreeMap<>();
    private BitSet numbers = new BitSet();

    /** The range of the file that may have changed since the last scan. */
    private int changedFrom;

    private int changedTo = Integer.MAX_VALUE;

    private static long base() {
        long suffix = 0;
        for (int i = SUFFIX.length - 1; i >= 0; i--) {
            suffix = suffix << 7 | (SUFFIX[i] & 0x7F);
        }
        return suffix << NUMBER_BITS;
    }

    /** Returns the send time that marks a body with this number. */
    public static long sendTime(int number) {
        return BASE + number;
    }

    /** Returns the number of the marker, or -1 if this send time is none. */
    public static int numberOf(long sendTime) {
        return sendTime >> NUMBER_BITS == BASE >> NUMBER_BITS ? (int) (sendTime - BASE) : -1;
    }

    /** Returns an index for a copy of the file. */
    Markers copy() {
        var copy = new Markers();
        copy.numberAt.putAll(numberAt);
        copy.numbers = numbers;
        copy.changedFrom = changedFrom;
        copy.changedTo = changedTo;
        return copy;
    }

    void onChanged(int from, int to) {
        changedFrom = Math.min(changedFrom, from);
        changedTo = Math.max(changedTo, to);
    }

    /** Returns the numbers in the file. The caller must not modify the set. */
    BitSet numbersIn(Supplier<byte[]> bytes) {
        if (changedFrom < Integer.MAX_VALUE) {
            byte[] file = bytes.get();
            int from = Math.max(0, changedFrom - BYTES);
            int to = Math.min(changedTo, file.length - BYTES + 1);
            numberAt.subMap(from, changedTo).clear();
            changedFrom = Integer.MAX_VALUE;
            changedTo = 0;
            for (int at = from; at < to; at++) {
                if (file[at + BYTES - 1] == 0) { // most bytes are zeros, and no marker has one
                    at += BYTES - 1;
                } else if (file[at + NUMBER_BYTES] == SUFFIX[0] && hasSuffix(file, at)) {
                    numberAt.put(
                            at, ((file[at] & 0x7F) | (file[at + 1] & 0x7F) << 7 | (file[at + 2] & 0x7F) << 14) >> 1);
                }
            }
            numbers = new BitSet();
            numberAt.values().forEach(numbers::set);
        }
        return numbers;
    }

    /** Returns the number of each marker by its position. */
    Map<Integer, Integer> positionsIn(Supplier<byte[]> bytes) {
        var unused = numbersIn(bytes);
        return numberAt;
    }

    private static boolean hasSuffix(byte[] file, int at) {
        for (int i = 1; i < SUFFIX.length; i++) {
            if (file[at + NUMBER_BYTES + i] != SUFFIX[i]) {
                return false;
            }
        }
        return true;
    }
}
