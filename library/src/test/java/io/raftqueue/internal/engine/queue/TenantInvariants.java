package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.model.command.TenantStats;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Checks after each entry that every tenant is served in order and within its limits, and that its counts are those of the
 * bodies that name it.
 */
final class TenantInvariants {
    private record Tenant(long queueUid, String name) {}

    private record Served(Command command, long id, MessageBody body) {}

    private final QueueState state;
    private final StateInvariants log;
    private final Consumer<String> onViolation;
    private final List<Served> served = new ArrayList<>();

    /** The times of each tenant's deliveries since its queue was last configured. */
    private final Map<Tenant, List<Long>> deliveryTimes = new HashMap<>();

    private Map<Tenant, Long> sizes = new HashMap<>();

    /** Without tenants, no entry is checked. */
    private boolean used;

    TenantInvariants(QueueState state, StateInvariants log, Consumer<String> onViolation) {
        this.state = state;
        this.log = log;
        this.onViolation = onViolation;
    }

    void onStored(MessageBody body) {
        used |= body.tenant() != null;
    }

    void onFetched(Command command, long id, MessageBody body) {
        served.add(new Served(command, id, body));
    }

    /** @param holdsMessages whether the entry only sends and leases */
    void after(List<Command> entry, boolean holdsMessages) {
        Map<Tenant, Long> before = sizes;
        sizes = new HashMap<>();
        for (ReplicatedQueueStats queue : used ? state.allStats() : List.<ReplicatedQueueStats>of()) {
            Map<String, List<StoredMessage>> byTenant =
                    state.messages(queue.name(), EnumSet.allOf(StoredState.class), 0, Integer.MAX_VALUE).stream()
                            .collect(Collectors.groupingBy(message -> tenant(body(message))));
            checkCounts(queue, byTenant);
            checkSizes(queue, byTenant, holdsMessages ? before : null);
            if (entry.stream().anyMatch(command -> reconfigures(command, queue))) {
                deliveryTimes.keySet().removeIf(tenant -> tenant.queueUid() == queue.uid());
                continue;
            }
            for (Served each : served) {
                if (each.command().queue().equals(queue.name())) {
                    List<StoredMessage> own = byTenant.getOrDefault(tenant(each.body()), List.of());
                    checkLimits(queue, each, own);
                    if (holdsMessages) {
                        checkOrder(each, own);
                    }
                }
            }
        }
        served.clear();
    }

    private static boolean reconfigures(Command command, ReplicatedQueueStats queue) {
        return command.queue().equals(queue.name())
                && (command instanceof Command.Configure || command instanceof Command.DeleteQueue);
    }

    private MessageBody body(StoredMessage message) {
        return log.body(message.bodyQueue(), message.body());
    }

    private static String tenant(MessageBody body) {
        return Objects.requireNonNullElse(body.tenant(), TenantModel.NONE);
    }

    private static long count(List<StoredMessage> messages, Predicate<StoredState> states) {
        return messages.stream().filter(each -> states.test(each.state())).count();
    }

    private void checkCounts(ReplicatedQueueStats queue, Map<String, List<StoredMessage>> byTenant) {
        Map<String, List<Long>> stored = new TreeMap<>();
        byTenant.forEach((name, own) -> stored.put(
                name,
                List.of(
                        count(own, StoredState.READY::equals),
                        count(own, StoredState.LEASED::equals),
                        count(own, StoredState.DELAYED::equals),
                        count(own, StoredState::isDead))));
        stored.remove(TenantModel.NONE);
        Map<String, List<Long>> listed = state.tenants(queue.name(), TenantStats.MAX_LISTED).stream()
                .collect(Collectors.toMap(
                        TenantStats::name, each -> List.of(each.ready(), each.leased(), each.delayed(), each.dead())));
        if (!listed.equals(stored)) {
            onViolation.accept("tenant counts: " + queue.name() + " lists " + listed + ", but has " + stored);
        }
    }

    /** @param before null if the entry may have added messages that are never refused */
    private void checkSizes(
            ReplicatedQueueStats queue, Map<String, List<StoredMessage>> byTenant, Map<Tenant, Long> before) {
        long limit = queue.settings().get(Setting.TENANT_MAX_MESSAGES);
        byTenant.forEach((name, own) -> {
            var tenant = new Tenant(queue.uid(), name);
            long size = count(own, each -> !each.isDead());
            sizes.put(tenant, size);
            if (before != null && limit > 0 && size > Math.max(limit, before.getOrDefault(tenant, size))) {
                onViolation.accept("tenantMaxMessages: " + tenant + " has grown to " + size);
            }
        });
    }

    private void checkLimits(ReplicatedQueueStats queue, Served fetched, List<StoredMessage> own) {
        var tenant = new Tenant(queue.uid(), tenant(fetched.body()));
        long maxLeased = queue.settings().get(Setting.TENANT_MAX_LEASED);
        long leased = count(own, StoredState.LEASED::equals);
        if (maxLeased > 0 && leased > maxLeased) {
            onViolation.accept("tenantMaxLeased: " + tenant + " has " + leased + " leased messages");
        }
        long rate = queue.settings().get(Setting.TENANT_RATE_MESSAGES);
        long period = queue.settings().get(Setting.TENANT_RATE_PERIOD);
        List<Long> times = deliveryTimes.computeIfAbsent(tenant, none -> new ArrayList<>());
        for (int from = 0; rate > 0 && from < times.size(); from++) {
            long span = state.time() - times.get(from);
            if (period * (times.size() - from) > rate * (span + 200)) {
                onViolation.accept(
                        "tenantRateLimit: " + tenant + " had " + (times.size() - from + 1) + " in " + span + " ms");
            }
        }
        times.add(state.time());
    }

    /** A group may hold back its own messages, and its run may pass others. */
    private void checkOrder(Served fetched, List<StoredMessage> own) {
        if (!(fetched.command() instanceof DeliveryCommand.Lease)
                || fetched.body().group() != null) {
            return;
        }
        Set<Integer> priority = own.stream()
                .filter(each -> each.id() == fetched.id())
                .map(StoredMessage::priority)
                .collect(Collectors.toSet());
        own.stream()
                .filter(each -> each.id() < fetched.id() && each.state() == StoredState.READY)
                .filter(each -> priority.contains(each.priority()) && body(each).group() == null)
                .forEach(passed -> onViolation.accept("tenant order: " + fetched.id() + " overtook " + passed.id()));
    }
}
