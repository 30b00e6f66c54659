/**
 * Messages between nodes, and the TCP connections that carry them. No other part of a replica uses sockets.
 *
 * <p>Read in this order:
 *
 * <ul>
 *   <li>{@code PeerMessage}: the messages, each with its bytes; {@code PeerCodec} puts them into a frame. A new message
 *       is one record, and its row there.
 *   <li>{@code PeerConnections}: a node's connections with all others. {@code PeerLink} connects to one address: its
 *       {@code Dialer} makes a {@code Line}, and an {@code OutboundConnection} uses it, with a {@code FrameWriter} for the
 *       {@code FrameQueue}, until its {@code Pulses} stop. {@code PeerPort} accepts and reads; {@code Frames} and
 *       {@code KeepAlive} are the bytes on the connection.
 *   <li>{@code DuplicateProcesses}: notices two processes with copies of one data directory.
 *   <li>{@code PeerNetwork}: the interface to the rest of a node, which the simulation implements too.
 * </ul>
 *
 * <p>Each connection has a thread of its own; sending never blocks. {@code internal.replica.ReplicaNetwork} hands what
 * arrives to the raft thread. Invariants: a frame arrives as a whole or not at all, and only a member can make a node
 * keep much memory ({@code FrameMemoryTest}, {@code HostilePeerTest}) or stop reading ({@code PeerPortTest}).
 */
@NullMarked
package io.raftqueue.internal.net;

import org.jspecify.annotations.NullMarked;
