package io.raftqueue.internal.node.worker;

/** The state of a thread that runs a worker's handlers. */
final class HandlerContext {
    final HandlingWorker<?> worker;
    final Thread thread = Thread.currentThread();

    /** Whether the current handler has submitted a command. Accessed only by its thread. */
    boolean submittedCommand;

    /** Whether the current handler is closing this or another worker. Accessed under the worker's lock. */
    boolean closing;

    /** Whether the worker has interrupted the current handler at {@code maxRun}. */
    volatile boolean timedOut;

    /** Whether an error has ended the task, so that its handler will never return to the worker. */
    volatile boolean ended;

    HandlerContext(HandlingWorker<?> worker) {
        this.worker = worker;
    }

    /** A handler that calls System.exit never returns, and applications close their node from a shutdown hook. */
    boolean isExitingJvm() {
        for (StackTraceElement call : thread.getStackTrace()) {
            if (call.getClassName().equals("java.lang.Shutdown")) {
                return true;
            }
        }
        return false;
    }
}
