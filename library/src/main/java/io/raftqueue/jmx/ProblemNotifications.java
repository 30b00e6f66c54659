package io.raftqueue.jmx;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.model.health.HealthMonitor;
import io.raftqueue.internal.model.health.ProblemTracker;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Sends a notification when a problem begins and when it ends. It costs nothing until the first listener subscribes, and then has a
 * thread of its own, because a listener may block.
 */
final class ProblemNotifications implements AutoCloseable {
    private final ProblemTracker tracker;
    private final ScheduledExecutorService scheduler;

    @GuardedBy("this")
    private boolean started;

    ProblemNotifications(String node, HealthMonitor health, NotificationSender sender) {
        this.tracker = new ProblemTracker(health, change -> {
            if (change.began()) {
                sender.emit("problem.began", ProblemText.of(change.issue()), change.id());
            } else {
                sender.emit("problem.ended", "Ended: " + change.issue().description() + ".", change.id());
            }
        });
        this.scheduler = Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("raftqueue-problems-" + node));
    }

    synchronized void start() {
        if (!started && !scheduler.isShutdown()) {
            started = true;
            var unused =
                    scheduler.scheduleWithFixedDelay(DaemonThreads.repeatable(tracker::check), 0, 1, TimeUnit.SECONDS);
        }
    }

    @Override
    public synchronized void close() {
        scheduler.shutdownNow();
    }
}
