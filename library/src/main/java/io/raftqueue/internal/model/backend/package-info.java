/**
 * What a member and a client share below the API. This package knows commands and results, but no state, log,
 * consensus, network or replica.
 *
 * <ul>
 *   <li>{@code QueueBackend} is what the API needs to serve queue calls. {@code ClientBackend} adds the long polls that
 *       replace a local copy of the state.
 *   <li>{@code OpenCalls} tracks every pending call until its deadline; {@code OpenCall} is one of them, and
 *       {@code CallFuture} its future. A call fails with "not applied" only when that is certain ({@code OpenCallsTest}).
 *   <li>{@code EarlyLeases} puts the leases of a member's {@code Waiters} behind its sends. {@code Incoming} says which
 *       queues a send feeds, and {@code EarlyLeaseTurns} who gets its lease ({@code SendToHandlerTest}).
 *   <li>{@code HeaderSizes} estimates the memory that the headers of fetched messages need.
 *   <li>{@code LimitedWarnings} keeps a repeated failure from flooding the log.
 * </ul>
 */
@NullMarked
package io.raftqueue.internal.model.backend;

import org.jspecify.annotations.NullMarked;
