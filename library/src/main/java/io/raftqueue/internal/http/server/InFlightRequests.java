package io.raftqueue.internal.http.server;

import io.raftqueue.internal.base.heap.ConnectionUsage;
import io.raftqueue.internal.base.heap.HeapShare;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLongArray;
import org.xnio.XnioExecutor;
import org.xnio.XnioIoThread;

/** Tracks the requests in flight: bounds their number, checks their deadlines, and drains them on shutdown. */
public final class InFlightRequests {
    private static final int CHECK_INTERVAL_MILLIS = 100;

    /** The final part of the shutdown timeout, reserved for responding to unfinished requests. */
    private static final int FINAL_RESPONSE_MILLIS = 500;

    final Limits limits;
    private final HeapShare heap;
    private final ConnectionMemory connectionMemory;
    final ConnectionLimiter connections;
    final WaitShares waits;
    final BodyMemory memory;

    /** Bounds the memory of responses that clients have not read yet. */
    final BodyMemory unreadResponses;

    private final Set<Call> calls = ConcurrentHashMap.newKeySet();
    private final AtomicInteger count = new AtomicInteger();

    private final AtomicLongArray responseCounts = new AtomicLongArray(600);

    final BandwidthLimiter largeBodies = RequestBody.newLimiter();
    final BandwidthLimiter lingering = LingeringClose.newLimiter();
    private volatile boolean closing;

    InFlightRequests(Limits limits) {
        this.limits = limits;
        this.heap = limits.heap().share();
        this.connectionMemory = new ConnectionMemory(limits.heap());
        this.connections = new ConnectionLimiter(limits.connections(), connectionMemory);
        this.waits = new WaitShares(Math.min(limits.requests(), limits.connections()), connectionMemory);
        this.memory = new BodyMemory(limits.bodyMemory(), heap);
        this.unreadResponses = new BodyMemory(limits.bodyMemory(), heap);
    }

    /** Starts the periodic checks. They run on an I/O thread, so they need no thread of their own. */
    XnioExecutor.Key startChecks(XnioIoThread thread) {
        return thread.executeAtInterval(this::checkAll, CHECK_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void checkAll() {
        long now = System.nanoTime();
        boolean dropsSlowReaders = unreadResponses.takeShortage();
        boolean endsStalledUploads = memory.takeShortage();
        for (Call call : calls) {
            if (dropsSlowReaders) {
                call.dropIfSlow(now);
            }
            if (endsStalledUploads) {
                call.endUploadIfStalled(now);
            }
            call.check(now);
        }
        waits.shed();
        connections.evictStalled();
    }

    /**
     * Adds a request; returns false if there are too many, or if their heap is used up.
     *
     * @param always true for requests that must be served under any load
     */
    boolean enter(Call call, boolean always) {
        if ((count.incrementAndGet() > limits.requests() || !call.connection().hasRoomFor(0)) && !always) {
            count.decrementAndGet();
            return false;
        }
        calls.add(call);
        return true;
    }

    void leave(Call call) {
        if (calls.remove(call) && count.decrementAndGet() == 0 && closing) {
            synchronized (this) {
                notifyAll();
            }
        }
    }

    int count() {
        return count.get();
    }

    /** Returns what the server's clients hold now. */
    public ConnectionUsage usage() {
        return new ConnectionUsage(
                connections.count(),
                limits.connections(),
                waits.count(),
                waits.maxCount(),
                connectionMemory.used() + heap.used(),
                connectionMemory.usedByWaits(),
                connectionMemory.limitOfWaits(),
                waits.countByQueue());
    }

    void recordResponse(int status) {
        responseCounts.incrementAndGet(status);
    }

    /** Returns the number of responses for each status that has been sent. */
    public SortedMap<Integer, Long> responseCounts() {
        var counted = new TreeMap<Integer, Long>();
        for (int status = 0; status < responseCounts.length(); status++) {
            if (responseCounts.get(status) > 0) {
                counted.put(status, responseCounts.get(status));
            }
        }
        return counted;
    }

    boolean isClosing() {
        return closing;
    }

    /**
     * Waits up to {@code millis} for the requests in flight, and closes each connection after its response. Long polls
     * return immediately. Requests still unfinished shortly before the timeout get an outcome-unknown response.
     */
    synchronized void close(long millis) throws InterruptedException {
        closing = true;
        long until = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
        calls.forEach(Call::beginShutdown);
        awaitDrained(until - TimeUnit.MILLISECONDS.toNanos(FINAL_RESPONSE_MILLIS));
        calls.forEach(Call::abandonIfPending);
        awaitDrained(until);
        calls.forEach(Call::dropIfUnread);
        heap.close();
        connectionMemory.close();
    }

    private synchronized void awaitDrained(long until) throws InterruptedException {
        while (count.get() > 0) {
            long remaining = TimeUnit.NANOSECONDS.toMillis(until - System.nanoTime());
            if (remaining <= 0) {
                return;
            }
            wait(remaining);
        }
    }
}
