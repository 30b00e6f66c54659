package io.raftqueue.internal.remote;

import io.raftqueue.internal.queue.CommandBatch;
import io.raftqueue.internal.queue.CommandCodec;
import io.raftqueue.internal.queue.StoredState;
import io.raftqueue.internal.text.Name;
import io.raftqueue.internal.wire.MalformedBytesException;
import io.raftqueue.internal.wire.WireReader;
import io.raftqueue.internal.wire.WireWriter;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * What a client asks of a server. The bytes are a version, the kind, and what {@link #write} says.
 */
public sealed interface ClientRequest {
    /** The version of requests and answers. A server answers each version that it ever knew. */
    int VERSION = 1;

    /** The most queues that one request may look at. */
    int MOST_QUEUES = 1_000;

    /**
     * To apply commands, each once, however often this comes.
     *
     * @param batch whose epoch is 0, and whose serial is the number of the request; the lower half of its node is that of the
     *     session
     */
    record Apply(CommandBatch batch) implements ClientRequest {
        Apply(long session, long request, CommandBatch batch) {
            this(new CommandBatch(batch.level(), new UUID(0, session), 0, request, batch.commands()));
        }

        long session() {
            return batch.node().getLeastSignificantBits();
        }

        @Override
        public void write(WireWriter out) {
            out.putByte(1).putBytes(CommandCodec.encode(batch));
        }
    }

    /** What all that was acknowledged before this request has made of these queues. */
    record Look(List<String> queues) implements ClientRequest {
        @Override
        public void write(WireWriter out) {
            out.putByte(2).putVarint(queues.size());
            queues.forEach(out::putString);
        }
    }

    /** As {@link Look}, of all queues that the client may see. */
    record LookAtAll() implements ClientRequest {
        @Override
        public void write(WireWriter out) {
            out.putByte(3);
        }
    }

    /** Up to {@code limit} messages of a queue in these states, with ids from {@code from} on. */
    record Browse(String queue, Set<StoredState> states, long from, int limit) implements ClientRequest {
        @Override
        public void write(WireWriter out) {
            int bits = 0;
            for (StoredState state : states) {
                bits |= 1 << state.number();
            }
            out.putByte(4).putString(queue).putByte(bits).putVarint(from).putVarint(limit);
        }
    }

    /** The body of a message that was browsed, or of its error: too large to have come with it. */
    record Read(String queue, long id, long bodyQueue, long body) implements ClientRequest {
        @Override
        public void write(WireWriter out) {
            out.putByte(5).putString(queue).putVarint(id).putVarint(bodyQueue).putVarint(body);
        }
    }

    /** To be told when the queue has messages, or the time is over. */
    record Await(String queue, boolean leases, long millis) implements ClientRequest {
        @Override
        public void write(WireWriter out) {
            out.putByte(6).putString(queue).putFlag(leases).putVarint(millis);
        }
    }

    /** Writes the kind, and then the parts in their order; queues as strings, states as one bit each. */
    void write(WireWriter out);

    default byte[] encoded() {
        WireWriter out = new WireWriter(64);
        out.putByte(VERSION);
        write(out);
        return out.toByteArray();
    }

    /** Reads all of {@code bytes}; throws {@link MalformedBytesException} for anything that is no request of this version. */
    static ClientRequest decode(byte[] bytes) {
        WireReader in = new WireReader("request of a client", bytes);
        int version = in.getByte();
        if (version != VERSION) {
            throw in.malformed("version " + version
                    + " is not read by this release: use a client that is not newer than its servers");
        }
        ClientRequest request = switch (in.getByte()) {
            case 1 -> new Apply(CommandCodec.decode(in.getRest()));
            case 2 -> new Look(queues(in));
            case 3 -> new LookAtAll();
            case 4 -> new Browse(queue(in), states(in.getByte()), in.getNumber("first id"), in.getSmallNumber("limit"));
            case 5 -> new Read(queue(in), in.getNumber("id"), in.getNumber("body queue"), in.getNumber("id of a body"));
            case 6 -> new Await(queue(in), in.getFlag(), in.getNumber("time to wait"));
            default -> throw in.malformed("its kind is not known to this release");
        };
        in.end();
        return request;
    }

    private static String queue(WireReader in) {
        return Name.checked("queue name", in.getString(Name.MAX_LENGTH, "queue name"));
    }

    private static List<String> queues(WireReader in) {
        int count = in.getCount(0, MOST_QUEUES, 2, "number of queues");
        List<String> queues = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            queues.add(queue(in));
        }
        return queues;
    }

    private static Set<StoredState> states(int bits) {
        Set<StoredState> states = EnumSet.noneOf(StoredState.class);
        for (StoredState state : StoredState.values()) {
            if ((bits & 1 << state.number()) != 0) {
                states.add(state);
            }
        }
        return states;
    }
}
