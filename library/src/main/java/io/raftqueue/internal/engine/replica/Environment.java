package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.engine.consensus.ConsensusOptions;
import io.raftqueue.internal.engine.consensus.RaftEngine;
import io.raftqueue.internal.engine.log.SegmentedLog;
import io.raftqueue.internal.engine.membership.LocalNode;
import io.raftqueue.internal.engine.net.PeerNetwork;
import io.raftqueue.internal.model.command.ReplicatedQueueStats.Settings;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The external dependencies of a {@link ReplicaCore}: its directory, the network, executors and randomness. A
 * simulation provides its own.
 *
 * @param completions completes callers' futures, in order
 * @param background runs disk work off the Raft thread, one task at a time, in order
 * @param fsyncs calls fsync on the log, and never waits for other disk work
 * @param encodings hashes the state, and never waits for the disk
 * @param raftThread schedules a task on the Raft thread
 * @param inlineBatch likewise, but the calling thread runs the batch itself if the Raft thread is idle
 * @param nanoTime this machine's monotonic clock
 * @param wallMillis this machine's wall clock, in milliseconds
 * @param queueMap receives the settings of the queues that a batch or a snapshot created or changed; null for deleted ones
 * @param heap shared by all nodes of this JVM
 */
public record Environment(
        LocalNode self,
        ConsensusOptions consensus,
        RaftEngine.Factory engine,
        SegmentedLog log,
        PeerNetwork network,
        Executor completions,
        Executor background,
        Executor fsyncs,
        Executor encodings,
        Consumer<Runnable> raftThread,
        Consumer<Runnable> inlineBatch,
        RandomGenerator random,
        Supplier<UUID> uuids,
        LongSupplier nanoTime,
        LongSupplier wallMillis,
        ReplicaEvents events,
        Consumer<Map<String, @Nullable Settings>> queueMap,
        HeapBudget heap) {}
