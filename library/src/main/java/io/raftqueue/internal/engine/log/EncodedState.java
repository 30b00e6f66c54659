package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter.ChunkSink;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The encoded state of a snapshot. It may be larger than the heap, so it is passed on in chunks: from its producer to
 * the snapshot file, and from that file to a decoder, another member or a backup.
 */
public interface EncodedState {
    /** The name of the format in the exceptions of a decoder. */
    String FORMAT_NAME = "state snapshot";

    /** Returns a state that is already in memory. The array is not copied. */
    static EncodedState of(byte[] bytes) {
        return sink -> sink.accept(bytes, bytes.length);
    }

    /**
     * Returns a state that is encoded on demand. {@link SegmentedLog#publish} runs the producer once on its own thread,
     * and again if the disk was full.
     *
     * @param producer writes the same bytes on every call, and lets the sink's exceptions pass
     */
    static EncodedState producedBy(Consumer<ChunkSink> producer) {
        return producer::accept;
    }

    /** Passes all bytes to the sink. If this throws, the bytes passed so far must be discarded. */
    void writeTo(ChunkSink sink);

    /** Returns the number of bytes. Unless the state is in a file, this runs its producer. */
    default int size() {
        int[] size = new int[1];
        writeTo((bytes, count) -> size[0] = Math.addExact(size[0], count));
        return size[0];
    }

    /** Decodes all or the beginning of the state. A state in a file is verified first, and then read in chunks. */
    default <T> T decode(Function<WireReader, T> decoder) {
        ByteBuffer all = toBuffer();
        return decoder.apply(new WireReader(
                FORMAT_NAME, all.remaining(), (offset, target) -> target.put(all.slice(offset, target.remaining()))));
    }

    /**
     * Returns all bytes, for an interface that demands them in one piece. The buffer is a copy on the heap, unless the
     * state is in a file and too large for that: then it is a read-only mapping of the file.
     */
    default ByteBuffer toBuffer() {
        ByteBuffer all = ByteBuffer.allocate(size());
        writeTo((bytes, count) -> all.put(bytes, 0, count));
        return all.flip();
    }
}
