package io.raftqueue.internal.node;

import io.raftqueue.DeadLetters;
import io.raftqueue.Message;
import io.raftqueue.MessageState;
import io.raftqueue.MessageStatus;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.RaftQueueException;
import io.raftqueue.RedriveOptions;
import io.raftqueue.RedriveStatus;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.model.backend.QueueBackend;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.model.deadletter.MovedDeadLetters;
import io.raftqueue.internal.node.async.Calls;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The dead letters of one queue.
 *
 * @param <T> the payload type
 */
final class ReplicatedDeadLetters<T> implements DeadLetters<T> {
    private static final Set<MessageState> DEAD = Set.of(MessageState.DEAD);

    private final ReplicatedQueue<T> queue;
    private final ReplicatedNode node;

    ReplicatedDeadLetters(ReplicatedQueue<T> queue, ReplicatedNode node) {
        this.queue = queue;
        this.node = node;
    }

    @Override
    public long size() {
        queue.awaitReadBarrier();
        ReplicatedQueueStats stats = node.backend.queueStats(queue.name());
        return stats == null ? 0 : stats.deliveries().dead();
    }

    @Override
    public long total() {
        long own = size(); // first, because messages move from here to there
        MovedDeadLetters moved = MovedDeadLetters.of(node.queueStats(queue.name()));
        return moved == null ? own : own + node.movedCounts.count(moved, queue.timeout());
    }

    @Override
    public List<MessageStatus<T>> browse(int limit) {
        return queue.inspect(DEAD, 0, limit);
    }

    @Override
    public List<MessageStatus<T>> browseMoved(int limit) {
        ReplicatedQueue.checkLimit(limit);
        queue.awaitReadBarrier();
        MovedDeadLetters moved = MovedDeadLetters.of(node.queueStats(queue.name()));
        var results = new DecodedResults<MessageStatus<T>>(queue.warnings().undecodable, node.clock);
        if (moved != null && limit > 0) {
            moved.scan(node, node.queue(moved.holder(), PayloadCodec.raw()).withTimeout(queue.timeout()), dead -> {
                results.add(() -> decoded(dead, moved.holder()));
                return results.size() < limit;
            });
        }
        return results.all();
    }

    private MessageStatus<T> decoded(MessageStatus<EncodedMessage> dead, String holder) {
        Message<T> message = queue.decoded(
                dead.message().payload(), "that is its id in queue " + holder + ", where it still is, and it");
        return new MessageStatus<>(message, dead.state(), dead.deliveryCount(), null, null, dead.error());
    }

    @Override
    public boolean requeue(long id) {
        return id > 0 && submitRequeue(new DeliveryCommand.Requeue(queue.name(), id, 1)) == 1;
    }

    @Override
    public boolean requeue(long id, T payload) {
        queue.awaitReadBarrier();
        MessageBody original = readDead(id);
        return original != null
                && submitRequeue(new DeliveryCommand.RequeueEdited(queue.name(), id, edited(original, payload))) == 1;
    }

    /** Returns the body with another payload, which must be within the queue's limit like that of a send. */
    MessageBody edited(MessageBody original, T payload) {
        MessageBody edited = queue.payloads.withPayload(original, payload);
        if (node.settingValues(queue.name()).isTooLarge(edited)) {
            throw node.refusals.of(queue.name(), new Result.Refused(Result.Refusal.TOO_LARGE));
        }
        return edited;
    }

    /** Returns the body of a dead letter, or null if there is none with this id. */
    private @Nullable MessageBody readDead(long id) {
        Set<StoredState> dead = Inspection.toStoredStates(DEAD);
        QueueBackend.Messages found = Calls.await(node.backend.messages(queue.name(), dead, Math.max(0, id), 1));
        if (found.messages().isEmpty() || found.messages().get(0).id() != id) {
            return null;
        }
        StoredBody stored = StoredBody.read(
                node.backend,
                queue.name(),
                found.queueUid(),
                dead,
                found.messages().get(0));
        return stored == null ? null : stored.body();
    }

    @Override
    public int requeueFirst(int max) {
        int count = 0;
        int last = DeliveryCommand.MAX_DEAD_LETTERS;
        while (last == DeliveryCommand.MAX_DEAD_LETTERS && count < max) {
            int before = count;
            last = nextBatch(
                    before,
                    "requeued",
                    () -> submitRequeue(new DeliveryCommand.Requeue(queue.name(), 0, max - before)));
            count += last;
        }
        return count;
    }

