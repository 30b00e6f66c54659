package io.raftqueue.internal.base.access;

import io.raftqueue.internal.base.platform.PortableFiles;
import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.base.text.TextInput;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.Set;

/**
 * Reads and updates {@code access.txt}, which grants roles to clients. It has one line per client, {@code NAME
 * sha256:HEX ROLES [QUEUES] [rate=100/s]}, and lines such as {@code node04 refused}; {@code #} starts a comment.
 *
 * <p>A word after the roles is a queue pattern, so write {@code receive,receive} for a queue that has the name of a role. The
 * name before {@code refused} ignores case, unless a client has exactly that name.
 */
public final class AccessFile {
    private static final int MAX_BYTES = 16 << 20;

    private AccessFile() {}

    /**
     * Reads the file.
     *
     * @throws IllegalArgumentException if it is invalid; the message names the file, line, cause and remedy
     */
    public static AccessList read(Path file) {
        return parse(file, bytes(file));
    }

    static AccessList parse(Path file, byte[] bytes) {
        try {
            return AccessList.parse(bytes);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("access file " + file + ", " + e.getMessage(), e);
        }
    }

    static byte[] bytes(Path file) {
        try (InputStream in = Files.newInputStream(file)) {
            return bytes(file, in);
        } catch (NoSuchFileException e) {
            throw new IllegalArgumentException(
                    "access file " + file + " does not exist: \"queue token NAME ROLES\" creates it", e);
        } catch (IOException e) {
            throw new IllegalArgumentException(
                    "access file " + file + " cannot be read (" + e + "): specify a file that this user can read", e);
        }
    }

    private static byte[] bytes(Path file, InputStream in) throws IOException {
        byte[] bytes = in.readNBytes(MAX_BYTES + 1);
        if (bytes.length > MAX_BYTES) {
            throw new IllegalArgumentException(
                    "access file " + file + " has more than " + (MAX_BYTES >> 20) + " MiB: is it the right one?");
        }
        return bytes;
    }

    /**
     * Creates a token and appends its line to the file, creating the file if necessary. The existing contents are
     * preserved, even with concurrent appends or a full disk.
     *
     * @param words the fields after the hash: the roles, then optionally queues and a rate
     * @return the token, which is not stored anywhere
     * @throws IllegalArgumentException if the name or a field is invalid, or the file has an invalid line; nothing was
     *     changed
     */
    public static String addToken(Path file, String name, List<String> words) throws IOException {
        Name.checked("name", name);
        String token = Token.create();
        String line = AccessLine.parse(
                        AccessList.words(name + " sha256:" + Token.hash(token) + " " + String.join(" ", words)))
                .toString();
        // Unlike replacing, appending keeps the owner and permissions, and works if the file itself is a mount point.
        try (FileChannel channel = FileChannel.open(
                        file,
                        Set.of(StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE),
                        PortableFiles.permissions(file, "rw-------"));
                var lock = PortableFiles.lock(channel)) {
            // Closing another channel on this file would release the lock.
            byte[] before = bytes(file, Channels.newInputStream(channel));
            Charset charset = TextInput.charsetOf(before, StandardCharsets.UTF_8);
            boolean midLine = before.length > 0 && !new String(before, charset).endsWith("\n");
            byte[] addition = ((midLine ? "\n" : "") + line + "\n").getBytes(charset);
            byte[] after = Arrays.copyOf(before, before.length + addition.length);
            System.arraycopy(addition, 0, after, before.length, addition.length);
            if (parse(file, after).refuses(name)) {
                throw new IllegalArgumentException("access file " + file + " has a line \"" + name
                        + " refused\", which locks this client out: remove the line, or choose another name");
            }
            append(channel, before.length, addition);
        }
        return token;
    }

    /** Appends all bytes, or none. */
    private static void append(FileChannel channel, long end, byte[] addition) throws IOException {
        try {
            ByteBuffer buffer = ByteBuffer.wrap(addition);
            for (long position = end; buffer.hasRemaining(); ) {
                position += channel.write(buffer, position);
            }
            channel.force(true);
        } catch (IOException e) {
            channel.truncate(end);
            throw e;
        }
    }
}
