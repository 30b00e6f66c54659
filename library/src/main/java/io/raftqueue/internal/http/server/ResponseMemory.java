package io.raftqueue.internal.http.server;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.http.Problem;

/**
 * The part of one answer in the memory for all answers. It covers the messages in the answer and its bytes, until the
 * client has received them. A request is refused when other answers leave no memory for it. Thread-safe.
 */
public final class ResponseMemory {
    private final InFlightRequests inFlight;

    /** What {@link InFlightRequests#untaken} counts for this answer. */
    @GuardedBy("this")
    private int reserved;

    /** Bytes that exist. */
    @GuardedBy("this")
    private long used;

    ResponseMemory(InFlightRequests inFlight) {
        this.inFlight = inFlight;
    }

    public synchronized void expect(long bytes) {
        used = 0;
        reserve(bytes);
    }

    /** Counts {@code more} bytes, which exist now. */
    public synchronized void take(long more) {
        if (used + more > reserved) {
            reserve(used + more);
        }
        used += more;
    }

    /** The answer is complete, with {@code length} bytes. Releases what was reserved in vain. */
    synchronized void complete(long length) {
        used = Math.max(used, length);
        reserve(used);
    }

    /** Only {@code rest} bytes are still in use. */
    public synchronized void shrinkTo(long rest) {
        used = Math.min(used, rest);
        reserve(used);
    }

    public void release() {
        shrinkTo(0);
    }

    synchronized boolean isLarge() {
        return reserved > BodyMemory.SMALL;
    }

    @GuardedBy("this")
    private void reserve(long bytes) {
        int after = (int) Math.min(Integer.MAX_VALUE, bytes);
        if (!inFlight.untaken.reserve(reserved, after)) {
            inFlight.wantRoom();
            throw Problem.OVERLOADED.refuse(
                    "too many large answers are under way on this node, and their clients are slow"
                            + " to read them; nothing was removed: try again, or at another node");
        }
        reserved = after;
    }
}
