package io.raftqueue.internal.node;

import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.model.backend.QueueBackend;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.node.async.Calls;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A queued message with its body.
 *
 * @param message the message's metadata at the time the body was read
 */
public record StoredBody(StoredMessage message, MessageBody body) {
    /**
     * Reads the body of a message that was looked up earlier. The body may have moved since: returned messages get a
     * new log position, and so do old ones that hold up log compaction.
     *
     * @param states the states in which the message is of interest
     * @return null if the message has left the queue or these states
     * @throws RuntimeException if the message exists but cannot be read
     */
    static @Nullable StoredBody read(
            QueueBackend backend, String queue, long queueUid, Set<StoredState> states, StoredMessage found) {
        StoredMessage message = found;
        while (true) {
            try {
                MessageBody body = backend.body(message.bodyQueue(), message.body());
                boolean nameless = message.lostName() && message.state() != StoredState.LEASED;
                return new StoredBody(message, nameless ? withoutName(body) : body);
            } catch (RuntimeException e) {
                StoredMessage current = find(backend, queue, queueUid, states, found.id());
                if (current == null) {
                    return null;
                }
                if (current.bodyQueue() == message.bodyQueue() && current.body() == message.body()) {
                    throw e;
                }
                message = current;
            }
        }
    }

    /** A listing shows a name only once among waiting messages, and an export must not replace one by the other. */
    public static MessageBody withoutName(MessageBody body) {
        var headers = new TreeMap<>(body.headers());
        headers.remove(ReservedHeaders.NAME);
        return body.withHeaders(headers);
    }

    private static @Nullable StoredMessage find(
            QueueBackend backend, String queue, long queueUid, Set<StoredState> states, long id) {
        QueueBackend.Messages current = Calls.await(backend.messages(queue, states, id, 1));
        List<StoredMessage> first = current.messages();
        return current.queueUid() == queueUid
                        && !first.isEmpty()
                        && first.get(0).id() == id
                ? first.get(0)
                : null;
    }
}
