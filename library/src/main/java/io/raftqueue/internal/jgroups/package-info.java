/**
 * The JGroups channel of a node. The subpackages {@code raft} and {@code stack} are the jgroups-raft engine; this one
 * has what both engines share, and the facade of the built-in one. Its channel has two protocols: {@code PeerTransport}
 * at the bottom carries frames of bytes, and {@code RaftProtocol} above it replaces the {@code RAFT} of jgroups-raft.
 * So a {@code RaftHandle} works on a node: it shows the real state, and rejects unsupported operations with an
 * explanation.
 *
 * <p>This package is only an adapter. Consensus is in {@code internal.consensus}, the connections are in
 * {@code internal.net}, and the thread that owns both is in {@code internal.replica}, known here as
 * {@code RaftChannel.Node}.
 *
 * <p>Read {@code RaftChannel}, {@code RaftProtocol}, {@code EngineLog}. All methods are thread-safe.
 * {@code EngineHandleTest} checks what a handle shows.
 */
@NullMarked
package io.raftqueue.internal.jgroups;

import org.jspecify.annotations.NullMarked;
