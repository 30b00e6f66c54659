package io.raftqueue.internal.engine.jgroups.stack;

import io.raftqueue.internal.base.wire.ByteParts;
import java.io.DataInput;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jgroups.Address;
import org.jgroups.BytesMessage;
import org.jgroups.EmptyMessage;
import org.jgroups.Header;
import org.jgroups.Message;
import org.jgroups.ObjectMessage;
import org.jgroups.Version;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.FailureDetection;
import org.jgroups.protocols.MERGE3;
import org.jgroups.protocols.PingHeader;
import org.jgroups.protocols.TpHeader;
import org.jgroups.protocols.UnicastHeader3;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.NakAckHeader2;
import org.jgroups.protocols.pbcast.STABLE;
import org.jgroups.util.ByteArrayDataInputStream;
import org.jgroups.util.ByteArrayDataOutputStream;
import org.jgroups.util.Digest;
import org.jgroups.util.SeqnoList;
import org.jgroups.util.SizeStreamable;
import org.jgroups.util.Streamable;
import org.jgroups.util.Util;
import org.jspecify.annotations.Nullable;

/**
 * A JGroups message in a frame of {@link PortTransport}. JGroups' own decoder is not used, because it deserializes
 * Java objects and instantiates any class that the sender names.
 *
 * <pre>
 * version(1) group(2) flags(2) source destination headers(1) {protocol(2) magic(2) header}* type(1) payload
 * </pre>
 *
 * {@code group} is 0 for a carrier's message. For one of the stack's own protocols it is the JGroups version, on which
 * their formats depend. Addresses and headers are in the format of JGroups.
 */
final class MessageFrames {
    private static final byte VERSION = 1;
    private static final short CARRIED = 0;

    /** The version and the group. */
    private static final int PREFIX_BYTES = 3;

    private static final byte EMPTY = 0;
    private static final byte BYTES = 1;
    private static final byte SEQUENCE_NUMBERS = 2;
    private static final byte DIGEST = 3;

    /** The headers of the shipped stack. Those of some other protocols contain objects. */
    private static final Set<Class<?>> SHIPPED_HEADERS = Set.of(
            PingHeader.class,
            MERGE3.MergeHeader.class,
            FailureDetection.HeartbeatHeader.class,
            NakAckHeader2.class,
            UnicastHeader3.class,
            STABLE.StableHeader.class,
            GMS.GmsHeader.class);

    static {
        ClassConfigurator.addIfAbsent(CarrierHeader.MAGIC, CarrierHeader.class);
        ClassConfigurator.addIfAbsent(RaftPortAddress.MAGIC, RaftPortAddress.class);
    }

    private MessageFrames() {}

    /** Runs the static initializer, so that any transport can decode this package's header and address. */
    static void registerClasses() {}

