package io.raftqueue.internal.node.worker;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The tenants whose messages get batches of their own, because a batch fails as a whole. These are the tenants of a failed
 * batch or of a redelivery, until one of their batches succeeds. Null stands for the messages without a tenant.
 */
final class FailingTenants {
    private static final int MAX_REMEMBERED = 1_024;

    private final Set<@Nullable String> failing = new LinkedHashSet<>();

    boolean has(HeldMessage message) {
        return !failing.isEmpty() && failing.contains(message.tenant());
    }

    void onFailed(List<? extends HeldMessage> batch) {
        batch.forEach(this::add);
    }

    void onSucceeded(List<? extends HeldMessage> batch) {
        for (int i = 0; i < batch.size() && !failing.isEmpty(); i++) {
            failing.remove(batch.get(i).tenant());
        }
    }

    /** Returns a response with the messages of each failing tenant next to each other. Every tenant keeps its order. */
    <M extends HeldMessage> List<M> arrange(List<M> response) {
        response.stream().filter(message -> message.deliveryCount() > 1).forEach(this::add);
        if (failing.isEmpty()) {
            return response;
        }
        List<List<M>> parts = new ArrayList<>();
        List<M> shared = new ArrayList<>();
        Map<@Nullable String, List<M>> own = new LinkedHashMap<>();
        for (M message : response) {
            List<M> part = has(message) ? own.computeIfAbsent(message.tenant(), none -> new ArrayList<>()) : shared;
            if (part.isEmpty()) {
                parts.add(part);
            }
            part.add(message);
        }
        return parts.stream().flatMap(List::stream).toList();
    }

    private void add(HeldMessage message) {
        if (failing.add(message.tenant()) && failing.size() > MAX_REMEMBERED) {
            Iterator<@Nullable String> oldest = failing.iterator();
            oldest.next();
            oldest.remove();
        }
    }
}
