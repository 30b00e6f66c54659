package io.raftqueue.internal.node;

import io.raftqueue.ConsumerStatus;
import io.raftqueue.MessageState;
import io.raftqueue.MessageStatus;
import io.raftqueue.OverloadedException;
import io.raftqueue.internal.model.backend.QueueBackend;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Selection;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.node.async.Calls;
import io.raftqueue.internal.node.fetch.FetchedMessage;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Lists the messages of one queue, with their states and delivery history.
 *
 * @param <T> the payload type
 */
public final class Inspection<T> {
    /** Small, because a lookup blocks the Raft thread, and a visitor may use only the start of a page. */
    private static final int SCAN_PAGE_SIZE = 1_024;

    private static final Set<StoredState> ALL_STATES = Set.of(StoredState.values());

    private final ReplicatedQueue<T> queue;
    private final QueueBackend backend;

    Inspection(ReplicatedQueue<T> queue, QueueBackend backend) {
        this.queue = queue;
        this.backend = backend;
    }

    /**
     * Returns up to {@code limit} messages in the given states, starting at {@code fromId}, from the locally applied
     * state.
     */
    List<MessageStatus<T>> messages(Set<MessageState> states, long fromId, int limit) {
        Set<StoredState> wanted = toStoredStates(states);
        var results = new DecodedResults<MessageStatus<T>>(queue.warnings().undecodable, backend.clock());
        long from = Math.max(0, fromId);
        long end = Long.MAX_VALUE;
        while (results.size() < limit && from < end) {
            int pageSize =
                    Math.min(BrowseIterator.PAGE_SIZE, limit - results.size()); // a lookup blocks the Raft thread
            QueueBackend.Messages found = Calls.await(backend.messages(queue.name(), wanted, from, pageSize));
            for (StoredMessage message : found.messages()) {
                StoredBody current = StoredBody.read(backend, queue.name(), found.queueUid(), wanted, message);
                if (current != null) { // otherwise it was removed in the meantime
                    results.add(() -> status(found, current.message(), current.body()));
                }
                from = message.id() + 1;
            }
            if (found.messages().size() < pageSize) {
                break;
            }
            ReplicatedQueueStats current = backend.queueStats(queue.name());
            end = Math.min(end, current == null ? 0 : current.nextId()); // terminate even if sends continue
        }
        return results.all();
    }

    /** Returns the message with this id, or null. */
    @Nullable
    MessageStatus<T> find(long id) {
        QueueBackend.Messages found = Calls.await(backend.messages(queue.name(), ALL_STATES, Math.max(0, id), 1));
        return found.messages().isEmpty() || found.messages().get(0).id() != id ? null : readFirst(found);
    }

    /** Returns the message with this name, or null. */
    @Nullable
    MessageStatus<T> find(Selection.Named name) {
        while (true) {
            QueueBackend.Messages found = Calls.await(backend.select(queue.name(), name));
            MessageStatus<T> status = found.messages().isEmpty() ? null : readFirst(found);
            if (status != null || found.messages().isEmpty()) {
                return status; // otherwise it was removed before it was read, perhaps by its replacement
            }
        }
    }

    private @Nullable MessageStatus<T> readFirst(QueueBackend.Messages found) {
        StoredBody current = StoredBody.read(
                backend,
                queue.name(),
                found.queueUid(),
                ALL_STATES,
                found.messages().get(0));
        return current == null ? null : status(found, current.message(), current.body());
    }

    /** Like {@link #messages}, but holds one payload at a time. Returns false if the visitor ended the scan. */
    boolean scan(Set<MessageState> states, long fromId, Predicate<MessageStatus<T>> visitor) {
        Set<StoredState> wanted = toStoredStates(states);
        long from = fromId;
        QueueBackend.Messages found;
        do {
            found = Calls.await(backend.messages(queue.name(), wanted, from, SCAN_PAGE_SIZE));
            for (StoredMessage message : found.messages()) {
                StoredBody current = StoredBody.read(backend, queue.name(), found.queueUid(), wanted, message);
                if (current != null && !visitor.test(status(found, current.message(), current.body()))) {
                    return false;
                }
                from = message.id() + 1;
            }
        } while (found.messages().size() == SCAN_PAGE_SIZE);
        return true;
    }

