package io.raftqueue.internal.node;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.http.HttpAdapter;

/** Starts HTTP servers and clients with default options. The caller must close them. */
final class Loopback {
    private Loopback() {}

    static HttpAdapter serve(RaftNode node) {
        return HttpAdapter.builder(node).address("localhost:0").start();
    }

    static RaftQueueClient connect(String... addresses) {
        return RaftQueueClient.builder().to(addresses).open();
    }
}
