package io.raftqueue.internal.remote;

/**
 * A server's definitive response.
 *
 * @param epoch see {@link ClusterBinding.Epoch#number}
 * @param requestedAt a {@link System#nanoTime()} before the server executed the request
 */
record ServerReply(ProtocolResponse response, int epoch, long requestedAt) {}
