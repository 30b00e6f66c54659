package io.raftqueue.internal.client;

import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.protocol.CommandChecks;
import java.security.SecureRandom;
import org.jspecify.annotations.Nullable;

/**
 * Numbers the calls of one lane: by session, request number and position. The state machine applies a position once,
 * and never after a later one. Not thread-safe.
 *
 * <p>A call that was reported as not applied keeps its numbers where possible, because a proxy may have repeated the
 * request, and another copy may have been applied.
 */
final class LaneSession {
    enum State {
        /** The cluster does not know the session yet, and accepts only request 1. */
        NEW,
        OPEN,
        /** The cluster has evicted it. */
        EXPIRED
    }

    private static final class Ids {
        /** Loaded lazily, because seeding it is slow. */
        static final SecureRandom RANDOM = new SecureRandom();
    }

    /** A role of the client for a queue. */
    record Grant(ClientRole role, String queue) {
        static Grant neededFor(Command command) {
            return new Grant(CommandChecks.role(command), command.queue());
        }
    }

    /** What authorized the last successful fence. */
    @Nullable
    Grant grant;

    private long id;
    private long request;
    private int nextPosition;
    private int epoch;
    private State state = State.EXPIRED;

    static long newId() {
        return 1 + (Ids.RANDOM.nextLong() >>> 2);
    }

    long id() {
        return id;
    }

    long request() {
        return request;
    }

    /** A restored cluster has an outdated copy of the session, so a session is valid in one epoch only. */
    boolean isOpen(int currentEpoch) {
        return state == State.OPEN && epoch == currentEpoch;
    }

    /** Records what a response revealed about a session, which may no longer be the current one. */
    void update(long session, State revealed) {
        if (session == id && state != State.EXPIRED) {
            state = revealed;
        }
    }

    /** Moves to the next request number, in a new session unless this one is open. Nothing may be in flight. */
    void nextRequest(int currentEpoch) {
        if (!isOpen(currentEpoch)) {
            id = newId();
            request = 0;
            epoch = currentEpoch;
            state = State.NEW;
        }
        request++;
        nextPosition = 0;
    }

    /** Whether the call already has a position under the current request number. */
    boolean hasNumbered(CommandCall call, int currentEpoch) {
        return call.session == id && call.request == request && epoch == currentEpoch && state != State.EXPIRED;
    }

    /** Returns the position that {@link #number} would give the call. It may be beyond the last valid one. */
    int positionOf(CommandCall call) {
        return hasNumbered(call, epoch) ? call.position : nextPosition;
    }

    void number(CommandCall call) {
        if (!hasNumbered(call, epoch)) {
            call.session = id;
            call.request = request;
            call.position = nextPosition++;
        }
    }
}
