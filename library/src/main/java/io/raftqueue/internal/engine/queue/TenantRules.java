package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.engine.packed.Image;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.PurgeTenant;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.model.command.TenantStats;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The tenants of a queue by name: their limit on messages, their purge, reports about them, and their snapshot. */
final class TenantRules {
    /** Stands for {@link Tenants#NONE} where tenants are named. */
    static final String NO_NAME = "";

    private TenantRules() {}

    /** Returns the tenant of a message that is stored under these rules, or {@link #NO_NAME}. */
    static String nameOf(MessageBody message, Rules rules) {
        String name = rules.has(Rule.TENANTS) ? message.tenant() : null;
        return name == null ? NO_NAME : name;
    }

    static String nameOf(QueueData queue, TrackedMessage message) {
        return message.tenant == Tenants.NONE
                ? NO_NAME
                : queue.tracked.useTenants().names.name(message.tenant);
    }

    /** Whether a send may add so many messages of this tenant. */
    static boolean hasCapacityFor(QueueData queue, String tenant, long messages) {
        long limit = queue.setting(Setting.TENANT_MAX_MESSAGES);
        if (limit == 0 || messages <= 0) {
            return true;
        }
        Tenants tenants = queue.tracked.tenants();
        long stored;
        if (tenant.equals(NO_NAME)) {
            stored = queue.liveCount() - (tenants == null ? 0 : tenants.allMessages());
        } else {
            stored = tenants == null ? 0 : tenants.counts(tenants.names.find(tenant)).messages;
        }
        return messages <= limit - stored;
    }

    static Result purge(PurgeTenant command, QueueData queue, BatchContext batch) {
        Tenants tenants = queue.tracked.tenants();
        long tenant = tenants == null ? -1 : tenants.names.find(command.tenant());
        if (tenants == null || tenant < 0) {
            return new Result.Purged(0);
        }
        int count = 0;
        // The heads of groups go last, so that no message that is about to be purged becomes available.
        for (int list = Tenants.DELAYED; list >= 0; list--) {
            for (long id = tenants.first(tenant, list, 0);
                    id > 0 && id < command.belowId();
                    id = tenants.first(tenant, list, id)) {
                queue.purge(Objects.requireNonNull(queue.tracked.find(id)), batch.runs);
                if (++count == command.max()) {
                    return new Result.Purged(count);
                }
            }
        }
        if (tenants.counts(tenant).leased > 0) {
            for (TrackedMessage message : queue.tracked.from(MessageTable.tag(StoredState.LEASED), 0)) {
                if (message.tenant == tenant && message.id < command.belowId()) {
                    message.purged = true;
                    queue.tracked.update(message);
                }
            }
        }
        return new Result.Purged(count);
    }

    /** Returns up to {@code limit} tenants, those with the most messages first. */
    static List<TenantStats> largest(QueueData queue, int limit) {
        Tenants tenants = queue.tracked.tenants();
        return tenants == null
                ? List.of()
                : tenants.largest(limit).stream()
                        .map(tenant -> describe(queue, tenants, tenant))
                        .sorted(Comparator.comparingLong(TenantStats::total)
                                .reversed()
                                .thenComparing(TenantStats::name))
                        .limit(limit)
                        .toList();
    }

    private static TenantStats describe(QueueData queue, Tenants tenants, long tenant) {
        Tenants.Counts counts = tenants.counts(tenant);
        long ready = counts.messages - counts.leased - counts.delayed;
        long maxMessages = queue.setting(Setting.TENANT_MAX_MESSAGES);
        boolean atMaxLeased = tenants.freeLeases(tenant, queue.tracked.count(StoredState.LEASED)) == 0;
        TrackedMessage oldest = oldestReady(queue, tenants, tenant);
        return new TenantStats(
                tenants.names.name(tenant),
                ready,
                counts.leased,
                counts.delayed,
                tenants.dead(tenant),
                oldest == null ? 0 : oldest.sentAtMillis,
                (ready > 0 && atMaxLeased ? TenantStats.AT_MAX_LEASED : 0)
                        | (ready > 0 && tenants.isThrottled(tenant) ? TenantStats.AT_RATE_LIMIT : 0)
                        | (maxMessages > 0 && counts.messages >= maxMessages ? TenantStats.AT_MAX_MESSAGES : 0));
    }

