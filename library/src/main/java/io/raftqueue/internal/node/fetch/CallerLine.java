package io.raftqueue.internal.node.fetch;

import org.jspecify.annotations.Nullable;

/**
 * A FIFO wait queue of callers, as an intrusive linked list. A prefix of the callers is covered, which means that
 * fetches are in flight for that many callers. When one of them leaves, the next can be covered. All operations take
 * constant time. Not thread-safe.
 */
final class CallerLine {
    @Nullable
    Caller<?> first;

    private @Nullable Caller<?> last;

    /** The first caller for whom no fetch is in flight. */
    @Nullable
    Caller<?> firstUncovered;

    int size;
    int covered;

    /** The sequence number of the newest caller. */
    long lastNumber;

    boolean isCovered(Caller<?> caller) {
        return caller.inLine && (firstUncovered == null || caller.number < firstUncovered.number);
    }

    void add(Caller<?> caller) {
        caller.number = ++lastNumber;
        caller.inLine = true;
        caller.before = last;
        if (last == null) {
            first = caller;
        } else {
            last.after = caller;
        }
        last = caller;
        firstUncovered = firstUncovered == null ? caller : firstUncovered;
        size++;
    }

    /** Removes a caller. Returns false if it was not enqueued. */
    boolean remove(Caller<?> caller) {
        if (!caller.inLine) {
            return false;
        }
        covered -= isCovered(caller) ? 1 : 0;
        firstUncovered = firstUncovered == caller ? caller.after : firstUncovered;
        Caller<?> before = caller.before;
        Caller<?> after = caller.after;
        if (before == null) {
            first = after;
        } else {
            before.after = after;
        }
        if (after == null) {
            last = before;
        } else {
            after.before = before;
        }
        caller.before = null;
        caller.after = null;
        caller.inLine = false;
        size--;
        return true;
    }

    /** Covers one more caller and returns it, or null if all are covered. */
    @Nullable
    Caller<?> coverNext() {
        Caller<?> caller = firstUncovered;
        if (caller != null) {
            firstUncovered = caller.after;
            covered++;
        }
        return caller;
    }

    /** Uncovers the last covered caller and returns it, or null if there is none. */
    @Nullable
    Caller<?> uncoverLast() {
        Caller<?> caller = firstUncovered == null ? last : firstUncovered.before;
        if (caller != null) {
            firstUncovered = caller;
            covered--;
        }
        return caller;
    }
}
