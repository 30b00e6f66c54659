/**
 * The public API: queues, nodes and their builders, messages, deliveries and workers, options, statistics and
 * exceptions. Start with {@link io.raftqueue.RaftQueue}. A {@link io.raftqueue.RaftNode} can host several queues.
 */
@NullMarked
package io.raftqueue;

import org.jspecify.annotations.NullMarked;
