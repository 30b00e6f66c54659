package io.raftqueue.benchmark.bare;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/** Writes bodies into a preallocated file, with one fsync for each batch. It starts over at the end, because nothing is read. */
final class BareLog {
    private static final int MAX_BODY_BYTES = 2 << 10;
    private static final int FILE_BYTES = 64 << 20;
    /** As in RaftQueue's segments: Linux caches a file in chunks of this size, and each fsync walks a whole chunk. */
    private static final int PREALLOCATION_STEP = 32 << 10;

    interface Listener {
        /** @param count of all bodies so far */
        void stored(long count) throws IOException;
    }

    private final FileChannel file;
    private final Listener listener;
    private final ByteBuffer buffer = ByteBuffer.allocateDirect(Batcher.MAX_BODIES * MAX_BODY_BYTES);
    private long position;
    private long count;

    private BareLog(FileChannel file, Listener listener) {
        this.file = file;
        this.listener = listener;
    }

    /** Creates the file, and returns where to add bodies. */
    static Batcher start(Path path, Listener listener) throws IOException {
        FileChannel file = FileChannel.open(path, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
        var log = new BareLog(file, listener);
        while (log.position < FILE_BYTES) {
            log.write(ByteBuffer.allocate(PREALLOCATION_STEP));
        }
        file.force(true);
        return Batcher.start("log", log::store);
    }

    private void store(List<byte[]> batch) throws IOException {
        buffer.clear();
        batch.forEach(buffer::put);
        if (position + buffer.position() > FILE_BYTES) {
            position = 0;
        }
        write(buffer.flip());
        file.force(false);
        count += batch.size();
        listener.stored(count);
    }

    private void write(ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) {
            position += file.write(bytes, position);
        }
    }
}
