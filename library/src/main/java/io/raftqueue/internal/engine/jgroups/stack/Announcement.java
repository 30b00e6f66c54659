package io.raftqueue.internal.engine.jgroups.stack;

import io.raftqueue.internal.base.wire.ByteParts;
import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.engine.net.PeerCodec;
import java.nio.ByteBuffer;
import org.jgroups.protocols.PING;

/**
 * What a {@link ViewCarrier} tells the members of its view about its node:
 *
 * <pre>
 * kind(1) version(1) processId(8) formatLevel(1) length(2) raftAddress
 * </pre>
 *
 * The carrier's only other payload is the byte {@link #FRAME}, followed by a peer frame.
 */
record Announcement(int kind, long processId, int formatLevel, String raftAddress) {
    static final byte FRAME = 0;

    /** Asks for a {@link #PONG}. */
    static final int PING = 1;

    static final int PONG = 2;

    /** The node has stopped. On a fork channel, its process stays in the view. */
    static final int GOODBYE = 3;

    /** The format level of a node that {@link AddressClaims} refused. Older nodes read it as an unknown level. */
    static final int REFUSED = 0;

    private static final int VERSION = 1;

    ByteParts encode() {
        return new WireWriter(64)
                .putByte(kind)
                .putByte(VERSION)
                .putLong(processId)
                .putByte(formatLevel)
                .putShortString(raftAddress)
                .toParts();
    }

    /** @throws IllegalArgumentException if the payload is malformed */
    static Announcement decode(ByteBuffer payload) {
        int start = payload.arrayOffset() + payload.position();
        var in = new WireReader("announcement", payload.array(), start, start + payload.remaining());
        int kind = in.getByte();
        int version = in.getByte();
        if (version != VERSION || kind < PING || kind > GOODBYE) {
            throw in.malformed("kind " + kind + " of version " + version);
        }
        var announcement = new Announcement(kind, in.getLong(), in.getByte(), PeerCodec.address(in));
        in.end();
        return announcement;
    }
}
