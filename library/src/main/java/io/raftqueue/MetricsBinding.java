package io.raftqueue;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.model.spi.OptionalSeries;
import io.raftqueue.internal.model.spi.QueueChanges;
import io.raftqueue.internal.model.spi.VoterFigures;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps an application's metrics registry in sync with a node. See {@link Metric#follow}. */
final class MetricsBinding<M> implements NodeListener {
    private static final Logger LOG = LoggerFactory.getLogger(Metric.class);

    /** The maximum number of queues in earlier releases, which registered every metric. */
    private static final int MIN_LIMIT = 1_000;

    private static final int QUEUES_PER_MIB = 5;

    /** The metrics of topics, subscriptions and outcomes that may be registered for each queue of the limit. */
    private static final int OPTIONAL_SERIES_PER_QUEUE = 5;

    final CounterBaselines baselines;
    private final InternalNode node;
    private final Function<? super Metric, ? extends M> register;
    private final Consumer<? super M> remove;
    private final int limit;
    private final List<Metric.Kind<QueueStats>> allKinds;
    private final List<Metric.Kind<QueueStats>> refusalKinds;

    @GuardedBy("this")
    private final List<Registered<M>> ofNode = new ArrayList<>();

    @GuardedBy("this")
    private final Map<String, List<Registered<M>>> ofMembers = new HashMap<>();

    /** By the description of a membership change. */
    @GuardedBy("this")
    private final Map<String, List<Registered<M>>> ofChanges = new HashMap<>();

    @GuardedBy("this")
    private final Map<String, List<Registered<M>>> ofQueues = new HashMap<>();

    /** By queue, and then by {@link OptionalSeries#id}. */
    @GuardedBy("this")
    private final Map<String, Map<String, Registered<M>>> ofOptional = new HashMap<>();

    @GuardedBy("this")
    private long optionalSeries;

    @GuardedBy("this")
    private boolean warnedOfOptional;

    /** The queues beyond the limit, oldest first. They get their other metrics when queues are deleted. */
    @GuardedBy("this")
    private final Set<String> reduced = new LinkedHashSet<>();

    @GuardedBy("this")
    private long version;

    @GuardedBy("this")
    private boolean warned;

    @GuardedBy("this")
    private boolean closed;

    /**
     * @param metric held strongly, because the registry may hold it weakly
     */
    private record Registered<M>(Metric metric, M meter) {}

    /** @param limit the number of queues that get all metrics */
    MetricsBinding(
            InternalNode node, Function<? super Metric, ? extends M> register, Consumer<? super M> remove, int limit) {
        this.node = node;
        this.baselines = new CounterBaselines(node);
        this.register = register;
        this.remove = remove;
        this.limit = limit;
        this.allKinds = Metric.queueKinds(node);
        this.refusalKinds = allKinds.stream()
                .filter(kind -> kind.name().endsWith("_refused"))
                .toList();
    }

    /** Returns a limit at which a registry that needs 20 KB per queue takes a tenth of the heap. */
    static int defaultLimit() {
        long fitting = QUEUES_PER_MIB * (Runtime.getRuntime().maxMemory() >> 20);
        return (int) Math.min(Integer.MAX_VALUE, Math.max(MIN_LIMIT, fitting));
    }

    synchronized void sync() {
        if (closed) {
            return;
        }
        if (ofNode.isEmpty()) {
            add(ofNode, Metric.ofNode(node, baselines));
        }
        syncMembers();
        syncQueues();
    }

    @GuardedBy("this")
    private void syncMembers() {
        syncKeys(
                ofMembers,
                node.status().members().stream().map(MemberStatus::id).toList(),
                id -> Metric.ofMember(node, id));
        syncKeys(
                ofChanges,
                VoterFigures.changeTimes(node.voterStatus()).keySet(),
                change -> Stream.of(Metric.ofChange(node, change)));
    }

    @GuardedBy("this")
    private void syncKeys(
            Map<String, List<Registered<M>>> registered,
            Collection<String> keys,
            Function<String, Stream<Metric>> metrics) {
        for (String key : List.copyOf(registered.keySet())) {
            if (!keys.contains(key)) {
                removeAll(registered.remove(key));
            }
        }
        for (String key : keys) {
            if (!registered.containsKey(key)) {
                add(registered.computeIfAbsent(key, unused -> new ArrayList<>()), metrics.apply(key));
            }
        }
    }

