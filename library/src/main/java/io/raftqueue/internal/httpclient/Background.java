package io.raftqueue.internal.httpclient;

/** Runs the rare tasks that may block, and therefore must stay off the timer and the requesting thread. */
final class Background {
    private Background() {}

    /** Runs an optional task on a new daemon thread, or skips it if the process cannot start one. */
    static void run(String name, Runnable task) {
        var thread = new Thread(task, name);
        thread.setDaemon(true);
        try {
            thread.start();
        } catch (OutOfMemoryError noThread) {
            // the request's own timeout still applies
        }
    }
}
