/**
 * Workers, which lease messages and run a handler for them. The entry point is {@code Workers}. A worker sees its queue
 * only through {@code WorkSource} and {@code LeasedDelivery}. Read in this order:
 *
 * <ul>
 *   <li>{@code WorkerMachine}: every decision, as a state machine that receives events and returns {@code Effect}s. Its
 *       Javadoc has the state diagram. Its parts each have one job:
 *       <ul>
 *         <li>getting messages: {@code Prefetch} (how many to lease ahead), {@code RequestSizing} (in which requests),
 *             {@code LeaseRequests} (those that are unanswered) and {@code Suspects} (messages that may crash the process);
 *         <li>holding them: {@code InvocationBuffer} (those that wait for a handler), {@code HandlerTasks} (the handlers'
 *             threads), {@code LeaseExtensions} and {@code Duplicates} (redeliveries of overdue messages);
 *         <li>keeping tenants apart: {@code SlowTenants} with {@code LastHandler} (in handlers), and {@code FailingTenants} (in batches);
 *         <li>settling them: {@code Settlements} (coalescing and retries) and {@code AckPacing} (when acks are sent).
 *       </ul>
 *   <li>{@code HandlingWorker}: holds the lock, reads the clock, performs the effects, and calls the handler.
 *   <li>{@code HandlerThreads} and {@code HandlerFailures}: the threads that a node's workers share, and the reports of
 *       handlers' exceptions.
 * </ul>
 *
 * <p>Invariants, and the tests that check them:
 *
 * <ul>
 *   <li>In any order of events, every leased message is settled or released, and no handler starts without a slot and a
 *       valid lease: {@code WorkerModelTest}.
 *   <li>The messages of a run start in order, and a message that kills its process dies alone: {@code RunsTest}.
 *   <li>The suspects of one queue neither stall nor dead-letter the messages of another: {@code QuarantineTest}.
 *   <li>Quick handlers do not wait for the network, and slow ones hoard nothing: {@code PrefetchTest}.
 *   <li>A busy worker with a fixed prefetch leaves new messages to free handlers: {@code FixedPrefetchTest}.
 *   <li>In any order of threads, each delivery is settled once, and closing ends: {@code HandlingWorkerRaces}.
 *   <li>A handler may close its worker, its queue or its node: {@code WorkerTest}.
 *   <li>Despite failures in the surrounding code, a handler's messages are settled according to its outcome, and its
 *       slot is freed: {@code WorkerFailureTest}, {@code WorkerBatchesTest}, {@code WorkerResilienceTest}.
 * </ul>
 */
@NullMarked
package io.raftqueue.internal.node.worker;

import org.jspecify.annotations.NullMarked;
