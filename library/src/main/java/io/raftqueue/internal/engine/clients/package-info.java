/**
 * A node's side of the client protocol. The entry point is {@code ClientService}, which checks the cluster id and serves
 * reads.
 *
 * <ul>
 *   <li>{@code ClientWrites} tags commands with the client's numbers, so that the state machine applies them only once.
 *       {@code RequestSequencer} restores the order of pipelined requests, and {@code PutBackVerifier} rejects forged
 *       put-backs. It also submits the leases of waiting clients, behind a send if {@code EarlyLeases} asks for them.
 *   <li>A {@code DemandTable} holds what one client can take from each queue, and its long polls. {@code LongPolls} holds
 *       the waits of clients before 0.6.0. Of both, {@code WaitingClients} wakes at most one per message.
 *   <li>{@code OutcomeRequests} looks up outcomes, and waits for them.
 *   <li>{@code Responses} builds the responses.
 * </ul>
 *
 * <p>Nothing here blocks. Bodies that are not cached are read on the node's reader threads.
 */
@NullMarked
package io.raftqueue.internal.engine.clients;

import org.jspecify.annotations.NullMarked;
