package io.raftqueue.internal.http.json;

/** Iterates over the elements of a compact JSON array or the members of an object, without copying. */
public final class JsonSplitter {
    private final byte[] json;
    private int position;
    private boolean ended;

    /** The start and end offsets of the part found by {@link #next}. */
    public int begin;

    public int end;

    /**
     * @param from the offset after the opening bracket
     */
    public JsonSplitter(byte[] json, int from) {
        this.json = json;
        this.position = from;
    }

    /** Advances to the next part; returns false if there is none. */
    public boolean next() {
        begin = position;
        int depth = 0;
        while (!ended) {
            byte b = json[position];
            if (b == '"') {
                position = endOfString(json, position);
            } else if (b == '[' || b == '{') {
                depth++;
            } else if (b == ']' || b == '}') {
                ended = depth-- == 0;
            }
            if (ended || (b == ',' && depth == 0)) {
                end = position++;
                return end > begin;
            }
            position++;
        }
        return false;
    }

    /** Returns the offset of the closing quote of the string that starts at {@code begin}. */
    public static int endOfString(byte[] json, int begin) {
        int position = begin + 1;
        while (json[position] != '"') {
            position += json[position] == '\\' ? 2 : 1;
        }
        return position;
    }
}
