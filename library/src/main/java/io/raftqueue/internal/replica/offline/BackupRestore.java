package io.raftqueue.internal.replica.offline;

import io.raftqueue.internal.log.BackupReader;
import io.raftqueue.internal.log.DataDirectory;
import io.raftqueue.internal.log.LogException;
import io.raftqueue.internal.log.LogOptions;
import io.raftqueue.internal.log.SegmentedLog;
import io.raftqueue.internal.log.disk.NioDirectory;
import io.raftqueue.internal.queue.CommandCodec;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Makes the data directory for the first node of a new cluster out of a backup: see {@link DataDirectory#beginGeneration}. Its
 * first start gives it the id of the node.
 */
public final class BackupRestore {
    /** A file that is there until the whole backup is. No node starts with it. */
    public static final String UNFINISHED = "restoring";

    /** What may be in an empty directory: the first is of the file system. */
    private static final Set<String> NOTHING = Set.of("lost+found", "LOCK");

    private BackupRestore() {}

    /**
     * Reads the backup into the directory, which is made if it is not there. If this fails, the directory is empty again; after
     * a crash, it is empty or refuses to start, and this can be repeated.
     *
     * @throws IOException if the backup cannot be read, or is no whole one
     * @throws IllegalStateException with cause and cure, if the directory cannot take it
     */
    public static BackupReader.Content restore(InputStream backup, Path directory) throws IOException {
        NioDirectory.open(directory).close(); // makes it
        if (Files.exists(directory.resolve(UNFINISHED))) {
            empty(directory);
        }
        try (Stream<Path> files = Files.list(directory)) {
            if (files.anyMatch(file -> !NOTHING.contains(String.valueOf(file.getFileName())))) {
                throw new IllegalStateException(
                        directory + " is not empty: give a new directory, so that nothing that is there is lost");
            }
        }
        boolean whole = false;
        try {
            BackupReader.Content content = read(backup, directory);
            whole = true;
            return content;
        } catch (LogException e) {
            throw new IllegalStateException(e.getMessage(), e);
        } finally {
            if (!whole) {
                empty(directory);
            }
        }
    }

    private static BackupReader.Content read(InputStream backup, Path directory) throws IOException {
        NioDirectory disk = NioDirectory.open(directory);
        disk.create(UNFINISHED).close();
        disk.sync();
        BackupReader.Content content;
        try (DataDirectory data = DataDirectory.open(disk, "", UUID::randomUUID)) {
            try (SegmentedLog log = data.openLog(LogOptions.defaults(), CommandCodec::message, Runnable::run)) {
                content = BackupReader.restore(backup, log);
            }
            data.beginGeneration(UUID.randomUUID());
            disk.delete(UNFINISHED);
            disk.sync();
        }
        return content;
    }

    /** The file that says that it is not finished goes last. */
    private static void empty(Path directory) throws IOException {
        try (NioDirectory disk = NioDirectory.open(directory)) {
            String holder = disk.lock("queue restore");
            if (holder != null) {
                throw new IllegalStateException(directory + " is in use by " + holder + ": wait for it");
            }
            OwnFiles.deleteAllBut(Set.of("lost+found", UNFINISHED), directory);
            disk.delete(UNFINISHED);
        }
    }
}
