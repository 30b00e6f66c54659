package io.raftqueue.internal.http.auth;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Allows one event per second from each source. Tracks at most 1,000 sources. */
final class LogThrottle {
    private static final int MAX_SOURCES = 1_000;
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    @GuardedBy("this")
    private final Map<String, Long> last = new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Long> eldest) {
            return size() > MAX_SOURCES;
        }
    };

    synchronized boolean tryAcquire(String source) {
        long now = System.nanoTime();
        Long before = last.get(source);
        if (before != null && now - before < INTERVAL_NANOS) {
            return false;
        }
        last.remove(source); // reinsert to make it the newest entry
        last.put(source, now);
        return true;
    }
}
