package io.raftqueue.http;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueueClient;
import java.nio.file.Path;

/** Starts HTTP servers on free loopback ports, and opens their clients. The caller closes both. */
public final class Loopback {
    private Loopback() {}

    public static HttpAdapter serve(RaftNode node) {
        return HttpAdapter.builder(node).address("localhost:0").start();
    }

    /** Starts a server that requires the tokens of this access file. */
    public static HttpAdapter serve(RaftNode node, Path access) {
        return HttpAdapter.builder(node).address("localhost:0").access(access).start();
    }

    public static RaftQueueClient connect(String... addresses) {
        return RaftQueueClient.builder().to(addresses).open();
    }

    public static RaftQueueClient connect(HttpAdapter server, String token) {
        return RaftQueueClient.builder().to(server.address()).token(token).open();
    }
}
