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
                .thenComposeAsync(upToDate -> propose(), this::onItsOwnThread)
                .thenApply(result -> {
                    if (result instanceof Result.Configured) {
                        return null;
                    } else if (result instanceof Result.Refused refused
                            && refused.why() == Result.Refusal.EXPIRES_FIRST) {
                        throw expiresFirst(); // caused by a concurrent change
                    }
                    throw node.refusal(queue, result);
                });
    }

    private IllegalArgumentException expiresFirst() {
        return new IllegalArgumentException("nothing was changed: a new message of queue " + queue
                + " would expire before it can be received; its delay must be shorter than its time to live");
    }

    private void onItsOwnThread(Runnable task) {
        node.threads.named("settings").newThread(task).start();
    }

    private CompletableFuture<Result> propose() {
        QueueSettings now = node.settings(queue);
        QueueSettings then = change.apply(now);
        Map<Setting, Long> changed = QueueSetting.values(then);
        changed.entrySet().removeAll(QueueSetting.values(now).entrySet());
        boolean expiresFirst = !then.timeToLive().isZero() && then.delay().compareTo(then.timeToLive()) >= 0;
        if (expiresFirst && (changed.containsKey(Setting.DELAY) || changed.containsKey(Setting.TIME_TO_LIVE))) {
            throw expiresFirst();
        }
        int common = node.backend.formatLevel();
        Map<Setting, Long> limits =
                Map.of(Setting.MAX_MESSAGES, then.maxMessages(), Setting.MAX_BYTES, then.maxBytes());
        if (common == CommandCodec.FIRST_LEVEL && limits.keySet().containsAll(changed.keySet())) {
            changed.putAll(limits); // an older member needs both limits together
        }
        return node.backend.submit(new Command.Configure(queue, changed), deadline);
    }
}
