package io.raftqueue;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;

/** Keeps an application's metrics registry in sync with a node. See {@link Metric#follow}. */
final class MetricsBinding<M> implements NodeListener {
    final CounterBaselines baselines;
    private final RaftNode node;
    private final Function<? super Metric, ? extends M> register;
    private final Consumer<? super M> remove;

    /** Keyed by labels. */
    @GuardedBy("this")
    private final Map<List<String>, List<Registered<M>>> registered = new HashMap<>();

    @GuardedBy("this")
    private boolean closed;

    /**
     * @param metric held strongly, because the registry may hold it weakly
     */
    private record Registered<M>(Metric metric, M meter) {}

    MetricsBinding(RaftNode node, Function<? super Metric, ? extends M> register, Consumer<? super M> remove) {
        this.node = node;
        this.baselines = new CounterBaselines(node);
        this.register = register;
        this.remove = remove;
    }

    synchronized void sync() {
        if (closed) {
            return;
        }
        Set<List<String>> current = new HashSet<>();
        current.add(List.of());
        node.status().members().forEach(member -> current.add(List.of("member", member.id())));
        for (QueueStats queue : node.queues()) {
            current.add(List.of("queue", queue.name()));
            if (!registered.containsKey(List.of("queue", queue.name()))) {
                baselines.onAdded(queue);
            }
        }
        retainOnly(current);
        for (List<String> labels : current) {
            if (!registered.containsKey(labels)) {
                List<Registered<M>> added = new ArrayList<>();
                registered.put(labels, added); // added first, so that a partial registration is cleaned up too
                Metric.of(node, labels, baselines)
                        .forEach(metric -> added.add(new Registered<>(metric, register.apply(metric))));
            }
        }
    }

    @GuardedBy("this")
    private void retainOnly(Set<List<String>> labels) {
        registered.entrySet().removeIf(entry -> {
            if (labels.contains(entry.getKey())) {
                return false;
            }
            entry.getValue().forEach(metric -> remove.accept(metric.meter()));
            if (entry.getKey().indexOf("queue") == 0) {
                baselines.onRemoved(entry.getKey().get(1));
            }
            return true;
        });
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
        retainOnly(Set.of());
    }
}
