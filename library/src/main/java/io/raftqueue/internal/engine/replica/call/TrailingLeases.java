package io.raftqueue.internal.engine.replica.call;

import io.raftqueue.internal.engine.replica.call.ClientSession.Submission;
import io.raftqueue.internal.model.backend.EarlyLeases;
import io.raftqueue.internal.model.backend.Incoming;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import java.util.ArrayDeque;
import java.util.function.Consumer;
import java.util.function.IntSupplier;

/**
 * Keeps {@link EarlyLeases} at the end of the batch that is being collected, so that one lease serves all sends of its log entry.
 * Only small sends and acks overtake them. Owned by the Raft thread.
 */
public final class TrailingLeases {
    /** A lease may return the message of a send that overtakes it, for which it has reserved no memory. */
    private static final int MAX_OVERTAKING_BYTES = 64 << 10;

    private final Consumer<Submission> session;
    private final IntSupplier formatLevel;
    private final ArrayDeque<Submission> held = new ArrayDeque<>();

    /** @param session queues a call for its batch */
    public TrailingLeases(Consumer<Submission> session, IntSupplier formatLevel) {
        this.session = session;
        this.formatLevel = formatLevel;
    }

    /** Keeps the call, and returns true, if it is part of an early lease. Otherwise the caller queues it next. */
    public boolean hold(Submission call) {
        if (call.trailsSends) {
            call.enqueue();
            held.add(call);
            return true;
        }
        if (!held.isEmpty() && !mayOvertake(call)) {
            release();
        }
        return false;
    }

    /** A command that waits for an upgrade would block the leases. */
    private boolean mayOvertake(Submission call) {
        Command command = call.command().unwrap();
        return (Incoming.isSend(command) || command instanceof DeliveryCommand.Ack)
                && call.size <= MAX_OVERTAKING_BYTES
                && call.level <= formatLevel.getAsInt();
    }

    /** Releases the leases, unless the session is about to wait a short time for more commands. */
    public void releaseUnlessLingering(ClientSession lingering, long now) {
        long nanos = held.isEmpty() ? 0 : lingering.lingerNanos(now);
        if (nanos == 0 || nanos == Long.MAX_VALUE) {
            release();
        }
    }

    /** Passes the leases to the session, in their order. */
    public void release() {
        for (Submission call = held.poll(); call != null; call = held.poll()) {
            session.accept(call); // before the flag is cleared: the session must not take this lease for a refill
            call.trailsSends = false;
        }
    }
}
