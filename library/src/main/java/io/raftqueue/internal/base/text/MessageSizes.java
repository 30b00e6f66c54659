package io.raftqueue.internal.base.text;

import java.util.Map;

/** Estimates the heap use of decoded messages. */
public final class MessageSizes {
    /** The map entry and the two strings of a header, without their characters. */
    private static final int HEADER_OVERHEAD = 96;

    /** The usual content types are shorter than this, and are shared constants. */
    private static final int SHORT_CONTENT_TYPE = 64;

    private MessageSizes() {}

    /** Returns the bytes that a message takes in addition to its payload and a fixed overhead. */
    public static long headerBytes(String contentType, Map<String, String> headers) {
        long bytes = contentType.length() > SHORT_CONTENT_TYPE ? contentType.length() : 0;
        for (Map.Entry<String, String> header : headers.entrySet()) {
            bytes += HEADER_OVERHEAD
                    + header.getKey().length()
                    + header.getValue().length();
        }
        return bytes;
    }
}
