package io.raftqueue.internal.log.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** An open file of a {@link WindowsFileSystem}. */
final class WindowsChannel extends FileChannel {
    private final WindowsRules rules;
    private final FileChannel real;
    private final List<FileLock> locks = new CopyOnWriteArrayList<>();

    WindowsChannel(WindowsRules rules, FileChannel real) {
        this.rules = rules;
        this.real = real;
    }

    boolean locksBefore(long end) {
        return locks.stream().anyMatch(lock -> lock.isValid() && !lock.isShared() && lock.position() < end);
    }

    private FileLock remember(FileLock lock) {
        if (lock != null) {
            locks.add(lock);
        }
        return lock;
    }

    @Override
    public int read(ByteBuffer target) throws IOException {
        rules.checkUnlocked(this, real.position() + target.remaining());
        return real.read(target);
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
        rules.checkUnlocked(this, position + target.remaining());
        return real.read(target, position);
    }

    @Override
    public int write(ByteBuffer source) throws IOException {
        rules.checkWrite();
        rules.checkUnlocked(this, real.position() + source.remaining());
        return real.write(source);
    }

    @Override
    public int write(ByteBuffer source, long position) throws IOException {
        rules.checkWrite();
        rules.checkUnlocked(this, position + source.remaining());
        return real.write(source, position);
    }

    @Override
    public FileLock lock(long position, long size, boolean shared) throws IOException {
        return remember(real.lock(position, size, shared));
    }

    @Override
    public FileLock tryLock(long position, long size, boolean shared) throws IOException {
        return remember(real.tryLock(position, size, shared));
    }

    @Override
    public long position() throws IOException {
        return real.position();
    }

    @Override
    public FileChannel position(long position) throws IOException {
        real.position(position);
        return this;
    }

    @Override
    public long size() throws IOException {
        return real.size();
    }

    @Override
    public FileChannel truncate(long size) throws IOException {
        real.truncate(size);
        return this;
    }

    @Override
    public void force(boolean metadata) throws IOException {
        real.force(metadata);
    }

    @Override
    protected void implCloseChannel() throws IOException {
        real.close();
        rules.onClose(this);
    }

    @Override
    public long read(ByteBuffer[] targets, int offset, int length) {
        throw new UnsupportedOperationException();
    }

    @Override
    public long write(ByteBuffer[] sources, int offset, int length) {
        throw new UnsupportedOperationException();
    }

    @Override
    public long transferTo(long position, long count, WritableByteChannel target) {
        throw new UnsupportedOperationException();
    }

    @Override
    public long transferFrom(ReadableByteChannel source, long position, long count) {
        throw new UnsupportedOperationException();
    }

    @Override
    public MappedByteBuffer map(MapMode mode, long position, long size) {
        throw new UnsupportedOperationException();
    }
}