    /** Encodes the message without copying an array payload. */
    static ByteParts encode(Message message, @Nullable Address destination, boolean carried) {
        try {
            var out = new ByteArrayDataOutputStream(64, true);
            out.writeByte(VERSION);
            out.writeShort(carried ? CARRIED : Version.version);
            out.writeShort(message.getFlags(false));
            Util.writeAddress(message.getSrc(), out);
            Util.writeAddress(destination, out);
            List<Header> headers = new ArrayList<>(message.getHeaders().values());
            headers.removeIf(TpHeader.class::isInstance); // the cluster name is the same everywhere
            out.writeByte(headers.size());
            for (Header header : headers) {
                out.writeShort(header.getProtId());
                out.writeShort(header.getMagicId());
                header.writeTo(out);
            }
            byte type = typeOf(message);
            out.writeByte(type);
            if (type == SEQUENCE_NUMBERS || type == DIGEST) {
                message.<Streamable>getObject().writeTo(out);
            }
            ByteParts head = ByteParts.of(out.buffer(), 0, out.position());
            return type == BYTES ? head.concat(FrameMessage.payloadOf(message)) : head;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static byte typeOf(Message message) {
        if (!message.hasPayload()) {
            return EMPTY;
        } else if (message.hasArray() && !message.isFlagSet(Message.Flag.SERIALIZED)) {
            return BYTES;
        } else if (message instanceof ObjectMessage && message.getObject() instanceof SeqnoList) {
            return SEQUENCE_NUMBERS;
        } else if (message instanceof ObjectMessage && message.getObject() instanceof Digest) {
            return DIGEST;
        }
        throw new IllegalArgumentException("the Raft port carries no Java objects: send a byte array");
    }

    /** Whether the frame holds a carrier's message. */
    static boolean isCarried(ByteBuffer frame) {
        return group(frame) == CARRIED;
    }

    /** Whether the frame holds a message of the stack's own protocols that this version of JGroups can read. */
    static boolean isCompatible(ByteBuffer frame) {
        return Version.isBinaryCompatible(group(frame));
    }

    private static short group(ByteBuffer frame) {
        if (frame.remaining() <= PREFIX_BYTES || frame.get(frame.position()) != VERSION) {
            throw new IllegalArgumentException("not a JGroups message of version " + VERSION);
        }
        return frame.getShort(frame.position() + 1);
    }

    /**
     * Decodes a frame.
     *
     * @param shipped whether the stack is the shipped one. It has known headers, and does not keep a carrier's message,
     *     whose payload is therefore a view of the frame
     * @throws IllegalArgumentException if it is malformed
     */
    static Message decode(ByteBuffer frame, boolean shipped) {
        boolean carried = isCarried(frame);
        int start = frame.arrayOffset() + frame.position();
        int end = start + frame.remaining();
        var in = new ByteArrayDataInputStream(frame.array(), start + PREFIX_BYTES, frame.remaining() - PREFIX_BYTES);
        try {
            short flags = in.readShort();
            if ((flags & Message.Flag.SERIALIZED.value()) != 0) {
                throw new IOException("it holds a Java object");
            }
            Address source = Objects.requireNonNull(Util.readAddress(in), "it has no sender");
            Address destination = Util.readAddress(in);
            List<Header> headers = new ArrayList<>();
            for (int count = in.readUnsignedByte(); count > 0; count--) {
                short protocol = in.readShort();
                Header header = ClassConfigurator.create(in.readShort());
                if (shipped
                        && !(carried
                                ? header instanceof CarrierHeader && protocol == Carrier.ID
                                : SHIPPED_HEADERS.contains(header.getClass()))) {
                    throw new IOException(
                            "it has a " + header.getClass().getSimpleName() + "; give every member the same stack");
                }
                header.readFrom(in);
                headers.add(header.setProtId(protocol));
            }
            byte type = in.readByte();
            Message message;
            if (type == BYTES) {
                message = shipped && carried
                        ? new BytesMessage(null, frame.array(), in.position(), end - in.position())
                        : new BytesMessage(null, Arrays.copyOfRange(frame.array(), in.position(), end));
            } else if (carried) {
                throw new IOException("it has no array");
            } else {
                message = withoutArray(type, in);
            }
            headers.forEach(header -> message.putHeader(header.getProtId(), header));
            return message.setFlag(flags, false).setSrc(source).setDest(destination);
        } catch (IOException | ClassNotFoundException | RuntimeException e) {
            throw new IllegalArgumentException("not a valid JGroups message: " + e.getMessage(), e);
        }
    }

    private static Message withoutArray(byte type, DataInput in) throws IOException, ClassNotFoundException {
        if (type == EMPTY) {
            return new EmptyMessage();
        }
        SizeStreamable payload = switch (type) {
            case SEQUENCE_NUMBERS -> new SeqnoList();
            case DIGEST -> new Digest();
            default -> throw new IOException("unknown payload type " + type);
        };
        payload.readFrom(in);
        return new ObjectMessage(null, payload);
    }
}
