package io.raftqueue.internal.model.protocol;

import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.internal.base.text.ConsumerName;
import io.raftqueue.internal.base.text.MessageName;
import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.base.wire.MalformedBytesException;
import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.model.command.ClientCommand;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand.Lease;
import io.raftqueue.internal.model.command.Feature;
import io.raftqueue.internal.model.command.OutcomeLookup;
import io.raftqueue.internal.model.command.Selection;
import io.raftqueue.internal.model.command.StoredOutcome;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.model.command.TenantStats;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A client's request to a server. It is encoded as the version byte, then a flag and the id of the
 * cluster that the client is bound to, then the output of {@link #write}. {@link Protocol} adapts it to earlier versions.
 */
public sealed interface ClientRequest {

    /** The latest protocol version. A server supports every earlier version, and responds in that of the request. */
    int VERSION = 2;

    /** The response header with the port that the request came from. A client detects a proxy by it. From version 2. */
    String PEER_PORT_HEADER = "Raftqueue-Peer-Port";

    /** The request header with the newest format level whose results the client can decode. Clients below level 9 omit it. */
    String LEVEL_HEADER = "Raftqueue-Client-Level";

    /** The maximum number of queues in a request for stats, or in a wait. */
    int MAX_QUEUES = 1_000;

    /**
     * A decoded request.
     *
     * @param cluster the only cluster that may execute it, or null for any
     */
    record Envelope(int version, @Nullable UUID cluster, ClientRequest request) {}

    /**
     * Applies commands, each only once no matter how often the request is retried. Several of these can share a request
     * number, at different positions, and be in flight together.
     *
     * @param batch its epoch is 0, its serial is the request number, and the lower half of its node id is the session
     *     id
     * @param firstPosition the position of the first command under the request number
     * @param after the node first waits until it has submitted the commands before this position; 0 if the client
     *     already has their results
     */
    record Apply(CommandBatch batch, int firstPosition, int after) implements ClientRequest {
        static final int KIND = 1;

        public long session() {
            return batch.node().getLeastSignificantBits();
        }

        @Override
        public boolean isWrite() {
            return true;
        }

        @Override
        public void write(WireWriter out) {
            out.putByte(KIND).putVarint(firstPosition).putVarint(after).putBytes(CommandCodec.encode(batch));
        }

        private static Apply read(WireReader in) {
            int max = ClientCommand.MAX_COMMANDS_PER_REQUEST;
            int first = (int) in.getVarint(0, max - 1, "first position");
            int after = (int) in.getVarint(0, first, "position to wait for");
            return new Apply(CommandCodec.decodeRest(in), first, after);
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

    /** Reads the redrives of a queue after a read barrier. They are the only result of the response. */
    record GetRedrives(String queue) implements ClientRequest {

        @Override
        public void write(WireWriter out) {
            out.putByte(13).putString(queue);
        }
    }

    /** Like {@link GetRedrives}, for the largest tenants of a queue. Needs format level 9. */
    record GetTenants(String queue, int limit) implements ClientRequest {

        @Override
        public void write(WireWriter out) {
            out.putByte(14).putString(queue).putVarint(limit);
        }
    }

    /** Like {@link GetAllStats}, for the topics of a queue and the queues whose dead letters it gets. Needs format level 10. */
    record GetSources(String queue) implements ClientRequest {

        @Override
        public void write(WireWriter out) {
            out.putByte(17).putString(queue);
        }
    }

    /** Like {@link GetRedrives}, for the subscriptions of a queue. Needs format level 9. */
    record GetSubscribers(String queue) implements ClientRequest {

        @Override
        public void write(WireWriter out) {
            out.putByte(15).putString(queue);
        }
    }

    /**
     * Reads outcomes after a read barrier. They are the only result of the response, which has their bodies up to a limit in
     * bytes. Needs format level 9.
     *
     * @param waitMillis unless it is 0, the server long-polls until one of the messages is not pending
     */
    record GetOutcomes(List<OutcomeLookup> lookups, long waitMillis) implements ClientRequest {

        @Override
        public void write(WireWriter out) {
            out.putByte(16).putVarint(lookups.size());
            lookups.forEach(lookup -> lookup.write(out));
            out.putVarint(waitMillis);
        }

        private static GetOutcomes read(WireReader in) {
            List<OutcomeLookup> lookups =
                    in.getList(1, StoredOutcome.MAX_PER_REQUEST, 4, "number of lookups", OutcomeLookup::read);
            return new GetOutcomes(lookups, in.getNumber("time to wait"));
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

    /** Lists the selected messages of a queue. */
    record Select(String queue, Selection selection) implements ClientRequest {

        @Override
        public void write(WireWriter out) {
            if (selection instanceof Selection.Named named) {
                out.putByte(9).putString(queue).putString(named.name());
            } else if (selection instanceof Selection.InDeliveryOrder page) {
                out.putByte(10)
                        .putString(queue)
                        .putVarint(page.priority())
                        .putVarint(page.fromId())
                        .putVarint(page.limit());
            }
        }

        private static Select readNamed(WireReader in) {
            return new Select(
                    ClientRequest.queue(in),
                    new Selection.Named(in.getString(MessageName.MAX_BYTES, "name of a message")));
        }

        private static Select readInDeliveryOrder(WireReader in) {
            return new Select(
                    ClientRequest.queue(in),
                    new Selection.InDeliveryOrder(
                            in.getSmallNumber("priority"), in.getNumber("first id"), in.getSmallNumber("limit")));
        }
    }

    /** Reads the body or error text of a browsed message that was too large to be included in the listing. */
    record Read(String queue, long id, long bodyQueue, long body) implements ClientRequest {
        @Override
        public void write(WireWriter out) {
            out.putByte(5).putString(queue).putVarint(id).putVarint(bodyQueue).putVarint(body);
        }
    }

    /** A queue that a client waits for, and whether it wants to lease the messages rather than take them. */
    record Watch(String queue, boolean leases) {
        static Watch read(WireReader in) {
            return new Watch(ClientRequest.queue(in), in.getFlag());
        }
    }

    /**
     * Long-polls until one of the queues has messages, or the time has elapsed. The response has the stats of that
     * queue.
     */
    record Await(List<Watch> queues, long millis) implements ClientRequest {
        static final int KIND = 6;

        @Override
        public long waitMillis() {
            return millis;
        }

        @Override
        public void write(WireWriter out) {
            out.putByte(KIND).putVarint(queues.size());
            queues.forEach(watch -> out.putString(watch.queue()).putFlag(watch.leases()));
            out.putVarint(millis);
        }

        private static Await read(WireReader in) {
            List<Watch> queues = in.getList(1, MAX_QUEUES, 3, "number of queues", Watch::read);
            return new Await(queues, in.getNumber("time to wait"));
        }
    }

    /**
     * Opens the session if necessary, and applies a no-op at the first position of this request number. Afterwards no
     * earlier request of the session can be applied. If that position was already used, the response has its result.
     *
     * @param role the role that the client needs for {@code queue}, so that only writers can add to the log
     */
    record Fence(long session, long request, ClientRole role, String queue) implements ClientRequest {

        @Override
        public void write(WireWriter out) {
            out.putByte(7)
                    .putVarint(session)
                    .putVarint(request)
                    .putString(role.word())
                    .putString(queue);
        }

        private static Fence read(WireReader in) {
            long session = in.getVarint(1, Long.MAX_VALUE, "session");
            long request = in.getVarint(1, Long.MAX_VALUE, "request");
            return new Fence(session, request, sessionRole(in), ClientRequest.queue(in));
        }
    }

    private static ClientRole sessionRole(WireReader in) {
        ClientRole role = ClientRole.parse(in.getString(Name.MAX_LENGTH, "role"));
        if (role == ClientRole.BROWSE) {
            throw in.malformed("the role browse cannot open a session");
        }
        return role;
    }

    /**
     * Applies no-ops at positions of commands that were rejected. The response has the results of those that another copy of
     * the request had applied, and the others can no longer be. Needs format level 8.
     */
    record Resolve(long session, long request, List<Position> positions) implements ClientRequest {
        /** The position of a command, and a role that the client has for a queue. Only the role receive gets messages. */
        public record Position(int index, ClientRole role, String queue) {}

        @Override
        public void write(WireWriter out) {
            out.putByte(12).putVarint(session).putVarint(request).putVarint(positions.size());
            positions.forEach(position -> out.putVarint(position.index())
                    .putString(position.role().word())
                    .putString(position.queue()));
        }

        private static Resolve read(WireReader in) {
            long session = in.getVarint(1, Long.MAX_VALUE, "session");
            long request = in.getVarint(1, Long.MAX_VALUE, "request");
            int max = ClientCommand.MAX_COMMANDS_PER_REQUEST;
            List<Position> positions = new ArrayList<>();
            for (int left = in.getCount(1, max, 3, "number of positions"); left > 0; left--) {
                positions.add(new Position(
                        (int) in.getVarint(0, max - 1, "position"), sessionRole(in), ClientRequest.queue(in)));
            }
            return new Resolve(session, request, positions);
        }
    }

    /**
     * Long-polls until the queue has messages, then applies the lease at the first position of this request number. A
     * wait that times out writes nothing. A {@link Fence} ends the wait on any node, and recovers a lost response.
     * Only clients before 0.6.0 send it.
     */
    record AwaitLease(long session, long request, Lease lease, long millis) implements ClientRequest {
        @Override
        public boolean isWrite() {
            return true;
        }

        @Override
        public long waitMillis() {
            return millis;
        }

        @Override
        public void write(WireWriter out) {
            if (Feature.LEASE_OPTIONS.isIn(lease.level())) {
                out.putByte(11).putVarint(millis);
                out.putBytes(CommandCodec.encode(
                        new CommandBatch(lease.level(), new UUID(0, session), 0, request, List.of(lease))));
                return;
            }
            out.putByte(8).putVarint(session).putVarint(request).putString(lease.queue());
            lease.withoutOptionalParts().writeNumbers(out::putVarint);
            out.putString(lease.consumer() == null ? "" : lease.consumer())
                    .putFlag(lease.multiRun())
                    .putVarint(millis);
        }

        private static AwaitLease read(WireReader in) {
            return new AwaitLease(
                    in.getVarint(1, Long.MAX_VALUE, "session"),
                    in.getVarint(2, Long.MAX_VALUE, "request"),
                    new Lease(
                            queue(in),
                            in.getSmallNumber("messages to lease"),
                            in.getNumber("bytes to lease"),
                            in.getNumber("lease"),
                            in.getNumber("secret"),
                            consumer(in),
                            in.getFlag(),
                            0),
                    in.getNumber("time to wait"));
        }

        /** From level 8 on, the lease is encoded as in {@link Apply}, so that new options need no new kind of request. */
        private static AwaitLease readAsBatch(WireReader in) {
            long millis = in.getNumber("time to wait");
            CommandBatch batch = CommandCodec.decodeRest(in);
            long session = batch.node().getLeastSignificantBits();
            if (session < 1
                    || batch.serial() < 2
                    || batch.commands().size() != 1
                    || !(batch.commands().get(0) instanceof Lease lease)
                    || !Feature.LEASE_OPTIONS.isIn(lease.level())) {
                throw in.malformed("a wait needs a session, a request number and one lease");
            }
            return new AwaitLease(session, batch.serial(), lease, millis);
        }

        private static @Nullable String consumer(WireReader in) {
            String name = in.getString(ConsumerName.MAX_LENGTH, "name of a consumer");
            return name.isEmpty() ? null : name;
        }
    }

    /** The session and request number under which a poll leases. The node opens the session with request 1. */
    record PollId(long session, long request) {
        private void write(WireWriter out) {
            out.putVarint(session).putVarint(request);
        }

        private static PollId read(WireReader in) {
            return new PollId(in.getVarint(1, Long.MAX_VALUE, "session"), in.getVarint(2, Long.MAX_VALUE, "request"));
        }
    }

    /**
     * Changes the {@link Demand}s that a node holds for a client, and long-polls until any of them end. The response has a
     * {@link DemandReport}. A poll that leases nothing writes nothing. Needs format level 10.
     *
     * @param client a random number, under which each node keeps a table of the demands that it has received
     * @param table unless it is 0, a node without this table responds at once
     * @param withdrawn the ids of demands that are no longer wanted
     * @param waitMillis 0 for a poll that only carries changes
     */
    record AwaitDemand(long client, PollId poll, long table, List<Demand> added, List<Long> withdrawn, long waitMillis)
            implements ClientRequest {
        /** The leases of a poll have the positions below this one. */
        public static final int MAX_LEASES = 64;

        @Override
        public boolean isWrite() {
            return true;
        }

        @Override
        public void write(WireWriter out) {
            poll.write(out.putByte(18).putVarint(client));
            out.putVarint(table).putVarint(waitMillis);
            Demand.writeIds(withdrawn, out);
            Demand.writeAll(added, out);
        }

        private static AwaitDemand read(WireReader in) {
            long client = in.getNumber("client");
            PollId poll = PollId.read(in);
            long table = in.getNumber("table");
            long millis = in.getNumber("time to wait");
            List<Long> withdrawn = Demand.readIds(in, MAX_QUEUES);
            return new AwaitDemand(client, poll, table, Demand.readAll(in), withdrawn, millis);
        }
    }

    /**
     * Releases what polls have leased whose responses the client will never read. Afterwards they can lease on no node. The
     * response has the stats of the queues that got messages back. Needs format level 10.
     *
     * @param queues the client needs the role receive for one of them, so that only writers can add to the log
     */
    record RevokePolls(long client, List<PollId> polls, List<String> queues) implements ClientRequest {
        public static final int MAX_POLLS = 32;

        @Override
        public void write(WireWriter out) {
            out.putByte(19).putVarint(client).putVarint(polls.size());
            polls.forEach(poll -> poll.write(out));
            out.putVarint(queues.size());
            queues.forEach(out::putString);
        }

        private static RevokePolls read(WireReader in) {
            long client = in.getNumber("client");
            List<PollId> polls = in.getList(1, MAX_POLLS, 2, "number of polls", PollId::read);
            List<String> queues = ClientRequest.queues(in);
            if (queues.isEmpty()) {
                throw in.malformed("it names no queue");
            }
            return new RevokePolls(client, polls, queues);
        }
    }

    /** Whether it can change a queue. */
    default boolean isWrite() {
        return false;
    }

    /** How long a server may hold this request before it responds; 0 unless it is a long poll. */
    default long waitMillis() {
        return 0;
    }

    /** Writes the kind, then the fields in order: queues as strings, and states as a bit set. */
    void write(WireWriter out);

    /** Encodes this request for a {@linkplain Envelope#cluster cluster}. */
    default byte[] encode(int version, @Nullable UUID cluster) {
        WireWriter out = new WireWriter(32);
        out.putByte(version);
        Protocol.of(version).writeRequest(this, cluster, out);
        return out.toByteArray();
    }

    /** Decodes all of {@code bytes}. Throws {@link MalformedBytesException} unless they are a valid request. */
    static Envelope decode(byte[] bytes) {
        WireReader in = new WireReader("request of a client", bytes);
        int version = in.getByte();
        if (!Protocol.isSupported(version)) {
            throw in.malformed("version " + version
                    + " is not supported by this release: use a client that is not newer than its servers");
        }
        Protocol protocol = Protocol.of(version);
        Envelope envelope = protocol.readRequest(in);
        if (!protocol.canExpress(envelope.request())) {
            throw in.malformed("its kind does not exist in version " + version);
        }
        in.end();
        return envelope;
    }

    /** Reads what {@link #write} has written after the kind. */
    static ClientRequest read(int kind, WireReader in) {
        return switch (kind) {
            case Apply.KIND -> Apply.read(in);
            case 2 -> new GetStats(queues(in));
            case 3 -> new GetAllStats();
            case 4 -> new Browse(queue(in), states(in.getByte()), in.getNumber("first id"), in.getSmallNumber("limit"));
            case 5 -> new Read(queue(in), in.getNumber("id"), in.getNumber("body queue"), in.getNumber("id of a body"));
            case Await.KIND -> Await.read(in);
            case 7 -> Fence.read(in);
            case 8 -> AwaitLease.read(in);
            case 9 -> Select.readNamed(in);
            case 10 -> Select.readInDeliveryOrder(in);
            case 11 -> AwaitLease.readAsBatch(in);
            case 12 -> Resolve.read(in);
            case 13 -> new GetRedrives(queue(in));
            case 14 -> new GetTenants(queue(in), (int) in.getVarint(0, TenantStats.MAX_LISTED, "limit"));
            case 15 -> new GetSubscribers(queue(in));
            case 16 -> GetOutcomes.read(in);
            case 17 -> new GetSources(queue(in));
            case 18 -> AwaitDemand.read(in);
            case 19 -> RevokePolls.read(in);
            default -> throw in.malformed("its kind is not known to this release");
        };
    }

    private static String queue(WireReader in) {
        return Name.checked("queue name", in.getString(Name.MAX_LENGTH, "queue name"));
    }

    private static List<String> queues(WireReader in) {
        return in.getList(0, MAX_QUEUES, 2, "number of queues", ClientRequest::queue);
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