    @GuardedBy("this")
    private void syncQueues() {
        QueueChanges changes = node.queueChanges(version);
        for (String queue : changes.deletedOf(ofQueues.keySet())) {
            removeAll(ofQueues.remove(queue));
            reduced.remove(queue);
            baselines.onRemoved(queue);
            syncOptional(queue, List.of());
        }
        while (!reduced.isEmpty() && hasRoom()) {
            String queue = reduced.iterator().next();
            reduced.remove(queue);
            addQueue(
                    queue,
                    allKinds.stream()
                            .filter(kind -> !refusalKinds.contains(kind))
                            .toList());
        }
        for (QueueStats queue : changes.changed()) {
            if (!ofQueues.containsKey(queue.name())) {
                baselines.onAdded(queue);
                boolean fits = hasRoom();
                if (!fits) {
                    reduce(queue.name());
                }
                addQueue(queue.name(), fits ? allKinds : refusalKinds);
            }
            syncOptional(queue.name(), OptionalSeries.of(node, queue.name()));
        }
        version = changes.version();
    }

    @GuardedBy("this")
    private void syncOptional(String queue, List<OptionalSeries> current) {
        Map<String, Registered<M>> registered = ofOptional.computeIfAbsent(queue, unused -> new HashMap<>());
        Set<String> ended = new HashSet<>(registered.keySet());
        current.forEach(series -> ended.remove(series.id()));
        for (String id : ended) {
            remove.accept(Objects.requireNonNull(registered.remove(id)).meter());
            baselines.onSeriesRemoved(id);
            optionalSeries--;
        }
        for (OptionalSeries series : current) {
            if (registered.containsKey(series.id())) {
                continue;
            }
            if (optionalSeries < (long) OPTIONAL_SERIES_PER_QUEUE * limit) {
                Metric metric = Metric.ofOptional(series, baselines);
                registered.put(series.id(), new Registered<>(metric, register.apply(metric)));
                optionalSeries++;
            } else if (!warnedOfOptional) {
                warnedOfOptional = true;
                LOG.warn(
                        "the metrics of further subscriptions and outcomes, such as those of {}, would take too much heap;"
                                + " give this JVM more heap, or scrape GET /metrics",
                        queue);
            }
        }
        if (registered.isEmpty()) {
            ofOptional.remove(queue);
        }
    }

    @GuardedBy("this")
    private boolean hasRoom() {
        return ofQueues.size() - reduced.size() < limit;
    }

    @GuardedBy("this")
    private void reduce(String queue) {
        reduced.add(queue);
        if (!warned) {
            warned = true;
            LOG.warn(
                    "the metrics of more than {} queues would take too much heap: {} and further queues get only the"
                            + " gauges for refused sends and leases; give this JVM more heap, or scrape GET /metrics",
                    limit,
                    queue);
        }
    }

    @GuardedBy("this")
    private void addQueue(String queue, List<Metric.Kind<QueueStats>> kinds) {
        add(
                ofQueues.computeIfAbsent(queue, unused -> new ArrayList<>()),
                Metric.ofQueue(node, queue, kinds, baselines));
    }

    /** The list is already in its map, so that a partial registration is cleaned up too. */
    private void add(List<Registered<M>> to, Stream<Metric> metrics) {
        metrics.forEach(metric -> to.add(new Registered<>(metric, register.apply(metric))));
    }

    private void removeAll(@Nullable List<Registered<M>> metrics) {
        if (metrics != null) {
            metrics.forEach(metric -> remove.accept(metric.meter()));
            metrics.clear();
        }
    }

    @Override
    public void queuesChanged() {
        sync();
    }

    @Override
    public void membersChanged(List<MemberStatus> members) {
        sync();
    }

    synchronized void close() {
        closed = true;
        baselines.close();
        node.removeListener(this);
        removeAll(ofNode);
        ofMembers.values().forEach(this::removeAll);
        ofChanges.values().forEach(this::removeAll);
        ofQueues.values().forEach(this::removeAll);
        for (String queue : List.copyOf(ofOptional.keySet())) {
            syncOptional(queue, List.of());
        }
    }
}
