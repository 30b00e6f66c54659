package io.raftqueue.internal.engine.log.disk;

import io.raftqueue.internal.base.platform.PortableFiles;
import io.raftqueue.internal.base.platform.TransferBuffers;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A file with two channels, one for reading and one for writing. An interrupted thread closes the channel that it uses,
 * so an interrupted reader must not use the one for writing.
 */
final class NioFile implements DiskFile {
    /** Any thread of the application may read. The small size is that of a read of one small message. */
    private static final TransferBuffers BUFFERS = new TransferBuffers(256 << 10, 8 << 10);

    private final Path path;
    private final FilesInUse inUse;
    /** Opened at the first write, so that reading needs no write permission. */
    private volatile @Nullable FileChannel writing;

    private volatile FileChannel reading;
    private volatile boolean closed;

    private NioFile(Path path, FilesInUse inUse, FileChannel reading, @Nullable FileChannel writing) {
        this.path = path;
        this.inUse = inUse;
        this.reading = reading;
        this.writing = writing;
    }

    static NioFile open(Path path, FilesInUse inUse) throws IOException {
        return new NioFile(path, inUse, FileDescriptors.await(() -> channel(path, StandardOpenOption.READ)), null);
    }

    /** Creates an empty file, if possible with mode 0600. */
    static void create(Path path) throws IOException {
        Files.createFile(path, PortableFiles.permissions(path, "rw-------"));
    }

    /** Opens a new file for reading and writing. Throws at once if the process has too many open files. */
    static NioFile openNew(Path path, FilesInUse inUse) throws IOException {
        FileChannel writing = channel(path, StandardOpenOption.READ, StandardOpenOption.WRITE);
        try {
            var file = new NioFile(path, inUse, channel(path, StandardOpenOption.READ), writing);
            inUse.beginWriting(file.name());
            return file;
        } catch (IOException e) {
            closeQuietly(writing);
            throw e;
        }
    }

    /** Opens a file, but does not follow links, so that no other file is overwritten. */
    static FileChannel channel(Path path, StandardOpenOption... openOptions) throws IOException {
        Set<OpenOption> options = new HashSet<>(List.of(openOptions));
        options.add(LinkOption.NOFOLLOW_LINKS);
        try {
            return PortableFiles.open(path, options);
        } catch (IOException e) {
            if (Files.isSymbolicLink(path)) {
                throw new IOException(path + " is a link to another file, and is not followed: remove the link", e);
            }
            throw e;
        }
    }

    @Override
    public String name() {
        return path.getFileName().toString();
    }

    @Override
    public long size() throws IOException {
        return Files.size(path);
    }

    @Override
    public int write(ByteBuffer source, long position) throws IOException {
        try {
            FileChannel channel = writing();
            return BUFFERS.write(source, part -> channel.write(part, position));
        } catch (IOException e) {
            throw DiskErrors.translateWriteError(path, e);
        }
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
        return withReadChannel(channel -> BUFFERS.read(target, part -> channel.read(part, position)));
    }

    @Override
    public ByteBuffer map(long position, int length) throws IOException {
        return withReadChannel(channel -> channel.map(FileChannel.MapMode.READ_ONLY, position, length));
    }

    private interface Read<T> {
        T from(FileChannel channel) throws IOException;
    }

    /** Repeats a read on a new channel if an interrupt of this or another thread closed the old one. */
    private <T> T withReadChannel(Read<T> read) throws IOException {
        boolean interrupted = false;
        try {
            while (true) {
                interrupted |= Thread.interrupted();
                FileChannel channel = reading;
                try {
                    return read.from(channel);
                } catch (ClosedChannelException e) {
                    interrupted |= Thread.interrupted();
                    reopen(channel);
                }
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    @SuppressWarnings("ReferenceEquality")
    private synchronized void reopen(FileChannel broken) throws IOException {
        if (closed) {
            throw new ClosedChannelException();
        }
        if (reading == broken) {
            reading = FileDescriptors.await(() -> channel(path, StandardOpenOption.READ));
        }
    }

    @Override
    public void force() throws IOException {
        try {
            writing().force(false);
        } catch (IOException e) {
            throw DiskErrors.translateWriteError(path, e);
        }
    }

    @Override
    public synchronized void close() {
        FileChannel written = writing;
        if (written != null && !closed) {
            inUse.endWriting(name());
        }
        closed = true;
        if (written != null) {
            closeQuietly(written);
        }
        closeQuietly(reading);
    }

    private FileChannel writing() throws IOException {
        FileChannel channel = writing;
        return channel != null ? channel : openForWriting();
    }

    private synchronized FileChannel openForWriting() throws IOException {
        if (closed) {
            throw new ClosedChannelException();
        }
        FileChannel channel = writing;
        if (channel == null) {
            channel = FileDescriptors.await(() -> channel(path, StandardOpenOption.READ, StandardOpenOption.WRITE));
            writing = channel;
            inUse.beginWriting(name());
        }
        return channel;
    }

    /** Closes a channel. An error loses no data, because everything important was already fsynced. */
    static void closeQuietly(Closeable channel) {
        try {
            channel.close();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot close a file", e);
        }
    }
}
