package io.raftqueue.internal.engine.log;

import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The names and ids in a data directory.
 *
 * @param name name of its node
 * @param incarnation random id of the directory, created with it. Votes and acknowledgements belong to it, not to the
 *     name
 * @param epoch number of this start: larger than those before, and different in each copy of the directory
 * @param clusterId the cluster it has joined, or null
 * @param bootstrapPending whether its next start makes it the only member of that cluster, see
 *     {@link DataDirectory#beginGeneration}
 */
public record NodeIdentity(
        String name, UUID incarnation, long epoch, @Nullable UUID clusterId, boolean bootstrapPending) {
    private static final int GENERATION_UUID_VERSION = 8;
    private static final long VERSION_MASK = 0xF000;

    /**
     * Returns the id for a cluster recovered from another cluster's directory. A distinct UUID version makes it
     * recognizable.
     */
    static UUID idOfGeneration(UUID random) {
        long highBits = (random.getMostSignificantBits() & ~VERSION_MASK) | (GENERATION_UUID_VERSION << 12);
        return new UUID(highBits, random.getLeastSignificantBits());
    }

    /**
     * Whether that cluster was recovered from another cluster's directory, see {@link DataDirectory#beginGeneration}.
     */
    public static boolean isOfGeneration(UUID clusterId) {
        return clusterId.version() == GENERATION_UUID_VERSION;
    }
}
