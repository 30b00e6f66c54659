package io.raftqueue.internal.node.fetch;

import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.DeliveryCommand;
import io.raftqueue.internal.queue.ReplicatedQueueStats;
import io.raftqueue.internal.queue.Setting;
import io.raftqueue.internal.replica.QueueBackend;
import io.raftqueue.internal.text.TimeText;
import java.security.SecureRandom;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * How messages are fetched: taken (removed immediately) or leased.
 *
 * @param leaseMillis the lease duration, or 0 for the queue's setting
 * @param consumer the name that is recorded with each lease, or null
 */
public record FetchMode(
        boolean leases, long leaseMillis, @Nullable String consumer) {
    public static final FetchMode TAKE = new FetchMode(false, 0, null);
    public static final FetchMode LEASE = new FetchMode(true, 0, null);

    /** Returns a lease mode whose duration overrides the queue's setting. */
    public static FetchMode lease(Duration time) {
        TimeText.checked("lease", time, Duration.ofMillis(Setting.LEASE.min()), Duration.ofMillis(Setting.LEASE.max()));
        return new FetchMode(true, time.toMillis(), null);
    }

    /** Returns a copy with the given consumer name. */
    public FetchMode named(@Nullable String name) {
        return new FetchMode(leases, leaseMillis, name);
    }

    /** Returns the number of messages available in this mode. */
    public static long ready(FetchMode mode, @Nullable ReplicatedQueueStats stats) {
        return stats == null ? 0 : stats.available(mode.leases);
    }

    /**
     * @param maxBytes 0 for no limit, the only value that members of the first release support
     */
    Command command(String queue, int max, long maxBytes, QueueBackend backend) {
        return leases ? leaseCommand(queue, max, maxBytes, backend) : new Command.Take(queue, max, maxBytes);
    }

    DeliveryCommand.Lease leaseCommand(String queue, int max, long maxBytes, QueueBackend backend) {
        String name = backend.acceptsConsumerNames() ? consumer : null;
        return new DeliveryCommand.Lease(
                queue, max, maxBytes, leaseMillis, backend.secret() == 0 ? newSecret() : 0, name);
    }

    /** Generates a receipt secret to propose with a lease, for a cluster that has none yet. */
    private static long newSecret() {
        return 1 + (new SecureRandom().nextLong() >>> 2);
    }
}
