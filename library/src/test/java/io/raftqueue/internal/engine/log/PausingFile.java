package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import io.raftqueue.internal.engine.log.disk.DiskFile;
import io.raftqueue.simulation.Proxies;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/**
 * A file whose calls often return late, so that other threads run meanwhile. As on a real disk, an fsync does not cover
 * what they write during it.
 *
 * @param beforeForce gets the file's name
 */
record PausingFile(DiskFile file, SplittableRandom random, Consumer<String> beforeForce) implements DiskFile {
    static DiskDirectory allOf(DiskDirectory disk, SplittableRandom random, Consumer<String> beforeForce) {
        return Proxies.of(DiskDirectory.class, (proxy, method, arguments) -> {
            Object result = Proxies.forward(disk, method, arguments);
            return result instanceof DiskFile file ? new PausingFile(file, random, beforeForce) : result;
        });
    }

    @Override
    public String name() {
        return file.name();
    }

    @Override
    public long size() throws IOException {
        return file.size();
    }

    @Override
    public int write(ByteBuffer source, long position) throws IOException {
        int written = file.write(source, position);
        pause();
        return written;
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
        int read = file.read(target, position);
        pause();
        return read;
    }

    @Override
    public void force() throws IOException {
        beforeForce.accept(name());
        try {
            file.force();
        } finally {
            pause();
        }
    }

    @Override
    public void close() {
        file.close();
    }

    private void pause() {
        if (random.nextBoolean()) {
            try {
                Thread.sleep(1L << random.nextInt(7));
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        }
    }
}
