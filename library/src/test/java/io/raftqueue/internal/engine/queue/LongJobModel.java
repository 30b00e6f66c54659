package io.raftqueue.internal.engine.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.queue.ReferenceModel.InjectedBug;
import io.raftqueue.internal.engine.queue.ReferenceModel.Message;
import io.raftqueue.internal.engine.queue.ReferenceModel.ModelQueue;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.OutcomeKind;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StoreProgress;
import io.raftqueue.internal.model.command.StoredOutcome;
import io.raftqueue.internal.model.command.StoredState;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

/** The rules of the {@link ReferenceModel} for progress and for cancelling by id. */
final class LongJobModel {

    private LongJobModel() {}

    static Result cancel(ModelQueue queue, long id, InjectedBug bug) {
        Message message = queue == null ? null : queue.messages.get(id);
        if (message == null) {
            return new Result.Cancelled(0, 0);
        } else if (message.state.isDead()) {
            return new Result.Refused(Result.Refusal.IS_DEAD_LETTER);
        } else if (message.state == StoredState.LEASED) {
            message.cancelled = true;
            message.purged |= bug != InjectedBug.CANCELLED_LEASE_RETURNS;
            return new Result.Cancelled(0, id);
        }
        queue.remove(id, OutcomeKind.CANCELLED);
        queue.purged++;
        return new Result.Cancelled(id, 0);
    }

    static Result store(ModelQueue queue, StoreProgress command, LongSupplier nextBody, InjectedBug bug) {
        Message message = bug == InjectedBug.STALE_LEASE_WRITES_PROGRESS
                ? queue.messages.get(command.delivery().id())
                : held(queue, command, 0);
        if (message != null && !message.cancelled) {
            message.progress = command.value();
            message.progressBody = nextBody.getAsLong();
        }
        return new Result.Settled(message == null ? List.of(0) : List.of(), cancelled(queue, command));
    }

    static List<Integer> cancelled(ModelQueue queue, DeliveryCommand.SettleCommand command) {
        return IntStream.range(0, command.deliveries().size())
                .filter(i -> held(queue, command, i) != null && held(queue, command, i).cancelled)
                .boxed()
                .toList();
    }

    private static Message held(ModelQueue queue, DeliveryCommand.SettleCommand command, int position) {
        DeliveryCommand.Delivery delivery = command.deliveries().get(position);
        Message message = queue.uid == command.queueUid() ? queue.messages.get(delivery.id()) : null;
        return message != null && message.receiptValid && message.entry == delivery.entry() ? message : null;
    }

    static Result.Checkpoint checkpoint(ModelQueue queue, Message message) {
        return message.progress == null ? null : new Result.Checkpoint(queue.secondaryUid, message.progressBody);
    }

    /** Compares what a lookup says about a message that is in the queue. */
    static void compare(ModelQueue queue, Message message, StoredOutcome actual, Map<List<Long>, MessageBody> log) {
        boolean keeps = queue.setting(Setting.KEEP_OUTCOMES) > 0;
        OutcomeKind kind = keeps ? OutcomeKind.of(message.state) : OutcomeKind.NOT_KEPT;
        boolean attempted =
                message.progress != null || message.cancelled || (keeps && kind.isPending() && message.entry > 0);
        long error = keeps || attempted ? message.errorBody : 0;
        assertThat(actual)
                .isEqualTo(new StoredOutcome(
                        message.id,
                        kind,
                        attempted || error > 0 ? queue.secondaryUid : 0,
                        error,
                        null,
                        0,
                        attempted
                                ? new StoredOutcome.Attempts(
                                        message.state, message.deliveries, message.progressBody, message.cancelled)
                                : null));
        assertThat(log.get(List.of(queue.secondaryUid, message.progressBody))).isEqualTo(message.progress);
    }
}
