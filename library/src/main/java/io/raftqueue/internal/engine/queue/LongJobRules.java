package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.StoreProgress;
import io.raftqueue.internal.model.command.StoredState;
import java.util.ArrayList;
import java.util.List;

/**
 * The rules for progress and for cancelling by id. A cancelled lease has the mark of a purged one, so {@link DeliveryRules}
 * removes its message however the lease ends.
 *
 * <p>The group of a cancelled message waits until its lease ends, and a worker that learns of the cancellation releases the
 * other messages of its batch. A purge alone lets running jobs finish.
 */
final class LongJobRules {

    private static final List<Integer> ONLY_POSITION = List.of(0);

    private LongJobRules() {}

    /** Like an ack, progress is accepted after the lease has expired, until the message is delivered again. */
    static Result storeProgress(StoreProgress command, QueueData queue, BatchContext batch) {
        TrackedMessage message = DeliveryRules.find(queue, command.delivery());
        if (message == null) {
            return new Result.Settled(ONLY_POSITION);
        } else if (message.cancelled) {
            return new Result.Settled(List.of(), ONLY_POSITION);
        }
        queue.bodies.setProgress(message, command.value(), batch);
        queue.tracked.update(message);
        return new Result.Settled(List.of());
    }

    static Result cancel(long id, QueueData queue, BatchContext batch) {
        TrackedMessage message = queue.tracked.find(id);
        if (message != null && message.state.isDead()) {
            return new Result.Refused(Result.Refusal.IS_DEAD_LETTER);
        } else if (message != null && message.state == StoredState.LEASED) {
            message.purged = true;
            message.cancelled = true;
            queue.tracked.update(message);
            return new Result.Cancelled(0, id);
        }
        var deleted = (Result.Deleted) batch.deliveries.delete(queue, new DeliveryCommand.Delete(queue.name(), id));
        return new Result.Cancelled(deleted.existed() ? id : 0, 0);
    }

    /** Extends leases, and tells their holder which of the messages were cancelled. */
    static Result extend(DeliveryCommand.Extend command, QueueData queue, BatchContext batch) {
        Result.Settled result = batch.deliveries.extend(queue, command);

        List<Delivery> deliveries = command.deliveries();
        List<Integer> cancelled = new ArrayList<>(0);
        for (int i = 0; i < deliveries.size(); i++) {
            TrackedMessage message = DeliveryRules.find(queue, deliveries.get(i));
            if (message != null && message.cancelled) {
                cancelled.add(i);
            }
        }
        return new Result.Settled(result.stale(), cancelled);
    }
}
