package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.model.command.AckWithResults;
import io.raftqueue.internal.model.command.CancelMessage;
import io.raftqueue.internal.model.command.CancelRedrive;
import io.raftqueue.internal.model.command.ClientCommand;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandVisitor;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.ExtendExpiry;
import io.raftqueue.internal.model.command.ForgetRecords;
import io.raftqueue.internal.model.command.LimitOutcomes;
import io.raftqueue.internal.model.command.MergeBuckets;
import io.raftqueue.internal.model.command.MoveDeadLetters;
import io.raftqueue.internal.model.command.PurgeTenant;
import io.raftqueue.internal.model.command.Redrive;
import io.raftqueue.internal.model.command.RedriveStep;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Rewrite;
import io.raftqueue.internal.model.command.Rewritten;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.ShortenDelays;
import io.raftqueue.internal.model.command.StartRedrive;
import io.raftqueue.internal.model.command.StoreProgress;
import io.raftqueue.internal.model.command.Subscribe;
import io.raftqueue.internal.model.command.Unsubscribe;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Applies one command: finds or creates its queue, decides what a missing queue means, and calls the rule. Any rule that
 * takes more than a few lines is in a class for its subject.
 */
final class CommandRules implements CommandVisitor<BatchContext> {
    private static final CommandRules INSTANCE = new CommandRules();

    private CommandRules() {}

    static Result apply(Command command, BatchContext batch) {
        return command.accept(INSTANCE, batch);
    }

    /** Returns the original result if the command is a retry. */
    @Override
    public Result visit(ClientCommand command, BatchContext batch) {
        Result first = batch.queues.clients.previousResult(command);
        if (first != null) {
            return batch.queues.revalidate(first);
        }
        Result result = applyFirstAttempt(command, batch);
        batch.queues.clients.recordResult(command, result);
        return result;
    }

    private static Result applyFirstAttempt(ClientCommand command, BatchContext batch) {
        if (command.command() instanceof Command.Take take
                && batch.queues.rules().has(Rule.LIMITS_TAKES_OF_REQUEST)) {
            QueueData queue = touch(take, batch);
            return queue == null ? noSuchQueue() : batch.requestTakes.take(command, take, queue, batch);
        }
        return apply(command.command(), batch);
    }

    @Override
    public Result visit(Command.Send command, BatchContext batch) {
        QueueData queue = touchOrCreate(command, batch);
        return queue == null ? tooManyQueues() : batch.sends.sendAll(queue, List.of(command.message()), batch);
    }

    @Override
    public Result visit(Command.SendAll command, BatchContext batch) {
        QueueData queue = touchOrCreate(command, batch);
        return queue == null ? tooManyQueues() : batch.sends.sendAll(queue, command.messages(), batch);
    }

    /** With a mode, the queue is created only after the messages have been checked. */
    @Override
    public Result visit(SendingCommand.SendEach command, BatchContext batch) {
        SendingCommand.SendMode mode = command.mode();
        if (mode == null) {
            return touchOrCreate(command, batch) == null ? tooManyQueues() : batch.sends.sendEach(command, batch);
        }
        return touch(command, batch) == null && mode.requiresQueue()
                ? new Result.Refused(Result.Refusal.QUEUE_REQUIRED)
                : batch.sends.sendEach(command, batch);
    }

    @Override
    public Result visit(SendingCommand.SendMany command, BatchContext batch) {
        touch(command, batch);
        return batch.sends.sendMany(command, batch);
    }

    /** Returns the original result, which may have been lost, even if the queue has been deleted since. */
    @Override
    public Result visit(SendingCommand.AckAndSend command, BatchContext batch) {
        QueueData queue = touch(command, command.queueUid(), batch);
        if (queue != null) {
            return batch.sends.ackAndSend(queue, command, batch);
        }
        Result before = batch.sends.previousResult(command);
        return before != null ? before : allStale(command);
    }

    @Override
    public Result visit(SendingCommand.Cancel command, BatchContext batch) {
        QueueData queue = touch(command, batch);
        return queue == null ? new Result.Cancelled(0, 0) : batch.sends.cancel(queue, command.name(), batch);
    }

    @Override
    public Result visit(Command.Take command, BatchContext batch) {
        QueueData queue = touch(command, batch);
        return queue == null ? noSuchQueue() : batch.deliveries.take(queue, command, batch);
    }

    @Override
    public Result visit(Command.PutBack command, BatchContext batch) {
        QueueData queue = touch(command, command.queueUid(), batch);
        if (queue == null) {
            return new Result.PutBack(0);
        }
        int count = 0;
        for (int i = 0; i < command.messages().size(); i++) {
            Command.Returned item = command.messages().get(i);
            TrackedMessage restored = queue.putBack(item.id(), item.message(), batch.slot + i, batch);
            if (restored != null) {
                batch.deliveries.onReturned(queue, restored);
                count++;
            }
        }
        return new Result.PutBack(count);
    }