    /**
     * Processes the next batch. If it fails after an earlier batch succeeded, the exception must not claim that nothing
     * was applied.
     *
     * @param before the number of messages that this call has already processed
     */
    private <N extends Number> N nextBatch(long before, String verb, Supplier<N> command) {
        try {
            return command.get();
        } catch (RaftQueueException e) {
            if (before == 0) {
                throw e;
            }
            throw new OutcomeUnknownException(
                    before + " dead letters of queue " + queue.name() + " were " + verb
                            + ", and there may be more: call again for the rest; the cause: "
                            + e.getMessage(),
                    e);
        }
    }

    @Override
    public RedriveStatus redrive(RedriveOptions options) {
        return new Redriver(node, queue).start(options, other -> {}); // a client's server authorizes the command
    }

    @Override
    public List<RedriveStatus> redrives() {
        return new Redriver(node, queue).list();
    }

    @Override
    public @Nullable RedriveStatus cancelRedrive(long id) {
        return new Redriver(node, queue).cancel(id);
    }

    long requeueAll(List<Long> ids) {
        return submitAll(ids, "requeued", id -> new DeliveryCommand.Requeue(queue.name(), id, 1));
    }

    long deleteAll(List<Long> ids) {
        return node.stateMachineValidates()
                ? submitAll(ids, "deleted", id -> new DeliveryCommand.Delete(queue.name(), id, true))
                : ids.stream().filter(this::delete).count();
    }

    /** Deletes messages in any state but leased. */
    long deleteMessages(List<Long> ids) {
        return submitAll(ids, "deleted", id -> new DeliveryCommand.Delete(queue.name(), id));
    }

    /** Submits a batch of commands before it waits for any, so that they share log entries and fsyncs. */
    private long submitAll(List<Long> ids, String verb, LongFunction<Command> command) {
        queue.checkOpen();
        long count = 0;
        for (int from = 0; from < ids.size(); from += DeliveryCommand.MAX_DEAD_LETTERS) {
            List<CompletableFuture<Result>> results =
                    ids.subList(from, Math.min(ids.size(), from + DeliveryCommand.MAX_DEAD_LETTERS)).stream()
                            .map(id -> queue.propose(command.apply(id)))
                            .toList();
            for (CompletableFuture<Result> result : results) {
                count += nextBatch(count, verb, () -> affected(Calls.await(result)));
            }
        }
        return count;
    }

    private static int affected(Result result) {
        if (result instanceof Result.Requeued requeued) {
            return requeued.count();
        }
        return result instanceof Result.Deleted deleted && deleted.existed() ? 1 : 0;
    }

    private long purgeNext() {
        Result result = Calls.await(queue.propose(new DeliveryCommand.PurgeDead(queue.name())));
        return result instanceof Result.Purged purged ? purged.count() : 0;
    }

    private int submitRequeue(DeliveryCommand command) {
        queue.checkOpen();
        return Calls.await(queue.propose(command)) instanceof Result.Requeued requeued ? requeued.count() : 0;
    }

    @Override
    public boolean delete(long id) {
        if (id < 1 || !node.stateMachineValidates()) {
            queue.awaitReadBarrier();
            return id > 0 && isDead(id) && queue.delete(id);
        }
        queue.checkOpen();
        Result result = Calls.await(queue.propose(new DeliveryCommand.Delete(queue.name(), id, true)));
        return result instanceof Result.Deleted deleted && deleted.existed();
    }

    /** Does not decode the message, because it may have been dead-lettered for being undecodable. */
    private boolean isDead(long id) {
        List<StoredMessage> first = Calls.await(
                        node.backend.messages(queue.name(), Inspection.toStoredStates(DEAD), id, 1))
                .messages();
        return !first.isEmpty() && first.get(0).id() == id;
    }

    @Override
    public long purge() {
        queue.checkOpen();
        long count = 0;
        long last = DeliveryCommand.MAX_DEAD_LETTERS;
        while (last == DeliveryCommand.MAX_DEAD_LETTERS) {
            last = nextBatch(count, "deleted", this::purgeNext);
            count += last;
        }
        return count;
    }
}
