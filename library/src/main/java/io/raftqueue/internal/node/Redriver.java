package io.raftqueue.internal.node;

import io.raftqueue.internal.node.async.Calls;
import io.raftqueue.internal.queue.DeliveryCommand;
import io.raftqueue.internal.queue.DeliveryCommand.Rewritten;
import io.raftqueue.internal.queue.MessageBody;
import io.raftqueue.internal.queue.Redrive;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.queue.StoredMessage;
import io.raftqueue.internal.queue.StoredState;
import io.raftqueue.internal.replica.QueueBackend;
import io.raftqueue.internal.text.MessageSizes;
import io.raftqueue.internal.text.ReservedHeaders;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;

/** Moves messages from a dead-letter queue to another queue, in id order. An instance serves one call. Not thread-safe. */
final class Redriver {
    private static final Set<StoredState> WAITING = Set.of(StoredState.READY, StoredState.DELAYED);

    private static final Set<String> REMOVED_HEADERS =
            Set.of(ReservedHeaders.ORIGIN, ReservedHeaders.ERROR, ReservedHeaders.ID_SALT, ReservedHeaders.NAME);

    /** Keeps a command small enough not to delay the sends that share its log. */
    private static final int BATCH_BYTES = 256 << 10;

    private final ReplicatedNode node;
    private final ReplicatedQueue<?> holder;
    private final String target;
    private final UnaryOperator<MessageBody> edit;
    private long moved;

    Redriver(ReplicatedNode node, ReplicatedQueue<?> holder, String target, UnaryOperator<MessageBody> edit) {
        this.node = node;
        this.holder = holder;
        this.target = target;
        this.edit = edit;
    }

    /** Moves those of the messages that are still waiting, and returns their number. */
    long run(List<Long> ids) {
        holder.checkOpen();
        NavigableSet<Long> remaining = new TreeSet<>(ids);
        while (!remaining.isEmpty()) {
            int limit = Math.min(remaining.size(), DeliveryCommand.MAX_DEAD_LETTERS);
            QueueBackend.Messages page =
                    Calls.await(node.backend.messages(holder.name(), WAITING, remaining.first(), limit));
            if (page.messages().isEmpty()) {
                break;
            }
            List<Rewritten> batch = read(page, remaining);
            if (!batch.isEmpty()
                    && submit(new Redrive(holder.name(), page.queueUid(), false, target, batch)) < batch.size()) {
                // Messages were gone or rewritten, or the target became full. Another attempt tells which.
                batch.forEach(message -> remaining.add(message.id()));
            }
        }
        return moved;
    }

    /** Reads the wanted messages at the start of the page, and removes the ids that it has passed. */
    private List<Rewritten> read(QueueBackend.Messages page, NavigableSet<Long> remaining) {
        var batch = new ArrayList<Rewritten>();
        long bytes = 0;
        for (StoredMessage message : page.messages()) {
            StoredBody stored = remaining.contains(message.id())
                    ? StoredBody.read(node.backend, holder.name(), page.queueUid(), WAITING, message)
                    : null;
            if (stored != null) {
                MessageBody body = edit.apply(withoutHistory(stored.body()));
                bytes += body.size() + MessageSizes.headerBytes(body.contentType(), body.headers());
                if (bytes > BATCH_BYTES && !batch.isEmpty()) {
                    break;
                }
                batch.add(new Rewritten(
                        message.id(),
                        stored.message().bodyQueue(),
                        stored.message().body(),
                        body));
            }
            remaining.headSet(message.id(), true).clear();
        }
        return batch;
    }

    private static MessageBody withoutHistory(MessageBody body) {
        var headers = new TreeMap<>(body.headers());
        headers.keySet().removeAll(REMOVED_HEADERS);
        return body.withHeaders(headers);
    }

    /** Returns the number of messages that the command moved. */
    private int submit(Redrive command) {
        int count = ReplicatedDeadLetters.nextBatch(target, moved, "requeued", () -> {
            Result result = Calls.await(holder.propose(command));
            if (result instanceof Result.Requeued requeued) {
                return requeued.count();
            }
            throw refusal(result);
        });
        moved += count;
        return count;
    }

    private RuntimeException refusal(Result result) {
        String prefix = "nothing was moved from queue " + holder.name() + " to " + target + ": ";
        if (result.equals(new Result.Refused(Result.Refusal.QUEUE_REQUIRED))) {
            return new IllegalArgumentException(prefix + "that queue does not exist");
        } else if (result.equals(new Result.Refused(Result.Refusal.DEAD_LETTER_KIND))) {
            return new IllegalArgumentException(prefix + "either both or neither must be an SQS FIFO queue");
        }
        return node.refusals.of(target, result);
    }
}
