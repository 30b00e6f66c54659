/**
 * The JGroups stack below the protocols of the jgroups-raft engine.
 *
 * <ul>
 * <li>{@code PeerStack} creates the channel from a {@code StackSource}, once {@code StackRules} accept it.
 * <li>A {@code Carrier} sends every peer frame as the payload of a JGroups message. {@code DirectCarrier} addresses
 *     peers by their Raft address, over {@code RaftPortTransport}, whose wire format is {@code MessageFrames}. On any
 *     other transport, {@code ViewCarrier} finds them through the view, and {@code AddressClaims} keeps a second
 *     cluster in that view out.
 * <li>{@code EngineChannel} puts the engine on top, and {@code ProtocolBean} shows each protocol in JMX.
 * </ul>
 */
@NullMarked
package io.raftqueue.internal.jgroups.stack;

import org.jspecify.annotations.NullMarked;
