package io.raftqueue.internal.engine.log.disk;

import java.io.IOException;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A directory of files, without subdirectories. Creations, renames and deletions are durable only after
 * {@link #sync()}. A full disk throws a {@link DiskFullException}, every other failure another {@link IOException}.
 */
public interface DiskDirectory extends AutoCloseable {
    /** Returns the path for use in messages. */
    String path();

    /** Creates an empty file, readable by its owner only. It must not exist. */
    DiskFile create(String name) throws IOException;

    DiskFile open(String name) throws IOException;

    /** Renames a file, atomically. Replaces a file of the new name. */
    void rename(String from, String to) throws IOException;

    /** Deletes a file, if it exists. If some program has it open, its space may be freed only later. */
    void delete(String name) throws IOException;

    /**
     * Throws if another program has deleted or replaced one of the selected files that this process uses. One call may
     * check only some of them, and the next one continues. Every call renews the lock, and throws if it is lost.
     * A directory that no other program can reach checks nothing.
     */
    default void checkFilesInUse(Predicate<String> selected) throws IOException {}

    /** The names of all files, sorted. */
    List<String> list() throws IOException;

    /** Fsyncs the directory, making all creations, renames and deletions durable. */
    void sync() throws IOException;

    /**
     * Locks the directory for this process, until {@link #close()}.
     *
     * @param owner the description reported to others who find it locked
     * @return null if the directory is locked now, otherwise the description of its current owner
     */
    @Nullable
    String lock(String owner) throws IOException;

    /** Returns the description of the lock's owner, or null if the directory is not locked. Changes nothing. */
    @Nullable
    String lockedBy() throws IOException;

    /** Bytes that this process can still write to the disk. */
    long usableBytes() throws IOException;

    long totalBytes() throws IOException;

    @Override
    void close();
}