    /** Groups the leased messages by consumer and member. Decodes no payloads. */
    List<ConsumerStatus> consumers() {
        Comparator<@Nullable String> text = Comparator.nullsLast(Comparator.naturalOrder());
        Map<ConsumerStatus, ConsumerStatus> consumers = new TreeMap<>(
                Comparator.comparing(ConsumerStatus::name, text).thenComparing(ConsumerStatus::member, text));
        long from = 0;
        QueueBackend.Messages found;
        do {
            found = Calls.await(
                    backend.messages(queue.name(), Set.of(StoredState.LEASED), from, BrowseIterator.PAGE_SIZE));
            for (StoredMessage message : found.messages()) {
                var one = new ConsumerStatus(message.consumer(), memberName(message, found), 1, message.id());
                consumers.merge(
                        one,
                        one,
                        (known, next) ->
                                new ConsumerStatus(known.name(), known.member(), known.leased() + 1, known.firstId()));
                from = message.id() + 1;
            }
        } while (found.messages().size() == BrowseIterator.PAGE_SIZE);
        return List.copyOf(consumers.values());
    }

    private static @Nullable String memberName(StoredMessage message, QueueBackend.Messages found) {
        return message.holder() == null ? null : found.members().get(message.holder());
    }

    private MessageStatus<T> status(QueueBackend.Messages found, StoredMessage message, MessageBody body) {
        MessageBody error = message.errorQueue() == 0 ? null : error(message.errorQueue(), message.errorBody());
        return new MessageStatus<>(
                queue.decoded(FetchedMessage.encoded(message.id(), body), "it is still in the queue, and"),
                toPublicState(message.state()),
                message.deliveries(),
                memberName(message, found),
                toInstant(message.until(), found),
                error == null ? message.state().defaultError() : new String(error.payload(), StandardCharsets.UTF_8),
                reason(message.state()),
                toInstant(message.diedAt(), found),
                message.blockedBy(),
                message.consumer());
    }

    /** Converts a cluster time to this machine's wall clock, and 0 to null. */
    private @Nullable Instant toInstant(long clusterTime, QueueBackend.Messages found) {
        return clusterTime == 0
                ? null
                : Instant.ofEpochMilli(backend.clock().currentTimeMillis() + clusterTime - found.clusterTime());
    }

    public static MessageStatus.@Nullable Reason reason(StoredState state) {
        return switch (state) {
            case FAILED -> MessageStatus.Reason.FAILED;
            case REJECTED -> MessageStatus.Reason.REJECTED;
            case EXPIRED -> MessageStatus.Reason.EXPIRED;
            case READY, LEASED, DELAYED -> null;
        };
    }

    /** Returns null if the message was requeued or removed in the meantime. */
    private @Nullable MessageBody error(long bodyQueue, long body) {
        try {
            return backend.body(bodyQueue, body);
        } catch (OverloadedException retryLater) { // the text exists, but the node is repairing it, for example
            throw retryLater;
        } catch (RuntimeException gone) {
            return null;
        }
    }

    public static MessageState toPublicState(StoredState state) {
        return switch (state) {
            case READY -> MessageState.READY;
            case LEASED -> MessageState.LEASED;
            case DELAYED -> MessageState.DELAYED;
            case FAILED, REJECTED, EXPIRED -> MessageState.DEAD;
        };
    }

    static Set<StoredState> toStoredStates(Set<MessageState> states) {
        var stored = EnumSet.noneOf(StoredState.class);
        for (StoredState state : StoredState.values()) {
            if (states.contains(toPublicState(state))) {
                stored.add(state);
            }
        }
        return stored;
    }
}
