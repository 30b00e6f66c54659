/**
 * The JGroups channel of a node. {@code NodeChannel} puts the protocols of jgroups-raft (subpackage {@code raft}) on top
 * of the node's transport (subpackage {@code stack}), and {@code ProtocolBean} shows each protocol in JMX.
 *
 * <p>What jgroups-raft lacks is in {@code internal.engine.consensus}, the connections are in {@code internal.engine.net}, and the
 * thread that drives both is in {@code internal.engine.replica}, known here as {@code HostNode}.
 */
@NullMarked
package io.raftqueue.internal.engine.jgroups;

import org.jspecify.annotations.NullMarked;
