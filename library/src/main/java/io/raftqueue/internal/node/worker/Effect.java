package io.raftqueue.internal.node.worker;

import java.util.List;

/**
 * An action that {@link WorkerMachine} requests. The thread that reported an event performs its effects, in order.
 *
 * @param <M> the message type
 */
sealed interface Effect<M extends HeldMessage> {

    /** Lease messages, and report {@code leased} or {@code leaseFailed}. */
    record Lease<M extends HeldMessage>(LeaseRequest request) implements Effect<M> {}

    /** Cancel a lease request. Its outcome is still reported. */
    record Cancel<M extends HeldMessage>(LeaseRequest request) implements Effect<M> {}

    /** Get a thread, and report {@code taskStarted} on it, or {@code taskRejected}. */
    record Start<M extends HeldMessage>(Task<M> task) implements Effect<M> {}

    /** Submit a settlement, and report {@code settled} or {@code settleFailed}. */
    record Settle<M extends HeldMessage>(Settlements.Command<M> command) implements Effect<M> {}

    /** Extend leases, and report {@code extended}. */
    record Extend<M extends HeldMessage>(List<M> messages, long nanos) implements Effect<M> {}

    /** Report {@code tick} after this delay. */
    record Wake<M extends HeldMessage>(long delayNanos) implements Effect<M> {}

    /** A handler has reached {@code maxRun}: log it, and interrupt it if the options say so. */
    record Overdue<M extends HeldMessage>(Task<M> task, Invocation<M> invocation) implements Effect<M> {}

    /**
     * A handler has exceeded the drain timeout: interrupt it.
     *
     * @param uncounted whether its failure costs its messages no delivery
     */
    record Interrupt<M extends HeldMessage>(Task<M> task, Invocation<M> invocation, boolean uncounted)
            implements Effect<M> {}

    /** The leases of an interrupted handler are left to expire: log it. */
    record Abandon<M extends HeldMessage>(Invocation<M> invocation) implements Effect<M> {}

    /** The worker has released this suspect unstarted, because only a few suspects may run at a time: log it. */
    record HeldBack<M extends HeldMessage>(M suspect) implements Effect<M> {}

    /** Messages were released because they got no thread within {@code maxRun}: log it. */
    record Starved<M extends HeldMessage>() implements Effect<M> {}

    /** The worker is closed, and only abandoned handlers may still be running. */
    record Drained<M extends HeldMessage>() implements Effect<M> {}

    /** The worker is closed, and its last handler has returned. */
    record Terminated<M extends HeldMessage>() implements Effect<M> {}
}
