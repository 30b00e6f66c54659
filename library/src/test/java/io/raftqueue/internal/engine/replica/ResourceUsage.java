package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The resources that an idle member holds, compared with the backlog in its queues. The bounds are in segments, the
 * smallest unit of disk space that is reclaimed.
 */
record ResourceUsage(
        String member,
        long waiting,
        long waitingBytes,
        long disk,
        int files,
        int open,
        long state,
        long index,
        int calls,
        long segment) {
    /**
     * Covers the active segment, preallocation, the reserve, unread bodies and the log retained for lagging members.
     */
    private static final int SEGMENTS = 8;
    /** A file is compacted only when three quarters of it are garbage. */
    private static final int DISK_PER_WAITING_BYTE = 4;

    private static final int FILES = 24;
    private static final int STATE = 64 << 10;
    /** The memory allowance for the message index. */
    private static final int INDEX = 64 << 10;

    static ResourceUsage of(SimulatedMember m) {
        List<ReplicatedQueueStats> queues = m.core.stateWatcher.all();
        return new ResourceUsage(
                m.name,
                queues.stream().mapToLong(ReplicatedQueueStats::depth).sum(),
                queues.stream().mapToLong(ReplicatedQueueStats::bytes).sum(),
                m.disk.used(),
                m.disk.list().size(),
                m.disk.open(),
                m.core.state().snapshot().length,
                m.core.log.indexBytes(),
                m.core.session.pending()
                        + m.core.snapshots.unread.messages(m.now()).size(),
                m.nodes.logOptions.segmentBytes());
    }

    /**
     * Returns the bounds that are exceeded.
     *
     * @param last the size of the last log entry, which is always retained, if it is larger than a segment
     */
    List<String> excesses(long last) {
        long maxDiskBytes = last + SEGMENTS * segment + DISK_PER_WAITING_BYTE * (waitingBytes + 64 * waiting);
        long maxFiles = FILES + 4 * maxDiskBytes / segment;
        return Stream.of(
                        excess("bytes on disk", disk, maxDiskBytes),
                        excess("files", files, maxFiles),
                        excess("open files", open, maxFiles),
                        excess("bytes of state", state, STATE),
                        excess("bytes of memory for its log's index", index, INDEX + 64 * waiting),
                        excess("open calls and unread takes", calls, 0))
                .filter(Objects::nonNull)
                .toList();
    }

    /** Returns null within the bound. */
    private String excess(String resource, long actual, long bound) {
        return actual <= bound
                ? null
                : "resources: " + member + " is idle and has " + actual + " " + resource + ", the limit is " + bound
                        + " for " + waiting + " waiting messages of " + waitingBytes + " bytes";
    }
}
