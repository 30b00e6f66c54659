package io.raftqueue;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of a node. {@link RaftNodeBuilder} creates it, applying defaults and validation.
 *
 * @param id the unique node id; with {@link Begin.Restart} it may be empty, to use the id stored in the directory
 * @param directory the data directory, which only one process can use at a time
 * @param begin the startup mode for an empty directory
 * @param raftAddress the advertised host:port at which other members reach this node; with {@link Begin.Restart} it may
 *     be empty, to use the address stored in the directory
 * @param bindAddress the host:port to listen on, or null to use {@code raftAddress}
 * @param httpAddress the HTTP address advertised to other members, or empty if the node does not serve HTTP
 * @param deadline the default timeout of a call
 * @param maxMessageBytes the maximum payload size of a message, in bytes
 * @param maxBatchBytes the maximum total payload size of one {@code sendAll}, in bytes
 * @param diskWatermarkBytes sends are rejected when the disk has fewer free bytes; 0 disables the check, and a negative
 *     value selects the default
 * @param fsync false disables durability; for tests only
 * @param deleteOnClose whether {@link RaftNode#close()} deletes {@code directory}
 * @param listeners the listeners for the node's events
 * @param tls the certificates for connections between members, or null for unauthenticated plaintext connections
 */
public record NodeOptions(
        String id,
        Path directory,
        Begin begin,
        String raftAddress,
        @Nullable String bindAddress,
        String httpAddress,
        Duration deadline,
        int maxMessageBytes,
        int maxBatchBytes,
        long diskWatermarkBytes,
        boolean fsync,
        boolean deleteOnClose,
        List<NodeListener> listeners,
        @Nullable Tls tls) {

    /** Copies the listeners. */
    public NodeOptions {
        listeners = List.copyOf(listeners);
    }

    /** Creates options without TLS. */
    public NodeOptions(
            String id,
            Path directory,
            Begin begin,
            String raftAddress,
            @Nullable String bindAddress,
            String httpAddress,
            Duration deadline,
            int maxMessageBytes,
            int maxBatchBytes,
            long diskWatermarkBytes,
            boolean fsync,
            boolean deleteOnClose,
            List<NodeListener> listeners) {
        this(
                id,
                directory,
                begin,
                raftAddress,
                bindAddress,
                httpAddress,
                deadline,
                maxMessageBytes,
                maxBatchBytes,
                diskWatermarkBytes,
                fsync,
                deleteOnClose,
                listeners,
                null);
    }

    /** Returns a copy with the given listeners. */
    public NodeOptions withListeners(List<NodeListener> others) {
        return new NodeOptions(
                id,
                directory,
                begin,
                raftAddress,
                bindAddress,
                httpAddress,
                deadline,
                maxMessageBytes,
                maxBatchBytes,
                diskWatermarkBytes,
                fsync,
                deleteOnClose,
                others,
                tls);
    }

    /**
     * The startup mode of a node with an empty directory. If the directory has data, the mode only has to be consistent
     * with it.
     */
    public sealed interface Begin {
        /** Runs as a single node, on loopback. */
        record Standalone() implements Begin {}

        /** Starts a new cluster, which other nodes may join. */
        record Bootstrap() implements Begin {}

        /**
         * Starts with a static initial membership, which is the same on every node.
         *
         * @param members each {@code id=host:port}
         */
        record Members(List<String> members) implements Begin {
            /** Copies the list. */
            public Members {
                members = List.copyOf(members);
            }
        }

        /**
         * Joins a cluster through one of its members, retrying until it succeeds.
         *
         * @param raftAddress the Raft address of any member
         */
        record Join(String raftAddress) implements Begin {}

        /** Waits until a member adds it with {@link RaftNode#join}. */
        record AwaitJoin() implements Begin {}

        /** Restarts from the data in its directory. An empty directory is an error. */
        record Restart() implements Begin {}
    }
}
