package io.raftqueue.server.client.admin;

import io.raftqueue.internal.log.BackupReader;
import io.raftqueue.internal.log.DamagedBackupException;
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
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A file that gets its name when all of it was written, read again and forced to the disk. Until then it is called {@code
 * NAME.part}, and what had the name before stays. Only its owner can read it, because it has every message.
 */
final class BackupFile implements AutoCloseable {
    private static final int PIECE = 256 << 10;

    private final Path file;
    private final Path part;
    private final FileChannel channel;
    private final Thread whenInterrupted;

    private BackupFile(Path file, Path part, FileChannel channel) {
        this.file = file;
        this.part = part;
        this.channel = channel;
        this.whenInterrupted = new Thread(this::delete);
        Runtime.getRuntime().addShutdownHook(whenInterrupted);
    }

    /** @throws CommandFailure if it cannot be written, or another command writes it */
    static BackupFile create(Path file) {
        Path part = file.resolveSibling(file.getFileName() + ".part");
        try {
            if (Files.isDirectory(file)) {
                throw new FileAlreadyExistsException(file + " is a directory");
            }
            FileChannel channel =
                    FileChannel.open(part, Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE), ownersOnly());
            boolean locked = false;
            try {
                locked = channel.tryLock() != null;
            } catch (OverlappingFileLockException e) {
                // in this process
            } finally {
                if (!locked) {
                    channel.close();
                }
            }
            if (!locked) {
                throw CommandFailure.runtime(
                        "another command writes " + part + " now: wait for it, or give this backup another name");
            }
            channel.truncate(0);
            return new BackupFile(file, part, channel);
        } catch (NoSuchFileException e) {
            throw CommandFailure.runtime("there is no directory for " + file + ": make it, or give another place");
        } catch (IOException e) {
            throw unwritten(part, e);
        }
    }

    /**
     * Deletes what commands left that were killed: with the time in its name, each backup would leave another one.
     *
     * @param names those of whole backups, as a regular expression
     */
    static void deleteCutOff(Path directory, String names) throws IOException {
        List<Path> parts;
        try (Stream<Path> files = Files.list(directory)) {
            parts = files.filter(file -> String.valueOf(file.getFileName()).matches(names + "\\.part"))
                    .toList();
        }
        for (Path part : parts) {
            try (FileChannel channel = FileChannel.open(part, StandardOpenOption.WRITE);
                    FileLock lock = channel.tryLock()) {
                if (lock != null) { // else its command still writes it
                    Files.delete(part);
                }
            } catch (IOException | OverlappingFileLockException e) {
                // It stays, as one of another user does. The new backup matters more.
            }
        }
    }

    private static FileAttribute<?>[] ownersOnly() {
        return FileSystems.getDefault().supportedFileAttributeViews().contains("posix")
                ? new FileAttribute<?>[] {
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"))
                }
                : new FileAttribute<?>[0];
    }

    private static CommandFailure unwritten(Path part, IOException e) {
        return CommandFailure.runtime(part + " cannot be written (" + CommandFailure.oneLine(e)
                + "): nothing was kept; make room there, or give another place");
    }

    /**
     * Writes everything that the stream has, from the beginning of the file on. It is checked as it comes, so what {@link
     * #publish} finds is of the disk.
     *
     * @throws IOException if the stream ends early, or has no whole backup; then this can be called again
     * @throws CommandFailure if it cannot be written
     */
    void write(InputStream from) throws IOException {
        try {
            channel.truncate(0);
        } catch (IOException e) {
            throw unwritten(part, e);
        }
        var progress = new Progress("MiB");
        try {
            copy(from, (bytes, offset, length) -> {
                try {
                    for (ByteBuffer rest = ByteBuffer.wrap(bytes, offset, length); rest.hasRemaining(); ) {
                        channel.write(rest);
                    }
                    progress.at(channel.position() >> 20);
                } catch (IOException e) {
                    throw unwritten(part, e);
                }
            });
        } finally {
            progress.end();
        }
    }

    interface Sink {
        void write(byte[] bytes, int offset, int length) throws IOException;
    }

    /** @throws DamagedBackupException as soon as it is clear that the stream has no whole backup */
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
        BackupReader.check(new BufferedInputStream(copied, PIECE)); // which never reads single bytes of it
    }

    /**
     * Reads what was written again, and gives it its name.
     *
     * @throws DamagedBackupException if it is no whole backup; the name is as it was
     * @throws CommandFailure if the disk fails
     */
    BackupReader.Content publish() throws DamagedBackupException {
        try {
            channel.force(true);
            BackupReader.Content content;
            try (InputStream written = new BufferedInputStream(Files.newInputStream(part), PIECE)) {
                content = BackupReader.check(written);
            }
            Files.move(part, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
            try (FileChannel directory = FileChannel.open(file.toAbsolutePath().getParent())) {
                directory.force(true);
            }
            return content;
        } catch (DamagedBackupException e) {
            throw e;
        } catch (IOException e) {
            throw unwritten(part, e);
        }
    }

    private void delete() {
        try {
            Files.deleteIfExists(part);
        } catch (IOException e) {
            // It stays, and the next backup with this name begins with it.
        }
    }

    /** Deletes what was not published. */
    @Override
    public void close() throws IOException {
        delete();
        channel.close();
        try {
            Runtime.getRuntime().removeShutdownHook(whenInterrupted);
        } catch (IllegalStateException ending) {
            // It runs.
        }
    }
}
