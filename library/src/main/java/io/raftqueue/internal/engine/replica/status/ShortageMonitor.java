package io.raftqueue.internal.engine.replica.status;

import io.raftqueue.internal.base.text.Shortage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs once when a shared limit is nearly reached, and once more when it begins to refuse requests. Not thread-safe. */
public final class ShortageMonitor {
    private static final Logger LOG = LoggerFactory.getLogger(ShortageMonitor.class);

    /** Usage may hover at a threshold, so a shortage must be gone for this long before it is logged again. */
    private static final long DEBOUNCE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private record Logged(boolean refusing, long seenAt) {}

    private final Map<String, Logged> byKind = new HashMap<>();

    public void check(List<Shortage> shortages, long now) {
        for (Shortage shortage : shortages) {
            Logged before = byKind.get(shortage.kind());
            if (before == null || (shortage.refusing() && !before.refusing())) {
                LOG.warn("capacity: {}. {}", shortage.description(), shortage.remedy());
            }
            byKind.put(shortage.kind(), new Logged(shortage.refusing() || (before != null && before.refusing()), now));
        }
        byKind.values().removeIf(logged -> now - logged.seenAt() > DEBOUNCE_NANOS);
    }
}
