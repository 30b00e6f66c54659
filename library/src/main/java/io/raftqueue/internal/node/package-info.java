/**
 * The implementation of the public API. Users hold a {@link io.raftqueue.internal.node.ReplicatedNode} and its
 * {@code ReplicatedQueue}s, which delegate to one {@code QueueBackend}: a local replica, or a client's remote servers.
 * This package knows no replica: {@code ClientNode} completes the node for a client, and {@code member.MemberNode} for a
 * member.
 *
 * <p>A send, an ack or a settings change is one command, which {@code ReplicatedQueue} or {@code Leases} submits. Calls
 * that wait for messages go to {@code fetch}, and handlers run in {@code worker}. Neither subpackage depends on this
 * package or on the other.
 *
 * <ul>
 *   <li>{@code Leases} and {@code LeasedMessage}: the messages that this node leased. {@code Receipts} identifies them
 *       for other processes.
 *   <li>{@code TakenBatch}: the messages of one take, which its caller may return to the queue.
 *   <li>{@code BrowseIterator} and {@code Inspection}: read messages without removing them. The log may have relocated
 *       a body ({@code StoredBody}), and a codec may reject it ({@code DecodedResults}).
 *   <li>{@code OutcomeCalls}: looks up what became of a message, or waits for it. {@code AckResults} adds the results of
 *       deliveries to whichever ack settles them, so workers batch and order those acks like any others.
 *   <li>{@code SettingsChange}: changes the settings of a queue for the whole cluster.
 *   <li>{@code RequestNumbering}: makes the commands of one HTTP request idempotent.
 *   <li>{@code Traces}: propagates trace context from senders to handlers.
 * </ul>
 *
 * <p>Any thread may call the API. Callbacks of users' futures run on {@code NodeThreads}, never on the backend's
 * threads, so user code may call a queue and block ({@code ReplicatedQueueTest}).
 */
@NullMarked
package io.raftqueue.internal.node;

import org.jspecify.annotations.NullMarked;
