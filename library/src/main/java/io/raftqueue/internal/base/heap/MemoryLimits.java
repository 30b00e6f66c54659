package io.raftqueue.internal.base.heap;

/**
 * Every limit on heap usage, in bytes, derived from the maximum heap size.
 *
 * <p>Three quarters of the heap are the {@link HeapBudget}, which all nodes and clients of a JVM share. The limits within
 * it may overlap, because the budget bounds their sum. The limits outside it apply to each node, and for one node they
 * must fit into the remaining quarter together: {@code MemoryLimitsTest} adds them up. A buffer accepts one item that is
 * larger than its limit, or that item would never pass.
 *
 * <p>Limits of the replicated state, such as the number of settled deliveries, are not
 * here: they must be equal on all members. The heap that this state uses counts toward {@link #stateForSends}.
 *
 * @param heap the maximum heap size
 */
public record MemoryLimits(long heap) {
    private static final long MIB = 1 << 20;

    /** Within the budget: the encoded calls that wait on one node or client. */
    public static final long WAITING_CALLS = 256 * MIB;

    /** Within the budget: the frames that wait for the connection to one peer. */
    public static final long OUTBOUND_FRAMES = 16 * MIB;

    /** The chunks that all snapshot transfers of a leader have in flight, and those that wait for a receiver's disk. */
    public static final long SNAPSHOT_CHUNKS = 4 * MIB;

    /** The limits for the heap of this JVM. */
    public static MemoryLimits ofThisProcess() {
        return new MemoryLimits(Runtime.getRuntime().maxMemory());
    }

    /** The size of the {@link HeapBudget}. */
    public long budget() {
        return heap / 4 * 3;
    }

    // Within the budget.

    /** State that is smaller than this cannot relieve a heap that the application has filled, so it may still grow. */
    public long stateInShortHeap() {
        return heap / 32;
    }

    /**
     * Queues, tracked messages, idempotency keys, the records that make retries safe, and the log's
     * index. Above this limit, sends that add a tracked message or a key to a large queue are rejected.
     */
    public long stateForSends() {
        return heap / 2;
    }

    /** As {@link #stateForSends}, for leases and acks that send. It is higher, so that full queues can drain. */
    public long stateForLeases() {
        return heap / 8 * 5;
    }

    /** What the state may reach through queues that hold little of it, after the large ones have been stopped. */
    public long stateWithReserve() {
        return heap / 16 * 11;
    }

    /** Beyond {@link #stateWithReserve}: the few leases that each queue may hold, however full the heap is. */
    public long leaseReserve() {
        return heap / 64;
    }

    /** What the records of acks, and likewise those of sends, keep when the state exceeds {@link #stateWithReserve}. */
    public long retryRecords() {
        return heap / 128;
    }

    /** What the exact sizes of plain messages, and likewise their expiry times, may take however full the heap is. */
    public long plainMessageDetails() {
        return heap / 128;
    }

    /** The log's index, which is part of the state's account. Near this limit, the longest queues refuse all sends. */
    public long logIndex() {
        return heap / 4;
    }

    /**
     * The outcomes of all queues, by their fixed sizes. They do not count toward the three limits above, and shrink to an
     * eighth of this as the other state approaches {@link #stateWithReserve}.
     */
    public long outcomes() {
        return heap / 8;
    }

    /** The waits of remote clients for outcomes, of which one request holds hundreds. */
    public long outcomeWaits() {
        return heap / 16;
    }

    /** The locations of the messages since the last snapshot. Above this limit, applying waits for the next one. */
    public long unstoredLogIndex() {
        return heap / 16;
    }

    /** The demands of remote clients for messages, of which one client may hold thousands. */
    public long demands() {
        return heap / 8;
    }

    /** Messages that were fetched and have not reached their callers. */
    public long fetchedMessages() {
        return heap / 4;
    }

    /** The request bodies in flight on one HTTP server, and as much again for its unread responses. */
    public long httpBodies() {
        return Math.min(heap / 4, Math.max(32 * MIB, heap / 8));
    }

    /** What the connections of one HTTP server may hold however full the budget is, so that its queues can drain. */
    public long connectionsInFullHeap() {
        return heap / 64;
    }

    /** What waiting acks, takes and reads may hold however full the budget is, so that queues can drain. */
    public long callsInFullHeap() {
        return heap / 32;
    }

    /** Like {@link #callsInFullHeap} for those with results or progress, which must not crowd out the others. */
    public long callsWithBodiesInFullHeap() {
        return heap / 64;
    }

    /** See {@link LargeBatches}. It leaves room for a second copy of each, and for the node itself. */
    public long largeBatches() {
        return Math.max(0, heap - 48 * MIB) / 2;
    }

    /** One batch on a node. It exists in up to three copies, each contiguous, and the next one may be arriving. */
    public long largestBatch() {
        return Math.max(heap / 8, (heap - 32 * MIB) / 4);
    }

    // Outside the budget, for each node.

    /** Large frames that are being read from members. One frame of more than half this size is read in addition. */
    public long inboundFrames() {
        return share(16, 1_024);
    }

    /** Large frames that are being read from senders not known to be members. At least one such frame fits. */
    public long inboundFramesOfNonMembers() {
        return Math.max(MIB, share(128, 8));
    }

    /** Messages from peers that wait for the Raft thread. */
    public long raftInbox() {
        return share(32, 64);
    }

    /** Batches that wait on the leader. It also stops appending while as many bytes are uncommitted. */
    public long forwardedBatches() {
        return share(32, 64);
    }

    /** The cache of the newest log entries. */
    public long logTailCache() {
        return share(32, 32);
    }

    /** Log entries that are not in a file yet. Checked when a segment is full; above it, appends wait for the disk. */
    public long unwrittenLog() {
        return share(32, 64);
    }

    /** The cache of older log entries. */
    public long logReadCache() {
        return share(128, 4);
    }

    /** The cache of bodies that were read ahead from large log entries and compacted files. */
    public long bodyReadCache() {
        return share(128, 4);
    }

    /**
     * The record offsets and block checksums that keep scattered reads small. They take about one byte for each
     * kilobyte of the log, so the limit covers a backlog of 14 times the heap. Blocks of message locations share it.
     */
    public long logMetadataCache() {
        return share(64, 1_024);
    }

    // Outside the budget, for each client.

    /** The cache of message bodies that came with a browse. */
    public long browsedBodies() {
        return share(64, 16);
    }

    private long share(int divisor, long maxMib) {
        return Math.min(heap / divisor, maxMib * MIB);
    }
}
