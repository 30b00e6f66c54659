package io.raftqueue.internal.node.fetch;

import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.DeliveryCommand;
import io.raftqueue.internal.queue.QueueFigures;
import io.raftqueue.internal.queue.Setting;
import io.raftqueue.internal.replica.QueueBackend;
import io.raftqueue.internal.text.TimeText;
import java.security.SecureRandom;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * How callers want their messages: removed at once, or leased.
 *
 * @param leaseMillis how long a lease lasts; 0: as the queue's setting says
 */
public record Asking(boolean leases, long leaseMillis) {
    public static final Asking TAKE = new Asking(false, 0);
    public static final Asking LEASE = new Asking(true, 0);

    /** A lease of this length instead of that of the queue's setting. */
    public static Asking lease(Duration time) {
        TimeText.checked("lease", time, Duration.ofMillis(Setting.LEASE.min()), Duration.ofMillis(Setting.LEASE.max()));
        return new Asking(true, time.toMillis());
    }

    /** How many messages are available now. */
    public static long ready(Asking how, @Nullable QueueFigures figures) {
        return figures == null ? 0 : figures.available(how.leases);
    }

    /** @param maxBytes 0 for no limit, the only value that members of the first release know */
    Command command(String queue, int max, long maxBytes, QueueBackend backend) {
        return leases
                ? new DeliveryCommand.Lease(queue, max, maxBytes, leaseMillis, backend.secret() == 0 ? newSecret() : 0)
                : new Command.Take(queue, max, maxBytes);
    }

    /** A secret to propose with a lease, for a cluster that has none. */
    private static long newSecret() {
        return 1 + (new SecureRandom().nextLong() >>> 2);
    }
}
