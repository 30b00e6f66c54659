package io.raftqueue.internal.jgroups.stack;

import io.raftqueue.internal.engine.jgroups.stack.PortTransport;
import org.jgroups.annotations.MBean;

/** The transport of the shipped stack. Users copy this class's full name from {@code stack.xml}, so it must stay. */
@MBean(description = "TCP transport on the node's Raft address")
public final class RaftPortTransport extends PortTransport {}
