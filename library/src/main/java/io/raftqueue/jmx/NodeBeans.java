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

    private static final long SOON_MILLIS = 200;

    private final RaftNode node;
    private final Registry registry = new Registry();
    private final Events events;
    /** Registers the queue beans and samples their rates. */
    private final ScheduledExecutorService thread;

    /** Whether a sync of the beans with the queues is scheduled. */
    private final AtomicBoolean asked = new AtomicBoolean();

    @GuardedBy("this")
    private final Map<String, Shown> queues = new HashMap<>();

    @GuardedBy("this")
    private @Nullable ObjectName name;

    @GuardedBy("this")
    private boolean closed;

    /** A registered queue bean and its name. */
    private record Shown(ObjectName name, QueueBean bean, Announcer announcer) {}

    private NodeBeans(RaftNode node) {
        this.node = node;
        this.events = new Events(node.id(), this::queuesChanged, this::queueFull);
        this.thread = Executors.newSingleThreadScheduledExecutor(task -> {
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
        var bean = new DescribedBean(new NodeBean(node), NodeMXBean.class, events.announcer);
        name = registry.register(bean, "io.raftqueue:type=Node,node=" + Registry.value(node.id()));
        if (name != null) {
            events.announcer.comeFrom(name);
        }
        node.addListener(events);
        followQueues();
        var unused = thread.scheduleWithFixedDelay(this::count, 1, 1, TimeUnit.SECONDS);
    }

    private synchronized void count() {
        try {
            queues.values().forEach(shown -> shown.bean().count());
        } catch (RuntimeException
                | Error e) { // such as a transient OutOfMemoryError; throwing would cancel the periodic task
            LOG.warn("could not sample the queue rates; retrying in a second", e);
        }
    }

    /** Debounces the sync to a few times a second, so that short-lived queues are never registered. */
    private synchronized void queuesChanged() {
        if (!closed && asked.compareAndSet(false, true)) {
            var unused = thread.schedule(this::followQueues, SOON_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private synchronized void followQueues() {
        asked.set(false); // clear first, because the code below may miss later changes
        if (closed || name == null) {
            return;
        }
        Set<String> there = node.queues().stream().map(QueueStats::name).collect(Collectors.toSet());
        queues.forEach((queue, shown) -> {
            if (!there.contains(queue)) {
                registry.unregister(shown.name());
            }
        });
        queues.keySet().retainAll(there);
        for (String queue : there) {
            if (!queues.containsKey(queue)) {
                show(queue, queueName(name, queue));
            }
        }
    }

    @GuardedBy("this")
    private void show(String queue, String beanName) {
        var announcer = new Announcer(
                queue, Announcer.info("queue.full", "A send was rejected because the queue is at its limit"));
        var bean = new QueueBean(node, queue);
        ObjectName registered = registry.register(new DescribedBean(bean, QueueMXBean.class, announcer), beanName);
        if (registered != null) {
            announcer.comeFrom(registered);
            bean.count();
            queues.put(queue, new Shown(registered, bean, announcer));
        }
    }

    private void queueFull(String queue) {
        Shown shown;
        synchronized (this) {
            shown = queues.get(queue);
        }
        if (shown != null) {
            shown.announcer().tell("queue.full", "queue " + queue + " is full: sends are rejected");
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
        thread.shutdownNow();
        node.removeListener(events);
        queues.values().forEach(shown -> registry.unregister(shown.name()));
        queues.clear();
        if (name != null) {
            registry.unregister(name);
            name = null;
        }
    }
}
