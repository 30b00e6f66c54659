package io.raftqueue.internal.engine.replica.capacity;

import io.raftqueue.internal.base.heap.MemoryLimits;
import io.raftqueue.internal.base.heap.ShareFactor;
import java.util.List;

/**
 * Limits how much a user, which is a queue or a tenant, may add to the heap or the disk, so that the largest is refused first.
 *
 * <p>The basic rule: a user may grow until it holds <i>factor</i> times the remaining free space. Thousands of users could still
 * fill the resource together, so two parts of it are reserved for small users: the <i>margin</i>, which is 1/64 of the capacity,
 * and the space {@linkplain Pool#earmarked earmarked} for allocations that cannot be refused. Each tier below says who may use
 * which part. A user's limit is the largest that any tier allows:
 *
 * <pre>
 * Tier             Who                 May use                                    Heap  Disk  Tenants
 * BELOW_LIMIT      anyone              all below the limit, without the factor     x
 * SHARE            anyone              the free space without the withheld parts   x     x     x
 *   step           a larger queue      less by what it holds, up to a segment           x
 *   overdraft      a small queue       also 2/256 of what all queues occupy        x     x
 *   overdraft      a small tenant      its queue gets 3/256 instead                x     x
 * HALF_OF_MARGIN   a tiny user         also half of the margin                     x
 * MARGIN_IN_STEPS  a tiny user         also the margin, in small requests          x
 * WHOLE_MARGIN     a tiny user         also the margin                                   x     x
 * EARMARKED        one that stays tiny also the margin and what is earmarked       x     x
 * BESIDE_RECORDS   anyone              SHARE to MARGIN_IN_STEPS on 1/8 of the      x
 *                                      heap, as if no retry records existed
 *
 * Factor for queues                                                                2     48
 * Factor for the tenants of a queue                                                8     48
 * </pre>
 *
 * <p>A <i>small</i> user holds less than a quarter of the average, even after it has grown. A <i>tiny</i> one holds at most
 * 1/16,384 of the capacity. An overdraft counts in every tier except HALF_OF_MARGIN, so a nearly empty queue may exceed the
 * capacity by about 1 %. On the heap, MARGIN_IN_STEPS and EARMARKED use {@link #tinyOverdraft} instead of the table's.
 *
 * <p>Example: in a heap of 1,024 MiB, the capacity is 704 MiB and the limit for sends 512 MiB. The first queue is refused at
 * 512 MiB (BELOW_LIMIT). That leaves 181 MiB beside the margin, of which the second gets 121 MiB and the third 40 (SHARE).
 * When only the margin is left, small queues can still send, and after them tiny ones.
 */
enum ShareRule {
    QUEUES_ON_HEAP(
            2,
            Tier.BELOW_LIMIT,
            Tier.SHARE,
            Tier.HALF_OF_MARGIN,
            Tier.MARGIN_IN_STEPS,
            Tier.EARMARKED,
            Tier.BESIDE_RECORDS),
    QUEUES_ON_DISK(48, Tier.SHARE, Tier.WHOLE_MARGIN, Tier.EARMARKED),
    TENANTS_ON_HEAP(8, Tier.SHARE, Tier.WHOLE_MARGIN),
    TENANTS_ON_DISK(48, Tier.SHARE, Tier.WHOLE_MARGIN);

    /** Divides {@link MemoryLimits#logIndex} among the queues, without tiers. */
    static final ShareFactor LOG_INDEX = new ShareFactor(16);

    private static final int MARGIN_DIVISOR = 64;

    /** Exceeds the maximum of 10,000 queues, so that equal queues which fill a resource together do not count as tiny. */
    private static final int TINY_DIVISOR = 16_384;

    private static final int SMALL_DIVISOR = 4;

    /** Caps {@link Pool#step}, so that a small disk does not withhold a whole segment from large queues. */
    private static final int MAX_STEP_DIVISOR = 16;

