package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;

/**
 * Cumulative message counts of one queue since its creation, as reported by {@link ReplicatedQueueStats}. Only
 * {@link #taken}, {@link #purged} and {@link #refused} are stored at level 1.
 */
final class Counters {
    long taken;
    long purged;
    long refused;
    long putBack;
    long acked;
    long redelivered;
    long deadLettered;
    long expired;

    /** Deliveries that were nacked or rejected, or whose lease expired. Counted from level 7 on. */
    long failed;

    /** Returns the number of messages removed from the queue. */
    long removed() {
        return taken + acked + purged + expired;
    }

    void write(WireWriter out) {
        out.putVarint(taken);
        out.putVarint(purged);
        out.putVarint(refused);
    }

    void writeLevel5(WireWriter out) {
        out.putVarint(putBack);
        out.putVarint(acked);
        out.putVarint(redelivered);
        out.putVarint(deadLettered);
        out.putVarint(expired);
    }

    void writeLevel7(WireWriter out) {
        out.putVarint(failed);
    }

    /**
     * @param takenBound an exclusive upper bound on the number of messages taken
     */
    static Counters read(WireReader in, long takenBound) {
        var counters = new Counters();
        counters.taken = in.getVarint(0, takenBound - 1, "taken");
        counters.purged = in.getVarint(0, Long.MAX_VALUE - counters.taken, "purged");
        counters.refused = in.getNumber("refused");
        return counters;
    }

    void readLevel5(WireReader in, MessageIdRange range, int level) {
        putBack = in.getNumber("put back");
        // From level 7 on, messages with a priority overtake the range.
        acked = in.getVarint(0, (level < CommandCodec.LEVEL_7 ? range.firstId() : range.nextId()) - 1, "acked");
        redelivered = in.getNumber("redelivered");
        deadLettered = in.getNumber("dead-lettered");
        expired = in.getVarint(0, range.nextId() - 1, "expired");
    }

    void readLevel7(WireReader in) {
        failed = in.getNumber("failed");
    }
}
