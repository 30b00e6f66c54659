package io.raftqueue.spring.internal.declaration;

import io.raftqueue.NotAllowedException;
import io.raftqueue.QueueProvider;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.model.settings.QueueSetting;
import io.raftqueue.internal.model.settings.SettingValues;
import io.raftqueue.spring.internal.support.Loggers;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The {@code raftqueue.queues} settings of one queue. The application's startup code may depend on them, so they are applied
 * at once, and reverted if the start fails.
 */
final class DeclaredSettings implements Declaration {
    private static final Logger LOG = Loggers.of(QueueConfigurer.class);

    private final QueueProvider provider;
    private final RaftQueue<?> queue;

    /** The declared values by setting, in the form in which the cluster reports them. */
    private final Map<String, String> values = new TreeMap<>();

    /** By setting. */
    private final Map<String, DeclaredValue> handovers = new TreeMap<>();

    /** The former values of the settings that this instance has replaced, by setting. */
    private final Map<String, String> replaced = new ConcurrentHashMap<>();

    /** @throws IllegalArgumentException if a name or a value is invalid */
    DeclaredSettings(QueueProvider provider, String queue, Map<String, String> declared, HandoverNotes notes) {
        declared.forEach(
                (name, value) -> values.put(name, QueueSetting.named(name).checked(value)));
        this.provider = provider;
        this.queue = provider.queue(queue, PayloadCodec.raw());
        values.forEach((name, value) -> handovers.put(name, new DeclaredValue(notes, name + "=", value)));
    }

    @Override
    public String name() {
        return queue.name();
    }

    @Override
    public boolean apply(Stage stage) {
        String deadLetterQueue = values.get(QueueSetting.DEAD_LETTER_QUEUE.name());
        if (deadLetterQueue != null && !deadLetterQueue.isEmpty()) {
            provider.queue(deadLetterQueue, PayloadCodec.raw()).configure(unchanged -> unchanged); // creates it
        }
        Map<String, String> before = differing();
        boolean replaces = !before.isEmpty() && queue.node().queueStats(queue.name()) != null;
        if (replaces) {
            replaced.putAll(before); // first, because a change that times out may have been applied
            before.forEach((name, former) -> handover(name).beforeReplacing(former));
        }
        handoversExcept(before.keySet()).forEach(DeclaredValue::join);
        change(values);
        if (replaces && areDefaults(before)) {
            LOG.info("{} replaces {} with {}", this, before, declaredFor(before));
        } else if (replaces) {
            LOG.warn("{} replaces {} with {}", this, before, declaredFor(before));
        }
        return true;
    }

    private static boolean areDefaults(Map<String, String> settings) {
        return settings.entrySet().stream().allMatch(each -> isDefault(each.getKey(), each.getValue()));
    }

    private static boolean isDefault(String name, String value) {
        return QueueSetting.named(name).defaultText().equals(value);
    }

    private DeclaredValue handover(String name) {
        return Objects.requireNonNull(handovers.get(name));
    }

    private Collection<DeclaredValue> handoversExcept(Set<String> names) {
        Map<String, DeclaredValue> others = new TreeMap<>(handovers);
        others.keySet().removeAll(names);
        return others.values();
    }

    @Override
    public Collection<DeclaredValue> values() {
        return handovers.values();
    }

    @Override
    public Collection<DeclaredValue> valuesInEffect() {
        return handoversExcept(differing().keySet());
    }

    @Override
    public boolean takeOver(Duration claimTime) {
        Map<String, String> abandoned = new TreeMap<>();
        differing().forEach((name, value) -> {
            if (handover(name).takeOver(value, claimTime)) {
                abandoned.put(name, value);
            }
        });
        if (abandoned.isEmpty()) {
            return false;
        }
        change(declaredFor(abandoned));
        LOG.warn("{} replaces {} of a stopped instance with {}", this, abandoned, declaredFor(abandoned));
        return true;
    }

    /** Returns the former values of the settings that this instance has replaced, and nobody has changed since. */
    private Map<String, String> stillReplaced() {
        Map<String, String> former = new TreeMap<>(replaced);
        if (!former.isEmpty()) {
            former.keySet().removeAll(differing().keySet());
        }
        return former;
    }

    /** After a failed start, restores the replaced values that no sibling is known to declare. Returns whether others remain. */
    boolean revertUnshared() {
        Map<String, String> unshared = stillReplaced();
        replaced.keySet().retainAll(unshared.keySet());
        unshared.keySet().removeIf(name -> handover(name).announceReversal());
        revert(unshared);
        return !replaced.isEmpty();
    }

    /** Restores the remaining values, except those that a running sibling has claimed since {@link #revertUnshared}. */
    void revertUnclaimed() {
        replaced.keySet().removeIf(name -> handover(name).isKeptBySibling());
        revert(stillReplaced());
    }

    private void revert(Map<String, String> restored) {
        if (!restored.isEmpty()) {
            change(restored);
            replaced.keySet().removeAll(restored.keySet());
            LOG.warn("the application has failed to start, so queue {} has {} again", queue.name(), restored);
            restored.forEach((name, value) -> handover(name).onReverted(value));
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
