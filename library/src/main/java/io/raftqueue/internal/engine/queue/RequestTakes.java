package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.model.command.ClientCommand;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.Result;

/**
 * Limits the bytes that the takes of a client's request remove in one batch, because they all go into one response. Only the
 * state can do that: clients and members know just the average size of a queue's messages, and unlike a lease, a take cannot be
 * released unread. The takes beyond the limit are empty, and the client repeats them because the stats show ready messages.
 *
 * <p>A member submits the commands of a request together, so only the latest request is remembered.
 */
final class RequestTakes {
    /** Twice what a client expects of one response. The take that exceeds it is the last. */
    static final long MAX_BYTES = 8 << 20;

    private long session;
    private long request;
    private long bytes;

    Result take(ClientCommand client, Command.Take take, QueueData queue, BatchContext batch) {
        if (client.session() != session || client.request() != request) {
            session = client.session();
            request = client.request();
            bytes = 0;
        }
        if (bytes > MAX_BYTES) {
            return queue.emptyTake();
        }
        long logBytes = queue.logBytes();
        long payloads = batch.deliveries.takenBytes();
        Result taken = batch.deliveries.take(queue, take, batch);
        // The first figure includes headers, but is an average in a long backlog.
        bytes += Math.max(logBytes - queue.logBytes(), batch.deliveries.takenBytes() - payloads);
        return taken;
    }
}
