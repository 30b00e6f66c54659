package io.raftqueue.internal.net;

import io.raftqueue.internal.heap.MemoryLimits;
import java.io.IOException;
import java.util.concurrent.Semaphore;

/**
 * The memory budget for frames that are being read, shared by all connections. Members block until memory is free.
 * Non-members have a small separate budget, so that members never wait for them.
 */
public final class FrameMemory {
    /** Frames up to this size are not counted, because each connection has a buffer of about this size anyway. */
    static final int MAX_UNCOUNTED_BYTES = 64 << 10;
    /** The maximum frame size for a sender that is not known to be a member. */
    public static final int MAX_NON_MEMBER_FRAME_BYTES = 1 << 20;

    private final Semaphore memberBudget;
    private final Semaphore nonMemberBudget;

    /**
     * Larger frames are read one at a time, outside the budget: a member that stalls in one must not block all others.
     */
    private final int maxSharedFrame;

    private final Semaphore oversized = new Semaphore(1, true);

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

    void release(int length, boolean member) {
        if (member && length > maxSharedFrame) {
            oversized.release();
        } else {
            (member ? memberBudget : nonMemberBudget).release(length);
        }
    }
}