    @Override
    public Result visit(DeliveryCommand.Lease command, BatchContext batch) {
        QueueData queue = touch(command, batch);
        if (queue == null) {
            return noSuchQueue();
        }
        batch.queues.adoptSecret(command.secret(), batch.runs);
        return batch.deliveries.lease(queue, command);
    }

    @Override
    public Result visit(DeliveryCommand.Ack command, BatchContext batch) {
        QueueData queue = touch(command, command.queueUid(), batch);
        return queue == null ? allStale(command) : batch.deliveries.ack(queue, command);
    }

    @Override
    public Result visit(DeliveryCommand.AckLeased command, BatchContext batch) {
        QueueData queue = touch(command, command.queueUid(), batch);
        return queue == null ? allStale(command) : batch.deliveries.ackLeased(queue, command.deliveries());
    }

    @Override
    public Result visit(AckWithResults command, BatchContext batch) {
        return OutcomeRules.ack(command, touch(command, command.queueUid(), batch), batch);
    }

    @Override
    public Result visit(ForgetRecords command, BatchContext batch) {
        batch.queues.settled.forget(command.acks());
        batch.sends.recent.forget(command.sends());
        return new Result.Done();
    }

    @Override
    public Result visit(MergeBuckets command, BatchContext batch) {
        batch.queues.mergeBuckets(command.limit());
        return new Result.Done();
    }

    @Override
    public Result visit(LimitOutcomes command, BatchContext batch) {
        batch.queues.outcomeBudget.setLimit(batch.node, command.bytes());
        return new Result.Done();
    }

    @Override
    public Result visit(DeliveryCommand.Nack command, BatchContext batch) {
        QueueData queue = touch(command, command.queueUid(), batch);
        return queue == null ? allStale(command) : batch.deliveries.nack(queue, command, batch.slot);
    }

    @Override
    public Result visit(DeliveryCommand.Extend command, BatchContext batch) {
        QueueData queue = touch(command, command.queueUid(), batch);
        return queue == null ? allStale(command) : LongJobRules.extend(command, queue, batch);
    }

    @Override
    public Result visit(StoreProgress command, BatchContext batch) {
        QueueData queue = touch(command, command.queueUid(), batch);
        return queue == null ? allStale(command) : LongJobRules.storeProgress(command, queue, batch);
    }

    @Override
    public Result visit(CancelMessage command, BatchContext batch) {
        QueueData queue = touch(command, batch);
        return queue == null ? new Result.Cancelled(0, 0) : LongJobRules.cancel(command.id(), queue, batch);
    }

    @Override
    public Result visit(DeliveryCommand.SettleAnyDelivery command, BatchContext batch) {
        QueueData queue = touch(command, command.queueUid(), batch);
        if (queue == null) {
            return allStale(command);
        }
        return command.leaseMillis() == DeliveryCommand.SettleAnyDelivery.ACK
                ? batch.deliveries.ackAny(queue, command.deliveries())
                : batch.deliveries.setLeaseByAny(queue, command);
    }

    @Override
    public Result visit(DeliveryCommand.MakeReady command, BatchContext batch) {
        QueueData queue = touch(command, batch);
        return queue == null ? noSuchQueue() : batch.deliveries.makeReady(queue, command);
    }

    @Override
    public Result visit(DeliveryCommand.Delete command, BatchContext batch) {
        QueueData queue = touch(command, batch);
        return queue == null ? noSuchQueue() : batch.deliveries.delete(queue, command);
    }

    @Override
    public Result visit(DeliveryCommand.Requeue command, BatchContext batch) {
        QueueData queue = touch(command, batch);
        return queue == null ? noSuchQueue() : batch.deliveries.requeue(queue, command);
    }

    /** A missing queue is no refusal, which for a command with a body means that the leader's disk had no space for it. */
    @Override
    public Result visit(DeliveryCommand.RequeueEdited command, BatchContext batch) {
        QueueData queue = touch(command, batch);
        return queue == null ? new Result.Requeued(0) : batch.deliveries.requeueEdited(queue, command, batch.slot);
    }

    @Override
    public Result visit(DeliveryCommand.PurgeDead command, BatchContext batch) {
        QueueData queue = touch(command, batch);
        return queue == null ? noSuchQueue() : batch.deliveries.purgeDead(queue);
    }

    @Override
    public Result visit(MoveDeadLetters command, BatchContext batch) {
        QueueData queue = touch(command, command.queueUid(), batch);
        return queue == null ? new Result.Done() : DeadLetterMoves.apply(command, queue, batch);
    }

    @Override
    public Result visit(Redrive command, BatchContext batch) {
        QueueData queue = touch(command, command.queueUid(), batch);
        return queue == null ? new Result.Requeued(0) : RedriveRules.redrive(command, queue, batch);
    }

    @Override
    public Result visit(StartRedrive command, BatchContext batch) {
        QueueData queue = touch(command, batch);
        return queue == null ? noSuchQueue() : RedriveRules.start(command, queue, batch);
    }

