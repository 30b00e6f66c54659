package io.raftqueue.spring;

import io.raftqueue.NotAllowedException;
import io.raftqueue.QueueFullException;
import io.raftqueue.QueueProvider;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueException;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.settings.QueueSetting;
import io.raftqueue.internal.settings.SettingValues;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.InitializingBean;

/**
 * Applies the {@code raftqueue.queues} settings. The application must start while the cluster is unreachable, so this
 * happens in the background, and the sends and listeners of a queue wait for its settings.
 *
 * <p>Settings that the cluster refuses are retried too, but hold nothing up: they are logged and make the health
 * indicator report DOWN.
 */
final class QueueConfigurer implements InitializingBean, DisposableBean {
    private static final Logger LOG = LoggerFactory.getLogger(QueueConfigurer.class);
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    private final QueueProvider provider;
    private final Map<String, Entry> entries = new HashMap<>();
    private final Map<String, String> refusals = new ConcurrentHashMap<>();
    private final Thread thread = new Thread(this::applyAll, "raftqueue-configurer");

    /** @param answered completes when the cluster has applied or refused the settings */
    private record Entry(RaftQueue<?> queue, Map<String, String> settings, CompletableFuture<Boolean> answered) {}

    /** @param queues the values of settings, by queue and by name */
    QueueConfigurer(QueueProvider provider, Map<String, Map<String, String>> queues) {
        this.provider = provider;
        queues.forEach((name, settings) -> {
            try {
                var unused = QueueSetting.change(settings);
                entries.put(
                        name, new Entry(provider.queue(name, PayloadCodec.raw()), settings, new CompletableFuture<>()));
            } catch (IllegalArgumentException e) {
                throw new SetupException(
                        "raftqueue.queues." + name + " is invalid: " + e.getMessage(), "Correct the property.", e);
            }
        });
    }

    @Override
    public void afterPropertiesSet() {
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void destroy() {
        thread.interrupt();
    }

    /** Returns the queues whose settings the cluster has neither applied nor refused yet. */
    Set<String> pending() {
        return entries.keySet().stream().filter(this::isPending).collect(Collectors.toSet());
    }

    boolean isPending(String queue) {
        Entry entry = entries.get(queue);
        return entry != null && !entry.answered().isDone();
    }

    /** Returns the reasons why settings were refused, by queue. */
    Map<String, String> refusals() {
        return new TreeMap<>(refusals);
    }

    /** Runs the action, on any thread, whenever a queue stops being pending. */
    void onAnswered(Runnable action) {
        for (Entry entry : entries.values()) {
            var unused = entry.answered().thenRun(action);
        }
    }

    /**
     * Applies the queue's settings on this thread if they are pending.
     *
     * @throws RaftQueueException if the cluster does not respond
     */
    void ensureApplied(String queue) {
        Entry entry = entries.get(queue);
        if (entry != null && !entry.answered().isDone()) {
            apply(entry);
        }
    }

    /** Idempotent, so several threads may do it at once. */
    private void apply(Entry entry) {
        String name = entry.queue().name();
        String deadLetterQueue = entry.settings().get(QueueSetting.DEAD_LETTER_QUEUE.name());
        try {
            if (deadLetterQueue != null && !deadLetterQueue.isEmpty()) {
                provider.queue(deadLetterQueue, PayloadCodec.raw()).configure(unchanged -> unchanged); // creates it
            }
            change(entry.queue(), entry.settings());
            refusals.remove(name);
        } catch (RuntimeException e) {
            if (e instanceof RaftQueueException
                    && !(e instanceof NotAllowedException || e instanceof QueueFullException)) {
                throw e;
            }
            if (refusals.put(name, String.valueOf(e.getMessage())) == null) {
                LOG.error("raftqueue.queues.{} was refused, and will be retried: {}", name, e.getMessage());
            }
        }
        entry.answered().complete(true);
    }

    private static void change(RaftQueue<?> queue, Map<String, String> settings) {
        try {
            queue.changeSettings(settings);
        } catch (UnsupportedOperationException e) { // an application's own queue, written before 0.4.0
            queue.configure(SettingValues.changeOfPublic(settings));
        }
    }

    private void applyAll() {
        boolean warned = false;
        try {
            while (!pending().isEmpty() || !refusals.isEmpty()) {
                try {
                    applyOutstanding();
                    if (!refusals.isEmpty()) {
                        TimeUnit.MILLISECONDS.sleep(RETRY_INTERVAL.toMillis());
                    }
                } catch (RaftQueueException e) {
                    if (!warned && !thread.isInterrupted()) {
                        LOG.warn("queues {} wait for their settings to be applied: {}", pending(), e.getMessage());
                    }
                    warned = true;
                    TimeUnit.MILLISECONDS.sleep(RETRY_INTERVAL.toMillis() / 4);
                }
            }
        } catch (InterruptedException e) {
            LOG.debug("stopped before the settings of {} were applied", pending());
        }
    }

    private void applyOutstanding() throws InterruptedException {
        provider.awaitReady(Duration.ofSeconds(10)); // unlike a command, this wait does not delay a shutdown
        entries.forEach((name, entry) -> {
            if (isPending(name) || refusals.containsKey(name)) {
                apply(entry);
            }
        });
    }
}
