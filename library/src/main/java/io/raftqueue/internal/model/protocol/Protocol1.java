package io.raftqueue.internal.model.protocol;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.Feature;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.protocol.ClientRequest.Apply;
import io.raftqueue.internal.model.protocol.ClientRequest.Await;
import io.raftqueue.internal.model.protocol.ClientRequest.Watch;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The adapter for the clients and servers of release 0.2.0. Their protocol has no cluster ids, fences or positions. */
final class Protocol1 extends Protocol {
    Protocol1() {
        super(1);
    }

    @Override
    public boolean isSupersededAt(int formatLevel) {
        return Feature.OPTIONAL_PARTS.isIn(formatLevel);
    }

    @Override
    public boolean canExpress(ClientRequest request) {
        return (request instanceof Apply apply && canStartAt(apply.firstPosition()))
                || (request instanceof Await await && await.queues().size() <= maxQueuesPerWait())
                || request instanceof ClientRequest.GetStats
                || request instanceof ClientRequest.GetAllStats
                || request instanceof ClientRequest.Browse
                || request instanceof ClientRequest.Read;
    }

    @Override
    public boolean opensSessionsWithFence() {
        return false;
    }

    @Override
    public boolean canStartAt(int position) {
        return position == 0;
    }

    @Override
    public boolean leasesOnArrival() {
        return false;
    }

    @Override
    public int maxQueuesPerWait() {
        return 1;
    }

    @Override
    public boolean reportsPeerPort() {
        return false;
    }

    @Override
    public boolean canCarry(Command command, int formatLevel) {
        return isSupersededAt(formatLevel)
                ? super.canCarry(command, formatLevel)
                : command.withoutOptionalParts().level() <= Feature.JAVA_CLIENTS.level();
    }

    @Override
    void writeRequest(ClientRequest request, @Nullable UUID cluster, WireWriter out) {
        if (request instanceof Apply apply) {
            out.putByte(Apply.KIND).putBytes(CommandCodec.encode(withoutOptionalParts(apply.batch())));
        } else if (request instanceof Await await) {
            Watch only = await.queues().get(0);
            out.putByte(Await.KIND)
                    .putString(only.queue())
                    .putFlag(only.leases())
                    .putVarint(await.millis());
        } else {
            request.write(out);
        }
    }

    private static CommandBatch withoutOptionalParts(CommandBatch batch) {
        List<Command> commands =
                batch.commands().stream().map(Command::withoutOptionalParts).toList();
        return new CommandBatch(CommandCodec.level(commands), batch.node(), batch.epoch(), batch.serial(), commands);
    }

    @Override
    ClientRequest.Envelope readRequest(WireReader in) {
        int kind = in.getByte();
        ClientRequest request = switch (kind) {
            case Apply.KIND -> new Apply(CommandCodec.decodeRest(in), 0, 0);
            // The stats of this version show what maxLeased holds back as blocked. A taker that was woken for it would
            // see nothing, and ask again without pause. So every wait is one for leases.
            case Await.KIND ->
                new Await(List.of(new Watch(Watch.read(in).queue(), true)), in.getNumber("time to wait"));
            default -> ClientRequest.read(kind, in);
        };
        return new ClientRequest.Envelope(version(), null, request);
    }

    /** These clients cannot decode the one refusal of level 7 that their commands can get. */
    @Override
    ProtocolResponse translate(ProtocolResponse response) {
        List<@Nullable Result> known = new ArrayList<>(response.results());
        Map<Integer, ClientFailure> all = new HashMap<>(response.failures());
        for (int i = 0; i < known.size(); i++) {
            if (known.get(i) instanceof Result.Refused refused && refused.reason() == Result.Refusal.TOO_LARGE) {
                known.set(i, null);
                all.put(
                        i,
                        new ClientFailure(
                                ClientFailure.Kind.TOO_LARGE,
                                "nothing was sent: a message is larger than its queue accepts (its setting"
                                        + " maxMessageBytes); send a reference, or raise the limit"));
            }
        }
        return response.withResults(known, all);
    }

    @Override
    void writeServer(ServerInfo server, WireWriter out) {
        out.putString(server.leaderAddress());
    }

    @Override
    ServerInfo readServer(WireReader in) {
        return new ServerInfo(null, "", ServerInfo.readAddress(in), false);
    }

    @Override
    boolean hasExtendedResponses() {
        return false;
    }
}
