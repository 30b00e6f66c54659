package io.raftqueue.internal.http.server;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.http.Problem;

/**
 * One response's share of the memory budget for responses. Covers its messages and its serialized bytes until the
 * client has received them. A request is rejected if other responses have exhausted the budget. Thread-safe.
 */
public final class ResponseMemory {
    /** The maximum total size of the messages in a response, unless it has only one message. */
    public static final long MAX_PAYLOAD_BYTES = 4 << 20;

    /** Messages are retained alongside the response, because they may have to be returned. */
    static final int COPIES = 2;

    private final InFlightRequests inFlight;

    /** The bytes that {@link InFlightRequests#unreadResponses} counts for this response. */
    @GuardedBy("this")
    private int reserved;

    /** The bytes actually allocated. */
    @GuardedBy("this")
    private long used;

    ResponseMemory(InFlightRequests inFlight) {
        this.inFlight = inFlight;
    }

    public synchronized void expect(long bytes) {
        used = 0;
        reserve(bytes);
    }

    /** Reserves memory for receiving up to {@code max} messages of this average size. */
    public void expectMessages(long averageBytes, int max) {
        expect(COPIES * Math.max(averageBytes, Math.min(averageBytes * max, MAX_PAYLOAD_BYTES)));
    }

    /** Records that {@code more} additional bytes have been allocated. */
    public synchronized void take(long more) {
        if (used + more > reserved) {
            reserve(used + more);
        }
        used += more;
    }

    /** Records the final length of the response, and releases the unused reservation. */
    synchronized void complete(long length) {
        used = Math.max(used, length);
        reserve(used);
    }

    /** Releases all but {@code rest} bytes. */
    public synchronized void shrinkTo(long rest) {
        used = Math.min(used, rest);
        reserve(used);
    }

    public void release() {
        shrinkTo(0);
    }

    /** Whether a response of this length is counted here. A small one is not, nor one that could no longer be rejected. */
    synchronized boolean covers(long length) {
        return isLarge() && reserved >= length;
    }

    synchronized boolean isLarge() {
        return reserved > BodyMemory.SMALL;
    }

    @GuardedBy("this")
    private void reserve(long bytes) {
        int after = (int) Math.min(Integer.MAX_VALUE, bytes);
        if (!inFlight.unreadResponses.reserve(reserved, after)) {
            throw Problem.OVERLOADED.reject(
                    "too many large responses are in flight on this node, and their clients are slow to "
                            + "read them; nothing was removed: retry, or use another node");
        }
        reserved = after;
    }
}
