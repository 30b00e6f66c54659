package io.raftqueue.internal.log;

/** Extracts messages from an entry's payload, which is opaque to the log. Pure and thread-safe. */
@FunctionalInterface
public interface BodyReader {
    /**
     * Returns the encoded body of one message of an entry.
     *
     * @param slot number of the message within the entry, from 0
     */
    byte[] body(byte[] entryPayload, int slot);
}
