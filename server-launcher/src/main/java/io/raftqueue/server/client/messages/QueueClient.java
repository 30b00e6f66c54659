package io.raftqueue.server.client.messages;

import io.raftqueue.SendResult;
import io.raftqueue.Settlement;
import io.raftqueue.Worker;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.internal.model.command.Feature;
import io.raftqueue.internal.model.settings.Effects;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.terminal.CommandFailure;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * What the commands do with messages. Every method throws {@link CommandFailure} with the cause and the remedy.
 * Thread-safe.
 */
public interface QueueClient extends AutoCloseable {
    /** How long a command keeps retrying while no server can serve it. */
    Duration RETRY_TIMEOUT = Duration.ofSeconds(30);

    /** The number of messages of a queue in each state. */
    record Counts(long ready, long delayed, long leased, long dead) {}

    /** Processes a worker's message, and returns how to settle it. */
    interface Job {
        /** Processes a message. The flag says whether an extension of its lease has found it cancelled. */
        Verdict run(Leased leased, BooleanSupplier cancelled) throws InterruptedException;
    }

    /**
     * How a job has ended.
     *
     * @param result what its ack stores, or null
     */
    record Verdict(Settlement settlement, @Nullable EncodedMessage result) {
        public Verdict(Settlement settlement) {
            this(settlement, null);
        }

        /** Dead-letters the message, because a retry would repeat the command's effects and fail again. */
        public static Settlement resultTooLarge(String reason) {
            return Settlement.reject("the command succeeded, but its output is too large for a result: " + reason);
        }
    }

    /**
     * Connects to the first server that responds.
     *
     * @param cluster its retry timeout applies to connecting
     * @param timeout how long later calls are retried
     * @param roles the roles that the command needs, for the advice if its token is rejected
     */
    static QueueClient open(ClusterClient cluster, Duration timeout, String roles) throws InterruptedException {
        int level = ProtocolProbe.level(cluster, roles);
        return Feature.JAVA_CLIENTS.isIn(level) // it is lower while any member runs 0.1.0
                ? new LibraryQueueClient(cluster.openClient(timeout), Feature.SEND_STATUS.isIn(level))
                : new PlainRoutesClient(cluster, timeout);
    }

    /**
     * Stores all messages or none. A duplicate is reported as stored if the nodes cannot tell the difference.
     *
     * @throws CommandFailure which has a {@link CommandFailure#rejection()} if other messages may still be accepted
     */
    List<SendResult> send(String queue, List<Outgoing> batch) throws InterruptedException;

    /** Sends the probe of {@link BatchSender#knowsAny}, and returns whether it was refused for a reused key. */
    boolean probeKeys(String queue, List<Outgoing> batch) throws InterruptedException;

    /**
     * Leases messages, waiting up to {@code wait} for the first.
     *
     * @throws CommandFailure without waiting, with {@link CommandFailure#NOT_FOUND}, if the queue does not exist
     */
    List<Leased> lease(String queue, int max, Duration wait, Duration lease) throws InterruptedException;

    /** Settles deliveries, skipping the stale ones. An ack says that they were taken, not processed. */
    void settle(String queue, List<Leased> batch, Settlement settlement) throws InterruptedException;

    /**
     * Moves the first messages of the batch, at least one, each atomically. Their outcome is that they were taken.
     *
     * @return one future for each of them: false if its delivery was stale
     */
    List<CompletableFuture<Boolean>> move(String from, List<Leased> batch, String to) throws InterruptedException;

    /**
     * Counts the messages of a queue.
     *
     * @throws CommandFailure with {@link CommandFailure#NOT_FOUND} if the queue does not exist
     */
    Counts counts(String queue) throws InterruptedException;

    /** Returns the queues to which this one forwards its sends. Returns none if the token may not see them. */
    List<String> subscribers(String queue) throws InterruptedException;

    /** Returns why a consumer gets no new messages from this queue, or null unless it is known to be a topic. */
    default @Nullable String topicHint(String queue) throws InterruptedException {
        List<String> subscribers = subscribers(queue);
        return subscribers.isEmpty() ? null : Effects.ofReceiving(queue, subscribers);
    }

    /** Requeues a dead letter, or the first {@code max} if the id is null. Returns their number. */
    long requeue(String queue, @Nullable Long id, int max) throws InterruptedException;

    /** Removes the messages or the dead letters, and returns their number. */
    long purge(String queue, boolean dead) throws InterruptedException;

    /** Removes the ready and delayed messages of one tenant, and returns their number. It may take many seconds. */
    long purgeTenant(String queue, String tenant) throws InterruptedException;

    /**
     * Starts a worker that extends its leases for as long as its jobs run.
     *
     * @param name the name that operators see, or null for the default
     * @param untilIdle whether it {@linkplain Worker#isPaused pauses} when it has settled all its messages and finds no
     *     more
     */
    Worker subscribe(String queue, int concurrency, Duration lease, @Nullable String name, boolean untilIdle, Job job);

    /** Whether messages are ready that this client's workers do not count as running. Throws if they cannot lease. */
    boolean hasBacklog(String queue);

    /** Whether the queue's {@code maxDeliveries} is 1, so that a message must not be released once its job has started. */
    boolean allowsOneDelivery(String queue) throws InterruptedException;

    /** Whether the queue was paused at the last call. */
    default boolean isPaused(String queue) {
        return false;
    }

    /** Whether the queue had ready messages and a limit on its deliveries or those of its tenants at the last call, and was not paused. */
    default boolean isHeldBack(String queue) {
        return false;
    }

    @Override
    void close();
}
