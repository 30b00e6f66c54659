/**
 * The backend of the Java client. A client reuses all of {@code io.raftqueue.internal.node} on {@code RemoteBackend},
 * which sends requests to servers. Read in this order:
 *
 * <ul>
 *   <li>Commands: {@code CallOrder} assigns each {@code CommandCall} to a {@code Lane}, which batches calls into
 *       {@code LaneRequest}s and numbers them with its {@code LaneSession}. {@code RequestSender} has the lock and the
 *       threads, and retries. The caller of an idle lane writes its own request, for a {@code LaneReader}.
 *   <li>Waiting: {@code Demands} decides which long polls carry what the client can take from each queue, and
 *       {@code DemandPolls} sends them. {@code QueueWatcher} is the fallback for clusters before 0.6.0.
 *       {@code OutcomePolls} looks up, or waits for, the outcomes of many messages at once.
 *   <li>Reads: {@code ReadBarrierBatcher}, {@code QueueStatsCache} and {@code BodyCache}.
 *   <li>Transport: {@code Servers} fails over between each {@code Server}, and follows the leader.
 *       {@code Negotiation} chooses the protocol version for each server.
 *       {@code ClusterBinding} and {@code ClusterEpochs} keep clusters apart.
 * </ul>
 *
 * <p>Each request in flight has a thread, which receives the response and completes the callers. The only user code that
 * runs on these threads is the token supplier, and the callback of a lone call once the lane no longer needs its thread.
 *
 * <p>Invariants, and the tests that check them:
 *
 * <ul>
 *   <li>A command is applied once, no matter how often and through which servers it is sent, and "not applied" is true:
 *       {@code ClientFaultToleranceTest}, {@code ClientHistoryTest}.
 *   <li>Dependent calls stay in order, and independent ones do not wait for each other: {@code ClientLanesTest}.
 *   <li>No call depends on cached state, or carries ids into a new cluster: {@code ClientOperationsTest}.
 *   <li>A ready message reaches a free handler within a fixed number of round trips, whatever the number of queues:
 *       {@code DemandSimulationTest}, {@code ManyListenersTest}.
 *   <li>A client behaves like a member: {@code LeasesTest}, {@code WorkerTest}, {@code ClientWaitingTest}.
 * </ul>
 */
@NullMarked
package io.raftqueue.internal.client;

import org.jspecify.annotations.NullMarked;
