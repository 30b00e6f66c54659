package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.engine.queue.ReferenceModel.InjectedBug;
import io.raftqueue.internal.engine.queue.ReferenceModel.Message;
import io.raftqueue.internal.engine.queue.ReferenceModel.ModelQueue;
import io.raftqueue.internal.model.command.OutcomeKind;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.model.command.TenantStats;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/** The tenants of one queue of the {@link ReferenceModel}. It counts their messages anew each time, and forgets no tenant. */
final class TenantModel {
    static final String NONE = "";

    private final ModelQueue queue;
    private final Map<String, Long> turns = new HashMap<>();
    private long lastTurn;

    /** The deliveries that each tenant's rate limit lacks to be full, multiplied by its period. */
    private final Map<String, Long> debts = new HashMap<>();

    /** Those that had no token when the rate changed. They wait for the next entry. */
    private final Set<String> waitingForNewRate = new HashSet<>();

    /** The take or lease that is being applied. */
    DeliveryMode mode = DeliveryMode.LEASE;

    InjectedBug bug = InjectedBug.NONE;

    TenantModel(ModelQueue queue) {
        this.queue = queue;
    }

    private List<Message> in(String tenant, Predicate<StoredState> states) {
        return queue.messages.values().stream()
                .filter(message ->
                        states.test(message.state) && message.tenant().equals(tenant))
                .toList();
    }

    private long live(String tenant) {
        return in(tenant, state -> !state.isDead()).size();
    }

    /** Returns the number of tenants with messages other than dead letters. */
    int count() {
        return (int) queue.in(state -> !state.isDead()).stream()
                .map(Message::tenant)
                .filter(tenant -> !tenant.equals(NONE))
                .distinct()
                .count();
    }

    /** Call it before the message is stored or requeued. The messages without a tenant are always there. */
    void onArriving(Message message) {
        if (!message.tenant().equals(NONE) && live(message.tenant()) == 0) {
            if (count() == 0) {
                turns.put(NONE, lastTurn);
            }
            turns.put(message.tenant(), ++lastTurn);
        }
    }

    /** The tenants that still have leased messages arrive anew. */
    void onQueuePurged() {
        turns.put(NONE, lastTurn);
        queue.in(state -> state == StoredState.LEASED).stream()
                .map(Message::tenant)
                .filter(tenant -> !tenant.equals(NONE))
                .distinct()
                .forEach(tenant -> turns.put(tenant, ++lastTurn));
    }

    void onServed(Message message) {
        if (bug != InjectedBug.SERVED_TENANT_KEEPS_ITS_TURN) {
            turns.put(message.tenant(), ++lastTurn);
        }
        if (queue.setting(Setting.TENANT_RATE_MESSAGES) > 0) {
            debts.merge(message.tenant(), queue.setting(Setting.TENANT_RATE_PERIOD), Long::sum);
        }
    }

    void refill(long millis) {
        waitingForNewRate.clear();
        debts.replaceAll((tenant, debt) -> Math.max(0, debt - millis * queue.setting(Setting.TENANT_RATE_MESSAGES)));
    }

    /** Call it before the settings change. Each tenant starts with a full burst of the new rate. */
    void onRateChanging() {
        debts.keySet().stream().filter(tenant -> tokens(tenant) == 0).toList().forEach(waitingForNewRate::add);
        debts.clear();
    }

    /** The burst is one message, plus those of 200 ms. */
    private long tokens(String tenant) {
        long rate = queue.setting(Setting.TENANT_RATE_MESSAGES);
        long period = queue.setting(Setting.TENANT_RATE_PERIOD);
        if (waitingForNewRate.contains(tenant)) {
            return 0;
        }
        return rate == 0 ? Integer.MAX_VALUE : (period + 200 * rate - debts.getOrDefault(tenant, 0L)) / period;
    }

    long freeLeases(String tenant) {
        long limit = bug == InjectedBug.TENANT_MAX_LEASED_IGNORED ? 0 : queue.setting(Setting.TENANT_MAX_LEASED);
        return limit == 0 ? Integer.MAX_VALUE : limit - leased(tenant);
    }

    private long leased(String tenant) {
        return in(tenant, state -> state == StoredState.LEASED).size();
    }

    long allowance(String tenant) {
        return Math.min(freeLeases(tenant), tokens(tenant));
    }

    /** Returns the available messages within the limits of their tenants. The first is delivered next. */
    List<Message> deliverable() {
        return deliverable(mode);
    }

