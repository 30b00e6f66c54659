package io.raftqueue.internal.client;

import io.raftqueue.internal.model.protocol.ProtocolResponse;

/**
 * A server's definitive response.
 *
 * @param epoch see {@link ClusterBinding.Epoch#number}
 * @param requestedAt a time before the server executed the request
 */
record ServerReply(ProtocolResponse response, int epoch, long requestedAt) {}
