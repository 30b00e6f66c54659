package io.raftqueue.internal.client.http;

import io.raftqueue.internal.base.lifecycle.DaemonThreads;

/** Runs the rare tasks that may block, and therefore must stay off the timer and the requesting thread. */
final class Background {
    private Background() {}

    /** Runs an optional task on a new daemon thread, or skips it if the process cannot start one. */
    static void run(String name, Runnable task) {
        var thread = DaemonThreads.create(name, task);
        try {
            thread.start();
        } catch (OutOfMemoryError noThread) {
            // the request's own timeout still applies
        }
    }
}
