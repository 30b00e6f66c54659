package io.raftqueue.internal.engine.log.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** An open file of a {@link WindowsFileSystem}. */
final class WindowsChannel extends ForwardingChannel {
    private final WindowsRules rules;
    private final List<FileLock> locks = new CopyOnWriteArrayList<>();

    WindowsChannel(WindowsRules rules, FileChannel real) {
        super(real);
        this.rules = rules;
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
    protected void implCloseChannel() throws IOException {
        real.close();
        rules.onClose(this);
    }
}
