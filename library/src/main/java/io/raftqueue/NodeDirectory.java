package io.raftqueue;

import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.member.StoppedNode;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The data directory of a stopped node, or a copy of it. Used for disaster recovery when a majority of the voters is
 * permanently lost.
 *
 * <pre>{@code
 * NodeDirectory survivor = NodeDirectory.at(Path.of("data/node01"));
 * survivor.recover(found -> true); // then start the node as always
 * }</pre>
 *
 * <p>If several nodes survive, choose the one with the highest {@link Contents#lastTerm}, then the highest
 * {@link Contents#lastIndex}: it has every entry that any of them committed. Recover only one node.
 *
 * <p>All methods fail if the directory belongs to a running node. A failed precondition throws an
 * {@link IllegalStateException} whose message gives the remedy; nothing was changed, and the call can be retried. Not
 * thread-safe.
 */
public interface NodeDirectory {
    /** Returns a handle on the directory at this path, without reading it. */
    static NodeDirectory at(Path directory) {
        return new StoppedNode(directory, Clock.SYSTEM);
    }

    /**
     * Sets the node's certificate, which {@link #recover} needs to contact the other members if the cluster uses TLS.
     */
    NodeDirectory tls(Tls tls);

    /**
     * Sets the Raft address ({@code host:port}) at which the other members reach this machine. Needed only if it
     * differs from the node's previous address.
     */
    NodeDirectory raftAddress(String hostAndPort);

    /** Returns a summary of the directory. Read-only; takes as long as starting the node. */
    Contents contents();

    /**
     * Forces a new single-node cluster from this directory. On its next start, with its usual command line or options,
     * the node is the only member of a new cluster with all the data in this directory: messages, delays, dead letters,
     * idempotency keys and settings. New message ids start far above any that were issued before. Old receipts become
     * invalid, and their messages are redelivered when the leases expire. Data that only the other members had is lost.
     *
     * <p>The other members must rejoin with empty directories. A node that still has its old directory is rejected.
     *
     * <p>This method first probes the other members for a few seconds, and fails if a majority is alive. It is
     * crash-safe: the node ends up in either the old cluster or the new one.
     *
     * @param sure the final confirmation, called with the probe results; returning false leaves everything unchanged
     * @return the result of {@code sure}
     * @throws InterruptedException if the thread was interrupted; nothing was changed
     */
    boolean recover(Predicate<Contents> sure) throws InterruptedException;

    /**
     * Restores a backup written by {@link RaftNode#backup} into this directory, which must be new or empty. A node
     * started on it is the only member of a new cluster, as after {@link #recover}, and adopts the id that it is given
     * on its first start.
     *
     * @param backup read to the end, but not closed
     * @throws IOException if the backup is unreadable or incomplete; nothing of it is left in the directory
     */
    void restore(InputStream backup) throws IOException;

    /**
     * Reads the messages queue by queue, in id order, without changing anything. Uses as much memory as a node,
     * regardless of the number of messages. If the directory is corrupt, it reads as much as it can.
     *
     * @param queues selects the queues by name
     * @param each receives every readable message
     * @return human-readable descriptions of what could not be read; empty if everything was read
     */
    List<String> messages(Predicate<String> queues, Consumer<Stored> each);

    /**
     * Returns the settings of all queues by name, without changing anything. If the directory is corrupt, they are
     * those of its readable part.
     *
     * @since 0.3.0
     */
    default Map<String, QueueSettings> settings() {
        throw new UnsupportedOperationException("settings");
    }

    /**
     * A summary of a data directory.
     *
     * @param id the node id
     * @param cluster the prefix of the cluster id, as shown by {@code queue status}
     * @param lastTerm the term of the last log entry
     * @param lastIndex the index of the last log entry
     * @param messages the number of messages in all queues, in any state
     * @param others the other members recorded in this directory
     */
    record Contents(String id, String cluster, long lastTerm, long lastIndex, long messages, List<OtherMember> others) {
        /** Copies the list. */
        public Contents {
            others = List.copyOf(others);
        }
    }

    /**
     * Another member of the cluster.
     *
     * @param id its node id
     * @param raftAddress its last known Raft address
     * @param answer a human-readable probe result, or null if the member did not respond or was not probed
     */
    record OtherMember(
            String id, String raftAddress, @Nullable String answer) {}

    /**
     * A message stored in the directory.
     *
     * @param queue the queue name
     * @param status the payload, headers and delivery history
     * @param remaining the remaining time of its delay or lease, or null if it has neither
     * @param timeToLive its remaining time to live, or null if it never expires
     */
    record Stored(
            String queue,
            MessageStatus<byte[]> status,
            @Nullable Duration remaining,
            @Nullable Duration timeToLive) {}
}
