package io.raftqueue.spring.internal.listener;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.Worker;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.spring.QueueListeners;
import io.raftqueue.spring.internal.declaration.ListenerSubscription;
import io.raftqueue.spring.internal.declaration.QueueConfigurer;
import io.raftqueue.spring.internal.schedule.DisabledJob;
import io.raftqueue.spring.internal.schedule.JobTimerThread;
import io.raftqueue.spring.internal.support.Loggers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.support.AbstractApplicationContext;
import org.springframework.core.Ordered;

/**
 * Runs the listeners while the application is ready. Lifecycle phases alone would start them before the application's
 * runners and ready listeners, and stop them after its shutdown listeners, so events mark both ends.
 */
public final class ListenerContainer
        implements QueueListeners,
                SmartInitializingSingleton,
                SmartLifecycle,
                ApplicationListener<ApplicationEvent>,
                Ordered {
    /** Stops after the web server, so that requests and handlers drain at the same time. */
    public static final int PHASE = SmartLifecycle.DEFAULT_PHASE - 4096;

    private static final Logger LOG = Loggers.of(ListenerContainer.class);

    private final ApplicationContext context;
    private final ListenerScanner scanner;
    private final QueueConfigurer configurer;
    private final boolean enabled;
    private final Duration timeout;
    private final Object lock = new Object();

    private volatile List<ListenerMethod> listeners = List.of();
    private volatile List<DisabledJob> disabledJobs = List.of();
    private volatile boolean readyEventPublished;

    /** Spring Boot announces ACCEPTING_TRAFFIC after the ready event, but an application's multicaster may reorder the two. */
    private volatile boolean acceptingAnnounced;

    @GuardedBy("lock")
    @SuppressWarnings("IdentityHashMapUsage") // a listener's hash code would call its bean's
    private final Map<ListenerMethod, Worker> workers = new IdentityHashMap<>();

    @GuardedBy("lock")
    private final List<JobTimerThread> timers = new ArrayList<>();

    /** The actions that stop the threads of the disabled jobs. */
    @GuardedBy("lock")
    private final List<Runnable> watchers = new ArrayList<>();

    @GuardedBy("lock")
    private final List<CompletableFuture<Void>> draining = new ArrayList<>();

    /** A non-daemon thread waits for this future, so completing it lets the JVM exit. */
    @GuardedBy("lock")
    private @Nullable CompletableFuture<Boolean> keepAlive;

    @GuardedBy("lock")
    private boolean running;

    @GuardedBy("lock")
    private boolean ready;

    @GuardedBy("lock")
    private boolean closing;

    /**
     * Creates a container that starts no listener before the application is ready.
     *
     * @param timeout how long the startup waits for the subscriptions
     */
    public ListenerContainer(
            ApplicationContext context,
            ListenerScanner scanner,
            QueueConfigurer configurer,
            boolean enabled,
            Duration timeout) {
        this.context = context;
        this.scanner = scanner;
        this.configurer = configurer;
        this.enabled = enabled;
        this.timeout = timeout;
    }

    @Override
    public void afterSingletonsInstantiated() {
        List<ListenerMethod> found = scanner.scan(); // validated even if they do not run in this instance
        listeners = enabled ? found : List.of();
        disabledJobs = enabled ? scanner.disabledJobs() : List.of();
        List<ListenerSubscription> subscriptions = scanner.subscriptions();
        configurer.onAnswered(this::subscribe);
        configurer.subscribe(enabled ? subscriptions : List.of(), timeout);
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // events of child contexts arrive here too
    public void onApplicationEvent(ApplicationEvent event) {
        if (event instanceof ApplicationReadyEvent readyEvent && readyEvent.getApplicationContext() == context) {
            readyEventPublished = true;
            if (acceptingAnnounced && hasOwnMulticaster()) {
                onReady();
            }
        } else if (event instanceof AvailabilityChangeEvent<?> change
                && change.getState() == ReadinessState.ACCEPTING_TRAFFIC) {
            acceptingAnnounced = true;
            if (readyEventPublished) { // and all of its listeners have run
                onReady();
            }
        } else if (event instanceof ContextRefreshedEvent && event.getSource() == context) {
            if (!context.containsLocalBean("springApplicationArguments")) { // no SpringApplication, so no ready event
                onReady();
            }
        } else if (event instanceof ContextClosedEvent && event.getSource() == context) {
            synchronized (lock) {
                closing = true;
                beginDrain();
            }
        }
    }

    /** An executor would start the listeners late, and pause them after the shutdown has gone on. */
    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }

    private boolean hasOwnMulticaster() {
        return context.containsBeanDefinition(AbstractApplicationContext.APPLICATION_EVENT_MULTICASTER_BEAN_NAME);
    }

    private void onReady() {
        configurer.onReady();
        synchronized (lock) {
            ready = true;
            subscribe();
        }
    }

    /** Starts the listeners that may run and do not yet. */
    private void subscribe() {
        synchronized (lock) {
            if (!running || !ready || closing) {
                return;
            }
            if (watchers.isEmpty()) {
                for (DisabledJob job : disabledJobs) {
                    watchers.add(job.start());
                }
            }
            if (keepAlive == null && !listeners.isEmpty()) {
                keepAlive = keepJvmAlive();
            }
            for (ListenerMethod listener : listeners) {
                String queue = listener.queue().name();
                if (!workers.containsKey(listener) && !configurer.isPending(queue)) {
                    workers.put(listener, listener.subscribe());
                    LOG.info("{} listens to queue {}", listener.name(), queue);
                    if (listener.timer() != null) {
                        var timer = new JobTimerThread(listener.name(), listener.timer());
                        timers.add(timer);
                        timer.start();
                    }
                }
            }
        }
    }

    /** The library's threads are daemons, so an application without a web server would exit after its startup. */
    private static CompletableFuture<Boolean> keepJvmAlive() {
        var stopped = new CompletableFuture<Boolean>();
        startNonDaemon("raftqueue-keep-alive", stopped::join);
        return stopped;
    }

    private static void startNonDaemon(String name, Runnable task) {
        Thread thread = DaemonThreads.create(name, task);
        thread.setDaemon(false);
        thread.start();
    }

    /** Pauses all workers, and then closes each on its own thread, so that they share one drain time. */
    @GuardedBy("lock")
    private void beginDrain() {
        workers.values().forEach(Worker::pause);
        workers.forEach((listener, worker) -> drain(listener.queue().name(), worker::close));
        workers.clear();
        timers.forEach(timer -> drain("timer", timer::close));
        timers.clear();
        for (Runnable watcher : watchers) {
            drain("timer", watcher);
        }
        watchers.clear();
    }

    @GuardedBy("lock")
    private void drain(String name, Runnable close) {
        draining.add(CompletableFuture.runAsync(close, task -> startNonDaemon("raftqueue-drain-" + name, task)));
    }

    @Override
    public List<Worker> workers(String queue) {
        List<Worker> found = new ArrayList<>();
        synchronized (lock) {
            for (ListenerMethod listener : listeners) {
                Worker worker = workers.get(listener);
                if (worker != null && listener.queue().name().equals(queue)) {
                    found.add(worker);
                }
            }
        }
        return List.copyOf(found);
    }

    @Override
    public void start() {
        synchronized (lock) {
            running = true;
            subscribe();
        }
    }

    @Override
    public void stop() {
        CompletableFuture<Void> drained;
        CompletableFuture<Boolean> alive;
        synchronized (lock) {
            running = false;
            beginDrain();
            drained = CompletableFuture.allOf(draining.toArray(CompletableFuture<?>[]::new));
            draining.clear();
            alive = keepAlive;
            keepAlive = null;
        }
        try {
            drained.join();
        } finally {
            if (alive != null) {
                alive.complete(true);
            }
        }
    }

    @Override
    public boolean isRunning() {
        synchronized (lock) {
            return running;
        }
    }

    @Override
    public int getPhase() {
        return PHASE;
    }

    /** Pauses the workers before any other listener learns of the shutdown. */
    @Override
    public int getOrder() {
        return Ordered.HIGHEST_PRECEDENCE;
    }
}
