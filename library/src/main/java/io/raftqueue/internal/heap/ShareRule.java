package io.raftqueue.internal.heap;

/**
 * The rule by which the users of a limited resource share it: a user may grow while it holds at most {@code factor} times
 * what remains. So the largest user is refused first, and a user that takes all that it may leaves {@code 1 / (factor + 1)}
 * of what it found to the others. The rule needs no quotas and no list of the users.
 *
 * <p>Shares nest: the {@link #room} of a queue is what remains for its tenants. Amounts may have any unit.
 *
 * @param factor at least 1. A larger one gives a lone user more, and leaves less to those that follow
 */
public record ShareRule(int factor) {
    private static final int MARGIN_DIVISOR = 64;

    /** Above the limit on queues, so that equal queues which fill a resource together do not count as tiny. */
    private static final int TINY_DIVISOR = 16_384;

    /** In a heap of any size, a step admits a first message with the tables that it creates. */
    private static final long MIN_STEP_BYTES = 8 << 10;

    public ShareRule {
        if (factor < 1) {
            throw new IllegalArgumentException("the factor must be at least 1, but is " + factor);
        }
    }

    /**
     * Returns how much a user may still add, which is at most what remains, and never negative.
     *
     * @param held what the user holds
     * @param remaining what no user holds; negative if the resource is overdrawn
     */
    public long room(long held, long remaining) {
        if (remaining <= 0) {
            return 0;
        }
        // This is (factor * remaining - held) / (factor + 1), without a product that could overflow.
        long parts = factor + 1L;
        return Math.max(0, remaining / parts * factor + Math.floorDiv(remaining % parts * factor - held, parts));
    }

    /** Whether a user may add {@code more}. The other arguments are those of {@link #room}, before the addition. */
    public boolean allows(long held, long more, long remaining) {
        return more <= room(held, remaining);
    }

    /**
     * Like {@link #room}, but the last 1/64 of the resource is only for users that hold next to nothing. Thousands of equal
     * users would otherwise leave less than a measured resource fluctuates.
     *
     * @param capacity the size of the whole resource
     */
    public long roomWithMargin(long held, long remaining, long capacity) {
        return room(held, held <= capacity / TINY_DIVISOR ? remaining : remaining - capacity / MARGIN_DIVISOR);
    }

    /**
     * Like {@link #roomWithMargin}, but the second half of the margin is given out only in tiny steps, so that a few large requests
     * of empty users cannot take it. It suits the heap, where a request that is large for each queue can be split.
     *
     * @param capacity the size of the whole resource, in bytes
     * @param overdraft how much of the margin this user may take even if it is not tiny
     * @param steps how many steps it may take at once, because it consists of that many queues
     */
    public long roomWithRationedMargin(long held, long remaining, long capacity, long overdraft, int steps) {
        long margin = capacity / MARGIN_DIVISOR;
        long tiny = capacity / TINY_DIVISOR;
        if (held > tiny) {
            return room(held, remaining - margin + overdraft);
        }
        long rationed = Math.min(room(held, remaining + overdraft), steps * Math.max(tiny, MIN_STEP_BYTES));
        return Math.max(rationed, room(held, remaining - margin + Math.max(overdraft, margin / 2)));
    }

    /** Like {@link #room}, for a part of the resource that is only for users that hold next to nothing even after they have grown. */
    public long roomWhileTiny(long held, long remaining, long capacity) {
        return Math.min(room(held, remaining), Math.max(0, capacity / TINY_DIVISOR - held));
    }
}
