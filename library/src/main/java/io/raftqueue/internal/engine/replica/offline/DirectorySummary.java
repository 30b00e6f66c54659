package io.raftqueue.internal.engine.replica.offline;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the directory of a stopped node holds.
 *
 * @param messages how many messages all its queues have
 */
public record DirectorySummary(
        String id, String cluster, long lastTerm, long lastIndex, long messages, List<Peer> others) {
    /**
     * Another member of its cluster.
     *
     * @param probeResult a description of what was found at its address; null if nothing responded or it was not probed
     */
    public record Peer(
            String id, String raftAddress, @Nullable String probeResult) {}
}
