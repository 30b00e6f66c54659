package io.raftqueue.server.client.messages;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Reads lines as bytes, and reports whether more input is available. */
final class LineReader {
    private final InputStream in;
    private final byte[] buffer = new byte[64 << 10];
    private int position;
    private int end;
    private long number;

    LineReader(InputStream in) {
        this.in = in;
    }

    /** Returns the number of the last line read, starting at 1. */
    long number() {
        return number;
    }

    /** Whether input can be read without blocking. */
    boolean hasMore() throws IOException {
        return position < end || in.available() > 0;
    }

    /** Returns the next line without its terminator, or null at the end of the input. */
    byte @Nullable [] next() throws IOException {
        var line = new ByteArrayOutputStream();
        boolean any = false;
        while (true) {
            if (position == end) {
                position = 0;
                end = in.read(buffer);
                if (end < 0) {
                    end = 0;
                    return any ? finishLine(line.toByteArray()) : null;
                }
            }
            any = true;
            int from = position;
            while (position < end && buffer[position] != '\n') {
                position++;
            }
            line.write(buffer, from, position - from);
            if (position < end) {
                position++;
                return finishLine(line.toByteArray());
            }
        }
    }

    /** Strips a UTF-8 byte order mark. */
    static byte[] stripBom(byte[] text) {
        boolean hasBom = text.length >= 3 && text[0] == (byte) 0xEF && text[1] == (byte) 0xBB && text[2] == (byte) 0xBF;
        return hasBom ? Arrays.copyOfRange(text, 3, text.length) : text;
    }

    private byte[] finishLine(byte[] line) {
        number++;
        byte[] bare = number == 1 ? stripBom(line) : line;
        return bare.length > 0 && bare[bare.length - 1] == '\r' ? Arrays.copyOf(bare, bare.length - 1) : bare;
    }
}
