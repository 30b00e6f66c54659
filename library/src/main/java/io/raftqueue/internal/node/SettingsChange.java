package io.raftqueue.internal.node;

import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.InvalidRequestException;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.ConfigureOptions;
import io.raftqueue.internal.model.command.Feature;
import io.raftqueue.internal.model.command.QueueMetadata;
import io.raftqueue.internal.model.command.ReplicatedQueueStats.Settings;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.settings.QueueSetting;
import io.raftqueue.internal.model.settings.SettingValues;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * One update of a queue's settings. Only the settings that the user's function modifies are submitted, which preserves
 * concurrent changes to others. The function runs on its own thread, because it may block.
 */
final class SettingsChange {

    private final ReplicatedNode node;
    private final String queue;
    private final UnaryOperator<Settings> change;
    private final long deadline;

    /** See {@link ConfigureOptions#deadLetterQueue}. Known once the user's function has run. */
    private volatile @Nullable String deadLetterQueue;

    private volatile Predicate<QueueSetting> changedSettings = setting -> false;

    SettingsChange(ReplicatedNode node, String queue, UnaryOperator<Settings> change, long timeoutNanos) {
        this.node = node;
        this.queue = queue;
        this.change = change;
        this.deadline = node.clock.nanoTime() + timeoutNanos;
    }

    CompletableFuture<Void> submit() {
        return submit(false);
    }

    /** Like {@link #submit()}, but the TTL must not shrink, and also applies to the stored messages. */
    CompletableFuture<Void> submitAndExtend() {
        return submit(true);
    }

    private CompletableFuture<Void> submit(boolean extend) {
        return node.backend
                .readBarrier(queue, deadline)
                .thenComposeAsync(upToDate -> propose(extend), this::runOnNewThread)
                .thenAccept(result -> check(node, queue, deadLetterQueue, result))
                .thenComposeAsync(applied -> node.warnings.onConfigured(queue, changedSettings), this::runOnNewThread);
    }

    /**
     * Throws unless this is the result of a successful change.
     *
     * @param target the dead-letter queue that the change sets, or null
     */
    static void check(ReplicatedNode node, String queue, @Nullable String target, Result result) {
        if (result instanceof Result.Configured) {
            return;
        }
        String prefix = "deadLetterQueue of queue " + queue + " cannot be " + target + ": ";
        if (!(result instanceof Result.Refused refused)) {
            throw node.refusals.of(queue, result);
        }
        throw switch (refused.reason()) {
            case EXPIRES_FIRST -> expiresBeforeDelivery(queue);
            case FIFO_FIXED ->
                nothingChanged(
                        ErrorCode.MALFORMED,
                        queue,
                        "whether queue " + queue + " is a FIFO queue is fixed when it is created");
            case TOO_MANY_LABELS ->
                nothingChanged(
                        ErrorCode.MALFORMED,
                        queue,
                        "queue " + queue + " would have more than " + QueueMetadata.MAX_LABELS
                                + " labels; remove some");
            case NO_DEAD_LETTER_QUEUE ->
                nothingChanged(
                        ErrorCode.NO_SUCH_QUEUE,
                        target,
                        prefix + "there is no such queue; create it first, by configuring it");
            case DEAD_LETTER_KIND ->
                nothingChanged(
                        ErrorCode.MALFORMED, target, prefix + "either both or neither must be an SQS FIFO queue");
            case DEAD_LETTER_CYCLE ->
                nothingChanged(
                        ErrorCode.QUEUE_CYCLE,
                        target,
                        prefix + "its dead letters would return to it; choose another queue");
            default -> node.refusals.of(queue, result);
        };
    }

    private static InvalidRequestException nothingChanged(ErrorCode code, @Nullable String queue, String reason) {
        return new InvalidRequestException(ErrorCause.of(code, queue), "nothing was changed: " + reason);
    }

    private static InvalidRequestException expiresBeforeDelivery(String queue) {
        return nothingChanged(
                ErrorCode.EXPIRES_BEFORE_DELIVERY,
                queue,
                "a new message of queue " + queue
                        + " would expire before it can be received; its delay must be shorter than its time to live");
    }

    private void runOnNewThread(Runnable task) {
        node.threads.named("settings").newThread(task).start();
    }

    private CompletableFuture<Result> propose(boolean extend) {
        Settings current = node.settingValues(queue);
        Settings updated = change.apply(current);
        Map<Setting, Long> changed = SettingValues.changed(current, updated);
        deadLetterQueue = SettingValues.changedDeadLetterQueue(current, updated);
        changedSettings = QueueSetting.among(changed.keySet(), deadLetterQueue);
        if (updated.expiresBeforeDelivery(false, -1, -1)
                && (changed.containsKey(Setting.DELAY) || changed.containsKey(Setting.TIME_TO_LIVE))) {
            throw expiresBeforeDelivery(queue);
        }
        int formatLevel = node.backend.formatLevel();
        Map<Setting, Long> limits = Map.of(
                Setting.MAX_MESSAGES,
                updated.get(Setting.MAX_MESSAGES),
                Setting.MAX_BYTES,
                updated.get(Setting.MAX_BYTES));
        if (!Feature.SINGLE_SETTINGS.isIn(formatLevel) && limits.keySet().containsAll(changed.keySet())) {
            changed.putAll(limits); // an older member needs both limits together
        }
        ConfigureOptions options = !Feature.CONFIGURE_OPTIONS.isIn(formatLevel) && deadLetterQueue == null
                ? null
                : new ConfigureOptions(
                        ConfigureOptions.Precondition.NONE,
                        deadLetterQueue,
                        Map.of(),
                        Set.of(),
                        node.clock.currentTimeMillis());
        var configure = new Command.Configure(queue, changed, options);
        if (!extend || !changed.containsKey(Setting.TIME_TO_LIVE)) {
            return node.backend.submit(configure, deadline);
        }
        var ttl =
                new TimeToLiveChange(node, queue, current.get(Setting.TIME_TO_LIVE), updated.get(Setting.TIME_TO_LIVE));
        if (!ttl.grows()) {
            throw nothingChanged(
                    ErrorCode.MALFORMED,
                    queue,
                    "only a longer timeToLive can be applied to the waiting messages of queue " + queue
                            + "; a shorter one is for later sends");
        }
        // A large backlog may outlast the deadline, and must not be left with the old setting.
        return ttl.extendAround(() -> node.backend.submit(configure, node.deadline(node.limits.timeout())));
    }
}
