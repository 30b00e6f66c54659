package io.raftqueue.spring.internal.declaration;

import io.raftqueue.NotAllowedException;
import io.raftqueue.QueueProvider;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.settings.QueueSetting;
import io.raftqueue.internal.settings.SettingValues;
import io.raftqueue.spring.internal.support.Loggers;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.event.Level;

/**
 * The {@code raftqueue.queues} settings of one queue. The application's startup code may depend on them, so they are applied
 * at once, and reverted if the start fails.
 */
final class DeclaredSettings implements Declaration {
    private static final Logger LOG = Loggers.of(QueueConfigurer.class);

    private final QueueProvider provider;
    private final RaftQueue<?> queue;
    private final HandoverNotes notes;

    /** The declared values by setting, in the form in which the cluster reports them. */
    private final Map<String, String> values = new TreeMap<>();

    private final Map<String, String> replaced = new ConcurrentHashMap<>();

    /** @throws IllegalArgumentException if a name or a value is invalid */
    DeclaredSettings(QueueProvider provider, String queue, Map<String, String> declared) {
        declared.forEach(
                (name, value) -> values.put(name, QueueSetting.named(name).checked(value)));
        this.provider = provider;
        this.queue = provider.queue(queue, PayloadCodec.raw());
        this.notes = new HandoverNotes(provider, queue);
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
            before.forEach(this::takeNotes); // a note must not outlive its value
        }
        change(values);
        if (replaces) {
            LOG.atLevel(areDefaults(before) ? Level.INFO : Level.WARN)
                    .log("{} replaces {} with {}", this, before, declaredFor(before));
        }
        return true;
    }

    private static boolean areDefaults(Map<String, String> settings) {
        return settings.entrySet().stream()
                .allMatch(
                        each -> QueueSetting.named(each.getKey()).defaultText().equals(each.getValue()));
    }

    /** A default counts as undeclared, or every queue's first property would create a queue for notes. */
    @Override
    public boolean hasReplaced() {
        return !areDefaults(replaced);
    }

    @Override
    public void handOver() {
        declaredFor(stillReplaced()).forEach((name, value) -> notes.leave(note(name, value)));
    }

    @Override
    public boolean takeOver() {
        Map<String, String> abandoned = new TreeMap<>();
        differing().forEach((name, value) -> {
            if (takeNotes(name, value)) {
                abandoned.put(name, value);
            }
        });
        if (abandoned.isEmpty()) {
            return false;
        }
        replaced.putAll(abandoned);
        change(declaredFor(abandoned));
        LOG.warn("{} replaces {} of a stopped instance with {}", this, abandoned, declaredFor(abandoned));
        return true;
    }

    private boolean takeNotes(String name, String value) {
        boolean forAll = notes.take(note(name, value));
        return notes.take(noteForSiblings(name, value)) || forAll;
    }

    private static String note(String name, String value) {
        return name + "=" + value;
    }

    /** A restored value may be an operator's, so it is released only to the instances that declare the reverted one. */
    private String noteForSiblings(String name, String restored) {
        return note(name, restored) + " instead of " + values.get(name);
    }

    /** Returns the former values of the settings that this instance has replaced, and nobody has changed since. */
    private Map<String, String> stillReplaced() {
        Map<String, String> former = new TreeMap<>(replaced);
        if (!former.isEmpty()) {
            former.keySet().removeAll(differing().keySet());
        }
        return former;
    }

    /** Restores the values that this instance has replaced, unless someone has changed them since. */
    void revert() {
        Map<String, String> restored = stillReplaced();
        if (!restored.isEmpty()) {
            change(restored);
            LOG.warn("the application has failed to start, so queue {} has {} again", queue.name(), restored);
            restored.forEach((name, value) -> notes.leave(noteForSiblings(name, value)));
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
