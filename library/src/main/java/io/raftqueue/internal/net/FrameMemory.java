package io.raftqueue.internal.net;

import java.io.IOException;
import java.util.concurrent.Semaphore;

/**
 * The memory for frames that are being read, shared by all connections. Members wait for memory. Other senders have a
 * small part of their own, so that members never wait for them.
 */
public final class FrameMemory {
    /** Frames up to this size are not counted, because each connection has a buffer of about this size anyway. */
    static final int FREE = 64 << 10;
    /** The longest frame of a sender that is not known to be a member. */
    public static final int MAX_OF_STRANGER = 1 << 20;

    private static final int OF_STRANGERS = 8 << 20;

    private final Semaphore ofMembers;
    private final Semaphore ofStrangers = new Semaphore(OF_STRANGERS);

    /** @param bytes memory for members, at least the size of the largest frame */
    FrameMemory(int bytes) {
        ofMembers = new Semaphore(bytes, true);
    }

    /** An eighth of the heap, but at least the size of the largest frame. */
    static FrameMemory ofThisProcess() {
        long share = Math.min(Integer.MAX_VALUE, Runtime.getRuntime().maxMemory() / 8);
        return new FrameMemory((int) Math.max(Frames.MAX_PAYLOAD, share));
    }

    /** Waits until so many bytes are free. */
    void take(int length, boolean member) throws IOException, InterruptedException {
        if (member) {
            ofMembers.acquire(length);
        } else if (!ofStrangers.tryAcquire(length)) {
            throw new IOException("too many senders that are not members send large frames");
        }
    }

    void giveBack(int length, boolean member) {
        (member ? ofMembers : ofStrangers).release(length);
    }
}
