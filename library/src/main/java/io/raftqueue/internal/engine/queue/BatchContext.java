package io.raftqueue.internal.engine.queue;

import java.util.UUID;
import java.util.function.LongSupplier;

/** The context shared by the commands of the batch being applied. */
final class BatchContext {
    final Queues queues;
    final SendRules sends;
    final DeliveryRules deliveries;
    final ChangeRuns runs;
    final RequestTakes requestTakes = new RequestTakes();

    /** Supplies new uids for queues and bodies. */
    final LongSupplier uids;

    /** Cluster time of the entry. */
    final long time;

    /** The incarnation of the member that proposed the batch. */
    final UUID node;

    /** The slot of the current command's first body in the batch. */
    int slot;

    BatchContext(
            Queues queues,
            SendRules sends,
            DeliveryRules deliveries,
            ChangeRuns runs,
            LongSupplier uids,
            long time,
            UUID node) {
        this.node = node;
        this.queues = queues;
        this.sends = sends;
        this.deliveries = deliveries;
        this.runs = runs;
        this.uids = uids;
        this.time = time;
    }
}
