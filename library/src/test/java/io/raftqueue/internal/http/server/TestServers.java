package io.raftqueue.internal.http.server;

import io.raftqueue.RaftNode;
import io.raftqueue.internal.base.access.CurrentAccess;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.http.auth.AccessControl;
import java.util.List;
import java.util.Set;

/** Starts the server without the public builder, so that a test chooses its protocols. */
final class TestServers {
    static final Limits DEFAULT_LIMITS = Limits.defaults(Limits.DEFAULT_BODY_BYTES);

    private TestServers() {}

    /** @param access null to allow every request */
    static UndertowServer start(RaftNode node, Limits limits, CurrentAccess access, Protocol... protocols) {
        HostPort listen = HostPort.parse("address", "localhost:0", HostPort.Use.BIND_ANY_PORT);
        var control = new AccessControl(access, null, false);
        return UndertowServer.start(node, listen, listen.resolve(), limits, Set.of(), control, List.of(protocols));
    }
}
