package io.raftqueue.internal.engine.consensus;

import org.jspecify.annotations.Nullable;

/** A client with one call at a time, retried with the same serial until it gets a response (thesis 6.3). */
final class SimulatedClient {
    final int id;
    private final SimulatedCluster cluster;
    private int serial;
    private boolean busy;
    private byte kind;
    private long value;
    private long calledAt;

    @Nullable
    SimulatedServer target;

    long submittedAt;

    SimulatedClient(int id, SimulatedCluster cluster) {
        this.id = id;
        this.cluster = cluster;
    }

    boolean busy() {
        return busy;
    }

    void begin(byte newKind) {
        serial++;
        busy = true;
        kind = newKind;
        value = newKind == SimulatedQueue.SEND ? id * 1_000_000L + serial : 0;
        calledAt = cluster.clock();
    }

    /** Proposes the call on the server, if that accepts it. */
    void submit(SimulatedServer server) {
        if (target != null && target != server) {
            target.waiting.remove(id);
        }
        target = server;
        submittedAt = cluster.now;
        if (!server.leads()) {
            return;
        }
        long index = server.consensus.propose(SimulatedQueue.command(kind, id, serial, value), server.now());
        if (index == 0) {
            cluster.log(() -> "client " + id + " is rejected by " + server.name());
            return;
        }
        cluster.log(() -> "client " + id + " proposes " + describe() + " at " + server.name() + " as " + index);
        server.waiting.put(id, this);
        server.dirty = true;
    }

    boolean onResult(SimulatedServer server, int resultSerial, long result) {
        if (!busy || server != target || resultSerial != serial) {
            return false;
        }
        busy = false;
        target = null;
        long now = cluster.clock();
        if (kind == SimulatedQueue.SEND) {
            cluster.history.sent(value, calledAt, now);
        } else if (result == SimulatedQueue.EMPTY) {
            cluster.history.foundEmpty(calledAt, now);
        } else {
            cluster.history.taken(result, calledAt, now);
        }
        cluster.log(() -> "client " + id + " completes " + describe() + " = " + result);
        return true;
    }

    String describe() {
        return (kind == SimulatedQueue.SEND ? "send " + value : "take") + " (serial " + serial + ")";
    }
}
