package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MoveDeadLetters;
import io.raftqueue.internal.model.command.Origin;
import io.raftqueue.internal.model.command.QueueMetadata;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Rewritten;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Finds the dead letters that can move to a dead-letter queue, and applies the resulting {@link MoveDeadLetters}. */
public final class DeadLetterMoves {
    /** How many dead letters that cannot move a search passes. It runs on the Raft thread. */
    private static final int MAX_SKIPPED = 10_000;

    private DeadLetterMoves() {}

    /**
     * The dead letters that can be moved now, in id order.
     *
     * @param idSalt the queue's {@link QueueMetadata#idSaltText}
     * @param needHeap whether the target will track some of them
     */
    public record Candidates(
            String queue,
            long queueUid,
            String target,
            long readAtIndex,
            List<StoredMessage> messages,
            String idSalt,
            String targetIdSalt,
            boolean needHeap) {
        public MoveDeadLetters command(List<Rewritten> prepared) {
            return new MoveDeadLetters(queue, queueUid, target, readAtIndex, prepared);
        }

        /**
         * Returns a dead letter in the form in which it is moved. It has no name, with which it could replace another.
         *
         * @param error its last error text, or null
         */
        public Rewritten prepare(StoredMessage message, MessageBody body, @Nullable String error) {
            var headers = new TreeMap<>(body.headers());
            headers.remove(ReservedHeaders.NAME);
            headers.remove(ReservedHeaders.ERROR);
            if (error != null) {
                headers.put(ReservedHeaders.ERROR, error);
            }
            String salt = Origin.of(headers) == null ? idSalt : headers.getOrDefault(ReservedHeaders.ID_SALT, idSalt);
            headers.compute(ReservedHeaders.ID_SALT, (name, stale) -> salt.equals(targetIdSalt) ? null : salt);
            headers.put(
                    ReservedHeaders.ORIGIN,
                    Origin.afterMove(body.headers(), queue, message.id(), message.deliveries())
                            .header());
            return new Rewritten(message.id(), message.bodyQueue(), message.body(), body.withHeaders(headers));
        }
    }

    /** Whether the queue has dead letters for a dead-letter queue, which may be missing or full. */
    static boolean isSource(QueueData queue) {
        return queue.settings().deadLetterQueue() != null
                && queue.tracked.count(StoredState.FAILED) + queue.tracked.count(StoredState.REJECTED) > 0;
    }

    /** Returns up to {@code limit} dead letters of the queue that a command would move now, or null if this search finds none. */
    static @Nullable Candidates candidates(QueueData source, Queues queues, long appliedIndex, int limit) {
        QueueData target = targetOf(source, queues);
        if (target == null || !target.hasCapacityFor(1, 0)) {
            return null;
        }
        List<StoredMessage> messages = new ArrayList<>();
        long bytes = 0;
        long tags = MessageTable.tag(StoredState.FAILED) | MessageTable.tag(StoredState.REJECTED);
        int skipped = 0;
        boolean leading = true;
        boolean needHeap = target.settings().requiresTracking(false, 0, -1);
        HeldDeadLetters held = source.tracked.held();
        for (TrackedMessage message : source.tracked.from(tags, held.resume(target.setting(Setting.MAX_BYTES)))) {
            boolean isHeld = held.isHeld(message);
            leading &= isHeld;
            if (isHeld || source.redrives.awaits(message)) {
                held.skip(message, leading);
                if (skipped++ < MAX_SKIPPED) {
                    continue;
                }
                break;
            }
            bytes += message.bytes;
            if (!target.hasCapacityFor(messages.size() + 1, bytes)) {
                break;
            }
            messages.add(source.describe(message));
            needHeap |= message.group != 0 || message.priority > 0 || message.tenant != Tenants.NONE;
            if (messages.size() == limit) {
                break;
            }
        }
        return messages.isEmpty()
                ? null
                : new Candidates(
                        source.name(),
                        source.uid(),
                        target.name(),
                        appliedIndex,
                        messages,
                        source.metadata().idSaltText(),
                        target.metadata().idSaltText(),
                        needHeap);
    }

    static Result apply(MoveDeadLetters command, QueueData queue, BatchContext batch) {
        QueueData to = targetOf(queue, batch.queues);
        if (to == null || !to.name().equals(command.target())) {
            return new Result.Done();
        }
        batch.queues.touched.add(to);
        if (batch.queues.rules().has(Rule.RECORDS_SIZES)) {
            command.moved().forEach(item -> correctSize(queue, item));
        }
        var heldGroups = new TreeSet<Long>();
        for (int i = 0; i < command.moved().size(); i++) {
            Rewritten item = command.moved().get(i);
            TrackedMessage message = queue.tracked.find(item.id());
            if (message == null || !isMovable(message)) {
                continue;
            }
            if (heldGroups.contains(message.group)
                    || queue.redrives.awaits(message)
                    || message.entry > command.readAtIndex() // requeued and failed again, with another error
                    || message.bodyQueue != item.bodyQueue()
                    || message.body != item.body()) {
                if (message.group != 0 && batch.queues.rules().has(Rule.MOVES_GROUPS_IN_ORDER)) {
                    heldGroups.add(message.group); // the rest of its group must not overtake it
                }
                continue;
            }
            if (!to.hasCapacityFor(1, message.bytes)) {
                break;
            }
            OutcomeRules.recordKey(to, item.content(), to.nextId(), batch.queues.rules());
            to.addMoved(item.content(), message.priority, batch.slot + i, batch);
            OutcomeRules.removeMoved(queue, message.id, to, queue, batch);
        }
        return new Result.Done();
    }

    /** Replaces an average by the real size, which decides whether the letter fits: now, and in the next search. */
    private static void correctSize(QueueData queue, Rewritten read) {
        TrackedMessage message = queue.tracked.find(read.id());
        if (message != null
                && message.bodyQueue == read.bodyQueue()
                && message.body == read.body()
                && message.bytes != read.content().size()) {
            message.bytes = read.content().size();
            message.maxBytes = 0;
            queue.tracked.update(message);
        }
    }

    /** Returns null if there is no dead-letter queue, or it was deleted or recreated as another kind. */
    private static @Nullable QueueData targetOf(QueueData source, Queues queues) {
        String name = source.settings().deadLetterQueue();
        QueueData target = name == null ? null : queues.find(name);
        return target != null && target.settings().isFifo() == source.settings().isFifo() ? target : null;
    }

    private static boolean isMovable(TrackedMessage message) {
        return message.state == StoredState.FAILED || message.state == StoredState.REJECTED;
    }
}
