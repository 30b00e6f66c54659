package io.raftqueue.internal.engine.replica.runtime;

import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.base.text.NodeOption;
import io.raftqueue.internal.base.time.Clock;
import java.net.InetAddress;
import java.util.Collection;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks what the name of a starting node resolves to. Thread-safe. */
public final class OwnAddress {
    /** Uses the name service of this machine. */
    public static final OwnAddress SYSTEM =
            new OwnAddress(Clock.SYSTEM, address -> address.resolve().getAddress());

    private static final Logger LOG = LoggerFactory.getLogger(OwnAddress.class);
    private static final int WAIT_SECONDS = 10;
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** What Debian and Ubuntu write into {@code /etc/hosts} for the name of the machine. */
    private static final String DEBIAN_HOST_ADDRESS = "127.0.1.1";

    private final Clock clock;
    private final Function<HostPort, @Nullable InetAddress> resolver;

    /** @param resolver returns null for an unknown host */
    OwnAddress(Clock clock, Function<HostPort, @Nullable InetAddress> resolver) {
        this.clock = clock;
        this.resolver = resolver;
    }

    /**
     * Returns the IP address, or null if the host stays unknown or this thread is interrupted. It waits briefly, because a
     * platform such as Kubernetes publishes the name of a container only after its start.
     */
    public @Nullable InetAddress await(HostPort address) {
        InetAddress resolved = resolver.apply(address);
        long deadline = clock.nanoTime() + TimeUnit.SECONDS.toNanos(WAIT_SECONDS);
        if (resolved == null) {
            LOG.info("host {} is not known yet: waiting for up to {} s", address.host(), WAIT_SECONDS);
        }
        try {
            while (resolved == null && clock.nanoTime() - deadline < 0) {
                clock.sleepUntil(clock.nanoTime() + RETRY_NANOS);
                resolved = resolver.apply(address);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return resolved;
    }

    /**
     * Returns the cause and the remedy if the node would listen only on loopback, although its name suggests otherwise, and
     * other members are on other machines; otherwise null.
     *
     * @param peers the addresses of other members, as far as they are known
     */
    public @Nullable String describeLoopback(HostPort bind, Collection<HostPort> peers) {
        String host = bind.host().toLowerCase(Locale.ROOT);
        boolean explicit = host.isEmpty() || host.equals("localhost") || host.matches("[\\d.]+|.*:.*");
        InetAddress resolved = explicit ? null : resolver.apply(bind);
        if (resolved == null || !resolved.isLoopbackAddress()) {
            return null;
        }
        boolean remote = peers.isEmpty()
                ? resolved.getHostAddress().equals(DEBIAN_HOST_ADDRESS)
                : peers.stream().map(resolver).anyMatch(peer -> peer == null || !peer.isLoopbackAddress());
        return remote
                ? bind.host() + " resolves to " + resolved.getHostAddress()
                        + " on this machine, so this node listens only on loopback, and other machines get \"Connection"
                        + " refused\": correct /etc/hosts, or listen on all interfaces with "
                        + NodeOption.BIND_ADDRESS.with(":" + bind.port())
                : null;
    }
}
