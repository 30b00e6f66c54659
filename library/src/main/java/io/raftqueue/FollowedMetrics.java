package io.raftqueue;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;

/** Keeps an application's metrics registry in sync with a node. See {@link Metric#follow}. */
final class FollowedMetrics<M> implements NodeListener {
    private final RaftNode node;
    private final Function<? super Metric, ? extends M> register;
    private final Consumer<? super M> remove;

    /** Keyed by labels. Guarded by this. */
    private final Map<List<String>, List<Registered<M>>> there = new HashMap<>();

    /** Guarded by this. */
    private boolean closed;

    /**
     * @param metric held strongly, because the registry may hold it weakly
     */
    private record Registered<M>(Metric metric, M by) {}

    FollowedMetrics(RaftNode node, Function<? super Metric, ? extends M> register, Consumer<? super M> remove) {
        this.node = node;
        this.register = register;
        this.remove = remove;
    }

    synchronized void compare() {
        if (closed) {
            return;
        }
        Set<List<String>> now = new HashSet<>();
        now.add(List.of());
        node.status().members().forEach(member -> now.add(List.of("member", member.id())));
        node.queues().forEach(queue -> now.add(List.of("queue", queue.name())));
        keep(now);
        for (List<String> labels : now) {
            if (!there.containsKey(labels)) {
                List<Registered<M>> added = new ArrayList<>();
                there.put(labels, added); // added first, so that a partial registration is cleaned up too
                Metric.of(node, labels).forEach(metric -> added.add(new Registered<>(metric, register.apply(metric))));
            }
        }
    }

    private void keep(Set<List<String>> labels) {
        there.entrySet().removeIf(each -> {
            if (labels.contains(each.getKey())) {
                return false;
            }
            each.getValue().forEach(metric -> remove.accept(metric.by()));
            return true;
        });
    }

    @Override
    public void queuesChanged() {
        compare();
    }

    @Override
    public void membersChanged(List<MemberStatus> members) {
        compare();
    }

    synchronized void close() {
        closed = true;
        node.removeListener(this);
        keep(Set.of());
    }
}
