package io.raftqueue.internal.text;

/** Formats sizes for people. */
public final class ByteText {
    private ByteText() {}

    /** Returns the size in the largest unit that leaves it two digits, such as {@code 640 KiB} or {@code 12 GiB}. */
    public static String of(long bytes) {
        if (bytes >= 10L << 30) {
            return (bytes >> 30) + " GiB";
        }
        return bytes >= 10 << 20 ? (bytes >> 20) + " MiB" : (bytes >> 10) + " KiB";
    }
}
