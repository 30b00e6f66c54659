/**
 * The JGroups channel of a node; no other package imports JGroups. The channel has two protocols: {@code PeerTransport}
 * at the bottom carries frames of bytes, {@code RaftProtocol} above it replaces the {@code RAFT} of jgroups-raft. So a
 * {@code RaftHandle} works on a node: it shows the true state, and refuses by name what is not supported.
 *
 * <p>No decision is made here. Consensus is {@code internal.consensus}, the connections are {@code internal.net}, and
 * the thread that owns both is {@code internal.replica}, known here as {@code RaftChannel.Node}.
 *
 * <p>Read {@code RaftChannel}, {@code RaftProtocol}, {@code EngineLog}. Every method may be called from any thread.
 * {@code EngineHandleTest} checks what a handle shows.
 */
@NullMarked
package io.raftqueue.internal.jgroups;

import org.jspecify.annotations.NullMarked;
