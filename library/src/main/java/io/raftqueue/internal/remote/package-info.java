/**
 * Programs that are no members: they use the whole of {@code io.raftqueue.internal.node}, over a replica that asks a server.
 *
 * <p>Read in this order:
 *
 * <ul>
 *   <li>{@code ClientRequest} and {@code ClientAnswer}: what a client and its server say to each other, in the body of
 *       {@code POST /client}.
 *   <li>{@code ClientService}: the server's side. It gives each command the number that the client gave it, so that the state
 *       applies it once; {@code WaitingClients} wakes clients that wait for messages, no more of them than there are messages.
 *   <li>{@code RemoteReplica}: the client's side. {@code RequestLine} numbers the requests of its callers, one after the
 *       other, and repeats one until it is answered; {@code KnownQueues} has the figures of queues as they were told last;
 *       {@code Bodies} keeps messages until they are read; {@code Servers} asks one server after the other.
 * </ul>
 *
 * <p>Threads: that of the {@code RequestLine}, and one for each other request under way, bring the answers and complete the
 * callers. Of users' code, only the supplier of the token runs on them.
 *
 * <p>Invariants: a command is applied once, however often it is sent, and through whichever servers ({@code
 * ClientThroughTroubleTest}); a client behaves as a member does ({@code LeasesTest}, {@code WorkerTest}).
 */
@NullMarked
package io.raftqueue.internal.remote;

import org.jspecify.annotations.NullMarked;
