package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.model.command.MessageBody;
import java.nio.ByteBuffer;
import java.util.Map;

/** Message bodies whose content does not matter, or only identifies them. */
final class Bodies {
    private static final String BINARY = "application/octet-stream";

    private Bodies() {}

    static MessageBody zeros(int bytes) {
        return new MessageBody(new byte[bytes], BINARY, Map.of(), 0, null);
    }

    /** Begins with the number, because the checks of the simulation identify a message by its first eight bytes. */
    static MessageBody numbered(int bytes, long number) {
        return numbered(bytes, number, BINARY, Map.of());
    }

    static MessageBody numbered(int bytes, long number, String contentType, Map<String, String> headers) {
        return new MessageBody(ByteBuffer.allocate(bytes).putLong(number).array(), contentType, headers, 0, null);
    }
}
