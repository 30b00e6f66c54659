package io.raftqueue.internal.replica;

import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.CommandCodec;
import io.raftqueue.internal.queue.MessageBody;
import io.raftqueue.internal.queue.QueueFigures;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.queue.StoredMessage;
import io.raftqueue.internal.queue.StoredState;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The queue calls that the API is built on, served by a local {@code Replica} or by remote servers.
 * Futures fail with {@link io.raftqueue.RaftQueueException}s
 * only. Callbacks run on the backend's threads: do not block in them. Deadlines are values of
 * {@link System#nanoTime()}.
 */
public interface QueueBackend extends AutoCloseable {

    /** The id of this member, or the name of this client. */
    String id();

    /**
     * Applies the command once on every member, in the order in which this replica's callers submit. A command above
     * {@link #formatLevel} waits for members whose level is not known, and fails with a
     * {@link io.raftqueue.NoLeaderException} if one cannot read it: see {@code VersionGate}.
     */
    default CompletableFuture<Result> submit(Command command, long deadlineNanos) {
        return submit(command, deadlineNanos, ignored -> {});
    }

    /**
     * As {@link #submit(Command, long)}. If the caller's future is done before the answer (cancelled by the caller, or
     * failed with an {@link io.raftqueue.OutcomeUnknownException}), {@code late} is called once: with the result when
     * it is known here, or with null when the command was not applied or its answer will never be known. So a message
     * that was taken for a caller who has gone can be given to the next one.
     */
    CompletableFuture<Result> submit(Command command, long deadlineNanos, Consumer<@Nullable Result> late);

    /**
     * Submits each of these commands by itself, as {@link #submit(Command, long)} does, but at the same moment: so they travel
     * together.
     *
     * @return the answers, in the same order
     */
    default List<CompletableFuture<Result>> submitTogether(List<Command> commands, long deadlineNanos) {
        return commands.stream().map(command -> submit(command, deadlineNanos)).toList();
    }

    /**
     * The highest level of commands that every member can read, 1 while that of one is unknown. Callers use it only
     * to choose between a command and its older equivalent. Never blocks.
     */
    default int formatLevel() {
        return CommandCodec.LEVEL;
    }

    /** Completes when everything acknowledged anywhere before this call has been applied here (read index). */
    CompletableFuture<Void> readBarrier(long deadlineNanos);

    /** As {@link #readBarrier(long)}, for callers that need the figures of this queue only. A client has no others then. */
    default CompletableFuture<Void> readBarrier(String queue, long deadlineNanos) {
        return readBarrier(deadlineNanos);
    }

    /** The figures of one queue as applied here, or null when there is no such queue. Never blocks. */
    @Nullable
    QueueFigures figures(String queue);

    /** The figures of all queues as applied here. Never blocks. */
    List<QueueFigures> allFigures();

    /** Up to {@code limit} messages in these states, with ids from {@code fromId} on, in order, as applied here. */
    CompletableFuture<Messages> messages(String queue, Set<StoredState> states, long fromId, int limit);

    /**
     * Messages of a queue, in order.
     *
     * @param clusterTime the calendar, as this member knows it
     * @param members the names of the members that leased messages
     */
    record Messages(long queueUid, List<StoredMessage> messages, long clusterTime, Map<UUID, String> members) {}

    /**
     * The secret that makes receipts hard to guess, the same on all members; 0 if nothing was ever leased. Never
     * blocks.
     */
    long secret();

    /**
     * The body of a message that is in a queue or was taken a short time ago: {@link Result.Taken} and
     * {@link StoredMessage} have its numbers. May wait for the disk.
     *
     * @throws RuntimeException if it cannot be read, or is no longer stored
     */
    MessageBody body(long bodyQueue, long body);

    /** As {@link #body}, or null if that might wait. Never blocks. */
    @Nullable
    MessageBody bodyAtHand(long bodyQueue, long body);

    /** The caller has read the bodies of these messages, or does not want them: the log need not keep them. */
    default void wereRead(Result.Taken taken) {}

    /** Calls {@code listener} with the name of a queue whenever more of its messages may leave (as applied here). */
    void onArrival(Consumer<String> listener);

    /**
     * Callers wait for messages of this queue, and there are none as far as this replica knows: it must tell them when there are,
     * see {@link #onArrival}. A member always does. Never blocks.
     *
     * @param leases whether they want to lease them
     */
    default void awaited(String queue, boolean leases) {}

    /** The listener hears why callers will not get messages of a queue: a client may be refused them. Never called for a member. */
    default void onRefusal(BiConsumer<String, Supplier<RuntimeException>> listener) {}

    /** Why calls are unlikely to succeed now; empty if this backend is ready. Never blocks. */
    List<String> notReady();

    /** The state of this backend in one line, for exception messages. */
    String situationNow();

    /** Whether a leader is known. Cheap, and never blocks. */
    boolean hasLeader();

    /** Stops as in a crash: finishes nothing and tells no other member. For tests. */
    default void crash() {
        close();
    }

    /**
     * Finishes calls in flight, hands leadership over and releases the directory. Calls that take too long fail.
     * Idempotent.
     */
    @Override
    void close();
}
