package io.raftqueue.server.client.messages;

import io.raftqueue.internal.base.text.TextInput;
import io.raftqueue.internal.base.text.TextInput.UnreadableException;
import io.raftqueue.internal.http.json.Json;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.Consumer;

/**
 * Splits the input of {@code queue import} into JSON values: JSON Lines, indented values, or the elements of arrays.
 *
 * <p>Values are delimited by counting brackets rather than by parsing, so that a malformed line of JSON Lines affects
 * no other line. After a malformed value of several lines there is no telling where the next one starts, so reading
 * stops: a fragment must never become a message.
 *
 * <p>A value may have up to 100 MiB, or a sixth of the heap if that is less; {@code --split} streams an array of any size. A
 * longer value, or a malformed one of several lines, ends the import after the values before it, with exit code 1.
 */
final class JsonValues {
    /** Fits the export of the largest message, 16 MiB, if every byte is escaped. */
    static final int MAX_BYTES = 100 << 20;

    private static final int MAX_INDENT = 1_024;

    /** Receives the values in order. */
    interface Sink {
        /** Takes a single line, which is not validated, or compacted JSON. */
        void accept(long line, byte[] json) throws IOException, InterruptedException;

        void reject(long line, String reason);
    }

    private final TextInput in;
    private final boolean split;
    private final int maxBytes;
    private final Sink sink;
    private final Consumer<String> warnings;

    /** The number of lines that precede this input. */
    private long lineOffset;

    /** The next byte, which is not consumed yet; -1 at the end. */
    private int next;

    /** The white space that was skipped before {@link #next} on its line. */
    private final StringBuilder indent = new StringBuilder();

    private byte[] value = new byte[256];
    private int length;
    private long firstLine;
    private int depth;
    private boolean inString;
    private boolean escaped;

    private boolean warnedOfArray;

    /** @param split whether top-level arrays are replaced with their elements, which are then streamed */
    JsonValues(TextInput in, boolean split, int maxBytes, Sink sink, Consumer<String> warnings) {
        this.in = in;
        this.split = split;
        this.maxBytes = maxBytes;
        this.sink = sink;
        this.warnings = warnings;
    }

    /** @throws UnreadableException if the rest of the input cannot be read; earlier values were passed on */
    void read() throws IOException, InterruptedException {
        next = in.read();
        skipWhitespace();
        boolean inFragment = false;
        boolean unclosed = false;
        for (boolean first = true; next >= 0; first = false) {
            if (split && next == '[' && !(inFragment && !indent.isEmpty())) {
                readElements();
                continue;
            }
            begin();
            boolean indented = !indent.isEmpty();
            indent.chars().forEach(this::put);
            appendLine();
            boolean open = depth > 0 && !inString;
            skipWhitespace();
            if (inFragment && indented) {
                sink.reject(firstLine, "it is indented below a line that is not valid JSON, and may be a part of it");
            } else if (unclosed && !open && (next == ']' || next == '}')) {
                sink.reject(firstLine, "it may be the last element of a value that an earlier line opens");
            } else if (open && next >= 0 && continues(first)) {
                readDocument(first);
                inFragment = false;
            } else {
                byte[] line = Arrays.copyOf(value, length);
                unclosed |= open;
                inFragment = !indent.isEmpty() && !Json.isJson(line);
                if (firstByte() == '[' && !warnedOfArray && Json.isJson(line)) {
                    warnedOfArray = true;
                    warnings.accept("warning: line " + firstLine
                            + " is an array, and is imported as one message: --split imports its elements");
                }
                sink.accept(firstLine, line);
            }
        }
    }

    /** Whether a line with open brackets starts a value of several lines, rather than being a truncated line. */
    private boolean continues(boolean first) {
        if (!indent.isEmpty() || next == ']' || next == '}' || next == ',') {
            return true;
        } else if (firstByte() == '[' ? first : next == '"') {
            return true;
        }
        return new String(value, 0, length, StandardCharsets.ISO_8859_1).strip().equals("[");
    }

