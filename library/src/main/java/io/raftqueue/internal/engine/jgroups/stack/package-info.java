/**
 * The transports below the protocols of jgroups-raft. Each is a {@code NodeStack}.
 *
 * <ul>
 * <li>{@code DirectStack} is the default: the node's own connections, with no JGroups protocol in between.
 * <li>{@code PeerStack} creates the channel from a {@code StackSource}, once {@code StackRules} accept it.
 * <li>A {@code Carrier} sends every peer frame as the payload of a JGroups message. {@code DirectCarrier} addresses
 *     peers by their Raft address, over {@code PortTransport}, whose wire format is {@code MessageFrames}. On any
 *     other transport, {@code ViewCarrier} finds them through the view, and {@code AddressClaims} keeps a second
 *     cluster in that view out.
 * </ul>
 */
@NullMarked
package io.raftqueue.internal.engine.jgroups.stack;

import org.jspecify.annotations.NullMarked;