    /** Overdrafts count in 1/256 of the space that all queues occupy. That unit is at most a quarter of the margin. */
    private static final int OVERDRAFT_DIVISOR = 256;

    private static final int OVERDRAFT_OF_SMALL_QUEUE = 2;

    /** Larger than a small queue's, because small tenants must still send when the small queues have used up theirs. */
    private static final int OVERDRAFT_OF_SMALL_TENANT = 3;

    /** The least that {@code MARGIN_IN_STEPS} allows a request: enough for a first message and the tables that it creates. */
    private static final long MIN_STEP_BYTES = 8 << 10;

    private static final int BESIDE_RECORDS_DIVISOR = 8;

    /** The rows of the table. */
    private enum Tier {
        /** Lets one queue use the whole limit for sends, although the factor would stop it earlier. */
        BELOW_LIMIT,
        SHARE,
        /** Only half, so that a few large batches to empty queues cannot take the whole margin. */
        HALF_OF_MARGIN,
        /** A request may add 1/16,384 of the capacity, or 8 KiB if that is more, for each queue that it grows. */
        MARGIN_IN_STEPS,
        /** Has no limit for each request, because a sender cannot split one large message. */
        WHOLE_MARGIN,
        EARMARKED,
        /** Deduplication records cannot be refused. If they fill the heap, this tier still leaves room for small queues. */
        BESIDE_RECORDS
    }

    /**
     * A resource at one moment, in bytes.
     *
     * @param capacity what all users may fill together. On the heap that is {@link MemoryLimits#stateWithReserve}, on the
     *     disk the space up to the watermark, and for tenants what their queue holds and may still add
     * @param free what is left of the capacity, also after the commands in flight; negative if it is overdrawn
     * @param earmarked the part of {@code free} that is needed for growth without admission: on the heap the first plain
     *     message and lease of each idle queue, and on the disk the log's next segment
     * @param belowLimit what is left below {@link MemoryLimits#stateForSends}, or {@link MemoryLimits#stateForLeases} for a
     *     command that drains a queue; negative beyond it
     * @param records the heap of the records that make retries safe, which belong to no queue
     * @param step how much the resource may shrink at once, which on the disk is a segment. Large users stop that much earlier
     */
    record Pool(long capacity, long free, long earmarked, long belowLimit, long records, long step) {
        /** Creates a pool of the heap, which shrinks without steps. */
        Pool(long capacity, long free, long earmarked, long belowLimit, long records) {
            this(capacity, free, earmarked, belowLimit, records, 0);
        }

        /** Creates a pool that is not the heap, and so has neither a limit nor records. What it earmarks is one step. */
        Pool(long capacity, long free, long earmarked) {
            this(capacity, free, earmarked, 0, 0, Math.min(earmarked, capacity / MAX_STEP_DIVISOR));
        }
    }

    /**
     * What entitles a command to the margin.
     *
     * @param overdraft see {@link ShareRule#overdraft}
     * @param tinyOverdraft see {@link ShareRule#tinyOverdraft}
     * @param queues how many queues the command grows
     */
    record Claim(long overdraft, long tinyOverdraft, int queues) {
        static final Claim NONE = new Claim(0, 0, 1);
    }

    private static final List<Tier> TIERS_BESIDE_RECORDS =
            List.of(Tier.SHARE, Tier.HALF_OF_MARGIN, Tier.MARGIN_IN_STEPS);

    @SuppressWarnings("ImmutableEnumChecker") // a record of an int
    private final ShareFactor factor;

    @SuppressWarnings("ImmutableEnumChecker") // unmodifiable
    private final List<Tier> tiers;

    ShareRule(int factor, Tier... tiers) {
        this.factor = new ShareFactor(factor);
        this.tiers = List.of(tiers);
    }

    /** Returns the bytes that a user who holds {@code held} bytes may still add, which are never negative. */
    long room(long held, Pool pool, Claim claim) {
        return mostOf(tiers, held, pool, claim);
    }

