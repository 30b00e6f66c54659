package io.raftqueue.internal.engine.net;

import io.raftqueue.Transport;
import io.raftqueue.internal.base.wire.ByteParts;
import io.raftqueue.internal.model.command.CommandCodec;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * The wire format of a connection between two members. Only the side that connected sends frames, after a greeting. The
 * other side sends one byte every half second while it receives data (see {@link KeepAlive}):
 *
 * <pre>
 * greeting  'R' 'Q' transport(1) version(1) processId(8)
 * frame     length(4) crc32c-of-payload(4) payload(length)
 * </pre>
 *
 * The transport is 'P' for the direct one and 'J' for JGroups, or that letter in lower case in a {@link #claim}.
 *
 * <p>The process id is a random number of the process that connected: see {@link DuplicateProcesses}. Malformed data
 * closes the connection. The sender then reconnects, and Raft retransmits.
 */
public final class Frames {
    static final byte VERSION = 2;
    public static final int HEADER = 8;
    /** The largest entry, and the fields around it. */
    static final int MAX_PAYLOAD = CommandCodec.MAX_BATCH_BYTES + (1 << 20);

    private static final int SMALL_PAYLOAD = 256 << 10;

    private Frames() {}

    public static byte[] greeting(Transport transport, long processId) {
        return greeting(letter(transport), processId);
    }

    /** The greeting for a node that uses the other transport at the address of a member. It may have lost its disk. */
    static byte[] claim(Transport transport, long processId) {
        return greeting(Character.toLowerCase(letter(transport)), processId);
    }

    private static byte[] greeting(char transport, long processId) {
        return ByteBuffer.allocate(4 + Long.BYTES)
                .put(new byte[] {'R', 'Q', (byte) transport, VERSION})
                .putLong(processId)
                .array();
    }

    private static char letter(Transport transport) {
        return transport == Transport.DIRECT ? 'P' : 'J';
    }

    public static long readGreeting(Transport transport, DataInputStream in) throws IOException {
        byte[] actual = new byte[4];
        in.readFully(actual);
        if (actual[0] != 'R' || actual[1] != 'Q' || "PJpj".indexOf(actual[2]) < 0) {
            throw new IOException("not a RaftQueue peer");
        }
        if (Character.toUpperCase(actual[2]) != letter(transport)) {
            throw new OtherTransportException(transport, Character.isLowerCase(actual[2]));
        }
        if (actual[3] != VERSION) {
            throw new IOException("peer protocol version " + actual[3] + ", this node speaks " + VERSION);
        }
        return in.readLong();
    }

    public static void writeHeader(ByteBuffer to, ByteParts payload) {
        to.putInt(payload.size()).putInt(crc(payload));
    }

    static int readLength(DataInputStream in) throws IOException {
        int length = in.readInt();
        if (length <= 0 || length > MAX_PAYLOAD) {
            throw new IOException("frame of " + length + " bytes, 1 to " + MAX_PAYLOAD + " are allowed");
        }
        return length;
    }

    /** Reads the rest of the frame. A large frame is allocated only after its first part has arrived. */
    static ByteBuffer readPayload(DataInputStream in, int length) throws IOException {
        int crc = in.readInt();
        byte[] payload = new byte[Math.min(length, SMALL_PAYLOAD)];
        in.readFully(payload);
        if (length > payload.length) {
            payload = Arrays.copyOf(payload, length);
            in.readFully(payload, SMALL_PAYLOAD, length - SMALL_PAYLOAD);
        }
        return verified(ByteBuffer.wrap(payload), crc);
    }

    /** Reads the rest of the frame into a buffer that is large enough. */
    static ByteBuffer readPayload(DataInputStream in, int length, byte[] buffer) throws IOException {
        int crc = in.readInt();
        in.readFully(buffer, 0, length);
        return verified(ByteBuffer.wrap(buffer, 0, length), crc);
    }

    private static ByteBuffer verified(ByteBuffer payload, int expected) throws IOException {
        CRC32C crc = new CRC32C();
        crc.update(payload.array(), payload.arrayOffset(), payload.limit());
        if ((int) crc.getValue() != expected) {
            throw new IOException("frame checksum mismatch");
        }
        return payload;
    }

    private static int crc(ByteParts payload) {
        CRC32C crc = new CRC32C();
        payload.update(crc);
        return (int) crc.getValue();
    }
}
