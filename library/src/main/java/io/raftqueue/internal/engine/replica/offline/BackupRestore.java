package io.raftqueue.internal.engine.replica.offline;

import io.raftqueue.internal.base.platform.PortableFiles;
import io.raftqueue.internal.base.wire.WireWriter.ChunkSink;
import io.raftqueue.internal.engine.log.BackupReader;
import io.raftqueue.internal.engine.log.DataDirectory;
import io.raftqueue.internal.engine.log.LogException;
import io.raftqueue.internal.engine.log.LogOptions;
import io.raftqueue.internal.engine.log.SegmentedLog;
import io.raftqueue.internal.engine.log.disk.NioDirectory;
import io.raftqueue.internal.model.command.CommandCodec;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Creates the data directory for the first node of a new cluster from a backup: see
 * {@link DataDirectory#beginGeneration}. The node id is assigned on the first start.
 */
public final class BackupRestore {
    /** A marker file that exists until the restore is complete. A node does not start while it exists. */
    public static final String UNFINISHED = "restoring";

    /** The files that an empty directory may contain. The first belongs to the file system. */
    private static final Set<String> IGNORED_FILES = Set.of("lost+found", "LOCK", ".DS_Store", "desktop.ini");

    private BackupRestore() {}

    /**
     * Restores the backup into the directory, creating it if necessary. On failure the directory is emptied; after a
     * crash it is empty or cannot be started, and the restore can be repeated.
     *
     * @throws IOException if the backup cannot be read or is incomplete
     * @throws IllegalStateException with the cause and the remedy, if the directory cannot be used
     */
    public static BackupReader.Content restore(InputStream backup, Path directory) throws IOException {
        return restore(backup, directory, (bytes, count) -> {});
    }

    /** Like {@link #restore(InputStream, Path)}, and passes on the encoded state. */
    static BackupReader.Content restore(InputStream backup, Path directory, ChunkSink state) throws IOException {
        try (NioDirectory disk = NioDirectory.open(directory)) { // creates it
            if (disk.list().contains(UNFINISHED)) {
                empty(directory);
            }
        }
        try (Stream<Path> files = Files.list(directory)) {
            if (files.anyMatch(file -> !IGNORED_FILES.contains(String.valueOf(file.getFileName())))) {
                throw new IllegalStateException(
                        directory + " is not empty: give a new directory, so that nothing that is there is lost");
            }
        }
        boolean complete = false;
        try {
            BackupReader.Content content = read(backup, directory, state);
            complete = true;
            return content;
        } catch (LogException e) {
            throw new IllegalStateException(e.getMessage(), e);
        } finally {
            if (!complete) {
                empty(directory);
            }
        }
    }

    private static BackupReader.Content read(InputStream backup, Path directory, ChunkSink state) throws IOException {
        NioDirectory disk = NioDirectory.open(directory);
        disk.create(UNFINISHED).close();
        disk.sync();
        BackupReader.Content content;
        try (DataDirectory data = DataDirectory.open(disk, "", UUID::randomUUID)) {
            try (SegmentedLog log = data.openLog(LogOptions.defaults(), CommandCodec::locate, Runnable::run)) {
                content = BackupReader.restore(backup, log, state);
            }
            data.beginGeneration(UUID.randomUUID());
            disk.delete(UNFINISHED);
            disk.sync();
        }
        return content;
    }

    /** Empties the directory, deleting the marker file last. */
    private static void empty(Path directory) throws IOException {
        try (NioDirectory disk = NioDirectory.open(directory)) {
            String holder = disk.lock("queue restore");
            if (holder != null) {
                throw new IllegalStateException(directory + " is in use by " + holder + ": wait for it");
            }
            DataFiles.deleteAllBut(Set.of("lost+found", UNFINISHED), directory);
            PortableFiles.delete(directory.resolve(UNFINISHED));
        }
    }
}
