package io.raftqueue.internal.client.http;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;

/**
 * The status line and headers of a response.
 *
 * @param keepsAlive whether the connection can be reused
 * @param headers keyed by lower-case name
 */
record ResponseHead(int status, boolean keepsAlive, Map<String, String> headers) {
    private static final int MAX_LINE_BYTES = 64 << 10;
    private static final int MAX_HEADERS = 200;
    private static final String VERSION = "HTTP/1.";

    /** Reads exactly the head, skipping interim responses. */
    static ResponseHead read(InputStream in) throws IOException {
        while (true) {
            for (int i = 0;
                    i < VERSION.length();
                    i++) { // fail fast: a peer that does not speak HTTP may never end the line
                if (next(in) != VERSION.charAt(i)) {
                    throw new ProtocolException("the response does not begin with " + VERSION);
                }
            }
            String first = line(in);
            int status = (int) number(first.length() < 5 ? "" : first.substring(2, 5), 10);
            Map<String, String> headers = fields(in);
            if (status >= 200) {
                boolean closes = has(headers, "connection", "close");
                return new ResponseHead(status, first.startsWith("1") && !closes, headers);
            }
        }
    }

    private static boolean has(Map<String, String> headers, String name, String word) {
        return headers.getOrDefault(name, "").toLowerCase(Locale.ROOT).contains(word);
    }

    boolean isChunked() {
        return has(headers, "transfer-encoding", "chunked");
    }

    /** Returns the length of a body that is not chunked, or -1 if it ends when the connection closes. */
    long length() throws ProtocolException {
        String length = headers.get("content-length");
        return status == 204 || status == 304 ? 0 : length == null ? -1 : number(length, 10);
    }

    /** Reads headers or trailers, up to the empty line. */
    static Map<String, String> fields(InputStream in) throws IOException {
        Map<String, String> fields = new HashMap<>();
        for (int count = 0; count <= MAX_HEADERS; count++) {
            String line = line(in);
            if (line.isEmpty()) {
                return fields;
            }
            int colon = line.indexOf(':');
            String name = line.substring(0, Math.max(0, colon)).toLowerCase(Locale.ROOT);
            String value = line.substring(colon + 1).strip();
            String before = fields.get(name);
            fields.put(name, before == null || before.equals(value) ? value : before + "," + value);
        }
        throw new ProtocolException("the response has more than " + MAX_HEADERS + " headers");
    }

    static String line(InputStream in) throws IOException {
        var line = new StringBuilder();
        for (int c = next(in), read = 0; c != '\n'; c = next(in)) {
            if (read++ == MAX_LINE_BYTES) {
                throw new ProtocolException("a line of the response has more than " + MAX_LINE_BYTES + " bytes");
            } else if (c != '\r') {
                line.append((char) c);
            }
        }
        return line.toString();
    }

    private static int next(InputStream in) throws IOException {
        int c = in.read();
        if (c < 0) {
            throw unexpectedEof();
        }
        return c;
    }

    static EOFException unexpectedEof() {
        return new EOFException("the connection closed before the response was complete");
    }

    static long number(String text, int radix) throws ProtocolException {
        try {
            long number = Long.parseLong(text, radix);
            if (number >= 0) {
                return number;
            }
        } catch (NumberFormatException e) {
            // reported below, like a negative number
        }
        throw new ProtocolException("a status or a length in the response is not a number");
    }
}
