package io.raftqueue.internal.node.worker;

import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.model.command.Setting;
import java.util.concurrent.TimeUnit;

/**
 * The part of {@link WorkerMachine} that decides how many messages to lease beyond the free handlers. By default that
 * is what the handlers will start within about two round trips, by Little's law. As in TCP's slow start, the window
 * opens only as handlers finish, so a few quick ones do not make a worker hoard slow messages.
 */
final class Prefetch {
    static final int MAX_MESSAGES = 2_000;

    /** The window while messages arrive whose lease has expired once. */
    private static final int MAX_SUSPECTS = 128;

    /** The approximate heap use of a buffered message apart from its payload and headers. */
    private static final int MESSAGE_OVERHEAD_BYTES = 256;

    /** Each handled message opens the window by this many, so it grows eightfold per round trip. */
    private static final int GROWTH = 7;

    /** The number of recent handling times that dominate their average. */
    private static final int HANDLING_SAMPLES = 64;

    /** Handlers that take this long gain too little from prefetching. */
    private static final long SLOW_HANDLER_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** Covers scheduling delays and slow disk syncs, which dominate short round trips. */
    private static final long MIN_HORIZON_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** A longer round trip is an outage, and says nothing about the next one. */
    private static final long MAX_ROUND_TRIP_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private static final long MIN_PATIENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** After a handler that took this many round trips, one more costs little. */
    private static final int ROUND_TRIPS_OF_A_SLOW_HANDLER = 8;

    private final int configured;
    private final int batchSize;

    private long handlingNanos;
    private int handlingSamples;

    /** The smoothed round-trip time of settlements and its mean deviation, as in RFC 6298. */
    private long roundTripNanos;

    private long deviationNanos;

    /** The quickest lease from a backlog. It stands in for the round trip while handlers settle their own messages. */
    private long quickestLeaseNanos;

    private long messageBytes = MESSAGE_OVERHEAD_BYTES;
    private long maxBytes = Long.MAX_VALUE;

    /** Whether the last messages came in runs, so that a failure also returns those behind it. */
    private boolean inRuns;

    /** The slow-start limit. */
    private int ceiling;

    /** The queue's delivery limit, or -1 while it is unknown. */
    private int maxDeliveries = -1;

    /**
     * @param configured see {@link WorkerOptions#prefetch()}
     */
    Prefetch(int configured, int batchSize) {
        this.configured = configured;
        this.batchSize = batchSize;
    }

    boolean isAutomatic() {
        return configured == WorkerOptions.AUTO_PREFETCH;
    }

    /** Returns how many messages to hold or request beyond those for free handlers. */
    int window(int concurrency, InvocationBuffer<?> buffer, long now) {
        if (buffer.bytes() >= maxBytes) {
            return 0;
        }
        long byBytes = maxBytes / messageBytes;
        if (!isAutomatic()) {
            return (int) Math.min(configured, byBytes);
        }
        long horizon = horizonNanos();
        if ((concurrency == 1 && !inRuns) // a prefetched message would overtake one that failed
                || hasLowDeliveryLimit()
                || handlingNanos >= SLOW_HANDLER_NANOS
                || (buffer.ready(now) > 0 && buffer.longestWait(now) > 2 * horizon)) {
            return 0;
        }
        long invocations = concurrency * horizon / Math.max(1, handlingNanos);
        return (int) Math.min(invocations, Math.min(ceiling, byBytes) / batchSize) * batchSize;
    }

    boolean isInRuns() {
        return inRuns;
    }

    void onResponse(HeldMessage first) {
        inRuns = first.runEnd() != 0;
    }

    /** Returns whether a round trip is noticeable, and takes much longer than a handler. */
    boolean isNetworkBound() {
        return roundTripNanos() > Math.max(TimeUnit.MILLISECONDS.toNanos(1), 2 * handlingNanos);
    }

    /**
     * Returns how long a handler may run while messages beyond its tenant's share wait for it, or 0. If handlers take less
     * than a round trip, half of them with prefetching do more than all of them with a round trip for each message.
     */
    long shareWaitNanos() {
        return handlingNanos < roundTripNanos() ? Math.max(MIN_HORIZON_NANOS, roundTripNanos()) : 0;
    }

