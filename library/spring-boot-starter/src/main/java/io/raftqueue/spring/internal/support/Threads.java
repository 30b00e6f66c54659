package io.raftqueue.spring.internal.support;

import java.time.Duration;

/** Ends the starter's background threads, without letting an unreachable cluster hold up a shutdown. */
public final class Threads {
    private static final Duration GRACE = Duration.ofSeconds(2);

    private Threads() {}

    /** Waits up to two seconds for the thread to end, and then interrupts it. */
    public static void finish(Thread thread) {
        try {
            thread.join(GRACE.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        thread.interrupt();
    }
}