    @Override
    public Result visit(RedriveStep command, BatchContext batch) {
        QueueData queue = touch(command, command.basis().queueUid(), batch);
        if (queue != null) {
            queue.redrives.change(command.basis().task(), task -> task.apply(command, batch));
        }
        return new Result.Done();
    }

    @Override
    public Result visit(CancelRedrive command, BatchContext batch) {
        QueueData queue = touch(command, batch);
        return queue == null ? new Result.Redrives(List.of()) : queue.redrives.cancel(command.id());
    }

    /** With options, the queue is created only after they have been checked. */
    @Override
    public Result visit(Command.Configure command, BatchContext batch) {
        if (command.options() != null) {
            return ConfigureRules.apply(command, touch(command, batch), batch);
        }
        QueueData queue = touchOrCreate(command, batch);
        return queue == null ? tooManyQueues() : ConfigureRules.apply(command, queue, batch);
    }

    @Override
    public Result visit(Command.Purge command, BatchContext batch) {
        QueueData queue = touch(command, batch);
        return queue == null ? noSuchQueue() : new Result.Purged(queue.purge(batch));
    }

    @Override
    public Result visit(PurgeTenant command, BatchContext batch) {
        QueueData queue = touch(command, batch);
        return queue == null ? noSuchQueue() : TenantRules.purge(command, queue, batch);
    }

    @Override
    public Result visit(Subscribe command, BatchContext batch) {
        return TopicRules.subscribe(command, touch(command, batch), batch);
    }

    @Override
    public Result visit(Unsubscribe command, BatchContext batch) {
        QueueData queue = touch(command, batch);
        return new Result.Deleted(queue != null && TopicRules.unsubscribe(queue, command.subscriber()));
    }

    @Override
    public Result visit(Command.DeleteQueue command, BatchContext batch) {
        QueueData queue = touch(command, batch);
        if (queue != null) {
            batch.queues.delete(queue, batch.runs);
        }
        return new Result.Deleted(queue != null);
    }

    @Override
    public Result visit(DeliveryCommand.PassTime command, BatchContext batch) {
        return touch(command, batch) == null ? noSuchQueue() : new Result.Done();
    }

    @Override
    public Result visit(ExtendExpiry command, BatchContext batch) {
        QueueData queue = touch(command, batch);
        return queue == null ? noSuchQueue() : DeadlineRules.extendExpiry(command, queue, batch);
    }

    @Override
    public Result visit(ShortenDelays command, BatchContext batch) {
        QueueData queue = touch(command, batch);
        return queue == null ? noSuchQueue() : DeadlineRules.shortenDelays(command, queue, batch);
    }

    @Override
    public Result visit(Rewrite command, BatchContext batch) {
        QueueData queue = touch(command, batch);
        if (queue == null) {
            return noSuchQueue();
        }
        if (queue.uid() == command.queueUid()) {
            for (int i = 0; i < command.rewritten().size(); i++) {
                Rewritten item = command.rewritten().get(i);
                if (batch.queues.rules().has(Rule.REWRITES_IN_PLACE)
                        && queue.rewriteInRange(item, batch.slot + i, batch)) {
                    continue;
                }
                TrackedMessage message = queue.track(item.id());
                if (message != null) {
                    queue.bodies.rewrite(
                            message, item.bodyQueue(), item.body(), batch.slot + i, batch.uids, batch.runs);
                    queue.tracked.update(message);
                } else if (queue.outcomes != null) {
                    queue.outcomes.rewrite(item, batch.slot + i, batch);
                }
            }
        }
        return new Result.Done();
    }

    /** Returns the command's queue, whose stats the batch then publishes, or null if it does not exist. */
    private static @Nullable QueueData touch(Command command, BatchContext batch) {
        QueueData queue = batch.queues.find(command.queue());
        if (queue != null) {
            batch.queues.touched.add(queue);
        }
        return queue;
    }

    /** Also returns null if the queue with that uid was deleted, and another has its name now. */
    private static @Nullable QueueData touch(Command command, long uid, BatchContext batch) {
        QueueData queue = touch(command, batch);
        return queue != null && queue.uid() == uid ? queue : null;
    }

    /** Returns null if the queue does not exist and the limit on queues has been reached. */
    private static @Nullable QueueData touchOrCreate(Command command, BatchContext batch) {
        QueueData queue = touch(command, batch);
        if (queue != null) {
            return queue;
        }
        batch.queues.create(
                command.queue(), command.bodies() > 0 ? command.body(0).sentAtMillis() : 0, batch.node);
        return touch(command, batch);
    }

    private static Result noSuchQueue() {
        return new Result.Refused(Result.Refusal.NO_SUCH_QUEUE);
    }

    private static Result tooManyQueues() {
        return new Result.Refused(Result.Refusal.TOO_MANY_QUEUES);
    }

    private static Result allStale(DeliveryCommand.SettleCommand command) {
        return new Result.Settled(
                IntStream.range(0, command.deliveries().size()).boxed().toList());
    }
}