    List<Message> deliverable(DeliveryMode by) {
        long end = by.trackedOnly() ? queue.firstUntracked() : Long.MAX_VALUE;
        Map<String, Long> allowances = new HashMap<>();
        Map<String, Long> leased = new HashMap<>();
        List<Message> allowed = queue.ready().stream()
                .filter(message -> message.id < end
                        || message.priority > 0
                        || !message.tenant().equals(NONE))
                .filter(message -> allowances.computeIfAbsent(message.tenant(), this::allowance) > 0)
                .toList();
        Map<Integer, Long> fewest = new HashMap<>();
        allowed.forEach(message ->
                fewest.merge(message.priority, leased.computeIfAbsent(message.tenant(), this::leased), Math::min));
        List<String> holders = queue.in(state -> state == StoredState.LEASED).stream()
                .map(Message::tenant)
                .toList();
        return allowed.stream()
                .sorted(Comparator.comparingInt((Message message) -> -message.priority)
                        .thenComparingLong(message -> -weighedWait(
                                by.kind(),
                                message.tenant(),
                                leased.get(message.tenant()) - fewest.get(message.priority),
                                holders))
                        .thenComparing(message -> leased.get(message.tenant()))
                        .thenComparing(message -> turns.getOrDefault(message.tenant(), 0L)))
                .toList();
    }

    /** @param holders the tenant of each leased message */
    private long weighedWait(DeliveryMode.Kind kind, String tenant, long extraLeases, List<String> holders) {
        long wait = lastTurn - turns.getOrDefault(tenant, 0L) + 1;
        if (extraLeases == 0 || kind == DeliveryMode.Kind.TAKE) {
            return wait;
        }
        boolean someTenantHoldsTwo = Set.copyOf(holders).size() < holders.size();
        boolean holdsTheOnlyLease = holders.size() == 1 && kind == DeliveryMode.Kind.LEASE;
        return someTenantHoldsTwo || holdsTheOnlyLease ? 0 : wait / 4;
    }

    /** Returns how many of these messages may be delivered before the next turn: one, unless the first has no rival. */
    long turnLength(List<Message> deliverable) {
        Message first = deliverable.get(0);
        boolean hasRival = deliverable.stream()
                .anyMatch(other ->
                        other.priority == first.priority && !other.tenant().equals(first.tenant()));
        return hasRival ? 1 : allowance(first.tenant());
    }

    /** Whether a send that leaves these messages in the queue gives the tenant more, and too many. */
    boolean overflows(String tenant, List<Message> live) {
        long limit = queue.setting(Setting.TENANT_MAX_MESSAGES);
        long then = live.stream().filter(each -> each.tenant().equals(tenant)).count();
        return limit > 0 && then > limit && then > live(tenant);
    }

    /** Returns the number of removed messages. The delayed ones go first, then the blocked, then the low priorities. */
    int purge(String tenant, long belowId, int max) {
        List<Predicate<Message>> kinds = List.of(
                message -> message.state == StoredState.DELAYED,
                message -> message.state == StoredState.READY && !queue.isAvailable(message),
                message -> message.state == StoredState.READY);
        int count = 0;
        for (Predicate<Message> kind : kinds) {
            List<Message> gone = in(tenant, state -> true).stream()
                    .filter(kind.and(message -> message.id < belowId))
                    .sorted(Comparator.comparingInt(
                            message -> message.state == StoredState.READY ? message.priority : 0))
                    .limit(max - count)
                    .toList();
            gone.forEach(message -> queue.remove(message.id, OutcomeKind.CANCELLED));
            count += gone.size();
        }
        for (Message leased : in(tenant, state -> state == StoredState.LEASED)) {
            leased.purged |= count < max && leased.id < belowId;
        }
        queue.purged += count;
        return count;
    }

    List<TenantStats> list() {
        return queue.messages.values().stream()
                .map(Message::tenant)
                .filter(tenant -> !tenant.equals(NONE))
                .distinct()
                .map(this::describe)
                .sorted(Comparator.comparingLong((TenantStats tenant) -> -tenant.total())
                        .thenComparing(TenantStats::name))
                .toList();
    }

    private TenantStats describe(String tenant) {
        List<Message> ready = in(tenant, state -> state == StoredState.READY);
        long maxMessages = queue.setting(Setting.TENANT_MAX_MESSAGES);
        return new TenantStats(
                tenant,
                ready.size(),
                leased(tenant),
                in(tenant, state -> state == StoredState.DELAYED).size(),
                in(tenant, StoredState::isDead).size(),
                ready.isEmpty() ? 0 : ready.get(0).content.sentAtMillis(),
                (!ready.isEmpty() && freeLeases(tenant) <= 0 ? TenantStats.AT_MAX_LEASED : 0)
                        | (!ready.isEmpty() && tokens(tenant) == 0 ? TenantStats.AT_RATE_LIMIT : 0)
                        | (maxMessages > 0 && live(tenant) >= maxMessages ? TenantStats.AT_MAX_MESSAGES : 0));
    }
}
