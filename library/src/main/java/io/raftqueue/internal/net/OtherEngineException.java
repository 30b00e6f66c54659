package io.raftqueue.internal.net;

import io.raftqueue.Engine;
import java.io.IOException;

/** The node at the other end of a connection runs the other engine. */
final class OtherEngineException extends IOException {
    private static final long serialVersionUID = 1L;

    /** Whether that node's cluster has a member at this node's address. */
    final boolean claim;

    OtherEngineException(Engine local, boolean claim) {
        super("it runs the " + other(local) + " engine, not " + local);
        this.claim = claim;
    }

    private static Engine other(Engine engine) {
        return engine == Engine.BUILT_IN ? Engine.JGROUPS_RAFT : Engine.BUILT_IN;
    }
}
