package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.base.wire.ByteSource;

/** Finds messages in an entry's payload, which is opaque to the log. Pure and thread-safe. */
@FunctionalInterface
public interface BodyReader {
    /**
     * Returns the position of the encoded body of one message. Each access to the payload may read from the disk.
     *
     * @param slot number of the message within the entry, from 0
     */
    ByteSource.Range locate(ByteSource entryPayload, int slot);

    /** Returns the encoded body of one message. */
    default byte[] body(byte[] entryPayload, int slot) {
        ByteSource payload = ByteSource.of(entryPayload);
        ByteSource.Range range = locate(payload, slot);
        return payload.bytes(range.from(), range.to());
    }
}
