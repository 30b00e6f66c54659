package io.raftqueue.internal.engine.replica.status;

import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.SubscriberStats;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs when a full subscriber starts to miss messages: one line, however many it misses. Not thread-safe. */
public final class DropMonitor {
    private static final Logger LOG = LoggerFactory.getLogger(DropMonitor.class);

    /** A subscriber may hover at its limit. Only a drop after this long without any starts anew. */
    private static final long QUIET_NANOS = TimeUnit.MINUTES.toNanos(1);

    private record Seen(long dropped, long droppedAt) {}

    /** By topic and subscriber, for those that have ever dropped. */
    private final Map<String, Map<String, Seen>> seen = new HashMap<>();

    private boolean wasReady;

    /**
     * Reports the subscribers that have started or stopped dropping.
     *
     * @param changed at least the queues that changed since the previous call
     */
    public void check(boolean ready, List<ReplicatedQueueStats> changed, long now) {
        boolean live = wasReady && ready; // a node that is catching up replays old drops
        wasReady = ready;
        for (ReplicatedQueueStats topic : changed) {
            Map<String, Seen> before = seen.getOrDefault(topic.name(), Map.of());
            seen.remove(topic.name());
            for (SubscriberStats subscriber : topic.topic().subscribers()) {
                if (subscriber.dropped() == 0) {
                    continue;
                }
                Seen last = before.getOrDefault(subscriber.queue(), new Seen(0, now - QUIET_NANOS));
                boolean drops = live && subscriber.dropped() != last.dropped();
                if (drops && now - last.droppedAt() >= QUIET_NANOS) {
                    LOG.warn(
                            "subscriber {} of topic {} is full, and misses messages because of dropWhenFull; receive or"
                                    + " purge some, or raise its limit",
                            subscriber.queue(),
                            topic.name());
                }
                seen.computeIfAbsent(topic.name(), name -> new HashMap<>())
                        .put(subscriber.queue(), new Seen(subscriber.dropped(), drops ? now : last.droppedAt()));
            }
        }
    }

    public void forget(Predicate<String> deleted) {
        seen.keySet().removeIf(deleted);
    }
}
