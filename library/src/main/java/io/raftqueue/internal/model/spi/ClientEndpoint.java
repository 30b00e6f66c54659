package io.raftqueue.internal.model.spi;

import io.raftqueue.internal.model.protocol.ClientPermissions;
import io.raftqueue.internal.model.protocol.ClientRequest;
import java.util.concurrent.CompletableFuture;

/** A node's side of the Java client's protocol, as the HTTP server sees it. Thread-safe and non-blocking. */
public interface ClientEndpoint {
    /** Starts rejecting forged put-backs. Call it before serving clients whose roles are restricted. */
    void verifyPutBacks();

    /** Estimates the message bytes that a write takes or leases, so that memory can be reserved before it is applied. */
    long estimateBytes(ClientRequest request);

    /**
     * Handles a request. Rejections are reported in the response.
     *
     * @param clientLevel the value of {@link ClientRequest#LEVEL_HEADER}, or 0
     * @param endWait complete it to end a long poll. The result is then cancelled, unless a lease is being applied
     */
    CompletableFuture<byte[]> respond(
            ClientRequest.Envelope envelope,
            int clientLevel,
            ClientPermissions permissions,
            CompletableFuture<Void> endWait);
}
