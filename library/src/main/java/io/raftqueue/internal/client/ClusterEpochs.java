package io.raftqueue.internal.client;

import io.raftqueue.internal.model.command.AckWithResults;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.StoreProgress;
import java.util.function.LongUnaryOperator;

/**
 * Binds fetched messages to the cluster that they came from. A new cluster reuses queue uids, message ids and log
 * indexes, so an old acknowledgement could remove a new message. The client therefore tags the queue uid of each take
 * and lease with its {@linkplain ClusterBinding.Epoch epoch}, and removes the tag only from commands for the same
 * cluster. To any other cluster, a tagged uid is a queue that no longer exists.
 */
final class ClusterEpochs {
    /** Uids count the queues ever created, so the bits from here on are free. */
    private static final int SHIFT = 44;

    private ClusterEpochs() {}

    static Result tag(Result result, int epoch) {
        long tag = (long) epoch << SHIFT;
        if (result instanceof Result.Runs runs) {
            return new Result.Runs(
                    runs.parts().stream().map(part -> tag(part, epoch)).toList());
        } else if (result instanceof Result.Taken taken) {
            return new Result.Taken(
                    taken.queueUid() | tag, taken.firstId(), taken.count(), taken.bodyQueue(), taken.firstBody());
        } else if (result instanceof Result.Leased leased) {
            return leased.withQueueUid(leased.queueUid() | tag);
        }
        return result;
    }

    static long untag(long queueUid, int epoch) {
        return queueUid >>> SHIFT == epoch ? queueUid & ((1L << SHIFT) - 1) : queueUid;
    }

    static Command untag(Command command, int epoch) {
        return withUid(command, uid -> untag(uid, epoch));
    }

    /** Tags a settlement by receipt, which has no tag, so that no retry takes it to another cluster than that of the receipt. */
    static Command bind(Command command, int epoch) {
        return command instanceof DeliveryCommand.SettleCommand settle && settle.queueUid() >>> SHIFT == 0
                ? withUid(command, uid -> uid | ((long) epoch << SHIFT))
                : command;
    }

    private static Command withUid(Command command, LongUnaryOperator change) {
        if (command instanceof DeliveryCommand.Ack ack) {
            return new DeliveryCommand.Ack(ack.queue(), change.applyAsLong(ack.queueUid()), ack.deliveries());
        } else if (command instanceof DeliveryCommand.AckLeased ack) {
            return new DeliveryCommand.AckLeased(ack.queue(), change.applyAsLong(ack.queueUid()), ack.deliveries());
        } else if (command instanceof AckWithResults results) {
            return results.withAck(ack -> withUid(ack, change));
        } else if (command instanceof DeliveryCommand.Nack nack) {
            return new DeliveryCommand.Nack(
                    nack.queue(),
                    change.applyAsLong(nack.queueUid()),
                    nack.deliveries(),
                    nack.nackType(),
                    nack.delayMillis(),
                    nack.error());
        } else if (command instanceof DeliveryCommand.Extend extend) {
            return new DeliveryCommand.Extend(
                    extend.queue(),
                    change.applyAsLong(extend.queueUid()),
                    extend.deliveries(),
                    extend.leaseMillis(),
                    extend.exact());
        } else if (command instanceof StoreProgress progress) {
            return new StoreProgress(
                    progress.queue(), change.applyAsLong(progress.queueUid()), progress.delivery(), progress.value());
        } else if (command instanceof DeliveryCommand.SettleAnyDelivery any) {
            return new DeliveryCommand.SettleAnyDelivery(
                    any.queue(), change.applyAsLong(any.queueUid()), any.deliveries(), any.leaseMillis());
        } else if (command instanceof SendingCommand.AckAndSend ack) {
            return new SendingCommand.AckAndSend(
                    ack.queue(), change.applyAsLong(ack.queueUid()), ack.delivery(), ack.sends());
        } else if (command instanceof Command.PutBack putBack) {
            return new Command.PutBack(putBack.queue(), change.applyAsLong(putBack.queueUid()), putBack.messages());
        }
        return command;
    }
}
