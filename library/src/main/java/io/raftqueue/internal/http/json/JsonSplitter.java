package io.raftqueue.internal.http.json;

/** Finds the elements of a compact JSON array, or the members of an object, one after the other. Copies nothing. */
public final class JsonSplitter {
    private final byte[] json;
    private int at;
    private boolean ended;

    /** Where the part is that {@link #next} found, and where it ends. */
    public int begin;

    public int end;

    /** @param from behind the first bracket */
    public JsonSplitter(byte[] json, int from) {
        this.json = json;
        this.at = from;
    }

    /** Finds the next part; false if there is none. */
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

    /** The place of the quote that ends the string which begins there. */
    public static int endOfString(byte[] json, int begin) {
        int at = begin + 1;
        while (json[at] != '"') {
            at += json[at] == '\\' ? 2 : 1;
        }
        return at;
    }
}
