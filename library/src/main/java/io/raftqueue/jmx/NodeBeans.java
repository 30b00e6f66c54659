package io.raftqueue.jmx;

import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.model.health.HealthMonitor;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.model.spi.QueueChanges;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.management.MBeanNotificationInfo;
import javax.management.ObjectName;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The MXBeans of one node and its queues: {@code io.raftqueue:type=Node,node=node01} and
 * {@code io.raftqueue:type=Queue,node=node01,name=orders}. They follow the creation and deletion of queues until the
 * node is closed.
 *
 * <p>Reading an attribute never blocks, and an unknown value is -1 or NaN. A rejected operation throws a {@code java.lang}
 * exception, so clients do not need the RaftQueue jar. If two nodes in one JVM have the same name, the second gets
 * {@code ,instance=2}. The layout of the tables that operations return may change.
 */
public final class NodeBeans implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NodeBeans.class);

    private static final long SYNC_DELAY_MILLIS = 200;
    private static final MBeanNotificationInfo QUEUE_FULL =
            NotificationSender.info("queue.full", "A send was rejected because the queue is at its limit");

    private final InternalNode node;
    private final Registry registry = new Registry();
    private final NodeNotifications events;
    private final HealthMonitor health;
    private final ProblemNotifications problems;
    /** Registers the queue beans and samples their rates. */
    private final ScheduledExecutorService scheduler;

    /** Whether a sync of the beans with the queues is scheduled. */
    private final AtomicBoolean syncScheduled = new AtomicBoolean();

    // The fields below are guarded by this. With the annotation, javac would warn every user of this public class.
    private final Map<String, Registration> queues = new HashMap<>();

    private final List<ObjectName> protocols = new ArrayList<>();

    private @Nullable ObjectName name;

    private Runnable stopWatching = () -> {};

    /** The version of the queues at the last sync. */
    private long version;

    private boolean closed;

    /** A registered queue bean and its name. */
    private record Registration(ObjectName name, QueueBean bean, NotificationSender sender) {}

    private NodeBeans(InternalNode node) {
        this.node = node;
        this.events = new NodeNotifications(node.id(), node::voterStatus, this::queueFull);
        this.scheduler = Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("raftqueue-jmx-" + node.id()));
        this.health = HealthMonitor.of(node);
        this.problems = new ProblemNotifications(node.id(), health, events.sender);
        events.sender.onSubscription(problems::start);
    }

    /** Registers the beans of the node. A failure is logged as a warning, and does not affect the node. */
    public static NodeBeans register(RaftNode node) {
        var beans = new NodeBeans(InternalNode.of(node));
        beans.open();
        return beans;
    }

    private synchronized void open() {
        var bean = new DescribedBean(new NodeBean(node, health), NodeMXBean.class, events.sender);
        name = registry.register(bean, "io.raftqueue:type=Node,node=" + Registry.value(node.id()));
        if (name != null) {
            events.sender.setSource(name);
            registerProtocols(name);
        }
        node.addListener(events);
        stopWatching = node.watchQueues(this::queuesChanged);
        syncQueues();
        var unused = scheduler.scheduleWithFixedDelay(this::syncQueues, 1, 1, TimeUnit.SECONDS);
    }

    private void registerProtocols(ObjectName nodeName) {
        for (var protocol : node.protocolBeans().entrySet()) {
            ObjectName registered = registry.register(
                    protocol.getValue(),
                    childName(nodeName, "type=Protocol", "protocol=" + Registry.value(protocol.getKey())));
            if (registered != null) {
                protocols.add(registered);
            }
        }
    }

    /** Debounces the sync to a few times a second, so that short-lived queues are never registered. */
    private synchronized void queuesChanged() {
        if (!closed && syncScheduled.compareAndSet(false, true)) {
            var unused = scheduler.schedule(this::syncQueues, SYNC_DELAY_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    /** Registers and unregisters beans, and samples the rates and the health of the queues that changed. */
    private synchronized void syncQueues() {
        syncScheduled.set(false); // clear first, because the code below may miss later changes
        if (closed || name == null) {
            return;
        }
        try {
            apply(node.queueChanges(version), name);
            health.tick();
        } catch (RuntimeException
                | Error e) { // such as a transient OutOfMemoryError; throwing would cancel the periodic task
            LOG.warn("could not update the queue beans; retrying in a second", e);
        }
    }

    private void apply(QueueChanges changes, ObjectName nodeName) {
        for (String queue : changes.deletedOf(queues.keySet())) {
            registry.unregister(Objects.requireNonNull(queues.remove(queue)).name());
        }
        for (QueueStats queue : changes.changed()) {
            if (!queues.containsKey(queue.name())) {
                registerQueue(queue.name(), childName(nodeName, "type=Queue", "name=" + Registry.value(queue.name())));
            }
            Registration registration = queues.get(queue.name());
            if (registration != null) {
                registration.bean().sampleRates(queue);
            }
        }
        version = changes.version();
    }

    private void registerQueue(String queue, String beanName) {
        var sender = new NotificationSender(queue, QUEUE_FULL);
        var bean = new QueueBean(node, health, queue);
        ObjectName registered = registry.register(new DescribedBean(bean, QueueMXBean.class, sender), beanName);
        if (registered != null) {
            sender.setSource(registered);
            queues.put(queue, new Registration(registered, bean, sender));
        }
    }

    private void queueFull(String queue) {
        String message = describeRefusal(queue);
        events.sender.emit("queue.full", message);
        Registration registration;
        synchronized (this) {
            registration = queues.get(queue);
        }
        if (registration != null) {
            registration.sender().emit("queue.full", message);
        }
    }

    private String describeRefusal(String queue) {
        return node.hasRoomButLimitsTenants(queue)
                ? "queue " + queue + " refuses sends that would exceed a limit: its operation tenants shows who has"
                        + " reached tenantMaxMessages"
                : "queue " + queue + " is full: sends are refused";
    }

    /** Includes the node's {@code instance} key, to distinguish nodes with the same name. */
    private static String childName(ObjectName node, String type, String key) {
        String instance = node.getKeyProperty("instance");
        return "io.raftqueue:" + type + ",node=" + node.getKeyProperty("node") + "," + key
                + (instance == null ? "" : ",instance=" + instance);
    }

    @Override
    public synchronized void close() {
        closed = true;
        problems.close();
        scheduler.shutdownNow();
        node.removeListener(events);
        stopWatching.run();
        queues.values().forEach(registration -> registry.unregister(registration.name()));
        queues.clear();
        protocols.forEach(registry::unregister);
        protocols.clear();
        if (name != null) {
            registry.unregister(name);
            name = null;
        }
    }
}
