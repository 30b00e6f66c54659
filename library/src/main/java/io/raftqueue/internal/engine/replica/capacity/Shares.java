package io.raftqueue.internal.engine.replica.capacity;

import io.raftqueue.internal.base.text.Shortage;
import io.raftqueue.internal.base.text.UsagePart;
import io.raftqueue.internal.engine.queue.TenantUsage;
import io.raftqueue.internal.engine.replica.capacity.ShareRule.Claim;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.QueueUsage;
import io.raftqueue.internal.model.command.Subscriber;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Divides one resource among the queues, and the room of each queue among its tenants. A command is judged by all queues that
 * it grows, and then by the largest of its tenants. Owned by the Raft thread, except where a method says otherwise.
 */
final class Shares {
    /** Less room than this fits no message of a tenant, so the queue is full for all of them. */
    private static final long MIN_BYTES = Growth.MESSAGE_BYTES + Growth.TENANT_BYTES + Growth.NEW_TENANT_BYTES;

    private static final long REFUSAL_MEMORY_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final int MAX_REMEMBERED = 256;

    /**
     * Bounds the queues that a remembered refusal lists, because that list is not charged to the heap. It fits a topic with all
     * its subscribers.
     */
    private static final int MAX_REMEMBERED_QUEUES = 1 + Subscriber.MAX_SUBSCRIBERS;

    /** Ranking reads all queues, so a flood of refused sends must not repeat it. */
    private static final long RANKING_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** How a resource is measured. Thread-safe. */
    interface Resource {
        long heldBy(QueueUsage queue);

        long heldBy(TenantUsage tenant);

        Map<UsagePart, Long> partsOf(QueueUsage queue);

        Map<UsagePart, Long> partsOf(TenantUsage tenant);

        /** Returns how many tenants of a queue hold some of this resource. Only for the Raft thread. */
        int tenantCount(String queue);

        /** Returns what two queues hold together, if one command grows both. */
        long together(long one, long other);

        /** Returns at least what all queues hold. */
        long heldByAll();

        /** Like {@link #heldByAll}, but what several queues share counts once. */
        default long occupied() {
            return heldByAll();
        }

        /**
         * Returns the bytes that a command may add to queues that hold {@code held} bytes together.
         *
         * @param pending what admitted commands are about to add
         * @param drains whether the command helps to empty a queue, which may have a higher limit
         */
        long room(long held, long pending, Claim claim, boolean drains);
    }

    /** A queue, if {@code tenant} is null, or one of its tenants. An empty name stands for the messages without a tenant. */
    record User(String queue, @Nullable String tenant) {
        String tenantName() {
            return "".equals(tenant) ? "the part without a tenant" : "tenant " + tenant;
        }
    }

    /**
     * A user and its bytes, including those in flight.
     *
     * @param queues the queues whose bytes are included, such as the subscribers of a topic
     */
    record Holding(User user, Collection<String> queues, long bytes) {
        /** Creates the holding of a single queue. */
        Holding(String queue, long bytes) {
            this(new User(queue, null), List.of(queue), bytes);
        }

        String name() {
            return (user.tenant() == null ? "" : user.tenantName() + " of ") + "queue " + user.queue() + withOthers();
        }

        String withOthers() {
            int others = queues.size() - (queues.contains(user.queue()) ? 1 : 0);
            return others == 0 ? "" : " with " + others + (others == 1 ? " target queue" : " target queues");
        }
    }

    /**
     * A user's latest refused send. It keeps the user reported as refused while such a send would fail, even if the smallest
     * would fit.
     */
    private record Refusal(List<String> queues, long bytes, long nanos) {}

    private final Resource resource;
    private final ShareRule tenantRule;
    private final QueueUsages usages;
    private final LongSupplier nanoTime;
    private final Map<User, Refusal> refusals = new ConcurrentHashMap<>();
    private final Map<User, Long> pendingByUser = new HashMap<>();
    private long pending;

