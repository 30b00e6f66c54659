package io.raftqueue.server.client.messages;

import io.raftqueue.internal.http.json.MessageJson;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.NodeClient;
import io.raftqueue.server.client.terminal.CommandFailure;

/**
 * Finds a server that responds, and whether its cluster serves {@link io.raftqueue.RaftQueueClient}. That client treats
 * any unexpected response as an outage, whereas a command must report a wrong address, CA or token at once.
 */
final class ProtocolProbe {
    /** The version of the client protocol that every server supports, and the first byte of its responses. */
    private static final byte VERSION = 1;

    /** A request for the stats of no queues, which needs no role. */
    private static final byte[] REQUEST = {VERSION, 2, 0};

    private ProtocolProbe() {}

    /** Returns the format level that all members support, or 0 if the server does not speak the protocol. */
    static int level(ClusterClient cluster, String roles) throws InterruptedException {
        ClusterClient.Request request = cluster.post("/client")
                .header("Content-Type", MessageJson.OCTETS)
                .body(REQUEST)
                .readOnly();
        NodeClient.Response response = request.execute();
        if (response.status() == 404 || (response.status() == 403 && response.problem() == null)) {
            return 0; // a node of 0.1.0, or a proxy that forwards only some paths
        }
        if (response.status() == 401) { // the node cannot know what the command needs, and suggests the role send
            throw CommandFailure.runtime(CommandFailure.oneLine(request.toFailure(response))
                    .replace("needs a role", "needs role " + roles)
                    .replace("NAME send", "NAME " + roles));
        }
        String body = response.body();
        if (response.status() != 200 || body.length() < 2 || body.charAt(0) != VERSION) {
            throw request.toFailure(response);
        }
        return body.charAt(1);
    }
}
