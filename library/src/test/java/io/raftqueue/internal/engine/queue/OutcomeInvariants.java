package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.OutcomeKind;
import io.raftqueue.internal.model.command.OutcomeLookup;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * What holds for the outcomes in one entry: a message that was pending and no longer is wakes its waiters, is done only if
 * the entry settles it, and is unknown only if that is counted.
 */
final class OutcomeInvariants {
    private static final Set<StoredState> PENDING =
            EnumSet.of(StoredState.READY, StoredState.DELAYED, StoredState.LEASED);

    private record Pending(ReplicatedQueueStats queue, long id) {}

    private final QueueState state;
    private final Consumer<String> onViolation;
    private final List<Pending> waiting = new ArrayList<>();
    private final List<Pending> woken = new ArrayList<>();

    OutcomeInvariants(QueueState state, List<ReplicatedQueueStats> before, Consumer<String> onViolation) {
        this.state = state;
        this.onViolation = onViolation;
        for (ReplicatedQueueStats queue : before) {
            if (queue.settings().get(Setting.KEEP_OUTCOMES) > 0) {
                for (StoredMessage message : state.messages(queue.name(), PENDING, 0, Integer.MAX_VALUE)) {
                    waiting.add(new Pending(queue, message.id()));
                }
            }
        }
    }

    /** See {@link Changes#ended}. */
    void onEnded(String queue, long fromId, long toId) {
        waiting.stream()
                .filter(each -> each.queue().name().equals(queue) && each.id() >= fromId && each.id() < toId)
                .forEach(woken::add);
    }

    void after(List<Command> commands) {
        for (Pending message : waiting) {
            String name = message.queue().name();
            OutcomeKind kind =
                    state.outcome(new OutcomeLookup(name, message.id())).kind();
            if (!kind.isPending() && !woken.contains(message)) {
                report(message, kind + " without waking its waiters");
            } else if (kind == OutcomeKind.DONE && commands.stream().noneMatch(each -> settles(each, message))) {
                report(message, "done without an ack");
            } else if (kind == OutcomeKind.UNKNOWN && !mayBeUnknown(message.queue(), commands)) {
                report(message, "unknown, which is not counted");
            }
        }
    }

    private static boolean settles(Command command, Pending message) {
        return command instanceof DeliveryCommand.SettleCommand settle
                && settle.queueUid() == message.queue().uid()
                && settle.deliveries().stream().anyMatch(delivery -> delivery.id() == message.id());
    }

    /** The entry may also have deleted the queue, or have removed its setting and set it again. */
    private boolean mayBeUnknown(ReplicatedQueueStats before, List<Command> commands) {
        ReplicatedQueueStats now = state.stats(before.name());
        return now == null
                || now.uid() != before.uid()
                || now.outcomes().forgotten() > before.outcomes().forgotten()
                || commands.stream()
                        .anyMatch(each -> each instanceof Command.Configure configure
                                && configure.settings().containsKey(Setting.KEEP_OUTCOMES));
    }

    private void report(Pending message, String what) {
        onViolation.accept(
                "outcome: message " + message.id() + " of " + message.queue().name() + " is " + what);
    }
}
