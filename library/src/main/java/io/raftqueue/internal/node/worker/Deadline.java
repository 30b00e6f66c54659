package io.raftqueue.internal.node.worker;

/** A point in time that may be unset. Times are compared by their difference, because they may wrap around. */
final class Deadline {
    private boolean set;
    private long at;

    /** Sets the deadline, unless it is already set to an earlier time. */
    void setNoLaterThan(long time) {
        if (!set || time - at < 0) {
            set = true;
            at = time;
        }
    }

    void clear() {
        set = false;
    }

    boolean isSet() {
        return set;
    }

    /** Returns the time left, which is negative once the deadline has passed, or {@code Long.MAX_VALUE} if unset. */
    long remaining(long now) {
        return set ? at - now : Long.MAX_VALUE;
    }

    /** Unsets the deadline if it has been reached, and returns whether it has. */
    boolean expire(long now) {
        boolean due = remaining(now) <= 0;
        set &= !due;
        return due;
    }
}