    private static @Nullable TrackedMessage oldestReady(QueueData queue, Tenants tenants, long tenant) {
        long oldest = Long.MAX_VALUE;
        for (int list = 0; list <= Tenants.BLOCKED; list++) {
            long id = tenants.first(tenant, list, 0);
            oldest = id == 0 ? oldest : Math.min(oldest, id);
        }
        return queue.tracked.find(oldest);
    }

    /** See {@link QueueState#usage(String, String)}. */
    static @Nullable TenantUsage usage(QueueData queue, String name, IdempotencyKeys keys) {
        Tenants tenants = queue.tracked.tenants();
        long ofTenants = tenants == null ? 0 : tenants.allMessages() + tenants.allDead();
        if (ofTenants == 0 && keys.tenants(queue) == null) {
            return null;
        }
        long messages = 0;
        long logBytes = 0;
        boolean mostlyDead = false;
        if (name.equals(NO_NAME)) {
            messages = queue.tracked.size() - ofTenants;
            logBytes = queue.logBytes() - (tenants == null ? 0 : tenants.bytes.total());
            long dead = queue.tracked.dead() - (tenants == null ? 0 : tenants.allDead());
            mostlyDead = 2 * dead > messages + queue.range().count();
        } else if (tenants != null) {
            long tenant = tenants.names.find(name);
            messages = tenants.counts(tenant).messages + tenants.dead(tenant);
            logBytes = tenants.bytes.of(tenant);
            mostlyDead = 2L * tenants.dead(tenant) > messages;
        }
        long heap = messages == 0 ? 0 : queue.indexedBytes / queue.tracked.size() * messages;
        long keyHeap = keys.heapBytes(queue, name);
        return new TenantUsage(heap + keyHeap, logBytes, keyHeap, mostlyDead);
    }

    /** See {@link QueueState#tenantCount}. */
    static int count(QueueData queue, @Nullable TenantKeys withKeys) {
        Tenants tenants = queue.tracked.tenants();
        return Math.max(tenants == null ? 0 : tenants.count(), withKeys == null ? 0 : withKeys.tenantCount());
    }

    /** See {@link QueueState#leadingTenants}. */
    static List<String> leading(QueueData queue, IdempotencyKeys keys) {
        List<String> names = new ArrayList<>();
        Tenants tenants = queue.tracked.tenants();
        if (tenants != null) {
            Stream.concat(tenants.largest(1).stream(), tenants.bytes.largest())
                    .forEach(tenant -> names.add(tenants.names.name(tenant)));
        }
        TenantKeys withKeys = keys.tenants(queue);
        if (withKeys != null) {
            withKeys.largest().ifPresent(names::add);
        }
        return names;
    }

    static void write(QueueData queue, Image image) {
        Tenants tenants = queue.tracked.tenants();
        image.out().putFlag(tenants != null && !tenants.isEmpty());
        if (tenants != null && !tenants.isEmpty()) {
            tenants.write(image);
        }
    }

    /** Call it once the queue has its messages and settings. */
    static void read(QueueData queue, WireReader in) {
        boolean stored = in.getFlag();
        if (!stored && queue.tracked.tenants() != null) {
            throw in.malformed("messages of unknown tenants");
        }
        if (stored || queue.settings().limitsTenantDeliveries()) {
            queue.tracked.useTenants().configure(queue.settings(), false);
        }
        if (stored) {
            queue.tracked.useTenants().read(in);
        }
    }

    /** Returns the name by which a refusal reports this tenant. */
    static String inRefusal(String tenant) {
        return tenant.equals(NO_NAME) ? Result.Refused.NO_TENANT : tenant;
    }
}
