package io.raftqueue.internal.base.text;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads small files, such as flags, tokens and PEM, with {@link TextInput}. */
public final class TextFile {
    private static final int MAX_BYTES = 1 << 20;

    private TextFile() {}

    /** Reads a file or pipe of up to 1 MiB once, and returns its {@linkplain #text text}. */
    public static String read(Path file) throws IOException {
        return text(bytes(file));
    }

    /** Reads a file or pipe of up to 1 MiB. */
    public static byte[] bytes(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(MAX_BYTES + 1);
            if (bytes.length > MAX_BYTES) {
                throw new TextInput.UnreadableException("it has over 1 MiB");
            }
            return bytes;
        }
    }

    /**
     * Returns the text without a byte order mark, and with LF for every kind of line end. Bytes that are not UTF-8
     * become U+FFFD, because they are harmless in comments: check values with {@link #isGarbled}.
     *
     * @throws IOException if the file is invalid UTF-16 or UTF-32
     */
    public static String text(byte[] bytes) throws IOException {
        TextInput in = TextInput.openDocument(new ByteArrayInputStream(bytes), UTF_8);
        return new String(in.readAll(), UTF_8);
    }

    /** Whether this part of a file's text had bytes that are not UTF-8. */
    public static boolean isGarbled(String value) {
        return value.indexOf('\uFFFD') >= 0;
    }
}