    /** The room that a tenant would have had at the last measurement, if it had held everything. */
    private long smallestRoom;

    private List<Holding> ranking = List.of();
    private long rankedAt;

    Shares(Resource resource, ShareRule tenantRule, QueueUsages usages, LongSupplier nanoTime) {
        this.resource = resource;
        this.tenantRule = tenantRule;
        this.usages = usages;
        this.nanoTime = nanoTime;
    }

    /**
     * Returns whose share the growth exceeds, or null if it fits.
     *
     * @param addressed the queue of the command, which is named if only several queues together are too large
     */
    @Nullable
    Holding excess(String addressed, ResourceGrowth added, boolean drains) {
        if (isPlentiful(added.bytes)) {
            return null;
        }
        String largest = Collections.max(added.queues, Comparator.comparingLong(this::heldBy));
        var queue = new User(addressed, null);
        long held = heldBy(added.queues) + pending(queue);
        Holding tenant = largestTenant(addressed, added.queues, added.tenants);
        long room = resource.room(held, pending, claim(added.queues, held, tenant, added.bytes), drains);
        boolean tenantFull =
                tenant != null && room >= MIN_BYTES && added.bytes > tenantRoom(tenant.bytes(), held, room);
        if (!tenantFull && added.bytes <= room) {
            added.users = tenant == null ? List.of(queue) : List.of(queue, tenant.user());
            return null;
        }
        // A queue that holds most of the bytes is named even if the command has reached it through a topic.
        boolean alone = heldBy(largest) >= heldBy(added.queues) / 4 * 3;
        String named = alone ? largest : addressed;
        Collection<String> included = alone ? List.of(largest) : added.queues;
        // A tenant that holds nothing is never to blame: its queue is too full, or its request too large.
        Holding excess = tenant != null && tenantFull && tenant.bytes() > 0
                ? new Holding(new User(named, tenant.user().tenant()), included, tenant.bytes())
                : new Holding(new User(named, null), included, alone ? heldBy(largest) : held);
        if (refusals.size() < MAX_REMEMBERED || refusals.containsKey(excess.user())) {
            List<String> queues =
                    added.queues.size() <= MAX_REMEMBERED_QUEUES ? List.copyOf(added.queues) : List.of(largest);
            refusals.put(excess.user(), new Refusal(queues, added.bytes + pending, nanoTime.getAsLong()));
        }
        return excess;
    }

    /** Returns the overdraft of a command that adds {@code more} bytes to these queues. Thread-safe if {@code tenant} is null. */
    private Claim claim(Collection<String> queues, long held, @Nullable Holding tenant, long more) {
        double emptiness = ShareRule.emptiness(
                held + more, resource.heldByAll(), usages.all().size());
        boolean smallTenant = tenant != null && ShareRule.isSmall(tenant.bytes() + more, held, tenantCount(queues));
        long occupied = resource.occupied();
        return new Claim(
                ShareRule.overdraft(occupied, emptiness > 0, smallTenant),
                ShareRule.tinyOverdraft(occupied, emptiness, smallTenant),
                queues.size());
    }

    private int tenantCount(Collection<String> queues) {
        return queues.stream().mapToInt(resource::tenantCount).max().orElse(0);
    }

    /** Whether the bytes would fit even if one tenant held everything. Then a command needs no lookup. */
    boolean isPlentiful(long bytes) {
        return bytes == 0 || bytes <= smallestRoom - pending;
    }

    /** Must be called whenever the resource or its limit has changed. */
    void onMeasured() {
        long all = resource.heldByAll();
        smallestRoom = tenantRoom(all, all, resource.room(all, 0, Claim.NONE, false));
    }

    private long tenantRoom(long ofTenant, long ofQueues, long room) {
        return tenantRule.room(ofTenant, new ShareRule.Pool(ofQueues + room, room, 0), Claim.NONE);
    }

