package io.raftqueue.internal.engine.net;

import io.raftqueue.Transport;
import java.io.IOException;

/** The node at the other end of a connection uses the other transport. */
final class OtherTransportException extends IOException {
    private static final long serialVersionUID = 1L;

    /** Whether that node's cluster has a member at this node's address. */
    final boolean claim;

    OtherTransportException(Transport local, boolean claim) {
        super("it uses the " + other(local) + " transport, not " + local);
        this.claim = claim;
    }

    private static Transport other(Transport transport) {
        return transport == Transport.DIRECT ? Transport.JGROUPS : Transport.DIRECT;
    }
}
