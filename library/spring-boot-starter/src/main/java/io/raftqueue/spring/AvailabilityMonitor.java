package io.raftqueue.spring;

import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ContextClosedEvent;

/**
 * Publishes the liveness and readiness states that the probes report. Only a failed node breaks liveness, because a
 * restart does not help one that waits for the others. Readiness is restored only if this monitor withdrew it.
 */
final class AvailabilityMonitor
        implements SmartInitializingSingleton, ApplicationListener<ApplicationEvent>, DisposableBean {
    private static final Logger LOG = LoggerFactory.getLogger(AvailabilityMonitor.class);
    private static final long INTERVAL_MILLIS = 500;

    private final ApplicationContext context;
    private final ApplicationAvailability availability;
    private final QueueHealth health;
    private final boolean affectsReadiness;
    private final ScheduledExecutorService timer;

    AvailabilityMonitor(
            ApplicationContext context,
            ApplicationAvailability availability,
            QueueHealth health,
            boolean affectsReadiness) {
        this.context = context;
        this.availability = availability;
        this.health = health;
        this.affectsReadiness = affectsReadiness;
        this.timer = Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("raftqueue-availability-1"));
    }

    @Override
    public void afterSingletonsInstantiated() {
        var unused = timer.scheduleWithFixedDelay(this::update, 0, INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // events of child contexts arrive here too
    public void onApplicationEvent(ApplicationEvent event) {
        if (event instanceof ContextClosedEvent && event.getSource() == context) {
            destroy();
        } else if (event instanceof AvailabilityChangeEvent && event.getSource() != this) {
            try {
                timer.execute(this::update); // Spring Boot declares readiness at startup, whatever the node's state
            } catch (RejectedExecutionException e) {
                LOG.debug("the application is shutting down", e);
            }
        }
    }

    /** On an executor, the monitor could declare readiness again after the shutdown has begun. */
    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }

    @Override
    public void destroy() {
        timer.shutdownNow();
    }

    private void update() {
        try {
            if (health.hasFailed() && availability.getLivenessState() != LivenessState.BROKEN) {
                AvailabilityChangeEvent.publish(context, this, LivenessState.BROKEN);
            }
            if (affectsReadiness) {
                updateReadiness(health.check());
            }
            health.sample();
        } catch (RuntimeException e) { // such as from an application's listener; it would cancel the schedule
            LOG.warn("the availability of the application was not updated", e);
        }
    }

    @SuppressWarnings("ReferenceEquality")
    private void updateReadiness(QueueHealth.Report report) {
        AvailabilityChangeEvent<ReadinessState> last = availability.getLastChangeEvent(ReadinessState.class);
        if (last == null || timer.isShutdown()) {
            return;
        }
        boolean up = report.status() == QueueHealth.Status.UP && !health.isSubscribing();
        boolean accepting = last.getState() == ReadinessState.ACCEPTING_TRAFFIC;
        if (accepting && !up) {
            LOG.info("the application refuses traffic until RaftQueue is ready: {}", report.details());
            AvailabilityChangeEvent.publish(context, this, ReadinessState.REFUSING_TRAFFIC);
        } else if (!accepting && up && last.getSource() == this) {
            LOG.info("RaftQueue is ready, and the application accepts traffic");
            AvailabilityChangeEvent.publish(context, this, ReadinessState.ACCEPTING_TRAFFIC);
        }
    }
}
