/**
 * Workers, which lease messages and run a handler for them. The entry point is {@code Workers}. A worker sees its queue
 * only through {@code WorkSource} and {@code LeasedDelivery}.
 *
 * <p>{@code HandlingWorker} runs one {@code HandlerRun} for each message or batch. Its parts lease messages
 * ({@code Intake}), form batches ({@code PendingMessages}), extend leases ({@code HandlerLeases}), report exceptions
 * ({@code HandlerFailures}), settle messages ({@code Settler}) and wait for handlers at shutdown ({@code Drainer}).
 * They synchronize on their worker.
 *
 * <p>Invariants, and the tests that check them:
 *
 * <ul>
 *   <li>A handler may close its worker, its queue or its node: {@code WorkerTest}.
 *   <li>Despite failures in the surrounding code, a handler's messages are settled according to its outcome, and its
 *       slot is freed: {@code WorkerFailureTest}, {@code WorkerBatchesTest}.
 * </ul>
 */
@NullMarked
package io.raftqueue.internal.node.worker;

import org.jspecify.annotations.NullMarked;
