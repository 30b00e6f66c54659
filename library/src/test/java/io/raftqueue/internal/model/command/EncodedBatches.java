package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.wire.ByteSource;
import io.raftqueue.internal.base.wire.WireReader;
import java.util.Arrays;

/** Reads the messages of an encoded batch by slot, as the log does. */
public final class EncodedBatches {
    private EncodedBatches() {}

    public static byte[] message(byte[] batch, int slot) {
        ByteSource.Range range = CommandCodec.locate(ByteSource.of(batch), slot);
        return Arrays.copyOfRange(batch, range.from(), range.to());
    }

    /** Reads only the header, so that a fuzzer can look for messages in a batch whose commands are malformed. */
    public static int messageCount(byte[] batch) {
        var in = new WireReader("command batch", batch);
        in.skip(1 + 16); // the level and the node
        in.getVarint();
        in.getVarint();
        return in.getCount(0, Integer.MAX_VALUE, Integer.BYTES, "number of messages");
    }
}
