package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.model.command.Redrive;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Rewritten;
import io.raftqueue.internal.model.command.StartRedrive;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Applies {@link Redrive} and {@link StartRedrive}, and moves single messages for a {@link RedriveTask}. */
final class RedriveRules {
    private RedriveRules() {}

    static Result redrive(Redrive command, QueueData queue, BatchContext batch) {
        QueueData to = batch.queues.find(command.target());
        Result.Refused refused = checkTarget(queue, to);
        boolean toOrigin = to != null && queue.name().equals(to.settings().deadLetterQueue());
        refused = refused != null || toOrigin ? refused : TopicRules.checkTarget(to);
        if (refused != null) {
            return refused;
        }
        int moved = 0;
        for (int i = 0; i < command.messages().size(); i++) {
            Rewritten item = command.messages().get(i);
            StoredMessage message = queue.find(item.id());
            if (message == null
                    || message.state() == StoredState.LEASED
                    || message.state().isDead() != command.dead()) {
                continue;
            }
            if (!isUnchanged(message, item)) {
                break;
            }
            if (!move(queue, Objects.requireNonNull(to), queue, item, batch.slot + i, batch)) {
                return moved == 0 ? new Result.Refused(Result.Refusal.QUEUE_FULL) : new Result.Requeued(moved);
            }
            moved++;
        }
        return new Result.Requeued(moved);
    }

    static Result start(StartRedrive command, QueueData queue, BatchContext batch) {
        for (String target : command.targets()) {
            QueueData to = batch.queues.find(target);
            Result.Refused refused = checkTarget(queue, to);
            refused = refused != null || command.toOrigin() ? refused : TopicRules.checkTarget(to);
            if (refused != null) {
                return refused;
            }
        }
        return queue.redrives.start(command, queue, batch);
    }

    /** Returns why no message can move to the target, or null. */
    static Result.@Nullable Refused checkTarget(QueueData source, @Nullable QueueData target) {
        if (target == null) {
            return new Result.Refused(Result.Refusal.QUEUE_REQUIRED);
        }
        return target.settings().isFifo() == source.settings().isFifo()
                ? null
                : new Result.Refused(Result.Refusal.DEAD_LETTER_KIND);
    }

    /** Whether the body was neither edited nor rewritten since it was read. */
    static boolean isUnchanged(StoredMessage message, Rewritten read) {
        return message.bodyQueue() == read.bodyQueue() && message.body() == read.body();
    }

    /**
     * Moves a message that is not leased. Returns false, and changes nothing, if the target has no capacity for it.
     *
     * @param owner see {@link OutcomeRules#removeMoved}
     */
    static boolean move(
            QueueData source, QueueData target, QueueData owner, Rewritten message, int slot, BatchContext batch) {
        if (!target.hasCapacityFor(1, message.content().size())) {
            return false;
        }
        batch.queues.touched.add(target);
        OutcomeRules.recordRedrivenKey(source, message, target, batch);
        target.addMoved(message.content(), message.content().priority(), slot, batch);
        OutcomeRules.removeMoved(source, message.id(), target, owner, batch);
        return true;
    }
}
