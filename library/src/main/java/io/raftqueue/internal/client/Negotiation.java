package io.raftqueue.internal.client;

import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.model.protocol.Protocol;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Chooses the protocol for one server: the latest that the server has not rejected recently. Thread-safe. */
final class Negotiation {
    /** The latest protocol is tried again after this time, because the server may have been upgraded. */
    private static final long DOWNGRADE_NANOS = TimeUnit.SECONDS.toNanos(30);

    private record Downgrade(Protocol protocol, long until) {}

    private final Clock clock;
    private volatile @Nullable Downgrade downgrade;

    Negotiation(Clock clock) {
        this.clock = clock;
    }

    /** Returns the protocol for the next request. */
    Protocol protocol() {
        Downgrade last = downgrade;
        return last != null && clock.nanoTime() - last.until < 0 ? last.protocol : Protocol.latest();
    }

    /** Records that the server could not decode a request. Returns the protocol to try next, or null if there is none. */
    @Nullable
    Protocol onRejected(Protocol rejected) {
        Protocol previous = rejected.previous();
        if (previous != null) {
            downgrade = new Downgrade(previous, clock.nanoTime() + DOWNGRADE_NANOS);
        }
        return previous;
    }

    /** Records a response, whose format level may show that the server has been upgraded. */
    void onResponse(Protocol used, int formatLevel) {
        // Behind a load balancer, a response in the latest protocol may overlap with another node's rejection of it.
        if (downgrade != null
                && (used.isSupersededAt(formatLevel) || (used.equals(Protocol.latest()) && used.equals(protocol())))) {
            downgrade = null;
        }
    }

    /** Returns the latest protocol that the server may support. Unlike {@link #protocol}, it does not change with time. */
    Protocol supported() {
        Downgrade last = downgrade;
        return last == null ? Protocol.latest() : last.protocol;
    }
}
