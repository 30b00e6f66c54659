package io.raftqueue.internal.client.http;

import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import java.util.Map;

/** Reads a response body up to its end. A proxy in front of a node may use any of the three framings of RFC 9112. */
final class ResponseBody {
    private static final long UNTIL_CLOSED = -1;

    private final InputStream in;

    /** The bytes left in the body, or in its current chunk. */
    private long remaining;

    private boolean moreChunks;
    private boolean inChunk;

    ResponseBody(ResponseHead head, InputStream in) throws ProtocolException {
        this.in = in;
        this.moreChunks = head.isChunked() && head.status() != 204 && head.status() != 304;
        this.remaining = moreChunks ? 0 : head.length();
    }

    /** Like {@link InputStream#read(byte[], int, int)}, for a length of at least one. */
    int read(byte[] bytes, int offset, int length) throws IOException {
        if (remaining == UNTIL_CLOSED) {
            return in.read(bytes, offset, length);
        }
        if (remaining == 0 && moreChunks) {
            nextChunk();
        }
        if (remaining == 0) {
            return -1;
        }
        int read = in.read(bytes, offset, (int) Math.min(length, remaining));
        if (read < 0) {
            throw ResponseHead.unexpectedEof();
        }
        remaining -= read;
        return read;
    }

    private void nextChunk() throws IOException {
        if (inChunk && !ResponseHead.line(in).isEmpty()) {
            throw new ProtocolException("a chunk of the response is longer than declared");
        }
        inChunk = true;
        remaining = ResponseHead.number(ResponseHead.line(in).split(";", -1)[0].strip(), 16);
        if (remaining == 0) {
            Map<String, String> unused = ResponseHead.fields(in);
            moreChunks = false;
        }
    }

    /** Returns the number of unread bytes, or -1 if it is unknown. */
    long remainingLength() {
        return moreChunks ? -1 : remaining;
    }

    /** Whether the whole body has been read, so that the next bytes belong to another response. */
    boolean isComplete() {
        return remaining == 0 && !moreChunks;
    }
}
