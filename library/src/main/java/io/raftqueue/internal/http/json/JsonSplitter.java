package io.raftqueue.internal.http.json;

/** Iterates over the elements of a compact JSON array or the members of an object, without copying. */
public final class JsonSplitter {
    private final byte[] json;
    private int at;
    private boolean ended;

    /** The start and end offsets of the part found by {@link #next}. */
    public int begin;

    public int end;

    /**
     * @param from the offset after the opening bracket
     */
    public JsonSplitter(byte[] json, int from) {
        this.json = json;
        this.at = from;
    }

    /** Advances to the next part; returns false if there is none. */
    public boolean next() {
        begin = at;
        int depth = 0;
        while (!ended) {
            byte b = json[at];
            if (b == '"') {
                at = endOfString(json, at);
            } else if (b == '[' || b == '{') {
                depth++;
            } else if (b == ']' || b == '}') {
                ended = depth-- == 0;
            }
            if (ended || (b == ',' && depth == 0)) {
                end = at++;
                return end > begin;
            }
            at++;
        }
        return false;
    }

    /** Returns the offset of the closing quote of the string that starts at {@code begin}. */
    public static int endOfString(byte[] json, int begin) {
        int at = begin + 1;
        while (json[at] != '"') {
            at += json[at] == '\\' ? 2 : 1;
        }
        return at;
    }
}
