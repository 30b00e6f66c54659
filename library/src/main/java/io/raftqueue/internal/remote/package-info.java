/**
 * The remote client and its server side. A client reuses all of {@code io.raftqueue.internal.node}, on a backend that
 * sends requests to a server.
 *
 * <p>Read in this order:
 *
 * <ul>
 *   <li>{@code ClientRequest} and {@code ProtocolResponse}: the wire protocol, in the body of {@code POST /client}.
 *   <li>{@code ClientService}: the server side. It tags each command with the client's request number, so that the
 *       state machine applies it only once. {@code WaitingClients} wakes long-polling clients, at most one per message.
 *   <li>{@code RemoteReplica}: the client side. {@code RequestSender} numbers the requests, sends one at a time, and
 *       retries it until there is a response. {@code QueueStatsCache} caches the latest queue stats, {@code BodyCache}
 *       holds message bodies until they are read, and {@code Servers} fails over between servers.
 * </ul>
 *
 * <p>Threads: the {@code RequestSender}'s thread, and one thread for each other request in flight, receive the
 * responses and complete the callers. The only user code that runs on them is the token supplier.
 *
 * <p>Invariants: a command is applied once, no matter how often and through which servers it is sent
 * ({@code ClientFaultToleranceTest}); a client behaves like a member ({@code LeasesTest}, {@code WorkerTest}).
 */
@NullMarked
package io.raftqueue.internal.remote;

import org.jspecify.annotations.NullMarked;