    /**
     * Returns the tenant of a command that holds the most in these queues, or null if neither they nor the command have tenants.
     */
    private @Nullable Holding largestTenant(String addressed, Collection<String> queues, Collection<String> tenants) {
        Holding largest = null;
        for (String tenant : tenants) {
            boolean amongTenants = !tenant.isEmpty();
            long held = 0;
            for (String queue : queues) {
                TenantUsage usage = usages.state().usage(queue, tenant);
                if (usage != null) {
                    amongTenants = true;
                    held = resource.together(held, resource.heldBy(usage));
                }
            }
            var user = new User(addressed, tenant);
            held += pending(user);
            if (amongTenants && (largest == null || held > largest.bytes())) {
                largest = new Holding(user, queues, held);
            }
        }
        return largest;
    }

    private long heldBy(String queue) {
        return resource.heldBy(usages.of(queue));
    }

    private long heldBy(Collection<String> queues) {
        return queues.stream().mapToLong(this::heldBy).reduce(0, resource::together);
    }

    /** Counts the growth of an admitted command until {@link #release}. */
    void reserve(ResourceGrowth added) {
        count(added, added.bytes);
    }

    void release(ResourceGrowth added) {
        count(added, -added.bytes);
    }

    /** Counts bytes in flight that belong to no user's share. A negative number releases them. */
    void addPending(long bytes) {
        pending += bytes;
    }

    private void count(ResourceGrowth added, long bytes) {
        pending += bytes;
        if (added.users.isEmpty()) {
            return;
        }
        for (User user : added.users) {
            pendingByUser.merge(user, bytes, (before, more) -> before + more == 0 ? null : before + more);
        }
    }

    void forgetOldRefusals() {
        long now = nanoTime.getAsLong();
        refusals.values().removeIf(refusal -> now - refusal.nanos() > REFUSAL_MEMORY_NANOS);
    }

    long pending() {
        return pending;
    }

    long pending(User user) {
        return pendingByUser.getOrDefault(user, 0L);
    }

    /** Whether a refused user is not to blame, because another holds more and even an empty queue would be refused. */
    boolean isVictim(Holding refused, ResourceGrowth added) {
        return !fitsEmptyQueue(added) && (refused.bytes() == 0 || largerThan(refused) != null);
    }

    private boolean fitsEmptyQueue(ResourceGrowth added) {
        return added.bytes <= resource.room(0, pending, Claim.NONE, false);
    }

    /** Whether the smallest send to this queue is refused, or one like the last that was refused. Thread-safe. */
    boolean refuses(String queue) {
        Refusal last = refusals.get(new User(queue, null));
        List<String> queues = last == null ? List.of(queue) : last.queues();
        long held = heldBy(queues);
        long bytes = last == null ? Growth.MESSAGE_BYTES : last.bytes();
        return resource.room(held, 0, claim(queues, held, null, bytes), false) < bytes;
    }

    /** Like {@link #refuses(String)} for a tenant, whose queue may still accept the sends of others. */
    boolean refuses(String queue, String tenant) {
        Refusal last = refusals.get(new User(queue, tenant));
        List<String> queues = last == null ? List.of(queue) : last.queues();
        Holding holding = largestTenant(queue, queues, List.of(tenant));
        long held = heldBy(queues);
        long bytes = last == null ? MIN_BYTES : last.bytes();
        long room = resource.room(held, 0, claim(queues, held, holding, bytes), false);
        return tenantRoom(holding == null ? 0 : holding.bytes(), held, room) < bytes;
    }

    private boolean refuses(User user) {
        String tenant = user.tenant();
        return tenant == null ? refuses(user.queue()) : refuses(user.queue(), tenant);
    }

    /** Whether a send like one that was refused in the last minute would be refused again. */
    boolean isRefusalCurrent() {
        return refusals.keySet().stream().anyMatch(this::refuses);
    }

    long heldByAll() {
        return resource.heldByAll();
    }

