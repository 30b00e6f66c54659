package io.raftqueue.internal.base.heap;

/**
 * The rule by which the users of a limited resource share it: a user may grow while it holds at most {@code factor} times
 * what remains. So the largest user is refused first, and a user that takes all that it may leaves {@code 1 / (factor + 1)}
 * of what it found to the others. The rule needs no quotas and no list of the users.
 *
 * <p>Shares nest: the {@link #room} of a queue is what remains for its tenants. Amounts may have any unit.
 *
 * @param factor at least 1. A larger one gives a lone user more, and leaves less to those that follow
 */
public record ShareFactor(int factor) {
    public ShareFactor {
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
}