    /** Returns whether a handler took so long that its run should wait for the response to its ack. */
    boolean isSlow(long nanos) {
        return nanos >= Math.max(MIN_HORIZON_NANOS, ROUND_TRIPS_OF_A_SLOW_HANDLER * roundTripNanos());
    }

    /** Returns whether a handler takes far longer than the usual one, and than the worker leases ahead. */
    boolean isOutlier(long nanos) {
        return nanos > Math.max(2 * horizonNanos(), 4 * handlingNanos);
    }

    /** Returns whether the worker's options or the queue's delivery limit rule prefetching out. */
    boolean isDisabled() {
        return isAutomatic() ? hasLowDeliveryLimit() : configured == 0;
    }

    private boolean hasLowDeliveryLimit() {
        return Setting.isLowDeliveryLimit(maxDeliveries);
    }

    /** Returns the largest window for messages like this one. A crash costs each prefetched message a delivery. */
    int allowance(HeldMessage message) {
        if (!isAutomatic()) {
            return MAX_MESSAGES;
        }
        if (hasLowDeliveryLimit() || message.isLastAttempt(maxDeliveries) || message.expirations() > 1) {
            return 0;
        }
        return message.expirations() == 1 ? MAX_SUSPECTS : MAX_MESSAGES;
    }

    boolean isAtRisk(HeldMessage message) {
        return allowance(message) < MAX_MESSAGES;
    }

    /** Returns how far ahead the worker leases. */
    private long horizonNanos() {
        long roundTrip = roundTripNanos();
        return Math.max(MIN_HORIZON_NANOS, 2 * roundTrip + Math.min(roundTrip, 2 * deviationNanos));
    }

    /** Returns how long a prefetched message may wait for a handler, or a lease from a backlog for its response. */
    long patienceNanos() {
        return Math.max(MIN_PATIENCE_NANOS, 4 * horizonNanos());
    }

    /** Returns the round-trip time, or 0 if it is unknown. */
    long roundTripNanos() {
        return roundTripNanos > 0 ? roundTripNanos : quickestLeaseNanos;
    }

    /** Closes the window. It opens again as messages are handled that may be prefetched. */
    void restart() {
        ceiling = 0;
    }

    void shrinkTo(int window) {
        ceiling = Math.min(ceiling, window);
    }

    void onLimits(int maxDeliveries, long maxBytes) {
        this.maxDeliveries = maxDeliveries;
        this.maxBytes = maxBytes;
    }

    /** Records the average message size of a response. The estimate rises at once and falls gradually. */
    void onMessageSize(long averageBytes) {
        long bytes = averageBytes + MESSAGE_OVERHEAD_BYTES;
        messageBytes = Math.max(bytes, (3 * messageBytes + bytes) / 4);
    }

    void onHandled(Invocation<?> invocation, long nanos) {
        handlingSamples = Math.min(HANDLING_SAMPLES, handlingSamples + 1);
        handlingNanos += (Math.max(0, nanos) - handlingNanos) / handlingSamples;
        int grown = Math.min(allowance(invocation.messages.get(0)), ceiling + GROWTH * invocation.messages.size());
        ceiling = Math.max(ceiling, grown);
    }

    void onRoundTrip(long nanos) {
        long sample = bounded(nanos);
        if (roundTripNanos == 0) {
            roundTripNanos = sample;
        } else {
            deviationNanos += (Math.abs(sample - roundTripNanos) - deviationNanos) / 4;
            roundTripNanos += (sample - roundTripNanos) / 8;
        }
    }

    void onLeaseFromBacklog(long nanos) {
        quickestLeaseNanos = quickestLeaseNanos == 0 ? bounded(nanos) : Math.min(quickestLeaseNanos, bounded(nanos));
    }

    private static long bounded(long roundTrip) {
        return Math.max(1, Math.min(MAX_ROUND_TRIP_NANOS, roundTrip));
    }
}
