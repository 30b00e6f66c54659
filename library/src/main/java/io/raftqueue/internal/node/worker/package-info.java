/**
 * Workers, which lease messages and run a handler for them. The entry point is {@code Workers}. A worker sees its queue only
 * through {@code WorkSource} and {@code LeasedDelivery}.
 *
 * <p>{@code HandlingWorker} runs one {@code HandlerRun} for each message or batch. Its parts lease messages
 * ({@code Intake}), form batches ({@code UnbegunMessages}), extend leases ({@code HandlerLeases}), report exceptions
 * ({@code HandlerFailures}), settle messages ({@code Settling}) and wait for handlers at shutdown ({@code Draining}). They
 * synchronize on their worker.
 *
 * <p>Invariants, and the tests that check them:
 *
 * <ul>
 *   <li>A handler may close its worker, its queue or its node: {@code WorkerTest}.
 *   <li>Whatever fails around a handler, its messages are settled as it said, and its slot becomes free:
 *       {@code WorkerInTroubleTest}, {@code WorkerBatchesTest}.
 * </ul>
 */
@NullMarked
package io.raftqueue.internal.node.worker;

import org.jspecify.annotations.NullMarked;
