package io.raftqueue.internal.engine.consensus;

import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A message with its sender and recipient. A server drops messages from other clusters and messages addressed to other
 * incarnations (a server with a new disk is a different server).
 */
public record Envelope(@Nullable UUID clusterId, UUID from, UUID to, RaftMessage message) {}
