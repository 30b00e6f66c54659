package io.raftqueue.internal.model.protocol;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand.Lease;
import io.raftqueue.internal.model.protocol.ClientRequest.Watch;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * What a client can take from one queue. It stays on the node that received it until it ends, which it does once: with a
 * lease, with a signal that the queue has messages, at its time limit, or because the client has withdrawn it.
 *
 * @param id unique within the client
 * @param lease applied when the queue has messages; null if the client wants only the signal
 * @param millis its time limit, or {@link #UNLIMITED}
 */
public record Demand(long id, Watch watch, @Nullable Lease lease, long millis) {
    public static final long UNLIMITED = 0;
    public static final long MAX_MILLIS = 86_400_000;

    public static Demand toLease(long id, Lease lease, long millis) {
        return new Demand(id, new Watch(lease.queue(), true), lease, millis);
    }

    public String queue() {
        return watch.queue();
    }

    /** Must come last in a request: the leases follow as one batch, so that their new options need no new encoding. */
    static void writeAll(List<Demand> demands, WireWriter out) {
        List<Command> leases = new ArrayList<>();
        out.putVarint(demands.size());
        for (Demand demand : demands) {
            out.putVarint(demand.id).putVarint(demand.millis).putFlag(demand.lease != null);
            if (demand.lease == null) {
                out.putString(demand.queue()).putFlag(demand.watch.leases());
            } else {
                leases.add(demand.lease);
            }
        }
        if (!leases.isEmpty()) {
            out.putBytes(
                    CommandCodec.encode(new CommandBatch(CommandCodec.level(leases), new UUID(0, 1), 0, 1, leases)));
        }
    }

    static List<Demand> readAll(WireReader in) {
        record Head(long id, long millis, @Nullable Watch watch) {}
        List<Head> heads = new ArrayList<>();
        for (int left = in.getCount(0, ClientRequest.MAX_QUEUES, 3, "number of demands"); left > 0; left--) {
            heads.add(new Head(
                    in.getNumber("id of a demand"),
                    in.getVarint(0, MAX_MILLIS, "time limit"),
                    in.getFlag() ? null : Watch.read(in)));
        }
        Iterator<Command> leases = heads.stream().anyMatch(head -> head.watch == null)
                ? CommandCodec.decodeRest(in).commands().iterator()
                : Collections.emptyIterator();
        List<Demand> demands = new ArrayList<>(heads.size());
        for (Head head : heads) {
            if (head.watch != null) {
                demands.add(new Demand(head.id, head.watch, null, head.millis));
            } else if (leases.hasNext() && leases.next() instanceof Lease lease) {
                lease.checkNames();
                demands.add(toLease(head.id, lease, head.millis));
            } else {
                throw in.malformed("a demand lacks its lease");
            }
        }
        if (leases.hasNext()) {
            throw in.malformed("a command belongs to no demand");
        }
        return demands;
    }

    static void writeIds(List<Long> ids, WireWriter out) {
        out.putVarint(ids.size());
        ids.forEach(out::putVarint);
    }

    static List<Long> readIds(WireReader in, int max) {
        return in.getList(0, max, 1, "number of demands", each -> each.getNumber("id of a demand"));
    }
}
