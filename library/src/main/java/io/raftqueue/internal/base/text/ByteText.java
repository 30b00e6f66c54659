package io.raftqueue.internal.base.text;

/** Formats sizes for people. */
public final class ByteText {
    private ByteText() {}

    /** Returns the size in the largest unit that leaves it two digits, such as {@code 640 KiB} or {@code 12 GiB}. */
    public static String of(long bytes) {
        if (bytes >= 10L << 30) {
            return (bytes >> 30) + " GiB";
        } else if (bytes < 10 << 10) {
            return bytes + " B";
        }
        return bytes >= 10 << 20 ? (bytes >> 20) + " MiB" : (bytes >> 10) + " KiB";
    }

    /** Like {@link #of} for a cell of a table, with a dash for a size that is 0 or unknown. */
    public static String orDash(long bytes) {
        return bytes <= 0 ? "-" : of(bytes);
    }
}
