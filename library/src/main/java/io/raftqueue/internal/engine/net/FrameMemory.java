package io.raftqueue.internal.engine.net;

import io.raftqueue.internal.base.heap.MemoryLimits;
import java.io.IOException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The memory budget for frames that are being read, shared by all connections. Members block until memory is free.
 * Non-members have a small separate budget, so that members never wait for them.
 */
public final class FrameMemory {
    /** Frames up to this size are not counted, because each connection has a buffer of about this size anyway. */
    static final int MAX_UNCOUNTED_BYTES = 64 << 10;
    /** The maximum frame size for a sender that is not known to be a member. */
    public static final int MAX_NON_MEMBER_FRAME_BYTES = 1 << 20;

    /** Fits a frame with a message of the default maximum size. */
    private static final int MAX_REUSED_BYTES = (1 << 20) + (320 << 10);

    private final Semaphore memberBudget;
    private final Semaphore nonMemberBudget;

    /**
     * Larger frames are read one at a time, outside the budget: a member that stalls in one must not block all others.
     */
    private final int maxSharedFrame;

    private final Semaphore oversized = new Semaphore(1, true);

    /** One buffer suffices, because a follower receives its entries on one connection. */
    private final AtomicReference<byte @Nullable []> spare = new AtomicReference<>();

    FrameMemory(int memberBytes, int nonMemberBytes) {
        maxSharedFrame = memberBytes / 2;
        memberBudget = new Semaphore(memberBytes, true);
        nonMemberBudget = new Semaphore(nonMemberBytes);
    }

    static FrameMemory ofThisProcess() {
        MemoryLimits limits = MemoryLimits.ofThisProcess();
        return new FrameMemory(
                Math.toIntExact(limits.inboundFrames()), Math.toIntExact(limits.inboundFramesOfNonMembers()));
    }

    /** Reserves this many bytes. Blocks for a member, and fails for a non-member, if they are not available. */
    void acquire(int length, boolean member) throws IOException, InterruptedException {
        if (member && length > maxSharedFrame) {
            oversized.acquire();
        } else if (member) {
            memberBudget.acquire(length);
        } else if (!nonMemberBudget.tryAcquire(length)) {
            throw new IOException("too many senders that are not members send large frames");
        }
    }

    /**
     * Returns a buffer for an acquired frame, or null if the frame needs its own. Reuse spares the collector: G1 may start a
     * collection for each array of half a region or more, which is 512 KiB on a small heap.
     */
    byte @Nullable [] borrow(int length, boolean member) {
        if (!member || length > Math.min(MAX_REUSED_BYTES, maxSharedFrame)) {
            return null;
        }
        byte[] buffer = spare.getAndSet(null);
        return buffer != null && buffer.length >= length ? buffer : new byte[length];
    }

    /** Keeps a borrowed buffer for the next frame. */
    void recycle(byte[] buffer) {
        spare.set(buffer);
    }

    void release(int length, boolean member) {
        if (member && length > maxSharedFrame) {
            oversized.release();
        } else {
            (member ? memberBudget : nonMemberBudget).release(length);
        }
    }
}
