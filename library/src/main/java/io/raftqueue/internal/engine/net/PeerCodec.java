package io.raftqueue.internal.engine.net;

import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.base.wire.ByteParts;
import io.raftqueue.internal.base.wire.RecordTable;
import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.consensus.InternalEntryCodec;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.consensus.RaftMessage;
import io.raftqueue.internal.engine.net.PeerMessage.Admin;
import io.raftqueue.internal.engine.net.PeerMessage.AdminResponse;
import io.raftqueue.internal.engine.net.PeerMessage.Consensus;
import io.raftqueue.internal.engine.net.PeerMessage.Envelope;
import io.raftqueue.internal.engine.net.PeerMessage.Forward;
import io.raftqueue.internal.engine.net.PeerMessage.ForwardRejected;
import io.raftqueue.internal.engine.net.PeerMessage.Hello;
import io.raftqueue.internal.engine.net.PeerMessage.HelloResponse;
import io.raftqueue.internal.engine.net.PeerMessage.InitialConfiguration;
import io.raftqueue.internal.engine.net.PeerMessage.Presence;
import io.raftqueue.internal.engine.net.PeerMessage.SnapshotChunk;
import io.raftqueue.internal.engine.net.PeerMessage.SnapshotProgress;
import java.nio.ByteBuffer;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The format of an {@link Envelope}: version, tag, cluster id, sender, its id and address, target, then the fields that
 * {@link PeerMessage#write} writes, and the data. Integers are big-endian; a missing UUID is sixteen zeros; a string is
 * length(2) and UTF-8, a byte array length(4) and bytes. The frame around it has the checksum. Malformed input throws
 * an IllegalArgumentException.
 */
public final class PeerCodec {
    public static final byte VERSION = 1;

    /** Limited, because responses and log lines quote names and addresses. */
    private static final int MAX_NAME_LENGTH = 1_024;
    /** The maximum length of a human-readable text, in characters. Longer texts are truncated. */
    private static final int MAX_TEXT_LENGTH = 8_192;

    private static final RecordTable<PeerMessage> MESSAGES = new RecordTable<PeerMessage>()
            .add(Consensus.class, PeerMessage::write, Consensus::read)
            .add(Forward.class, PeerMessage::write, Forward::read)
            .add(ForwardRejected.class, PeerMessage::write, ForwardRejected::read)
            .add(Hello.class, PeerMessage::write, Hello::read)
            .add(HelloResponse.class, PeerMessage::write, HelloResponse::read)
            .add(InitialConfiguration.class, PeerMessage::write, InitialConfiguration::read)
            .add(Admin.class, PeerMessage::write, Admin::read)
            .add(AdminResponse.class, PeerMessage::write, AdminResponse::read)
            .add(SnapshotChunk.class, PeerMessage::write, SnapshotChunk::read)
            .add(SnapshotProgress.class, PeerMessage::write, SnapshotProgress::read)
            .add(Presence.class, PeerMessage::write, Presence::read)
            .add(PeerMessage.WallClockTime.class, PeerMessage::write, PeerMessage.WallClockTime::read)
            .add(PeerMessage.Restored.class, PeerMessage::write, PeerMessage.Restored::read)
            .add(PeerMessage.BodyRequest.class, PeerMessage::write, PeerMessage.BodyRequest::read)
            .add(PeerMessage.BodyResponse.class, PeerMessage::write, PeerMessage.BodyResponse::read);

    private PeerCodec() {}

    public static byte[] encode(Envelope e) {
        return encodeParts(e).join();
    }

    /** Encodes the envelope without copying its data. */
    public static ByteParts encodeParts(Envelope e) {
        WireWriter head = new WireWriter(192);
        PeerMessage message = e.message() instanceof PeerMessage.Untagged untagged ? untagged.wrap() : e.message();
        int tag = MESSAGES.tag(message);
        head.putByte(VERSION).putByte(tag);
        putUuid(head, e.clusterId());
        head.putUuid(e.sender()).putShortString(e.senderId()).putShortString(e.senderAddress());
        putUuid(head, e.target());
        MESSAGES.write(tag, message, head);
        ByteParts data = message.data();
        return data == null
                ? head.toParts()
                : head.putInt(data.size()).toParts().concat(data);
    }

    /** Returns the sender's cluster, if it has one, without decoding the rest of the envelope. */
    public static @Nullable UUID clusterOf(ByteParts frame) {
        ByteBuffer head = ByteBuffer.allocate(2 + 2 * Long.BYTES);
        frame.copyTo(head, 0);
        return clusterOf(head.flip());
    }

    /** As {@link #clusterOf(ByteParts)}, for the remaining bytes of a heap buffer. */
    public static @Nullable UUID clusterOf(ByteBuffer frame) {
        int start = frame.arrayOffset() + frame.position();
        WireReader in = new WireReader("peer message", frame.array(), start, start + frame.remaining());
        in.getByte(); // the version
        in.getByte(); // the tag
        return uuid(in);
    }

    public static Envelope decode(byte[] bytes) {
        return decode(ByteBuffer.wrap(bytes));
    }

    /** Decodes the remaining bytes of a heap buffer. The result does not refer to the buffer. */
    public static Envelope decode(ByteBuffer frame) {
        int start = frame.arrayOffset() + frame.position();
        WireReader in = new WireReader("peer message", frame.array(), start, start + frame.remaining());
        int version = in.getByte();
        if (version != VERSION) {
            throw in.malformed("version " + version + ", this node reads " + VERSION);
        }
        int tag = in.getByte();
        UUID cluster = uuid(in);
        UUID sender = uuid(in);
        if (sender == null) {
            throw in.malformed("no sender");
        }
        String senderId = name(in);
        String senderAddress = address(in);
        UUID target = uuid(in);
        PeerMessage message = MESSAGES.read(tag, in);
        in.end();
        if (message instanceof Consensus c) {
            check(c.envelope(), cluster, sender, target);
        }
        return new Envelope(cluster, sender, senderId, senderAddress, target, message);
    }

    /** Checks that the message's addresses equal the envelope's, to prevent impersonation. */
    private static void check(
            io.raftqueue.internal.engine.consensus.Envelope inner,
            @Nullable UUID cluster,
            UUID sender,
            @Nullable UUID target) {
        if (!inner.from().equals(sender)
                || !inner.to().equals(target)
                || (inner.clusterId() != null && !inner.clusterId().equals(cluster))) {
            throw new IllegalArgumentException("a consensus message whose addresses are not those of its envelope");
        }
        if (inner.message() instanceof RaftMessage.AppendRequest request) {
            for (Entry entry : request.entries()) {
                if (entry.internal()) {
                    check(InternalEntryCodec.decode(entry.payload()), cluster);
                }
            }
        }
    }

    /** Rejects a malformed configuration, which would stop a member on every start once it is in the log. */
    private static void check(@Nullable Configuration configuration, @Nullable UUID cluster) {
        if (configuration != null) {
            if (cluster != null && !configuration.clusterId().equals(cluster)) {
                throw new IllegalArgumentException("the members of another cluster");
            }
            for (Member m : configuration.members()) {
                checkName(m.id());
                checkName(m.httpAddress());
                HostPort.parse("raft address", checkName(m.raftAddress()), HostPort.Use.CONNECT);
            }
        }
    }

    /** Reads an encoded configuration, and checks it now, because it is decoded only later. */
    static byte[] configuration(WireReader in) {
        byte[] bytes = in.getBytes(in.getLength());
        Configuration configuration = InternalEntryCodec.decode(bytes);
        if (configuration == null) {
            throw new IllegalArgumentException("an initial configuration without members");
        }
        check(configuration, null);
        return bytes;
    }

    static void putUuid(WireWriter out, @Nullable UUID uuid) {
        out.putLong(uuid == null ? 0 : uuid.getMostSignificantBits());
        out.putLong(uuid == null ? 0 : uuid.getLeastSignificantBits());
    }

    static @Nullable UUID uuid(WireReader in) {
        long high = in.getLong();
        long low = in.getLong();
        return high == 0 && low == 0 ? null : new UUID(high, low);
    }

    /** A name, or an address that may be empty. */
    static String name(WireReader in) {
        return checkName(in.getShortString("name or address"));
    }

    /** Reads an address to which a response can be sent. */
    public static String address(WireReader in) {
        String address = name(in);
        HostPort.parse("address", address, HostPort.Use.CONNECT);
        return address;
    }

    /** Validates a name or address, because log lines and responses quote it. */
    private static String checkName(String name) {
        if (name.length() > MAX_NAME_LENGTH) {
            throw new IllegalArgumentException("a name or address of " + name.length() + " characters");
        }
        for (int i = 0; i < name.length(); i++) {
            if (isControl(name.charAt(i))) {
                throw new IllegalArgumentException("a name or address with line ends or other control characters");
            }
        }
        return name;
    }

    /** Truncates a human-readable text to the maximum length. */
    static String truncate(String text) {
        return text.substring(0, Math.min(MAX_TEXT_LENGTH, text.length()));
    }

    static String onOneLine(String text) {
        var line = new StringBuilder(text.length());
        text.chars().forEach(c -> line.append(isControl(c) ? ' ' : (char) c));
        return line.toString();
    }

    /** Includes line ends. */
    private static boolean isControl(int c) {
        return Character.isISOControl(c) || c == 0x2028 || c == 0x2029;
    }
}
