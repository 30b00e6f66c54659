package io.raftqueue.internal.engine.jgroups.raft;

import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.base.lifecycle.Listeners;
import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.model.backend.QueueMap;
import io.raftqueue.internal.model.command.ReplicatedQueueStats.Settings;
import io.raftqueue.internal.model.settings.SettingsView;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jgroups.JChannel;
import org.jgroups.raft.RaftHandle;
import org.jgroups.raft.blocks.ReplicatedStateMachine;
import org.jspecify.annotations.Nullable;

/**
 * A node's state machine: a map from the name of each queue to its settings, whose {@link #apply} also runs the commands
 * of the queues. The queues' rules own the state, and the map follows it. Every method in which the original would
 * deserialize Java objects is replaced. Thread-safe.
 *
 * <p>Keys are strings, and values are maps of strings. Both are declared as {@code Object} because {@code unwrap} returns a
 * raw type: an argument of another type is then refused with an explanation, and not by a cast in a bridge method.
 */
public final class ReplicatedQueues extends ReplicatedStateMachine<Object, Object> implements QueueMap {
    private final HardenedRaft protocol;

    /** Replaces the original's list, which is not thread-safe, and whose listeners would run on the Raft thread. */
    private final Listeners<Notification<Object, Object>> notifications;

    private volatile @Nullable Operations node;

    ReplicatedQueues(JChannel channel, HardenedRaft protocol) {
        super(channel); // which registers this object with the protocol
        this.protocol = protocol;
        this.notifications = new Listeners<>(DaemonThreads.named("raftqueue-" + protocol.raftId() + "-listeners"));
    }

    public RaftHandle handle() {
        return raft;
    }

    @Override
    public void bind(Operations operations) {
        node = operations;
    }

    private Operations node() {
        Operations bound = node;
        if (bound == null) {
            throw new IllegalStateException("node " + raftId() + " is still starting: wait until start() returns");
        }
        return bound;
    }

    @Override
    public byte @Nullable [] apply(byte[] command, int offset, int length, boolean serializeResponse) {
        return protocol.queues.apply(command, offset, length, serializeResponse);
    }

    /**
     * Applies the changes of one batch or snapshot to the map, atomically.
     *
     * @param changes the new settings by queue; null for a queue that no longer exists
     */
    public void update(Map<String, @Nullable Settings> changes) {
        synchronized (map) {
            changes.forEach((queue, settings) -> {
                Object value = settings == null ? null : new SettingsView(settings);
                Object previous = value == null ? map.remove(queue) : map.put(queue, value);
                if (value == null && previous != null) {
                    notifications.dispatch(listener -> listener.remove(queue, previous));
                } else if (!Objects.equals(value, previous)) {
                    notifications.dispatch(listener -> listener.put(queue, value, previous));
                }
            });
        }
    }

    /** Implements {@code put}, {@code remove}, and {@code get} without dirty reads. */
    @Override
    protected @Nullable Object invoke(
            byte command, @Nullable Object key, @Nullable Object value, boolean ignoreResult, boolean isRead)
            throws InterruptedException {
        if (!(key instanceof String queue)) {
            throw new IllegalArgumentException(
                    "the key is " + typeOf(key) + ": it must be a queue's name, as a String");
        }
        Duration timeout = Duration.ofMillis(repl_timeout);
        if (command == PUT) {
            Settings previous = node().replace(Name.checked("queue name", queue), texts(value), timeout);
            return previous == null ? null : new SettingsView(previous);
        } else if (command == REMOVE) {
            node().delete(Name.checked("queue name", queue), timeout);
            return null; // like the original
        }
        node().readBarrier(timeout);
        synchronized (map) {
            Object found = map.get(queue);
            notifications.dispatch(listener -> listener.get(queue, found));
            return found;
        }
    }

    private static Map<String, String> texts(@Nullable Object value) {
        if (!(value instanceof Map<?, ?> settings)) {
            throw new IllegalArgumentException(
                    "the value is " + typeOf(value)
                            + ": it must be a map of settings, such as Map.of(\"lease\", \"1m\"), or an empty one for the defaults");
        }
        Map<String, String> texts = new LinkedHashMap<>();
        settings.forEach((name, text) -> {
            if (text == null) {
                throw new IllegalArgumentException(name + " is null: leave it out to get its default");
            }
            texts.put(String.valueOf(name), text.toString());
        });
        return texts;
    }

    private static String typeOf(@Nullable Object value) {
        return value == null ? "null" : "of type " + value.getClass().getName();
    }

    @Override
    public void addNotificationListener(@Nullable Notification<Object, Object> listener) {
        if (listener != null) { // like the original
            notifications.add(listener);
        }
    }

    @Override
    public void removeNotificationListener(Notification<Object, Object> listener) {
        notifications.remove(listener);
    }

    @Override
    public Runnable watchQueues(Runnable action) {
        var listener = new Notification<Object, Object>() {
            @Override
            public void put(Object queue, Object settings, @Nullable Object previous) {
                if (previous == null) {
                    action.run();
                }
            }

            @Override
            public void remove(Object queue, Object previous) {
                action.run();
            }

            @Override
            public void get(Object queue, @Nullable Object settings) {}
        };
        addNotificationListener(listener);
        return () -> removeNotificationListener(listener);
    }

    /** Ends the listeners' threads, after the notifications that are queued. */
    public void closeListeners() {
        notifications.close();
    }

    @Override
    public void snapshot() throws InterruptedException {
        node().snapshot();
    }

    /** The original would parse the log's entries as its own commands. */
    @Override
    public String dumpLog() {
        return protocol.dumpLog();
    }

    @Override
    public void writeContentTo(DataOutput out) throws IOException {
        protocol.queues.writeContentTo(out);
    }

    @Override
    public void readContentFrom(DataInput in) {
        protocol.queues.readContentFrom(in);
    }
}
