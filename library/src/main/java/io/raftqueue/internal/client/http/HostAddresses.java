package io.raftqueue.internal.client.http;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.base.time.Clock;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Selects one of a host's IP addresses, and keeps it until it fails or leaves the DNS. Its successor is the address
 * whose last failure is the oldest, so all get their turn in whatever order the DNS lists them. Thread-safe.
 */
final class HostAddresses {
    private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** See {@link HostPort#resolveAll}. */
    interface Resolver {
        List<InetSocketAddress> resolve(HostPort host, int attempt) throws UnknownHostException;
    }

    private final Resolver resolver;
    private final Clock clock;

    /** The value of {@link #failures} at each address's last failure. */
    @GuardedBy("this")
    private final Map<InetSocketAddress, Integer> lastFailure = new HashMap<>();

    private volatile int failures;
    private volatile int unknownAt;
    private volatile List<InetSocketAddress> resolved = List.of();
    private volatile @Nullable InetSocketAddress current;

    /** The host to refresh; null if its addresses cannot change, or while it is being refreshed. */
    private volatile @Nullable HostPort refreshable;

    private volatile long resolvedAt;

    HostAddresses(Resolver resolver, Clock clock) {
        this.clock = clock;
        this.resolver = resolver;
    }

    /** Resolves the host, and returns the address for a new connection. */
    InetSocketAddress select(HostPort host) throws UnknownHostException {
        List<InetSocketAddress> all;
        try {
            all = resolver.resolve(host, failures);
        } catch (UnknownHostException e) {
            unknownAt = countFailure(); // the JVM also caches that a name is unknown
            throw e;
        }
        return select(host, all);
    }

    private synchronized InetSocketAddress select(HostPort host, List<InetSocketAddress> all) {
        resolved = all.stream().distinct().toList();
        resolvedAt = clock.nanoTime();
        refreshable = isFixed(host.host()) ? null : host;
        lastFailure.keySet().retainAll(all);
        InetSocketAddress selected = current;
        if (selected == null || !all.contains(selected)) {
            Map<InetSocketAddress, Integer> failed = lastFailure;
            selected = Collections.min(all, Comparator.comparing(address -> failed.getOrDefault(address, 0)));
            current = selected;
        }
        return selected;
    }

    private static boolean isFixed(String host) {
        return host.equals("localhost")
                || host.indexOf(':') >= 0
                || host.chars().allMatch(c -> c == '.' || Character.isDigit(c));
    }

    /** Abandons this address. Several requests may report the same outage: a late report spares the successor. */
    synchronized void failed(InetSocketAddress address) {
        lastFailure.put(address, countFailure());
        if (address.equals(current)) {
            current = null;
        }
    }

    private synchronized int countFailure() {
        int next = failures + 1;
        failures = next;
        return next;
    }

    /** Returns the selected address, or null if the next connection selects one. */
    @Nullable
    InetSocketAddress current() {
        return current;
    }

    synchronized ConnectionPool.Failures failures() {
        int oldest = lastFailure.size() < count() ? 0 : Collections.min(lastFailure.values());
        return new ConnectionPool.Failures(resolved, failures, Math.max(oldest, unknownAt));
    }

    int count() {
        return Math.max(1, resolved.size());
    }

    /**
     * Resolves the host again if that is due, so that busy connections also follow a changed address. Uses another
     * thread, because a slow DNS server must not delay requests on healthy connections.
     */
    void refreshIfDue() {
        if (refreshable != null && clock.nanoTime() - resolvedAt > REFRESH_NANOS) {
            HostPort host = claimRefresh();
            if (host != null) {
                Background.run("raftqueue-dns", () -> refresh(host));
            }
        }
    }

    private synchronized @Nullable HostPort claimRefresh() {
        HostPort host = refreshable;
        refreshable = null;
        return host;
    }

    private void refresh(HostPort host) {
        try {
            select(host, resolver.resolve(host, failures));
        } catch (UnknownHostException e) { // the open connections remain usable
            resolvedAt = clock.nanoTime();
            refreshable = host;
        }
    }
}
