package io.raftqueue.internal.node;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.Message;
import io.raftqueue.TakenMessages;
import io.raftqueue.internal.node.async.Calls;
import io.raftqueue.internal.node.fetch.FetchedMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The messages that one caller took. If one cannot be decoded, the batch ends before it and the rest is returned to the
 * queue. If that is the first message, the caller receives it in an exception.
 *
 * @param <T> the payload type
 */
final class TakenBatch<T> implements TakenMessages<T> {
    private final ReplicatedQueue<T> queue;
    private final List<FetchedMessage> taken;

    @GuardedBy("this")
    private @Nullable List<Message<T>> messages;

    @GuardedBy("this")
    private @Nullable RuntimeException undecodable;

    @GuardedBy("this")
    private @Nullable CompletableFuture<Void> returned;

    TakenBatch(ReplicatedQueue<T> queue, List<FetchedMessage> taken) {
        this.queue = queue;
        this.taken = taken;
    }

    @Override
    public synchronized List<Message<T>> messages() {
        if (undecodable != null) {
            throw undecodable; // the others were returned, and may now belong to another caller
        }
        if (messages == null) {
            messages = decoded();
        }
        return messages;
    }

    @GuardedBy("this")
    private List<Message<T>> decoded() {
        var decoded = new ArrayList<Message<T>>(taken.size());
        for (FetchedMessage next : taken) {
            try {
                decoded.add(ReplicatedQueue.message(next.encoded(), queue.payload(next)));
            } catch (RuntimeException e) {
                boolean first = decoded.isEmpty();
                if (returned == null) { // otherwise all were returned, and may now belong to another caller
                    var others = PutBacks.submitAndWait(
                            queue, taken.subList(decoded.size() + (first ? 1 : 0), taken.size()));
                    returned = first ? others : null;
                }
                if (first) {
                    undecodable = e;
                    throw e;
                }
                break;
            }
        }
        return List.copyOf(decoded);
    }

    @Override
    public synchronized CompletableFuture<Void> putBack() {
        if (returned == null) {
            returned = PutBacks.submit(queue, messages == null ? taken : taken.subList(0, messages.size()));
        }
        return Calls.completeOn(returned, queue.node.threads);
    }
}
