package io.raftqueue.internal.node;

import io.raftqueue.QueueSettings;
import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.CommandCodec;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.queue.Setting;
import io.raftqueue.internal.settings.QueueSetting;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/**
 * One update of a queue's settings. Only the settings that the user's function modifies are submitted, which preserves
 * concurrent changes to others. The function runs on its own thread, because it may block.
 */
final class SettingsChange {

    private final ReplicatedNode node;
    private final String queue;
    private final UnaryOperator<QueueSettings> change;
    private final long deadline;

    SettingsChange(ReplicatedNode node, String queue, UnaryOperator<QueueSettings> change, long timeoutNanos) {
        this.node = node;
        this.queue = queue;
        this.change = change;
        this.deadline = System.nanoTime() + timeoutNanos;
    }

    CompletableFuture<Void> submit() {
        return node.backend
                .readBarrier(queue, deadline)
                .thenComposeAsync(upToDate -> propose(), this::runOnNewThread)
                .thenApply(result -> {
                    if (result instanceof Result.Configured) {
                        return null;
                    } else if (result instanceof Result.Refused refused
                            && refused.reason() == Result.Refusal.EXPIRES_FIRST) {
                        throw expiresBeforeDelivery(); // caused by a concurrent change
                    }
                    throw node.rejection(queue, result);
                });
    }

    private IllegalArgumentException expiresBeforeDelivery() {
        return new IllegalArgumentException("nothing was changed: a new message of queue " + queue
                + " would expire before it can be received; its delay must be shorter than its time to live");
    }

    private void runOnNewThread(Runnable task) {
        node.threads.named("settings").newThread(task).start();
    }

    private CompletableFuture<Result> propose() {
        QueueSettings current = node.settings(queue);
        QueueSettings updated = change.apply(current);
        Map<Setting, Long> changed = QueueSetting.values(updated);
        changed.entrySet().removeAll(QueueSetting.values(current).entrySet());
        boolean expiresBeforeDelivery =
                !updated.timeToLive().isZero() && updated.delay().compareTo(updated.timeToLive()) >= 0;
        if (expiresBeforeDelivery
                && (changed.containsKey(Setting.DELAY) || changed.containsKey(Setting.TIME_TO_LIVE))) {
            throw expiresBeforeDelivery();
        }
        int formatLevel = node.backend.formatLevel();
        Map<Setting, Long> limits =
                Map.of(Setting.MAX_MESSAGES, updated.maxMessages(), Setting.MAX_BYTES, updated.maxBytes());
        if (formatLevel == CommandCodec.LEVEL_1 && limits.keySet().containsAll(changed.keySet())) {
            changed.putAll(limits); // an older member needs both limits together
        }
        return node.backend.submit(new Command.Configure(queue, changed), deadline);
    }
}
