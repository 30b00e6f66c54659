package io.raftqueue.internal.node;

import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.internal.model.backend.QueueMap;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.ConfigureOptions;
import io.raftqueue.internal.model.command.ReplicatedQueueStats.Settings;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.settings.QueueSetting;
import io.raftqueue.internal.model.settings.SettingValues;
import io.raftqueue.internal.node.async.Calls;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Runs the operations of a member's {@code ReplicatedStateMachine} as ordinary commands of its session. */
public final class QueueMapOperations implements QueueMap.Operations {
    private final ReplicatedNode node;

    public QueueMapOperations(ReplicatedNode node) {
        this.node = node;
    }

    @Override
    public @Nullable Settings replace(String queue, Map<String, String> values, Duration timeout)
            throws InterruptedException {
        Settings wanted = QueueSetting.change(values).apply(Settings.INITIAL);
        var options = new ConfigureOptions(
                ConfigureOptions.Precondition.NONE,
                Objects.requireNonNullElse(wanted.deadLetterQueue(), ""),
                Map.of(),
                Set.of(),
                node.clock.currentTimeMillis());
        var command = new Command.Configure(queue, SettingValues.numbers(wanted), options);
        Result result = Calls.awaitInterruptibly(node.backend.submit(command, node.deadline(timeout)));
        SettingsChange.check(node, queue, wanted.deadLetterQueue(), result);
        var unused = node.warnings.onConfigured(queue, setting -> values.containsKey(setting.name()));
        Result.Configured.Previous previous = ((Result.Configured) result).previous();
        if (previous == null) {
            throw new OutcomeUnknownException("outcome unknown: the settings of queue " + queue
                    + " were stored, but the previous ones are not known, because " + node
                    + " caught up by a snapshot; get returns the current ones");
        }
        return previous.settings();
    }

    @Override
    public void delete(String queue, Duration timeout) throws InterruptedException {
        Calls.awaitInterruptibly(node.deleteQueue(queue, timeout));
    }

    @Override
    public void readBarrier(Duration timeout) throws InterruptedException {
        Calls.awaitInterruptibly(node.backend.readBarrier(node.deadline(timeout)));
    }

    @Override
    public void snapshot() throws InterruptedException {
        Calls.awaitInterruptibly(node.snapshot());
    }
}
