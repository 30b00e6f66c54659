package io.raftqueue.internal.replica.offline;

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
     * @param answer what was found at its address, for people; null if nobody answered, or it was not asked
     */
    public record Peer(
            String id, String raftAddress, @Nullable String answer) {}
}
