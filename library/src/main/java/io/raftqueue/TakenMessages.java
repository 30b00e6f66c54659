package io.raftqueue;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Messages that were removed from their queue but can still be returned to it, for example when a server's client
 * disconnects before the response is sent.
 *
 * @param <T> the payload type
 */
public interface TakenMessages<T> {
    /**
     * Returns the messages in queue order, or an empty list if none arrived in time. They are decoded on the first
     * call. If a message cannot be decoded, it and all later ones are returned to the queue, except that an undecodable
     * first message stays removed and is attached to the exception.
     *
     * @throws CodecException with the first message, if it cannot be decoded
     */
    List<Message<T>> messages();

    /**
     * Returns all messages to their original positions in the queue. Do not call this after processing a message, or it
     * will be processed twice. Idempotent.
     *
     * @return a future that completes when the messages are back in the queue; until then they are lost if this process
     *     is killed. It fails with {@link OutcomeUnknownException} if the node cannot determine the outcome. Cancelling
     *     it has no effect
     */
    CompletableFuture<Void> putBack();
}
