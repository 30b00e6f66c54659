package io.raftqueue.server.client.admin;

import io.raftqueue.internal.base.platform.PortableFiles;
import io.raftqueue.internal.engine.log.BackupReader;
import io.raftqueue.internal.engine.log.CorruptBackupException;
import io.raftqueue.internal.engine.replica.offline.BackupSummary;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.Progress;
import java.io.BufferedInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A backup file that gets its final name only after it is fully written, verified and synced. Until then it is called
 * {@code NAME.part}, and an existing file with the final name is untouched. Only the owner can read it, because it
 * contains every message.
 */
final class BackupFile implements AutoCloseable {
    private static final int BUFFER_BYTES = 256 << 10;

    private final Path file;
    private final Path part;
    private final FileChannel channel;
    private final Thread cleanupHook;

    private BackupFile(Path file, Path part, FileChannel channel) {
        this.file = file;
        this.part = part;
        this.channel = channel;
        this.cleanupHook = new Thread(this::delete);
        Runtime.getRuntime().addShutdownHook(cleanupHook);
    }

    /**
     * @throws CommandFailure if the file cannot be written, or another command is writing it
     */
    static BackupFile create(Path file) {
        Path part = file.resolveSibling(file.getFileName() + ".part");
        try {
            if (Files.isDirectory(file)) {
                throw new FileAlreadyExistsException(file + " is a directory");
            }
            FileChannel channel = FileChannel.open(
                    part,
                    Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE),
                    PortableFiles.permissions(part, "rw-------"));
            boolean locked = false;
            try {
                locked = PortableFiles.tryLock(channel, false) != null;
            } catch (OverlappingFileLockException e) {
                // locked by this process
            } finally {
                if (!locked) {
                    channel.close();
                }
            }
            if (!locked) {
                throw CommandFailure.runtime(
                        "another command is writing " + part + ": wait for it to finish, or choose another name");
            }
            channel.truncate(0);
            return new BackupFile(file, part, channel);
        } catch (NoSuchFileException e) {
            throw CommandFailure.runtime(
                    "there is no directory for " + file + ": create it, or choose another location");
        } catch (IOException e) {
            throw writeFailure(part, e);
        }
    }

    /**
     * Deletes the partial files of killed commands. With timestamped names they would otherwise accumulate.
     *
     * @param names a regular expression for the names of complete backups
     */
    static void deleteAbandoned(Path directory, String names) throws IOException {
        List<Path> parts;
        try (Stream<Path> files = Files.list(directory)) {
            parts = files.filter(file -> String.valueOf(file.getFileName()).matches(names + "\\.part"))
                    .toList();
        }
        for (Path part : parts) {
            try (FileChannel channel = FileChannel.open(part, StandardOpenOption.WRITE);
                    FileLock lock = PortableFiles.tryLock(channel, false)) {
                if (lock != null) { // otherwise its command is still writing it
                    Files.delete(part);
                }
            } catch (IOException | OverlappingFileLockException e) {
                // Leave the file, which may belong to another user. The new backup matters more.
            }
        }
    }

    private static CommandFailure writeFailure(Path part, IOException e) {
        return CommandFailure.runtime(part + " cannot be written (" + CommandFailure.oneLine(e)
                + "): nothing was kept; free up space there, or choose another location");
    }

    /**
     * Writes the whole stream from the start of the file. The data is verified as it arrives, so any damage that
     * {@link #publish} finds was caused by the disk.
     *
     * @throws IOException if the stream is truncated or is not a complete backup; the call can then be retried
     * @throws CommandFailure if the file cannot be written
     */
    void write(InputStream from) throws IOException {
        try {
            channel.truncate(0);
        } catch (IOException e) {
            throw writeFailure(part, e);
        }
        var progress = new Progress("MiB");
        try {
            copy(from, (bytes, offset, length) -> {
                try {
                    for (ByteBuffer rest = ByteBuffer.wrap(bytes, offset, length); rest.hasRemaining(); ) {
                        channel.write(rest);
                    }
                    progress.update(channel.position() >> 20);
                } catch (IOException e) {
                    throw writeFailure(part, e);
                }
            });
        } finally {
            progress.clear();
        }
    }

    interface Sink {
        void write(byte[] bytes, int offset, int length) throws IOException;
    }

    /**
     * @throws CorruptBackupException as soon as the stream turns out not to be a complete backup
     */
    static void copy(InputStream from, Sink to) throws IOException {
        var copied = new FilterInputStream(from) {
            @Override
            public int read(byte[] bytes, int offset, int length) throws IOException {
                int count = super.read(bytes, offset, length);
                if (count > 0) {
                    to.write(bytes, offset, count);
                }
                return count;
            }
        };
        BackupReader.check(
                new BufferedInputStream(copied, BUFFER_BYTES)); // the buffer never calls the single-byte read()
    }

    /**
     * Verifies the written file and renames it to its final name.
     *
     * @throws CorruptBackupException if it is not a complete backup; the final name is untouched
     * @throws CommandFailure if the disk fails
     */
    BackupSummary publish() throws CorruptBackupException {
        try {
            channel.force(true);
            BackupSummary content;
            try (InputStream written = new BufferedInputStream(Files.newInputStream(part), BUFFER_BYTES)) {
                content = BackupSummary.check(written);
            }
            PortableFiles.rename(part, file);
            PortableFiles.syncDirectory(file.toAbsolutePath().resolveSibling("."));
            return content;
        } catch (CorruptBackupException e) {
            throw e;
        } catch (IOException e) {
            throw writeFailure(part, e);
        }
    }

    private void delete() {
        try {
            Files.deleteIfExists(part);
        } catch (IOException e) {
            // The next backup with this name overwrites it.
        }
    }

    /** Deletes the file unless it was published. */
    @Override
    public void close() throws IOException {
        delete();
        channel.close();
        try {
            Runtime.getRuntime().removeShutdownHook(cleanupHook);
        } catch (IllegalStateException shuttingDown) {
            // The hook is already running.
        }
    }
}
