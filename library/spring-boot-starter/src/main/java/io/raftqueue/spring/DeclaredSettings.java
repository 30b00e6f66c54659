package io.raftqueue.spring;

import io.raftqueue.NotAllowedException;
import io.raftqueue.QueueProvider;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.settings.QueueSetting;
import io.raftqueue.internal.settings.SettingValues;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The {@code raftqueue.queues} settings of one queue. The application's startup code may depend on them, so they are applied
 * at once, and reverted if the start fails.
 */
final class DeclaredSettings implements Declaration {
    private static final Logger LOG = LoggerFactory.getLogger(QueueConfigurer.class);

    private final QueueProvider provider;
    private final RaftQueue<?> queue;

    /** In the form in which the cluster reports them. */
    private final Map<String, String> values = new TreeMap<>();

    private final Map<String, String> replaced = new ConcurrentHashMap<>();

    /** @throws IllegalArgumentException if a name or a value is invalid */
    DeclaredSettings(QueueProvider provider, String queue, Map<String, String> declared) {
        declared.forEach(
                (name, value) -> values.put(name, QueueSetting.named(name).checked(value)));
        this.provider = provider;
        this.queue = provider.queue(queue, PayloadCodec.raw());
    }

    @Override
    public String name() {
        return queue.name();
    }

    @Override
    public boolean apply(boolean ready) {
        String deadLetterQueue = values.get(QueueSetting.DEAD_LETTER_QUEUE.name());
        if (deadLetterQueue != null && !deadLetterQueue.isEmpty()) {
            provider.queue(deadLetterQueue, PayloadCodec.raw()).configure(unchanged -> unchanged); // creates it
        }
        Map<String, String> before = differing();
        boolean replaces = !before.isEmpty() && queue.node().queueStats(queue.name()) != null;
        if (replaces) {
            replaced.putAll(before); // first, because a change that times out may have been applied
        }
        change(values);
        if (replaces) {
            boolean wereDefaults = before.entrySet().stream()
                    .allMatch(old ->
                            QueueSetting.named(old.getKey()).defaultText().equals(old.getValue()));
            LOG.atLevel(wereDefaults ? Level.INFO : Level.WARN)
                    .log("{} replaces {} with {}", this, before, declaredFor(before));
        }
        return true;
    }

    /** Restores the values that this instance has replaced, unless someone has changed them since. */
    void revert() {
        Map<String, String> restored = new TreeMap<>(replaced);
        if (!restored.isEmpty()) {
            restored.keySet().removeAll(differing().keySet());
        }
        if (!restored.isEmpty()) {
            change(restored);
            LOG.warn("the application has failed to start, so queue {} has {} again", queue.name(), restored);
        }
    }

    @Override
    public @Nullable String difference() {
        Map<String, String> actual = differing();
        return actual.isEmpty() ? null : "declares " + declaredFor(actual) + ", but the cluster has " + actual;
    }

    /** Returns the cluster's values of the declared settings, where they are known to differ. */
    private Map<String, String> differing() {
        Map<String, String> actual = new TreeMap<>();
        try {
            actual.putAll(queue.settings());
        } catch (UnsupportedOperationException | NotAllowedException e) {
            LOG.debug("the settings of queue {} cannot be read", queue.name(), e);
        }
        actual.keySet().retainAll(values.keySet());
        values.forEach(actual::remove);
        return actual;
    }

    private Map<String, String> declaredFor(Map<String, String> actual) {
        Map<String, String> declared = new TreeMap<>(values);
        declared.keySet().retainAll(actual.keySet());
        return declared;
    }

    private void change(Map<String, String> settings) {
        try {
            queue.changeSettings(settings);
        } catch (UnsupportedOperationException e) { // an application's own queue, written before 0.4.0
            queue.configure(SettingValues.changeOfPublic(settings));
        }
    }

    @Override
    public String toString() {
        return "raftqueue.queues." + queue.name();
    }
}
