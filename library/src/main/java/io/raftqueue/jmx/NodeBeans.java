package io.raftqueue.jmx;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import javax.management.ObjectName;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The MXBeans of one node and its queues: {@code io.raftqueue:type=Node,node=node01} and
 * {@code io.raftqueue:type=Queue,node=node01,name=orders}. They follow the creation and deletion of queues until the
 * node is closed.
 */
public final class NodeBeans implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NodeBeans.class);

    private static final long SYNC_DELAY_MILLIS = 200;

    private final RaftNode node;
    private final Registry registry = new Registry();
    private final NodeNotifications events;
    /** Registers the queue beans and samples their rates. */
    private final ScheduledExecutorService scheduler;

    /** Whether a sync of the beans with the queues is scheduled. */
    private final AtomicBoolean syncScheduled = new AtomicBoolean();

    @GuardedBy("this")
    private final Map<String, Registration> queues = new HashMap<>();

    @GuardedBy("this")
    private @Nullable ObjectName name;

    @GuardedBy("this")
    private boolean closed;

    /** A registered queue bean and its name. */
    private record Registration(ObjectName name, QueueBean bean, NotificationSender sender) {}

    private NodeBeans(RaftNode node) {
        this.node = node;
        this.events = new NodeNotifications(node.id(), this::queuesChanged, this::queueFull);
        this.scheduler = Executors.newSingleThreadScheduledExecutor(task -> {
            var thread = new Thread(task, "raftqueue-jmx-" + node.id());
            thread.setDaemon(true);
            return thread;
        });
    }

    /** Registers the beans of the node. A failure is logged as a warning, and does not affect the node. */
    public static NodeBeans register(RaftNode node) {
        var beans = new NodeBeans(node);
        beans.open();
        return beans;
    }

    private synchronized void open() {
        var bean = new DescribedBean(new NodeBean(node), NodeMXBean.class, events.sender);
        name = registry.register(bean, "io.raftqueue:type=Node,node=" + Registry.value(node.id()));
        if (name != null) {
            events.sender.setSource(name);
        }
        node.addListener(events);
        syncQueues();
        var unused = scheduler.scheduleWithFixedDelay(this::sampleRates, 1, 1, TimeUnit.SECONDS);
    }

    private synchronized void sampleRates() {
        try {
            queues.values().forEach(registration -> registration.bean().sampleRates());
        } catch (RuntimeException
                | Error e) { // such as a transient OutOfMemoryError; throwing would cancel the periodic task
            LOG.warn("could not sample the queue rates; retrying in a second", e);
        }
    }

    /** Debounces the sync to a few times a second, so that short-lived queues are never registered. */
    private synchronized void queuesChanged() {
        if (!closed && syncScheduled.compareAndSet(false, true)) {
            var unused = scheduler.schedule(this::syncQueues, SYNC_DELAY_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private synchronized void syncQueues() {
        syncScheduled.set(false); // clear first, because the code below may miss later changes
        if (closed || name == null) {
            return;
        }
        Set<String> existing = node.queues().stream().map(QueueStats::name).collect(Collectors.toSet());
        queues.forEach((queue, registration) -> {
            if (!existing.contains(queue)) {
                registry.unregister(registration.name());
            }
        });
        queues.keySet().retainAll(existing);
        for (String queue : existing) {
            if (!queues.containsKey(queue)) {
                registerQueue(queue, queueName(name, queue));
            }
        }
    }

    @GuardedBy("this")
    private void registerQueue(String queue, String beanName) {
        var sender = new NotificationSender(
                queue, NotificationSender.info("queue.full", "A send was rejected because the queue is at its limit"));
        var bean = new QueueBean(node, queue);
        ObjectName registered = registry.register(new DescribedBean(bean, QueueMXBean.class, sender), beanName);
        if (registered != null) {
            sender.setSource(registered);
            bean.sampleRates();
            queues.put(queue, new Registration(registered, bean, sender));
        }
    }

    private void queueFull(String queue) {
        Registration registration;
        synchronized (this) {
            registration = queues.get(queue);
        }
        if (registration != null) {
            registration.sender().emit("queue.full", "queue " + queue + " is full: sends are refused");
        }
    }

    /** Includes the node's {@code instance} key, to distinguish nodes with the same name. */
    private static String queueName(ObjectName node, String queue) {
        String instance = node.getKeyProperty("instance");
        return "io.raftqueue:type=Queue,node=" + node.getKeyProperty("node") + ",name=" + Registry.value(queue)
                + (instance == null ? "" : ",instance=" + instance);
    }

    @Override
    public synchronized void close() {
        closed = true;
        scheduler.shutdownNow();
        node.removeListener(events);
        queues.values().forEach(registration -> registry.unregister(registration.name()));
        queues.clear();
        if (name != null) {
            registry.unregister(name);
            name = null;
        }
    }
}
