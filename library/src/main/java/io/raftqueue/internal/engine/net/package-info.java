/**
 * Messages between nodes, and the TCP connections that carry them. No other part of a replica uses sockets.
 *
 * <p>Read in this order:
 *
 * <ul>
 * <li>{@code PeerMessage}: the messages and their encodings; {@code PeerCodec} puts them into a frame. A new message
 *     needs one record and one row in the codec.
 * <li>{@code PeerConnections}: a node's connections with all others. {@code PeerLink} connects to one address: its
 *     {@code Dialer} opens a {@code PeerChannel}, and an {@code OutboundConnection} uses it, with a {@code FrameWriter}
 *     for the {@code FrameQueue}, until its {@code KeepAliveMonitor} times out. {@code PeerPort} accepts and reads;
 *     {@code Frames} and {@code KeepAlive} define the wire format.
 * <li>{@code PeerLinks}: what carries frames, which is these connections or a JGroups channel.
 * <li>{@code DuplicateProcesses}: detects two processes with copies of one data directory.
 * <li>{@code PeerNetwork}: the interface to the rest of a node, which the simulation also implements.
 * </ul>
 *
 * <p>Each connection has its own thread; sending never blocks. {@code replica.runtime.ReplicaNetwork} passes received
 * messages to the Raft thread. Invariants: a frame arrives whole or not at all, and only a member can make a node hold
 * much memory ({@code FrameMemoryTest}, {@code HostilePeerTest}) or stop reading ({@code PeerPortTest}).
 */
@NullMarked
package io.raftqueue.internal.engine.net;

import org.jspecify.annotations.NullMarked;
