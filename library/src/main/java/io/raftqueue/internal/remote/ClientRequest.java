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

/** A client's request to a server. It is encoded as a version byte, followed by the output of {@link #write}. */
public sealed interface ClientRequest {
    /** The protocol version. A server supports every earlier version. */
    int VERSION = 1;

    /** The maximum number of queues in a stats request. */
    int MAX_QUEUES = 1_000;

    /**
     * Applies commands, each only once no matter how often the request is retried.
     *
     * @param batch its epoch is 0, its serial is the request number, and the lower half of its node id is the session
     *     id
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

    /** Reads the stats of these queues, reflecting everything that was acknowledged before this request. */
    record GetStats(List<String> queues) implements ClientRequest {
        @Override
        public void write(WireWriter out) {
            out.putByte(2).putVarint(queues.size());
            queues.forEach(out::putString);
        }
    }

    /** Like {@link GetStats}, for all queues that the client may browse. */
    record GetAllStats() implements ClientRequest {
        @Override
        public void write(WireWriter out) {
            out.putByte(3);
        }
    }

    /** Lists up to {@code limit} messages of a queue in the given states, starting at id {@code from}. */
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

    /** Reads the body or error text of a browsed message that was too large to be included in the listing. */
    record Read(String queue, long id, long bodyQueue, long body) implements ClientRequest {
        @Override
        public void write(WireWriter out) {
            out.putByte(5).putString(queue).putVarint(id).putVarint(bodyQueue).putVarint(body);
        }
    }

    /** Long-polls until the queue has messages or the time has elapsed. */
    record Await(String queue, boolean leases, long millis) implements ClientRequest {
        @Override
        public void write(WireWriter out) {
            out.putByte(6).putString(queue).putFlag(leases).putVarint(millis);
        }
    }

    /** Writes the kind, then the fields in order: queues as strings, and states as a bit set. */
    void write(WireWriter out);

    default byte[] encoded() {
        WireWriter out = new WireWriter(64);
        out.putByte(VERSION);
        write(out);
        return out.toByteArray();
    }

    /**
     * Decodes all of {@code bytes}. Throws {@link MalformedBytesException} unless they are a valid request of this
     * version.
     */
    static ClientRequest decode(byte[] bytes) {
        WireReader in = new WireReader("request of a client", bytes);
        int version = in.getByte();
        if (version != VERSION) {
            throw in.malformed("version " + version
                    + " is not supported by this release: use a client that is not newer than its servers");
        }
        ClientRequest request = switch (in.getByte()) {
            case 1 -> new Apply(CommandCodec.decodeRest(in));
            case 2 -> new GetStats(queues(in));
            case 3 -> new GetAllStats();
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
        int count = in.getCount(0, MAX_QUEUES, 2, "number of queues");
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
