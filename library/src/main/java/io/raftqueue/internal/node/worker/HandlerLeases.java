package io.raftqueue.internal.node.worker;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.text.TimeText;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Extends the leases of one worker's messages while they are handled or wait for a thread.
 *
 * @param <T> the payload type
 */
final class HandlerLeases<T> {
    private static final long MIN_CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long MAX_CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final HandlingWorker<T> worker;

    @GuardedBy("worker")
    private final Collection<HandlerRun<T>> runs;

    private final ScheduledExecutorService timer;

    /** Whether a check is scheduled. */
    @GuardedBy("worker")
    private boolean scheduled;

    /**
     * @param runs the worker's runs
     */
    HandlerLeases(HandlingWorker<T> worker, Collection<HandlerRun<T>> runs, ScheduledExecutorService timer) {

        this.worker = worker;
        this.runs = runs;

        this.timer = timer;
    }

    /**
     * Schedules a check at a quarter of the shortest lease, and at least once per second. Checks are aligned across
     * workers so that their extensions share log entries.
     */
    void scheduleCheck() {
        synchronized (worker) {
            if (scheduled) {
                return;
            }
            OptionalLong shortest = runs.stream()
                    .filter(run -> !run.isAbandoned())
                    .flatMap(run -> run.messages().stream())
                    .mapToLong(message -> message.leaseNanos())
                    .min();
            if (shortest.isPresent()) {
                long interval = Math.max(
                        MIN_CHECK_INTERVAL_NANOS, Math.min(MAX_CHECK_INTERVAL_NANOS, shortest.getAsLong() / 4));
                long wait = interval - Math.floorMod(System.nanoTime(), interval);
                var unused = timer.schedule(this::check, wait, TimeUnit.NANOSECONDS);
                scheduled = true; // set last: if scheduling runs out of memory, the next message retries
            }
        }
    }

    /**
     * Extends, in one command, all leases of which a third has elapsed. Releases messages that have waited too long for
     * a thread, because an executor may silently drop tasks.
     */
    private void check() {
        List<LeasedDelivery<T>> due = new ArrayList<>();
        List<HandlerRun<T>> starved = new ArrayList<>();
        synchronized (worker) {
            scheduled = false;
            scheduleCheck();
            long now = System.nanoTime();
            for (HandlerRun<T> run : runs) {
                if (run.isQueued() && !run.isWithinMaxRun(now)) {
                    starved.add(run);
                } else if (run.needsLeases(now)) {
                    run.messages().stream()
                            .filter(HandlerLeases::needsExtension)
                            .forEach(due::add);
                }
            }
        }
        if (!due.isEmpty()) {
            worker.queue.extend(due, due.get(0).leaseNanos());
        }
        starved.forEach(run ->
                worker.onRejected(run, "no thread became available within " + TimeText.of(worker.options.maxRun())));
    }

    private static boolean needsExtension(LeasedDelivery<?> message) {
        return !message.hasEnded() && message.leaseRemaining().toNanos() < message.leaseNanos() / 3 * 2;
    }
}
