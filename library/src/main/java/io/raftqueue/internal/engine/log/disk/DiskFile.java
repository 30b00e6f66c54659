package io.raftqueue.internal.engine.log.disk;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;

/** An open file. Written data is durable only after {@link #force()}. Thread-safe. */
public interface DiskFile extends AutoCloseable {
    /** The name inside its directory. */
    String name();

    long size() throws IOException;

    /** Writes some or all of the buffer at the position. The file grows if necessary. */
    int write(ByteBuffer source, long position) throws IOException;

    /** Reads at the position, perhaps less than fits into the buffer. Returns -1 at or after the end. */
    int read(ByteBuffer target, long position) throws IOException;

    /** Fsyncs the file, making all earlier writes durable. */
    void force() throws IOException;

    @Override
    void close();

    /** Writes the whole buffer. Continues after a short write; throws if nothing was written. */
    default void writeFully(ByteBuffer source, long position) throws IOException {
        long at = position;
        while (source.hasRemaining()) {
            int written = write(source, at);
            if (written <= 0) {
                throw new IOException("write of " + source.remaining() + " bytes at " + at + " of " + name()
                        + " wrote nothing: the device takes no more data");
            }
            at += written;
        }
    }

    /** Like {@link #writeFully}, but returns false on a full disk, in which case the write may be partial. */
    default boolean tryWrite(ByteBuffer source, long position) throws IOException {
        try {
            writeFully(source, position);
            return true;
        } catch (DiskFullException full) {
            return false;
        }
    }

    /** Like {@link #force}, but returns false on a full disk, in which case a power loss may undo earlier writes. */
    default boolean tryForce() throws IOException {
        try {
            force();
            return true;
        } catch (DiskFullException full) {
            return false;
        }
    }

    /** Returns a part of a file that no longer changes, if possible without using the heap. It outlives this handle. */
    default ByteBuffer map(long position, int length) throws IOException {
        ByteBuffer copy = ByteBuffer.allocate(length);
        readFully(copy, position);
        return copy.flip();
    }

    /** Fills the buffer, or throws at the end of the file. */
    default void readFully(ByteBuffer target, long position) throws IOException {
        long at = position;
        while (target.hasRemaining()) {
            int read = read(target, at);
            if (read < 0) {
                throw new EOFException("end of " + name() + " at " + at + ", " + target.remaining() + " bytes short");
            }
            at += read;
        }
    }
}
