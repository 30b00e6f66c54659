package io.raftqueue.internal.base.wire;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Strictly decodes the output of {@link WireWriter}: every value has one canonical encoding, and lengths are checked
 * against the available bytes. Any other input causes a {@link MalformedBytesException}.
 *
 * <p>The input is an array, or a {@link Source} of which only a window is in memory. {@link #backing}, {@link #limit}
 * and {@link #intAt} need an array.
 */
public final class WireReader {
    private static final int WINDOW_BYTES = 64 << 10;

    /** An input that may be larger than the heap. It is read once, in ascending order. */
    public interface Source {
        /** Fills the buffer with the bytes from this offset on. */
        void read(int offset, ByteBuffer target);
    }

    private final String formatName;
    private final @Nullable Source source;
    private byte[] bytes;
    private int position;
    private int limit;
    /** The number of the source's bytes before the window, and after it. Both are 0 for an array. */
    private int beforeWindow;

    private int afterWindow;

    /** Creates a reader of all of {@code bytes}. Exceptions refer to the input as {@code formatName}. */
    public WireReader(String formatName, byte[] bytes) {
        this(formatName, bytes, 0, bytes.length);
    }

    public WireReader(String formatName, byte[] bytes, int from, int to) {
        this.formatName = formatName;
        this.source = null;
        this.bytes = bytes;
        this.position = from;
        this.limit = to;
    }

    /** Creates a reader of the first {@code length} bytes of the source. */
    public WireReader(String formatName, int length, Source source) {
        this.formatName = formatName;
        this.source = source;
        this.bytes = new byte[Math.min(length, WINDOW_BYTES)];
        this.afterWindow = length;
    }

    public MalformedBytesException malformed(String reason) {
        return malformed(reason, null);
    }

    /** Returns an exception for bytes that decoded to an invalid value, as described by {@code cause}. */
    public MalformedBytesException malformed(IllegalArgumentException cause) {
        return cause instanceof MalformedBytesException malformedCause
                ? malformedCause
                : malformed(String.valueOf(cause.getMessage()), cause);
    }

    private MalformedBytesException malformed(String reason, @Nullable Throwable cause) {
        int length = source == null ? bytes.length : position() + remaining();
        return new MalformedBytesException(formatName, position(), length, reason, cause);
    }

    public int position() {
        return beforeWindow + position;
    }

    /** Returns the underlying array without copying. {@link #position()} is an index into it. */
    public byte[] backing() {
        if (source != null) {
            throw new IllegalStateException("the " + formatName + " is not in one array");
        }
        return bytes;
    }

    public int remaining() {
        return limit - position + afterWindow;
    }

    /** Forbids reading at or after {@code newLimit}. */
    public void limit(int newLimit) {
        limit = newLimit;
    }

    /** Throws if any bytes remain. Call it after reading the last value. */
    public void end() {
        if (remaining() != 0) {
            throw malformed(remaining() + " bytes after the end");
        }
    }

    public int getByte() {
        require(1);
        return bytes[position++] & 0xFF;
    }

    public boolean getFlag() {
        int value = getByte();
        if (value > 1) {
            throw malformed("invalid boolean: " + value);
        }
        return value == 1;
    }

    public int getShort() {
        return getByte() << 8 | getByte();
    }

    public int getInt() {
        require(4);
        position += 4;
        return intAt(position - 4);
    }

    public long getLong() {
        require(8);
        long value = 0;
        for (int i = 0; i < 8; i++) {
            value = (value << 8) | (bytes[position++] & 0xFF);
        }
        return value;
    }

    public UUID getUuid() {
        return new UUID(getLong(), getLong());
    }

    public long getVarint() {
        long value = 0;
        for (int shift = 0; ; shift += 7) {
            require(1);
            byte b = bytes[position++];
            value |= (long) (b & 0x7F) << shift;
            if (b >= 0) {
                boolean overflow = shift == 63 && b > 1;
                boolean padded = shift > 0 && b == 0;
                if (overflow || padded) {
                    throw malformed(overflow ? "a number over 64 bits" : "a number with padding");
                }
                return value;
            }
            if (shift == 63) {
                throw malformed("a number over 64 bits");
            }
        }
    }

    /** Reads a varint between {@code min} and {@code max}, which must both be non-negative. */
    public long getVarint(long min, long max, String name) {
        long value = getVarint();
        if (value < min || value > max) {
            throw outOfRange(name, value, min, max);
        }
        return value;
    }

    private MalformedBytesException outOfRange(String name, long value, long min, long max) {
        return malformed(name + " " + Long.toUnsignedString(value) + " outside " + min + " to " + max);
    }

    public long getNumber(String name) {
        return getVarint(0, Long.MAX_VALUE, name);
    }

    public int getSmallNumber(String name) {
        return (int) getVarint(0, Integer.MAX_VALUE, name);
    }

    /**
     * Reads an element count, bounded by how many elements of at least {@code bytesEach} bytes fit in the remaining
     * input.
     */
    public int getCount(int min, int max, int bytesEach, String name) {
        return (int) getVarint(min, Math.max(min, Math.min(max, remaining() / bytesEach)), name);
    }

    /** Reads a {@linkplain #getCount count}, and as many elements. */
    public <T> List<T> getList(int min, int max, int bytesEach, String name, Function<WireReader, T> element) {
        List<T> elements = new ArrayList<>();
        for (int left = getCount(min, max, bytesEach, name); left > 0; left--) {
            elements.add(element.apply(this));
        }
        return elements;
    }

    public long getSigned() {
        long raw = getVarint();
        return (raw >>> 1) ^ -(raw & 1);
    }

    public String getString(int maxBytes, String name) {
        long length = getVarint();
        if (length < 0 || length > maxBytes) { // builds no text otherwise, because a batch may have a million headers
            throw outOfRange("length of " + name, length, 0, maxBytes);
        }
        return text((int) length, name);
    }

    /** Reads a string with a two-byte length prefix. */
    public String getShortString(String name) {
        return text(getShort(), name);
    }

    /** Reads bytes with a varint length prefix. */
    public byte[] getBytes(String name) {
        return getBytes((int) getVarint(0, remaining(), "length of " + name));
    }

    public byte[] getBytes(int count) {
        skip(count);
        return Arrays.copyOfRange(bytes, position - count, position);
    }

    public byte[] getRest() {
        return getBytes(remaining());
    }

    /** Reads a four-byte length, and checks that as many bytes remain. */
    public int getLength() {
        int length = getInt();
        if (length < 0 || length > remaining()) {
            throw malformed("a length of " + length + " with " + remaining() + " bytes left");
        }
        return length;
    }

    /** Returns a reader of the next {@code count} bytes, and skips them in this one. An array is not copied. */
    public WireReader slice(String name, int count) {
        if (source != null) {
            return new WireReader(name, getBytes(count));
        }
        skip(count);
        return new WireReader(name, bytes, position - count, position);
    }

    public void skip(int count) {
        require(count);
        position += count;
    }

    /** Returns the int at an absolute position, without changing {@link #position()}. */
    public int intAt(int at) {
        return (bytes[at] << 24)
                | ((bytes[at + 1] & 0xFF) << 16)
                | ((bytes[at + 2] & 0xFF) << 8)
                | (bytes[at + 3] & 0xFF);
    }

    private String text(int length, String name) {
        skip(length);
        int start = position - length;
        for (int i = start; i < position; i++) {
            if (bytes[i] < 0) {
                try {
                    return StandardCharsets.UTF_8
                            .newDecoder()
                            .decode(ByteBuffer.wrap(bytes, start, length))
                            .toString();
                } catch (CharacterCodingException e) {
                    throw malformed(name + " is not UTF-8", e);
                }
            }
        }
        return new String(bytes, start, length, StandardCharsets.ISO_8859_1);
    }

    private void require(int count) {
        if (count > limit - position) {
            moveWindow(count);
        }
    }

    /** Makes the window begin at the position and hold at least {@code count} bytes, or throws if there are fewer. */
    private void moveWindow(int count) {
        if (source == null || count > remaining()) {
            throw malformed("ends too early: " + count + " bytes wanted, " + remaining() + " left");
        }
        int kept = limit - position;
        byte[] window = count > bytes.length ? new byte[count] : bytes;
        System.arraycopy(bytes, position, window, 0, kept);
        int added = Math.min(window.length - kept, afterWindow);
        source.read(beforeWindow + limit, ByteBuffer.wrap(window, kept, added));
        bytes = window;
        beforeWindow += position;
        afterWindow -= added;
        position = 0;
        limit = kept + added;
    }
}
