package io.raftqueue.internal.base.text;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads text as editors and shells save it, and returns it as UTF-8 with LF line ends. Not thread-safe.
 *
 * <ul>
 *   <li>A byte order mark (BOM) selects the encoding. It is dropped at the start of every line, because files get
 *       concatenated.
 *   <li>UTF-8 input is not validated, so lines of arbitrary bytes pass unchanged.
 *   <li>LF and CRLF end a line. A lone CR does too, unless {@link #open} finds an LF in the first part of the
 *       input: CR is then data, as in HL7 messages.
 * </ul>
 *
 * <p>A line is returned as soon as it is complete, so the input may be a slow pipe.
 */
public final class TextInput {
    private static final int BUFFER_BYTES = 64 << 10;

    /** UTF-32LE comes first, because its BOM starts with that of UTF-16LE. */
    private static final List<Charset> UNICODE =
            List.of(Charset.forName("UTF-32LE"), Charset.forName("UTF-32BE"), UTF_16LE, UTF_16BE, UTF_8);

    /** The input cannot be read any further. The message names the line and the cause. */
    public static final class UnreadableException extends IOException {
        private static final long serialVersionUID = 1L;

        public UnreadableException(String message) {
            super(message);
        }
    }

    private enum LineEnds {
        UNKNOWN,
        LF,
        ANY
    }

    private final InputStream in;
    private final Charset charset;

    /** Null for UTF-8. */
    private final @Nullable CharsetDecoder decoder;

    private final ByteBuffer raw;
    private boolean ended;

    private byte[] text = new byte[0];
    private int position;

    private LineEnds lineEnds = LineEnds.UNKNOWN;
    private boolean afterCr;
    private boolean sawLf;
    private boolean atLineStart = true;
    private long line;

    private TextInput(InputStream in, Charset charset, byte[] head, boolean ended) {
        this.in = in;
        this.charset = charset;
        this.decoder = charset.equals(UTF_8) ? null : charset.newDecoder();
        this.raw = ByteBuffer.allocate(BUFFER_BYTES).put(head).flip();
        this.ended = ended;
    }

    /**
     * Opens input whose lines may be arbitrary bytes. Blocks until the encoding is known.
     *
     * @param fallback the encoding of input without a BOM
     */
    public static TextInput open(InputStream in, Charset fallback) throws IOException {
        byte[] head = new byte[0];
        boolean ended = false;
        while (!ended && isIncompleteBom(head)) {
            int next = in.read();
            ended = next < 0;
            if (!ended) {
                head = Arrays.copyOf(head, head.length + 1);
                head[head.length - 1] = (byte) next;
            }
        }
        Charset marked = charsetOfBom(head);
        return new TextInput(in, marked == null ? fallback : marked, head, ended);
    }

    /**
     * As {@link #open}, for formats whose data has neither NUL nor CR: UTF-16 is recognized without a BOM, and every CR
     * ends a line.
     */
    public static TextInput openDocument(InputStream in, Charset fallback) throws IOException {
        byte[] head = in.readNBytes(4);
        var document = new TextInput(in, charsetOf(head, fallback), head, head.length < 4);
        document.lineEnds = LineEnds.ANY;
        return document;
    }

    /** Returns the encoding that {@link #openDocument} chooses for input that starts with these bytes. */
    public static Charset charsetOf(byte[] head, Charset fallback) {
        Charset marked = charsetOfBom(head);
        if (marked != null) {
            return marked;
        } else if (head.length >= 4 && head[0] != 0 && head[1] == 0 && head[2] != 0 && head[3] == 0) {
            return UTF_16LE;
        }
        return head.length >= 4 && head[0] == 0 && head[1] != 0 && head[2] == 0 && head[3] != 0 ? UTF_16BE : fallback;
    }

    /** Returns the encoding whose BOM these bytes start with, or null if there is none. */
    public static @Nullable Charset charsetOfBom(byte[] head) {
        for (Charset candidate : UNICODE) {
            if (startsWith(head, bom(candidate))) {
                return candidate;
            }
        }
        return null;
    }

    /** Returns the bytes without a leading UTF-8 BOM. */
    public static byte[] stripBom(byte[] bytes) {
        boolean hasBom = bytes.length >= 3 && bytes[0] == (byte) 0xEF && bytes[1] == (byte) 0xBB;
        return hasBom && bytes[2] == (byte) 0xBF ? Arrays.copyOfRange(bytes, 3, bytes.length) : bytes;
    }

    private static boolean isIncompleteBom(byte[] head) {
        for (Charset candidate : UNICODE) {
            byte[] bom = bom(candidate);
            if (head.length < bom.length && startsWith(bom, head)) {
                return true;
            }
        }
        return false;
    }

    private static byte[] bom(Charset charset) {
        return "\uFEFF".getBytes(charset);
    }

    private static boolean startsWith(byte[] bytes, byte[] prefix) {
        return bytes.length >= prefix.length && Arrays.equals(bytes, 0, prefix.length, prefix, 0, prefix.length);
    }

    /** Returns the number of the line that was last read from, starting at 1. */
    public long line() {
        return line;
    }

    /** Whether an LF came after lone CRs were taken for line ends, so that those may have been data. */
    public boolean hasMixedLineEnds() {
        return lineEnds == LineEnds.ANY && sawLf;
    }

    /** Whether input can be read without blocking. */
    public boolean hasMore() throws IOException {
        int pendingLf = afterCr && position < text.length && text[position] == '\n' ? 1 : 0;
        return position + pendingLf < text.length || in.available() > 0;
    }

    /**
     * Returns the next line without its terminator, or null at the end of the input.
     *
     * @throws UnreadableException as soon as the line exceeds the limit, or if it is invalid in the input's encoding
     */
    public byte @Nullable [] readLine(int maxBytes) throws IOException {
        int next = read();
        if (next < 0) {
            return null;
        }
        byte[] bytes = new byte[0];
        int length = 0;
        for (; next >= 0 && next != '\n'; next = read()) {
            int from = position;
            while (position < text.length && text[position] != '\n' && text[position] != '\r') {
                position++;
            }
            int needed = length + 1 + position - from;
            if (needed > maxBytes) {
                throw new UnreadableException("line " + line + " is longer than " + (maxBytes >> 20) + " MiB");
            }
            if (needed > bytes.length) { // doubling beyond the limit would exhaust a small heap
                bytes = Arrays.copyOf(bytes, Math.min(maxBytes, Math.max(needed, 2 * bytes.length)));
            }
            bytes[length] = (byte) next;
            System.arraycopy(text, from, bytes, length + 1, position - from);
            length = needed;
        }
        return length == bytes.length ? bytes : Arrays.copyOf(bytes, length);
    }

    /** Returns the rest of the input, as {@link #read} would. */
    public byte[] readAll() throws IOException {
        var out = new ByteArrayOutputStream();
        for (int next = read(); next >= 0; next = read()) {
            out.write(next);
        }
        return out.toByteArray();
    }

    /**
     * Returns the next byte, or -1 at the end of the input.
     *
     * @throws UnreadableException if it is invalid in the input's encoding
     */
    public int read() throws IOException {
        if (afterCr) {
            afterCr = false;
            boolean crlf = peek(0) == '\n';
            position += crlf ? 1 : 0;
            if (lineEnds == LineEnds.UNKNOWN) {
                lineEnds = crlf ? LineEnds.LF : LineEnds.ANY;
            }
        }
        while (atLineStart && peek(0) == 0xEF && peek(1) == 0xBB && peek(2) == 0xBF) {
            position += 3;
        }
        int next = peek(0);
        if (next < 0) {
            return next;
        }
        position++;
        line += atLineStart ? 1 : 0;
        atLineStart = false;
        if (next == '\r' && lineEnds == LineEnds.UNKNOWN && hasLaterLf()) {
            lineEnds = LineEnds.LF;
        }
        sawLf |= next == '\n';
        if (next == '\r' && (lineEnds != LineEnds.LF || peek(0) == '\n' || peek(0) < 0)) {
            afterCr = true;
            next = '\n';
        } else if (next == '\n' && lineEnds == LineEnds.UNKNOWN) {
            lineEnds = LineEnds.LF;
        }
        atLineStart = next == '\n';
        return next;
    }

    /** Whether the buffer has an LF that is not part of this line end. Does not block. */
    private boolean hasLaterLf() {
        boolean later = false;
        for (int i = position; i < text.length; i++) {
            if (text[i] == '\n') {
                return later;
            }
            later |= text[i] != '\r';
        }
        return false;
    }

    private int peek(int offset) throws IOException {
        while (position + offset >= text.length) {
            byte[] more = decode();
            if (more == null) {
                return -1;
            }
            int kept = text.length - position;
            text = Arrays.copyOfRange(text, position, text.length + more.length);
            System.arraycopy(more, 0, text, kept, more.length);
            position = 0;
        }
        return text[position + offset] & 0xFF;
    }

    /** Returns the next part of the input as UTF-8, or null at its end. */
    private byte @Nullable [] decode() throws IOException {
        while (true) {
            if (decoder == null && raw.hasRemaining()) {
                byte[] bytes = new byte[raw.remaining()];
                raw.get(bytes);
                return bytes;
            } else if (decoder != null && raw.hasRemaining()) {
                CharBuffer chars = CharBuffer.allocate(raw.remaining() + 1);
                boolean invalid = decoder.decode(raw, chars, false).isError();
                if (chars.position() > 0) { // an error is reported when the reader gets to it
                    return chars.flip().toString().getBytes(UTF_8);
                } else if (invalid || ended) {
                    throw new UnreadableException(
                            "line " + (line + (atLineStart ? 1 : 0)) + " is not valid " + charset);
                }
            }
            if (ended) {
                return null;
            }
            raw.compact();
            int count = in.read(raw.array(), raw.position(), raw.remaining());
            ended = count < 0;
            raw.position(raw.position() + Math.max(0, count)).flip();
        }
    }
}
