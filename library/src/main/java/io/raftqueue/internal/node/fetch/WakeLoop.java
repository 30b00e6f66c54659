package io.raftqueue.internal.node.fetch;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * Wakes wait queues one at a time, so that each has taken its part of a resource before the next is chosen. A wake-up
 * can cause another, so only one thread runs the loop, and it never nests. Thread-safe.
 */
final class WakeLoop {
    private final AtomicInteger requests = new AtomicInteger();
    private final Runnable round;

    /** @param round wakes the wait queues that can proceed now */
    WakeLoop(Runnable round) {
        this.round = round;
    }

    /** Makes sure that a round begins after this call has begun. Call it without locks. */
    void run() {
        if (requests.getAndIncrement() > 0) {
            return;
        }
        int unserved = 1;
        try {
            while (unserved > 0) {
                round.run();
                unserved = requests.addAndGet(-unserved);
            }
        } finally {
            if (unserved > 0) {
                requests.set(0); // an error must not end all later wake-ups
            }
        }
    }
}
