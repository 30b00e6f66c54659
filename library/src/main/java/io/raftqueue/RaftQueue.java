package io.raftqueue;

import io.raftqueue.codec.PayloadCodec;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A durable FIFO message queue, replicated with Raft.
 *
 * <pre>{@code
 * record Order(String id, int cents) {}
 * try (RaftQueue<Order> orders = RaftQueue.builder(Order.class)
 *         .directory(Path.of("data/orders")).standalone().start()) {
 *     orders.send(new Order("A-1", 990));     // returns when it is on disk on a majority of the voters
 *     System.out.println(orders.take());      // waits for a message and removes it
 * }
 * }</pre>
 *
 * <p><b>Most programs need only these methods:</b>
 *
 * <ul>
 *   <li>{@link #builder(Class)} embeds a node, and {@link #connect(Class)} uses a remote cluster.
 *   <li>{@link #send(Object)} stores a message. {@link SendOptions} add an idempotency key, a group or a delay.
 *   <li>{@link #subscribe(int, Handler)} processes messages, retries failures, and dead-letters those that keep failing.
 *   <li>{@link #take()} removes the next message, if losing it in a crash is acceptable.
 *   <li>{@link #set} sets limits, the lease duration and the retry backoff.
 *   <li>{@link #close()} lets running handlers finish.
 * </ul>
 *
 * <p><b>The others</b> are batches ({@link #sendAll(Collection)}, {@link #poll(int, Duration)}), leases that the
 * program settles itself ({@link #lease()}), named messages ({@link #submit}, {@link #cancel(String)}), job status ({@link #outcome}), operations
 * ({@link #size()}, {@link #inspect}, {@link #deadLetters()}, {@link #purge()}), and variants that end in {@code Async}
 * and return a future.
 *
 * <p><b>Guarantees.</b> When {@code send} returns, the message is on disk on a majority of the voters and is never lost.
 * A message is removed only once. If one send returns before another starts, its message is delivered first, unless it
 * is delayed, has a lower priority, waits for its group or belongs to another tenant.
 * Sends by one caller through one member are delivered in call order, including asynchronous sends.
 * Concurrent sends are put in a single order that all consumers observe. {@link #take()} and {@link #poll()} deliver at
 * most once; {@link #lease()} and {@link #subscribe(int, Handler)} deliver at least once.
 *
 * <p><b>Thread safety.</b> Every method can be called from any thread and on any member, leader or not. Callbacks of
 * the returned futures run on separate threads, so they may call this queue and block.
 *
 * <p><b>Timeouts.</b> A call waits for the cluster for up to 10 s, unless the builder or {@link #withTimeout} sets
 * another timeout. Time spent waiting for a message does not count towards it. Methods that do not declare
 * {@link InterruptedException} are uninterruptible, and preserve the thread's interrupt flag.
 *
 * <p><b>Exceptions</b> are unchecked, and {@link RaftQueueException#retry()} reports whether a retry is safe:
 * {@link NoLeaderException} and {@link OverloadedException} (nothing was applied), {@link OutcomeUnknownException} (the
 * request may have been applied), {@link QueueFullException}, {@link StorageFullException}, {@link CodecException} (a
 * payload could not be encoded or decoded), {@link MessageTooLargeException}, {@link KeyReusedException},
 * {@link StaleDeliveryException}, {@link ClosedException}, {@link NodeFailedException}, and on clients
 * {@link NotAllowedException}. Futures fail with the same exceptions.
 *
 * <p><b>Test doubles</b> may implement this interface. Methods added after the first release have default
 * implementations that throw {@link UnsupportedOperationException}.
 *
 * @param <T> the payload type, which a {@link PayloadCodec} serializes
 */
public interface RaftQueue<T> extends AutoCloseable {

    /**
     * Returns a builder for the queue {@code default} on its own embedded node. Payloads are encoded as JSON by
     * Jackson.
     */
    static <T> RaftQueueBuilder<T> builder(Class<T> type) {
        return builder(PayloadCodec.json(type));
    }

    /** Like {@link #builder(Class)}, with the given codec. */
    static <T> RaftQueueBuilder<T> builder(PayloadCodec<T> codec) {
        return new RaftQueueBuilder<>(codec);
    }

    /**
     * Returns a builder for a queue on a remote cluster, for an application that is not a member. Payloads are encoded
     * as JSON by Jackson.
     *
     * <pre>{@code
     * RaftQueue<Order> orders = RaftQueue.connect(Order.class)
     *         .to("http://queue1:3000", "http://queue2:3000", "http://queue3:3000").queue("orders").open();
     * }</pre>
     */
    static <T> ConnectedQueueBuilder<T> connect(Class<T> type) {
        return connect(PayloadCodec.json(type));
    }

    /** Like {@link #connect(Class)}, with the given codec. */
    static <T> ConnectedQueueBuilder<T> connect(PayloadCodec<T> codec) {
        return new ConnectedQueueBuilder<>(codec);
    }

    /** Returns the queue name, which identifies the same queue on every member. */
    String name();

    /**
     * Returns this queue's node, which provides status, stats, listeners and other queues. If this queue was created by
     * {@link #builder}, closing the queue closes the node.
     */
    default RaftNode node() {
        throw new UnsupportedOperationException("this queue has no node");
    }

    /**
     * Sends a message, and returns once it is on disk on a majority of the voters.
     *
     * @return the message id, which increases within a queue and is never reused
     */
    long send(T payload);

    /** Like {@link #send(Object)}, with options such as an idempotency key, a message group or a delay. */
    long send(T payload, SendOptions options);

    /**
     * Sends a batch atomically: either all messages are stored, contiguously and in order, or none is.
     *
     * @return the ids, in the same order; empty for an empty collection
     */
    List<Long> sendAll(Collection<? extends T> payloads);

    /** Like {@link #sendAll(Collection)}; {@code each} supplies the options for each message. */
    default List<Long> sendAll(Collection<? extends T> payloads, Function<? super T, SendOptions> each) {
        throw new UnsupportedOperationException("sendAll");
    }

    /** Asynchronous version of {@link #sendAll(Collection, Function)}. See {@link #sendAsync(Object)}. */
    default CompletableFuture<List<Long>> sendAllAsync(
            Collection<? extends T> payloads, Function<? super T, SendOptions> each) {
        throw new UnsupportedOperationException("sendAllAsync");
    }

    /**
     * Like {@link #send(Object, SendOptions)}, but also reports whether the message was stored, was a duplicate, or met
     * another with its name. Prefer {@code send} if the id is enough.
     * Requires all members to run 0.3.0 or later.
     *
     * @since 0.3.0
     */
    default SendResult submit(T payload, SendOptions options) {
        throw new UnsupportedOperationException("submit");
    }

    /**
     * Asynchronous version of {@link #submit}. See {@link #sendAsync(Object)}.
     *
     * @since 0.3.0
     */
    default CompletableFuture<SendResult> submitAsync(T payload, SendOptions options) {
        throw new UnsupportedOperationException("submitAsync");
    }

    /**
     * Like {@link #sendAll(Collection, Function)}, with the results of {@link #submit}.
     *
     * @since 0.3.0
     */
    default List<SendResult> submitAll(Collection<? extends T> payloads, Function<? super T, SendOptions> each) {
        throw new UnsupportedOperationException("submitAll");
    }

    /**
     * Asynchronous version of {@link #submitAll}. See {@link #sendAsync(Object)}.
     *
     * @since 0.3.0
     */
    default CompletableFuture<List<SendResult>> submitAllAsync(
            Collection<? extends T> payloads, Function<? super T, SendOptions> each) {
        throw new UnsupportedOperationException("submitAllAsync");
    }

    /**
     * Removes the ready or delayed message with this {@linkplain SendOptions#name(String) name}. A leased one is left
     * alone, and reported. A retry is safe unless the name has been sent again since. Requires all members to run 0.3.0
     * or later.
     *
     * @since 0.3.0
     */
    default Cancellation cancel(String name) {
        throw new UnsupportedOperationException("cancel");
    }

    /**
     * Cancels the message with this id, even while it is being processed. A waiting message is removed. A leased one is never
     * delivered again, and its handler learns of it from {@link Delivery#progress(Object)} or {@link Delivery#isCancelled};
     * nothing is interrupted. Its {@link #outcome} is done if the handler acknowledges it all the same, and otherwise
     * cancelled. Safe to retry. A client needs the admin role, or both send and receive. Requires all members to run 0.6.0
     * or later.
     *
     * @since 0.6.0
     */
    default CancelResult cancel(long id) {
        throw new UnsupportedOperationException("cancel");
    }

    /**
     * Returns the last stored {@linkplain Delivery#progress(Object) progress} of a message, or null if it has none or has
     * ended. The read is linearizable. In a queue with {@code keepOutcomes}, prefer {@link #outcome}, which has the state too.
     *
     * @throws CodecException if it cannot be decoded
     * @throws IllegalArgumentException if the id is below 1, or this topic has forwarded the message
     * @since 0.6.0
     */
    default <R> @Nullable R progress(long id, Class<R> type) {
        throw new UnsupportedOperationException("progress");
    }

    /**
     * Returns the ready or delayed message with this {@linkplain SendOptions#name(String) name}, or else a leased one,
     * or null if there is neither. The read is linearizable.
     *
     * @throws CodecException with the message, if it cannot be decoded
     * @since 0.3.0
     */
    default @Nullable MessageStatus<T> find(String name) {
        throw new UnsupportedOperationException("find");
    }

    /**
     * Returns the message with this id in any state, including a dead letter, or null if it is not in the queue. The
     * read is linearizable.
     *
     * @throws CodecException with the message, if it cannot be decoded
     * @since 0.3.0
     */
    default @Nullable MessageStatus<T> find(long id) {
        throw new UnsupportedOperationException("find");
    }

    /**
     * Returns what has become of a message, with its result or error. The queue needs the setting {@code keepOutcomes}, and a
     * client the role {@code browse}. The read is linearizable, and safe to retry.
     *
     * @throws IllegalArgumentException if the queue does not keep outcomes, or is a topic that did not store the message
     * @since 0.5.0
     */
    default MessageOutcome outcome(long id) {
        throw new UnsupportedOperationException("outcome");
    }

    /**
     * Like {@link #outcome}, but waits while the message is {@linkplain MessageOutcome#isPending pending}, also through
     * failovers. After {@code wait} the future completes with the pending outcome, at most a second late. Cancelling it ends
     * the wait. Waiting takes no thread and writes nothing.
     *
     * <pre>{@code
     * orders.set(SettingKey.KEEP_OUTCOMES.to(Duration.ofHours(1)));
     * long id = orders.send(new Order("A-4", 990));
     * MessageOutcome outcome = orders.outcomeAsync(id, Duration.ofSeconds(1)).get();
     * System.out.println(outcome.state() + " " + outcome.result(String.class));
     * }</pre>
     *
     * @param wait zero only looks the message up; at most 365 days count
     * @return fails as {@link #outcome} throws, also if the setting is removed meanwhile; with {@link NoLeaderException} if the
     *     cluster gave no answer at all within both the wait and the timeout; with {@link ClosedException} on close
     * @since 0.5.0
     */
    default CompletableFuture<MessageOutcome> outcomeAsync(long id, Duration wait) {
        throw new UnsupportedOperationException("outcomeAsync");
    }

    /**
     * Like {@link #outcome}, for the message that was sent with this {@linkplain SendOptions#key(String) idempotency key}.
     * A reused key finds its newest message. After the {@linkplain QueueSettings#deduplicationWindow() deduplication window},
     * a key is the first thing that is forgotten when the outcomes exceed their share of the heap.
     *
     * @throws IllegalArgumentException also if the key is malformed
     * @since 0.5.0
     */
    default MessageOutcome outcomeByKey(String key) {
        throw new UnsupportedOperationException("outcomeByKey");
    }

    /**
     * Like {@link #outcomeAsync}, by key. Once the message is found, the wait is for that message.
     *
     * @since 0.5.0
     */
    default CompletableFuture<MessageOutcome> outcomeByKeyAsync(String key, Duration wait) {
        throw new UnsupportedOperationException("outcomeByKeyAsync");
    }

    /**
     * Removes and returns the head, or returns null if the queue is empty cluster-wide. Delivery is at-most-once: if
     * the response is lost, the message may be lost with it. Prefer {@link #subscribe(int, Handler)} unless that is acceptable.
     * The message is also lost if the node cannot read it after removing it; the call then throws {@link OutcomeUnknownException}.
     */
    @Nullable
    T poll();

    /**
     * Like {@link #poll()}, but waits up to {@code wait} for a message (long polling). Removing the message may take
     * longer, up to the timeout. An interrupt loses no message: one that is being removed goes to another caller or
     * returns to its original position.
     */
    @Nullable
    T poll(Duration wait) throws InterruptedException;

    /**
     * Like {@link #poll(Duration)}, but waits indefinitely, even while there is no leader. A lost response or a read error
     * after the removal loses the message. For work that must not be lost, prefer {@link #subscribe(int, Handler)}.
     */
    T take() throws InterruptedException;

    /**
     * Atomically removes up to {@code max} messages from the head, and returns them with their ids and headers. Waits
     * up to {@code wait} for the first. A call returns at most 1,000 messages and 4 MiB, unless the first message is
     * larger. It may return fewer than are available: requeued messages are not mixed with new ones in a batch, and a
     * node limits the heap that their headers could take. A read error after the removal can lose the whole batch.
     *
     * @return the messages in queue order; empty if none arrived in time
     */
    default List<Message<T>> poll(int max, Duration wait) throws InterruptedException {
        throw new UnsupportedOperationException("poll");
    }

    /**
     * Leases the head, waiting indefinitely for a message. Other consumers do not receive the message until the lease
     * (visibility timeout) expires. Acknowledging the message removes it; if the consumer crashes, it is redelivered.
     * Prefer {@link #subscribe(int, Handler)}, which also extends the lease and settles the message.
     */
    default Delivery<T> lease() throws InterruptedException {
        throw new UnsupportedOperationException("lease");
    }

    /** Like {@link #lease()}, but waits up to {@code wait} for a message. Returns null if none arrived. */
    @Nullable
    default Delivery<T> lease(Duration wait) throws InterruptedException {
        throw new UnsupportedOperationException("lease");
    }

    /**
     * Atomically leases up to {@code max} messages, at most one per group unless this view is {@link #pipelined}. The
     * limits of {@link #poll(int, Duration)} apply.
     */
    default Deliveries<T> lease(int max, Duration wait) throws InterruptedException {
        throw new UnsupportedOperationException("lease");
    }

    /**
     * Asynchronous version of {@link #lease(Duration)}; completes with null if no message arrived. For cancellation,
     * see {@link #pollAsync()}.
     */
    default CompletableFuture<@Nullable Delivery<T>> leaseAsync(Duration wait) {
        throw new UnsupportedOperationException("leaseAsync");
    }

    /** Asynchronous version of {@link #lease(int, Duration)}. For cancellation, see {@link #pollAsync()}. */
    default CompletableFuture<Deliveries<T>> leaseAsync(int max, Duration wait) {
        throw new UnsupportedOperationException("leaseAsync");
    }

    /**
     * Like {@link #leaseAsync(int, Duration)}, with a lease duration (1 s to 12 h) that overrides the queue's setting.
     */
    default CompletableFuture<Deliveries<T>> leaseAsync(int max, Duration wait, Duration lease) {
        throw new UnsupportedOperationException("leaseAsync");
    }

    /**
     * Atomically settles up to 1,000 deliveries by receipt, including deliveries made by another node or to a process
     * that has crashed. Safe to retry. With the {@link Delivery} at hand, prefer its methods.
     *
     * @return the receipts of stale deliveries, which were skipped; see {@link StaleDeliveryException}
     * @throws IllegalArgumentException if a receipt is not from this cluster
     */
    default CompletableFuture<List<String>> settleAsync(Collection<String> receipts, Settlement how) {
        throw new UnsupportedOperationException("settleAsync");
    }

    /**
     * Starts a worker that leases messages and passes them to {@code handler}, up to {@code concurrency} at a time,
     * until the worker or this queue is closed. See {@link Handler} for when messages are acknowledged. A {@code main}
     * method with no other work should then call {@link Worker#join()}.
     */
    default Worker subscribe(int concurrency, Handler<T> handler) {
        return subscribe(WorkerOptions.of(concurrency), handler);
    }

    /** Like {@link #subscribe(int, Handler)}, with more options. */
    default Worker subscribe(WorkerOptions options, Handler<T> handler) {
        throw new UnsupportedOperationException("subscribe");
    }

    /**
     * Like {@link #subscribe(WorkerOptions, Handler)}, but the handler receives batches of up to {@code max} messages,
     * and the concurrency counts batches. A batch holds at most 4 MiB, unless its first message is larger.
     *
     * @param max the maximum batch size, 1 to 1,000
     * @param fill the linger time: how long to wait for more messages after the first of a batch; zero takes only what
     *     is available
     * @throws IllegalArgumentException if an argument is out of range, or {@code fill} is not shorter than
     *     {@link WorkerOptions#maxRun()}
     */
    default Worker subscribe(WorkerOptions options, int max, Duration fill, BatchHandler<T> handler) {
        throw new UnsupportedOperationException("subscribe");
    }

    /** Returns the dead-letter queue: messages that exceeded the delivery limit, were rejected or expired. */
    default DeadLetters<T> deadLetters() {
        throw new UnsupportedOperationException("deadLetters");
    }

    /**
     * Permanently deletes a message, unless it is leased. To stop a job that may be running, prefer {@link #cancel(long)}.
     *
     * @return false if the message is leased or does not exist
     */
    default boolean delete(long id) {
        throw new UnsupportedOperationException("delete");
    }

    /**
     * Makes a delayed or leased message ready now, whoever holds it. This is an operator's action: a consumer calls
     * {@link Delivery#release()}. The lease does not count as a delivery, and its receipt becomes stale. Its handler is
     * not stopped, so the message may be processed twice. Requires all members to run 0.3.0 or later.
     *
     * @return false if the message is neither delayed nor leased, or does not exist
     * @since 0.3.0
     */
    default boolean release(long id) {
        throw new UnsupportedOperationException("release");
    }

    /**
     * Returns the consumers that hold leases now, through any member, sorted by name. An idle consumer holds none and is
     * not listed.
     *
     * @since 0.3.0
     */
    default List<ConsumerStatus> consumers() {
        throw new UnsupportedOperationException("consumers");
    }

    /**
     * Returns up to {@code limit} messages in the given states, in id order starting at {@code fromId}, without
     * removing them. Messages that cannot be decoded are skipped with a logged warning.
     *
     * @throws CodecException with the first message, if none can be decoded
     */
    default List<MessageStatus<T>> inspect(Set<MessageState> states, long fromId, int limit) {
        throw new UnsupportedOperationException("inspect");
    }

    /**
     * Like {@link Delivery#ack(java.util.function.Consumer)}, but by receipt, so it also works for a delivery made by
     * another node.
     *
     * @return the ids of the new messages; fails with {@link StaleDeliveryException} if the delivery is stale
     */
    default CompletableFuture<List<Long>> ackAsync(String receipt, Consumer<Sends> sends) {
        throw new UnsupportedOperationException("ackAsync");
    }

    /**
     * Like {@link #ackAsync(String, Consumer)}, and stores a result as {@link Delivery#setResult} describes. The future fails
     * if the result is too large or cannot be encoded; the lease then continues.
     *
     * @param sends may add no message
     * @since 0.5.0
     */
    default <R> CompletableFuture<List<Long>> ackAsync(
            String receipt, R result, PayloadCodec<R> codec, Consumer<Sends> sends) {
        throw new UnsupportedOperationException("ackAsync");
    }

    /**
     * Changes settings of this queue on all members, together or not at all, and creates the queue if necessary. Other settings
     * stay as they are. Safe to retry.
     *
     * <pre>{@code orders.set(SettingKey.MAX_DELIVERIES.to(5), SettingKey.LEASE.to(Duration.ofMinutes(2)));}</pre>
     *
     * @param changes if several name one setting, the last wins
     * @throws IllegalArgumentException if a value is out of range, the settings contradict each other, or the dead-letter queue does not exist
     * @since 0.6.0
     */
    default void set(SettingKey.Change... changes) {
        Map<String, String> values = new LinkedHashMap<>();
        for (SettingKey.Change change : changes) {
            values.put(change.name(), change.value());
        }
        changeSettings(values);
    }

    /**
     * Like {@link #set}, for a new value that depends on the current one. Otherwise prefer {@code set}, which reaches all
     * settings. Only the changed settings are sent, so concurrent changes to other settings are preserved.
     */
    default void configure(UnaryOperator<QueueSettings> change) {
        throw new UnsupportedOperationException("configure");
    }

    /**
     * Returns all settings of this queue by name, in the form that {@link #changeSettings} accepts; the defaults if the
     * queue does not exist. The read is linearizable. Unlike {@link QueueSettings}, this includes the settings of every
     * future release.
     *
     * @return an immutable map, in which a {@code rateLimit} or {@code deadLetterQueue} that is not set is empty
     * @since 0.4.0
     */
    default Map<String, String> settings() {
        throw new UnsupportedOperationException("settings");
    }

    /**
     * For settings that come as text; in code, prefer {@link #set}. It takes the names and values of the command line:
     * {@code changeSettings(Map.of("lease", "5m", "maxDeliveries", "3"))}. The settings change together or not at all.
     * An empty value unsets an optional setting, such as {@code rateLimit}.
     *
     * @throws IllegalArgumentException if a name is unknown, or a value is malformed or out of range
     * @since 0.4.0
     */
    default void changeSettings(Map<String, String> values) {
        throw new UnsupportedOperationException("changeSettings");
    }

    /**
     * Raises the setting {@code timeToLive}, and applies it to the stored messages too, except dead letters and messages with
     * a time to live of their own. {@link #configure} affects only later sends. Not atomic: if the call fails, repeat it.
     * Requires all members to run 0.4.0 or later.
     *
     * @param timeToLive zero for no limit. If it equals the setting, nothing changes
     * @throws IllegalArgumentException if it is shorter than the setting, or out of range
     * @since 0.4.0
     */
    default void extendTimeToLive(Duration timeToLive) {
        throw new UnsupportedOperationException("extendTimeToLive");
    }

    /**
     * Returns the message that {@link #poll()} would return now, without removing it, or null if there is none.
     *
     * @throws CodecException with the message, if it cannot be decoded
     */
    @Nullable
    Message<T> peek();

    /**
     * Returns up to {@code limit} ready messages by priority and then by id, without removing them. That is the order of
     * delivery, unless tenants take turns. Includes messages that are blocked by their group; for other states
     * and for paging, prefer {@link #inspect}. Messages that cannot be decoded are skipped with a logged warning.
     *
     * @throws CodecException with the first message, if none can be decoded
     */
    List<Message<T>> browse(int limit);

    /**
     * Returns the number of ready messages, including those blocked by their group ({@link QueueStats#blocked}). The
     * read is linearizable: the value was current at some point during the call.
     */
    long size();

    /**
     * Removes all ready and delayed messages. Leased messages will not be redelivered. Dead letters are kept.
     *
     * @return the number of removed messages
     */
    long purge();

    /**
     * Returns the {@linkplain SendOptions#tenant(String) tenants} with the most messages, the largest first. Messages
     * without a tenant are not listed. The read is linearizable.
     *
     * @param limit the maximum number of tenants, 0 to 1,000
     * @throws IllegalArgumentException if the limit is out of range
     * @since 0.5.0
     */
    default List<TenantStatus> tenants(int limit) {
        throw new UnsupportedOperationException("tenants");
    }

    /**
     * Like {@link #purge()}, for the messages that one tenant has sent before this call. It works in steps, between which
     * other calls are served, and returns after the last. Not atomic: if the call fails, repeat it. Requires all members
     * to run 0.5.0 or later.
     *
     * @return the number of removed messages
     * @throws IllegalArgumentException if the name is invalid
     * @since 0.5.0
     */
    default long purgeTenant(String tenant) {
        throw new UnsupportedOperationException("purgeTenant");
    }

    /**
     * Makes this queue a topic, which forwards each later send to its subscribers instead of storing it. All matching
     * subscribers store a send, or none. Creates both queues if needed, and replaces the subscriber's earlier subscription,
     * so a retry is safe. Requires all members to run 0.5.0 or later.
     *
     * @throws IllegalArgumentException if this queue is no topic yet and messages were received from it (see
     *     {@link #convertToTopic}), or it is a subscriber or a dead-letter queue; if the subscriber is a topic; or if there
     *     would be more than 100 subscriptions
     * @since 0.5.0
     */
    default void addSubscription(Subscription subscription) {
        throw new UnsupportedOperationException("addSubscription");
    }

    /**
     * Like {@link #addSubscription}, but adds 1 to 100 subscriptions in one step, also to a queue that is in use. Its
     * consumers then receive only what it still holds. A client needs the role {@code admin} for it.
     *
     * @since 0.5.0
     */
    default void convertToTopic(Collection<Subscription> subscriptions) {
        throw new UnsupportedOperationException("convertToTopic");
    }

    /**
     * Stops forwarding to this subscriber, which keeps its messages. Without subscriptions, a topic stores its sends again.
     * A retry is safe.
     *
     * @return whether there was such a subscription
     * @since 0.5.0
     */
    default boolean removeSubscription(String queue) {
        throw new UnsupportedOperationException("removeSubscription");
    }

    /**
     * Returns the subscriptions, sorted by subscriber; empty if this queue is no topic. The read is linearizable.
     *
     * @since 0.5.0
     */
    default List<SubscriptionStatus> subscriptions() {
        throw new UnsupportedOperationException("subscriptions");
    }

    /**
     * Returns a {@link BlockingQueue} view of this queue. It is for code that expects that interface, and delivers at most
     * once; in new code, prefer {@link #send(Object)} and {@link #subscribe(int, Handler)}.
     *
     * <table>
     * <caption>Supported operations</caption>
     * <tr><th>Method</th><th>Behaviour</th></tr>
     * <tr><td>{@code add}, {@code offer}</td><td>send a message; if the queue is full, {@code add} throws
     * {@link IllegalStateException} and {@code offer} returns false</td></tr>
     * <tr><td>{@code put}, {@code offer(e, time)}</td><td>wait while the queue is full or no leader is known, then send; an
     * interrupt stops the wait, but not a send in flight</td></tr>
     * <tr><td>{@code addAll}</td><td>sends one atomic batch; throws {@link IllegalStateException} if the queue is
     * full</td></tr>
     * <tr><td>{@code poll}, {@code poll(time)}, {@code take}, {@code remove()}</td><td>remove the head (at-most-once
     * delivery)</td></tr>
     * <tr><td>{@code peek}, {@code element}</td><td>return the head without removing it</td></tr>
     * <tr><td>{@code drainTo}</td><td>removes the messages present at the time of the call, in batches; messages that the
     * collection rejects are returned to the queue</td></tr>
     * <tr><td>{@code size}, {@code isEmpty}</td><td>count the messages that {@code poll} could remove (a linearizable
     * read), up to {@code Integer.MAX_VALUE}. Leased messages, messages blocked by their group and those of a paused queue
     * are not counted</td></tr>
     * <tr><td>{@code remainingCapacity}</td><td>based on this member's stats; {@code Integer.MAX_VALUE} if there is no
     * limit</td></tr>
     * <tr><td>{@code clear}</td><td>atomically removes all waiting messages</td></tr>
     * <tr><td>{@code iterator}, {@code stream}, {@code forEach}, {@code contains}, {@code containsAll},
     * {@code toArray}</td><td>weakly consistent: read the messages that were waiting at the start and have not been removed
     * since; slow on a long queue</td></tr>
     * <tr><td>{@code remove(Object)}, {@code removeAll}, {@code retainAll}, {@code removeIf},
     * {@code iterator().remove}</td><td>throw {@link UnsupportedOperationException}: messages can be removed only from the
     * head</td></tr>
     * <tr><td>{@code equals}, {@code hashCode}</td><td>identity</td></tr>
     * <tr><td>{@code toString}</td><td>names the queue without reading it</td></tr>
     * </table>
     *
     * <p>In addition to the JDK's exceptions, every method that contacts the cluster may throw a
     * {@link RaftQueueException}.
     */
    BlockingQueue<T> asBlockingQueue();

    /**
     * Asynchronous version of {@link #send(Object)}. When this method returns, the payload has been encoded and its
     * order among this caller's sends is fixed. Cancelling the future does not withdraw the message.
     */
    CompletableFuture<Long> sendAsync(T payload);

    /** Asynchronous version of {@link #send(Object, SendOptions)}. See {@link #sendAsync(Object)}. */
    CompletableFuture<Long> sendAsync(T payload, SendOptions options);

    /** Asynchronous version of {@link #sendAll}. See {@link #sendAsync(Object)}. */
    CompletableFuture<List<Long>> sendAllAsync(Collection<? extends T> payloads);

    /**
     * Asynchronous version of {@link #poll()}; completes with null if the queue is empty.
     *
     * <p><b>To stop waiting, cancel</b> the future that this method returned. A message that was already removed then
     * goes to another caller or returns to its original position; it is lost only if this process is killed first. A
     * {@code future.get(50, MILLISECONDS)} that times out does not cancel, so the next message would go to an abandoned
     * future. Cancelling a dependent future, such as one returned by {@code thenApply}, has no effect either.
     * {@code future.orTimeout(50, MILLISECONDS)} does cancel.
     *
     * <p>If {@code cancel} returns false, the future has the message, and keeps it. Kotlin's {@code await} ignores that
     * result, so a coroutine that may be cancelled must use {@link #leaseAsync(Duration)}, and release a late delivery.
     */
    CompletableFuture<@Nullable T> pollAsync();

    /** Asynchronous version of {@link #poll(Duration)}. See {@link #pollAsync()}. */
    CompletableFuture<@Nullable T> pollAsync(Duration wait);

    /**
     * Asynchronous version of {@link #poll(int, Duration)}, for callers that may need to return the messages to the
     * queue. For cancellation, see {@link #pollAsync()}.
     */
    default CompletableFuture<TakenMessages<T>> pollAsync(int max, Duration wait) {
        throw new UnsupportedOperationException("pollAsync");
    }

    /** Returns a view of this queue with a different timeout per call. Closing either one closes both. */
    RaftQueue<T> withTimeout(Duration deadline);

    /**
     * Returns a view of this queue whose leases and workers get <em>runs</em>: several messages that one consumer must start in
     * order, such as those of a group. Ordered processing then does not wait a round trip for each message. Closing either
     * one closes both.
     *
     * <ul>
     *   <li>The messages of each group form a run. Those without a group do so for {@link #lease(int, Duration)} and for a
     *       worker with a concurrency of 1.
     *   <li>A nack or release also releases the later unsettled messages of its run, without counting their delivery. They
     *       can no longer be acknowledged.
     *   <li>A message is leased while it waits in a run, so cancelling, pausing the queue and higher priorities do not
     *       affect it. After a crash, the unacknowledged end of a run is delivered again, in order.
     * </ul>
     *
     * <p>Until all nodes run 0.4.0, the view behaves like this queue.
     *
     * @since 0.4.0
     */
    default RaftQueue<T> pipelined() {
        throw new UnsupportedOperationException("pipelined");
    }

    /**
     * Waits until the node is ready to serve requests: there is a leader, and this member has caught up.
     *
     * @throws NoLeaderException with the reasons, if the node is still not ready after {@code timeout}
     */
    void awaitReady(Duration timeout) throws InterruptedException;

    /**
     * Closes this queue's workers gracefully, as by {@link Worker#close()}. Waiting callers and later calls then get
     * {@link ClosedException}. An in-flight removal is completed: its caller gets the message or an
     * {@link OutcomeUnknownException}. If this queue was created by {@link #builder}, its node is closed too; a
     * separately built node stays open. Idempotent.
     */
    @Override
    void close();
}