    /** Reads the remaining lines of a value. An array is a list of messages only if it is the whole input. */
    private void readDocument(boolean first) throws IOException, InterruptedException {
        long lastLine = firstLine;
        while (depth > 0 && !inString && next >= 0) {
            for (; lastLine < line(); lastLine++) {
                append('\n');
            }
            appendLine();
            skipWhitespace();
        }
        byte[] json = Arrays.copyOf(value, length);
        byte[] compact = compact(json);
        if (compact[0] != '[') {
            sink.accept(firstLine, compact);
        } else if (first && next < 0) {
            var lines = TextInput.open(new ByteArrayInputStream(json), StandardCharsets.UTF_8);
            var elements = new JsonValues(lines, true, maxBytes, sink, warnings);
            elements.lineOffset = firstLine - 1;
            elements.read();
        } else {
            throw new UnreadableException("line " + firstLine + " starts an indented array among other values, which "
                    + "may be one message or many: --split imports its elements, and \"jq -c .\" makes it one line");
        }
    }

    private void readElements() throws IOException, InterruptedException {
        long arrayLine = line();
        next = in.read();
        skipWhitespace();
        while (next != ']') {
            begin();
            while (next >= 0 && (inString ? next != '\n' : depth > 0 || (next != ',' && next != ']'))) {
                append(next);
                next = in.read();
            }
            if (next < 0) {
                throw new UnreadableException("the array that starts on line " + arrayLine + " is not closed, so the "
                        + "input is truncated at line " + firstLine);
            }
            sink.accept(firstLine, compact(Arrays.copyOf(value, length)));
            if (next == ',') {
                next = in.read();
                skipWhitespace();
            }
        }
        next = in.read();
        skipWhitespace();
    }

    private byte[] compact(byte[] json) throws UnreadableException {
        byte[] compact = Json.compact(json);
        if (compact == null) {
            throw new UnreadableException("the value that starts on line " + firstLine + " is malformed: "
                    + (Json.isUtf8(json) ? Json.unreadableReason(json) : "it is not UTF-8: " + EncodingOption.REMEDY));
        }
        return compact;
    }

    private long line() {
        return lineOffset + in.line();
    }

    private void begin() {
        firstLine = line();
        length = 0;
        depth = 0;
        inString = false;
        escaped = false;
    }

    private int firstByte() {
        int index = 0;
        while (isWhitespace(value[index])) {
            index++;
        }
        return value[index];
    }

    private static boolean isWhitespace(int b) {
        return b == ' ' || b == '\t' || b == '\n' || b == '\r';
    }

    private void skipWhitespace() throws IOException {
        indent.setLength(0);
        for (; isWhitespace(next); next = in.read()) {
            if (next == '\n') {
                indent.setLength(0);
            } else if (indent.length() < MAX_INDENT) {
                indent.append((char) next);
            }
        }
    }

    private void appendLine() throws IOException {
        for (; next >= 0 && next != '\n'; next = in.read()) {
            append(next);
        }
    }

    private void append(int b) throws UnreadableException {
        if (length >= maxBytes) {
            throw new UnreadableException("the value on line " + firstLine + " is longer than " + (maxBytes >> 20)
                    + " MiB" + (maxBytes < MAX_BYTES ? ", the limit for this heap size" : "")
                    + (firstByte() == '[' ? ": --split imports the elements of an array of any size" : ""));
        }
        put(b);
        if (inString) {
            inString = escaped || b != '"';
            escaped = !escaped && b == '\\';
        } else if (b == '"') {
            inString = true;
        } else if (b == '{' || b == '[') {
            depth++;
        } else if (b == '}' || b == ']') {
            depth--;
        }
    }

    private void put(int b) {
        if (length == value.length) {
            value = Arrays.copyOf(value, Math.max(length + 1, Math.min(2 * length, maxBytes)));
        }
        value[length++] = (byte) b;
    }
}
