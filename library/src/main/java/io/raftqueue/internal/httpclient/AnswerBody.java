package io.raftqueue.internal.httpclient;

import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import java.util.Map;

/** Finds the end of a body. A proxy before a node may mark it in any of the three ways of RFC 9112. */
final class AnswerBody {
    private static final long UNTIL_CLOSED = -1;

    private final InputStream in;

    /** Of the body, or of its current chunk. */
    private long remaining;

    private boolean moreChunks;
    private boolean inChunk;

    AnswerBody(AnswerHead head, InputStream in) throws ProtocolException {
        this.in = in;
        this.moreChunks = head.isChunked() && head.status() != 204 && head.status() != 304;
        this.remaining = moreChunks ? 0 : head.length();
    }

    /** As {@link InputStream#read(byte[], int, int)}, for at least one byte. */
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
            throw AnswerHead.endedEarly();
        }
        remaining -= read;
        return read;
    }

    private void nextChunk() throws IOException {
        if (inChunk && !AnswerHead.line(in).isEmpty()) {
            throw new ProtocolException("a chunk of the answer is longer than it says");
        }
        inChunk = true;
        remaining = AnswerHead.number(AnswerHead.line(in).split(";", -1)[0].strip(), 16);
        if (remaining == 0) {
            Map<String, String> unused = AnswerHead.fields(in);
            moreChunks = false;
        }
    }

    /** Whether all of it was read, and what follows is another answer. */
    boolean isOver() {
        return remaining == 0 && !moreChunks;
    }
}
