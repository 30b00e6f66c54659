package io.raftqueue.internal.node.fetch;

import io.raftqueue.internal.base.text.TimeText;
import io.raftqueue.internal.model.backend.QueueBackend;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.Feature;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Setting;
import java.security.SecureRandom;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * How messages are fetched: taken (removed immediately) or leased.
 *
 * @param leaseMillis the lease duration, 0 for the queue's setting, or {@link DeliveryCommand.Lease#INSTANT}
 * @param consumer the name that is recorded with each lease, or null
 * @param recordsTime whether leases record and report the first delivery of their messages
 * @param forWorker see {@link DeliveryCommand.Lease#forWorker}
 * @param runs which messages form runs
 */
public record FetchMode(
        boolean leases,
        long leaseMillis,
        @Nullable String consumer,
        boolean recordsTime,
        boolean forWorker,
        Runs runs) {
    /** See {@link DeliveryCommand.Pipelining}. */
    public enum Runs {
        NONE,
        OF_GROUPS,
        SEQUENTIAL
    }

    public static final FetchMode TAKE = new FetchMode(false, 0, null, false, false, Runs.NONE);
    public static final FetchMode LEASE = new FetchMode(true, 0, null, false, false, Runs.NONE);
    public static final FetchMode INSTANT =
            new FetchMode(true, DeliveryCommand.Lease.INSTANT, null, false, false, Runs.NONE);

    /** Returns a lease mode whose duration overrides the queue's setting. */
    public static FetchMode lease(Duration time) {
        TimeText.checked("lease", time, Duration.ofMillis(Setting.LEASE.min()), Duration.ofMillis(Setting.LEASE.max()));
        return new FetchMode(true, time.toMillis(), null, false, false, Runs.NONE);
    }

    /** Returns a copy with the given consumer name. */
    public FetchMode named(@Nullable String name) {
        return new FetchMode(leases, leaseMillis, name, recordsTime, forWorker, runs);
    }

    /** Returns a copy that {@linkplain #recordsTime records the time} of first deliveries. */
    public FetchMode timestamped() {
        return new FetchMode(leases, leaseMillis, consumer, true, forWorker, runs);
    }

    public FetchMode asWorker() {
        return new FetchMode(leases, leaseMillis, consumer, recordsTime, true, runs);
    }

    public FetchMode withRuns(Runs which) {
        return new FetchMode(leases, leaseMillis, consumer, recordsTime, forWorker, which);
    }

    /** Whether a fetch must serve only one caller, so that no two get messages of one run. */
    public boolean isPipelined() {
        return runs != Runs.NONE;
    }

    /** Whether its commands have options that only newer clusters know. */
    boolean dependsOnFormatLevel() {
        return forWorker || isPipelined();
    }

    /** Returns the number of messages available in this mode. */
    public static long ready(FetchMode mode, @Nullable ReplicatedQueueStats stats) {
        return stats == null ? 0 : stats.available(mode.leases);
    }

    /**
     * @param maxBytes 0 for no limit, the only value that members of the first release support
     */
    Command command(String queue, int max, int runLength, long maxBytes, QueueBackend backend) {
        return leases
                ? leaseCommand(queue, max, runLength, maxBytes, backend)
                : new Command.Take(queue, max, maxBytes, max > 1 && backend.acceptsOptionalParts());
    }

    DeliveryCommand.Lease leaseCommand(String queue, int max, int runLength, long maxBytes, QueueBackend backend) {
        long secret = backend.secret() == 0 ? newSecret() : 0;
        int level = dependsOnFormatLevel() ? backend.assumedFormatLevel() : backend.formatLevel();
        if (!Feature.OPTIONAL_PARTS.isIn(level) && !backend.acceptsOptionalParts()) {
            return new DeliveryCommand.Lease(queue, max, maxBytes, leaseMillis, secret);
        }
        long epochMillis = recordsTime ? backend.clock().currentTimeMillis() : 0;
        var pipelining = new DeliveryCommand.Pipelining(isPipelined() ? runLength : 0, runs == Runs.SEQUENTIAL);
        return new DeliveryCommand.Lease(
                        queue,
                        max,
                        maxBytes,
                        leaseMillis,
                        secret,
                        consumer,
                        max > 1,
                        epochMillis,
                        forWorker,
                        pipelining)
                .supportedAt(level);
    }

    /** Generates a receipt secret to propose with a lease, for a cluster that has none yet. */
    private static long newSecret() {
        return 1 + (new SecureRandom().nextLong() >>> 2);
    }
}
