package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.ConfigureOptions;
import io.raftqueue.internal.model.command.ConfigureOptions.Precondition;
import io.raftqueue.internal.model.command.QueueMetadata;
import io.raftqueue.internal.model.command.ReplicatedQueueStats.Settings;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Result.Refusal;
import io.raftqueue.internal.model.command.Setting;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Applies {@link Command.Configure}. */
final class ConfigureRules {
    private ConfigureRules() {}

    /**
     * @param existing null if the queue does not exist. It is then created, unless the command is refused
     */
    static Result apply(Command.Configure command, @Nullable QueueData existing, BatchContext batch) {
        ConfigureOptions options = command.options();
        Settings before = existing == null ? Settings.INITIAL : existing.settings();
        Settings after = before.with(command.settings());
        SortedMap<String, String> labels =
                new TreeMap<>((existing == null ? QueueMetadata.NONE : existing.metadata()).labels());
        if (options != null) {
            after = options.deadLetterQueue() == null ? after : after.withDeadLetterQueue(options.target());
            labels.keySet().removeAll(options.removeLabels());
            labels.putAll(options.putLabels());
        }
        Refusal refusal = check(command, existing, after, batch.queues);
        if (refusal != null || labels.size() > QueueMetadata.MAX_LABELS) {
            return new Result.Refused(refusal != null ? refusal : Refusal.TOO_MANY_LABELS);
        }
        String target = options == null ? null : options.target();
        Result.Refused topic = target == null ? null : TopicRules.checkTarget(batch.queues.find(target));
        if (topic != null) {
            return topic;
        }
        long epochMillis = options == null ? 0 : options.epochMillis();
        QueueData queue = existing != null ? existing : batch.queues.create(command.queue(), epochMillis, batch.node);
        if (queue == null) {
            return new Result.Refused(Refusal.TOO_MANY_QUEUES);
        }
        batch.queues.touched.add(queue);
        queue.setSettings(after, batch.time, batch.queues.rules());
        OutcomeRules.onConfigured(queue, before, batch.runs);
        batch.sends.keys.windowChanged(queue, before.get(Setting.DEDUPLICATION_WINDOW), batch.time);
        QueueMetadata metadata = queue.metadata();
        if (options != null && !(after.equals(before) && labels.equals(metadata.labels()))) {
            queue.setMetadata(new QueueMetadata(labels, metadata.createdAtMillis(), epochMillis, metadata.idSalt()));
        }
        if (options != null) { // without them, the caller has created the queue already
            batch.runs.configured(command, existing == null ? null : before);
        }
        return new Result.Configured();
    }

    private static @Nullable Refusal check(
            Command.Configure command, @Nullable QueueData existing, Settings after, Queues queues) {
        ConfigureOptions options = command.options();
        Precondition precondition = options == null ? Precondition.NONE : options.precondition();
        if (precondition == (existing == null ? Precondition.EXISTS : Precondition.ABSENT)) {
            return existing == null ? Refusal.NO_SUCH_QUEUE : Refusal.QUEUE_EXISTS;
        }
        boolean changesTimes = command.settings().containsKey(Setting.DELAY)
                || command.settings().containsKey(Setting.TIME_TO_LIVE);
        if (changesTimes
                && after.expiresBeforeDelivery(false, -1, -1)
                && queues.rules().has(Rule.CHECKS_TIMES)) {
            return Refusal.EXPIRES_FIRST;
        }
        if (existing != null && existing.settings().isFifo() != after.isFifo()) {
            return Refusal.FIFO_FIXED;
        }
        String target = options == null ? null : options.target();
        return target == null ? null : checkDeadLetterQueue(command.queue(), after, target, queues);
    }

    private static @Nullable Refusal checkDeadLetterQueue(
            String source, Settings settings, String target, Queues queues) {
        String next = target;
        for (int steps = 0; next != null && steps <= queues.all().size(); steps++) {
            if (next.equals(source)) {
                return Refusal.DEAD_LETTER_CYCLE;
            }
            QueueData queue = queues.find(next);
            next = queue == null ? null : queue.settings().deadLetterQueue();
        }
        QueueData queue = queues.find(target);
        if (queue == null) {
            return Refusal.NO_DEAD_LETTER_QUEUE;
        }
        return queue.settings().isFifo() == settings.isFifo() ? null : Refusal.DEAD_LETTER_KIND;
    }
}
