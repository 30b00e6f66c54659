package io.raftqueue.internal.node.worker;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The part of {@link WorkerMachine} that keeps the leases of its messages from expiring.
 *
 * @param <M> the message type
 */
final class LeaseExtensions<M extends HeldMessage> {
    static final long MAX_CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long MIN_CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long RETRY_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final Consumer<Effect<M>> effects;
    private final Deadline check = new Deadline();
    private final Deadline renewalBackoff = new Deadline();
    private int inFlight;
    private long lastRoundTripNanos;

    LeaseExtensions(Consumer<Effect<M>> effects) {
        this.effects = effects;
    }

    /**
     * Schedules a check at a quarter of the lease, and at least once per second. Checks are aligned across workers so
     * that their extensions share log entries.
     */
    void scheduleCheck(long leaseNanos, long now) {
        long interval = Math.max(MIN_CHECK_INTERVAL_NANOS, Math.min(MAX_CHECK_INTERVAL_NANOS, leaseNanos / 4));
        check.setNoLaterThan(now + interval - Math.floorMod(now, interval));
    }

    /** Returns whether a check is due, which is then no longer scheduled. */
    boolean pollCheck(long now) {
        return check.expire(now);
    }

    /**
     * Extends, in one command, all leases of which a third has elapsed, and schedules the next check.
     *
     * @param held all messages whose leases must last; the list is consumed
     */
    void extend(List<M> held, long now) {
        extend(held, 0, now);
    }

    boolean mayRenew() {
        return inFlight == 0 && !renewalBackoff.isSet();
    }

    /**
     * Extends leases after one may have expired. On a cluster that responds more slowly than a lease lasts, only a longer
     * one is still valid on arrival.
     */
    void renew(List<M> held, long now) {
        extend(held, 2 * lastRoundTripNanos, now);
    }

    private void extend(List<M> held, long minNanos, long now) {
        held.stream().mapToLong(HeldMessage::leaseNanos).min().ifPresent(lease -> scheduleCheck(lease, now));
        held.removeIf(each -> each.hasEnded() || each.leaseDeadline() - now >= each.leaseNanos() / 3 * 2);
        if (!held.isEmpty()) {
            inFlight++;
            effects.accept(
                    new Effect.Extend<>(held, Math.max(minNanos, held.get(0).leaseNanos())));
        }
    }

    void onResponse(boolean succeeded, long submittedAt, long now) {
        inFlight--;
        if (succeeded) {
            lastRoundTripNanos = now - submittedAt;
        } else {
            renewalBackoff.setNoLaterThan(now + RETRY_DELAY_NANOS);
        }
    }

    void tick(long now) {
        renewalBackoff.expire(now);
    }

    long untilDue(long now) {
        return Math.min(check.remaining(now), renewalBackoff.remaining(now));
    }
}
