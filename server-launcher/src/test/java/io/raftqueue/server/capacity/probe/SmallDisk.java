package io.raftqueue.server.capacity.probe;

import io.raftqueue.internal.log.LogOptions;
import java.io.File;
import java.nio.file.FileStore;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.FileStoreAttributeView;
import java.util.stream.Stream;

/**
 * A disk that reaches the watermark when one directory has grown to a given size. The free space of the real disk is too
 * large, and changes with the files of other processes.
 */
public final class SmallDisk extends FileStore {
    private final Path directory;
    private final long bytes;

    SmallDisk(Path directory, long bytes) {
        this.directory = directory;
        this.bytes = bytes;
    }

    /** Returns the size of a directory in which files may be deleted meanwhile. */
    public static long sizeOf(File file) {
        File[] children = file.listFiles();
        return children == null
                ? file.length()
                : Stream.of(children).mapToLong(SmallDisk::sizeOf).sum();
    }

    @Override
    public long getUsableSpace() {
        return LogOptions.defaults().watermarkBytes() + bytes - sizeOf(directory.toFile());
    }

    @Override
    public long getUnallocatedSpace() {
        return getUsableSpace();
    }

    /** So large that the watermark does not depend on it. */
    @Override
    public long getTotalSpace() {
        return 1L << 40;
    }

    @Override
    public String name() {
        return directory.toString();
    }

    @Override
    public String type() {
        return "small";
    }

    @Override
    public boolean isReadOnly() {
        return false;
    }

    @Override
    public boolean supportsFileAttributeView(Class<? extends FileAttributeView> type) {
        return false;
    }

    @Override
    public boolean supportsFileAttributeView(String name) {
        return false;
    }

    @Override
    public <V extends FileStoreAttributeView> V getFileStoreAttributeView(Class<V> type) {
        return null;
    }

    @Override
    public Object getAttribute(String attribute) {
        throw new UnsupportedOperationException(attribute);
    }
}