    boolean refusesLargest() {
        return largest().stream().map(Holding::user).anyMatch(this::refuses);
    }

    /** Returns the largest user if it is in another queue and holds more than the refused one; otherwise null. */
    @Nullable
    Holding largerThan(Holding refused) {
        return largest().stream()
                .limit(1)
                .filter(first -> first.bytes() > refused.bytes()
                        && !first.user().queue().equals(refused.user().queue()))
                .findFirst()
                .orElse(null);
    }

    /** Returns what a user holds now, without the commands in flight. */
    Usage usageOf(Holding holding) {
        String tenant = holding.user().tenant();
        Map<UsagePart, Long> parts = new EnumMap<>(Map.of(UsagePart.MESSAGES, 0L));
        long bytes = 0;
        for (String queue : holding.queues()) {
            TenantUsage ofTenant = tenant == null ? null : usages.state().usage(queue, tenant);
            if (ofTenant != null) {
                bytes = resource.together(bytes, resource.heldBy(ofTenant));
                resource.partsOf(ofTenant).forEach((part, more) -> parts.merge(part, more, resource::together));
            } else if (tenant == null) {
                bytes = resource.together(bytes, heldBy(queue));
                resource.partsOf(usages.of(queue)).forEach((part, more) -> parts.merge(part, more, resource::together));
            }
        }
        // The estimate for a queue may exceed the measured total, which a reader would take for an error.
        return new Usage(Math.min(bytes, resource.occupied()), UsagePart.largest(parts));
    }

    /**
     * Returns the bytes that smaller or fewer requests would avoid: those in flight, and those of this command if it is a batch.
     */
    long reducibleBytes(Command command, ResourceGrowth growth) {
        return pending + (command.bodies() > 1 ? growth.bytes : 0);
    }

    /**
     * Returns the largest users, the largest first. A topic stands for its subscribers unless one of them holds most of
     * their bytes, and a tenant stands for its queue if it holds most of that.
     */
    List<Holding> largest() {
        long now = nanoTime.getAsLong();
        if (ranking.isEmpty() || now - rankedAt >= RANKING_NANOS) {
            ranking = rank();
            rankedAt = now;
        }
        return ranking;
    }

    /** A candidate for {@link #largest}. Its {@code queues} are one queue, or a topic followed by its subscribers. */
    private record Ranked(List<String> queues, long bytes) {}

    private List<Holding> rank() {
        var largest = new PriorityQueue<>(Comparator.comparingLong(Ranked::bytes));
        Consumer<Ranked> offer = candidate -> {
            if (candidate.bytes() > 0 && largest.add(candidate) && largest.size() > Shortage.MAX_NAMED) {
                largest.remove();
            }
        };
        Set<String> inTopics = new HashSet<>();
        usages.state().subscribersByTopic().forEach((topic, subscribers) -> {
            List<String> queues =
                    Stream.concat(Stream.of(topic), subscribers.stream()).toList();
            long bytes = heldBy(queues);
            if (queues.stream().allMatch(queue -> heldBy(queue) < bytes / 4 * 3)) {
                inTopics.addAll(queues);
                offer.accept(new Ranked(queues, bytes));
            }
        });
        usages.all().forEach((queue, usage) -> {
            if (!inTopics.contains(queue)) {
                offer.accept(new Ranked(List.of(queue), resource.heldBy(usage)));
            }
        });
        return largest.stream()
                .sorted(Comparator.comparingLong(Ranked::bytes).reversed())
                .map(this::holderOf)
                .toList();
    }

    private Holding holderOf(Ranked ranked) {
        List<String> queues = ranked.queues();
        String largest = Collections.max(queues, Comparator.comparingLong(this::heldBy));
        Holding tenant = largestTenant(queues.get(0), queues, usages.state().leadingTenants(largest));
        return tenant != null && tenant.bytes() > ranked.bytes() / 2
                ? tenant
                : new Holding(new User(queues.get(0), null), queues, ranked.bytes());
    }
}
