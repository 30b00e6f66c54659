package io.raftqueue.internal.settings;

import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The settings of a node's queues by name, for HTTP and JMX, which must not block to read or change them. */
public interface NodeSettings {
    /** Returns the definition of a queue from local state. */
    QueueDefinition definition(QueueStats queue);

    /**
     * Like {@link io.raftqueue.RaftQueue#changeSettings}.
     *
     * @param timeout null for that of the node
     */
    CompletableFuture<Void> changeSettings(String queue, Map<String, String> values, @Nullable Duration timeout);

    /** Like {@link #changeSettings}, with the effect of {@link io.raftqueue.RaftQueue#extendTimeToLive}. */
    default CompletableFuture<Void> changeSettingsAndExtend(
            String queue, Map<String, String> values, Duration timeout) {
        throw new IllegalArgumentException("this node cannot extend the time to live of waiting messages");
    }

    /**
     * Returns the node's implementation. An application's own implementation or wrapper of {@link RaftNode} has none,
     * and offers the settings of {@link io.raftqueue.QueueSettings} only.
     */
    static NodeSettings of(RaftNode node) {
        if (node instanceof NodeSettings own) {
            return own;
        }
        return new NodeSettings() {
            @Override
            public QueueDefinition definition(QueueStats queue) {
                return QueueDefinition.of(queue.settings());
            }

            @Override
            public CompletableFuture<Void> changeSettings(
                    String queue, Map<String, String> values, @Nullable Duration timeout) {
                var change = SettingValues.changeOfPublic(values);
                return timeout == null
                        ? node.configureQueue(queue, change)
                        : node.configureQueue(queue, change, timeout);
            }
        };
    }
}
