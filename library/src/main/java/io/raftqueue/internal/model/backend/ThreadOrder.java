package io.raftqueue.internal.model.backend;

/**
 * How a command relates to the other calls of the thread that submits it. A client applies the application's calls of a thread in
 * order. The library also submits commands for others on whichever thread is at hand, and if those joined that order, one queue
 * would wait for the large messages of another. Every command follows the earlier calls for its own queue.
 */
public enum ThreadOrder {
    /** A call of the application: it follows the thread's earlier calls, and the later ones follow it. */
    JOINS,
    /** It follows the thread's earlier calls, as an ack follows the sends of its handler, but no later call waits for it. */
    FOLLOWS,
    /** It is independent of the thread's calls. */
    IGNORES;

    private static final ThreadOrder[] ALL = values();

    /** Holds an ordinal, initially that of {@link #JOINS}, because a class of this library would let pooled threads pin the application's class loader. */
    private static final ThreadLocal<int[]> CURRENT = ThreadLocal.withInitial(() -> new int[1]);

    /** Returns what applies to a command that the current thread submits now. */
    public static ThreadOrder current() {
        return ALL[CURRENT.get()[0]];
    }

    /** Applies this order to the commands that the action submits on this thread. The action must run no application code. */
    @SuppressWarnings("EnumOrdinal") // never stored
    public void during(Runnable submissions) {
        int[] current = CURRENT.get();
        int outer = current[0];
        current[0] = ordinal();
        try {
            submissions.run();
        } finally {
            current[0] = outer;
        }
    }
}