    private long mostOf(List<Tier> some, long held, Pool pool, Claim claim) {
        long most = 0;
        for (Tier tier : some) {
            most = Math.max(most, roomIn(tier, held, pool, claim));
        }
        return most;
    }

    private long roomIn(Tier tier, long held, Pool pool, Claim claim) {
        long margin = pool.capacity / MARGIN_DIVISOR;
        long tiny = pool.capacity / TINY_DIVISOR;
        long withMargin = pool.free - pool.earmarked;
        return switch (tier) {
            case BELOW_LIMIT -> pool.belowLimit + claim.overdraft;
            case SHARE -> factor.room(held, withMargin - margin - Math.min(held, pool.step) + claim.overdraft);
            case HALF_OF_MARGIN -> held > tiny ? 0 : factor.room(held, withMargin - margin + margin / 2);
            case MARGIN_IN_STEPS ->
                held > tiny
                        ? 0
                        : Math.min(
                                factor.room(held, withMargin + claim.tinyOverdraft),
                                claim.queues * Math.max(tiny, MIN_STEP_BYTES));
            case WHOLE_MARGIN -> held > tiny ? 0 : factor.room(held, withMargin + claim.overdraft);
            case EARMARKED -> {
                long overdraft = this == QUEUES_ON_HEAP ? claim.tinyOverdraft : claim.overdraft;
                yield Math.min(factor.room(held, pool.free + overdraft), tiny - held);
            }
            case BESIDE_RECORDS ->
                mostOf(
                        TIERS_BESIDE_RECORDS,
                        held,
                        new Pool(
                                pool.capacity / BESIDE_RECORDS_DIVISOR,
                                (withMargin + pool.records) / BESIDE_RECORDS_DIVISOR,
                                0),
                        new Claim(
                                claim.overdraft / BESIDE_RECORDS_DIVISOR,
                                claim.tinyOverdraft / BESIDE_RECORDS_DIVISOR,
                                claim.queues));
        };
    }

    /**
     * Returns how many bytes of the margin a small queue or tenant may use. After large users are refused, the log's index and
     * similar structures keep growing into the margin. Without an overdraft, that would stop the small users too.
     *
     * @param occupied what all queues occupy together
     */
    static long overdraft(long occupied, boolean smallQueue, boolean smallTenant) {
        int units = smallTenant ? OVERDRAFT_OF_SMALL_TENANT : smallQueue ? OVERDRAFT_OF_SMALL_QUEUE : 0;
        return units * (occupied / OVERDRAFT_DIVISOR);
    }

    /**
     * Returns the overdraft of a tiny queue on the heap: 3/256 if it stays empty, falling linearly to 2/256 at the limit for small
     * queues. Above that limit it is 2/256 for a small tenant, and otherwise 0.
     *
     * <p>When thousands of tiny queues are refused, the factor alone would leave the smallest less than one new table page. If
     * their small tenants had 3/256, they would use up the room of the smallest too.
     *
     * @param emptiness see {@link #emptiness}
     */
    static long tinyOverdraft(long occupied, double emptiness, boolean smallTenant) {
        return overdraft(occupied, emptiness > 0 || smallTenant, false)
                + (long) (emptiness * occupied / OVERDRAFT_DIVISOR);
    }

    /** Returns 1 for a user that holds nothing, and less for a larger one, down to 0 if it is not {@linkplain #isSmall small}. */
    static double emptiness(long own, long all, int users) {
        return isSmall(own, all, users) ? 1 - (double) own / smallLimit(all, users) : 0;
    }

    /** Whether a user with {@code own} bytes is small among this many users, who hold {@code all} bytes together. */
    static boolean isSmall(long own, long all, int users) {
        return own < smallLimit(all, users);
    }

    private static long smallLimit(long all, int users) {
        return all / Math.max(1, users) / SMALL_DIVISOR;
    }
}
