package io.raftqueue.internal.node.fetch;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A FIFO wait queue of callers, as an intrusive linked list. A prefix of the callers is covered, which means that
 * the fetches in flight may serve that many callers. When one of them leaves, the next can be covered. Operations take
 * constant time unless stated otherwise. Not thread-safe.
 */
final class CallerQueue {
    @Nullable
    Caller<?> first;

    private @Nullable Caller<?> last;

    /** The first caller for whom no fetch is in flight. */
    @Nullable
    Caller<?> firstUncovered;

    int size;
    int covered;

    /** The sequence number of the newest caller. */
    long lastSequence;

    boolean isCovered(Caller<?> caller) {
        return caller.enqueued && (firstUncovered == null || caller.sequence < firstUncovered.sequence);
    }

    /** Takes time in proportion to the number of covered callers. */
    boolean coversCallerThatIsNotWaiting() {
        for (Caller<?> caller = first; caller != null && caller != firstUncovered; caller = caller.next) {
            if (!caller.waiting) {
                return true;
            }
        }
        return false;
    }

    void add(Caller<?> caller) {
        caller.sequence = ++lastSequence;
        caller.enqueued = true;
        caller.prev = last;
        if (last == null) {
            first = caller;
        } else {
            last.next = caller;
        }
        last = caller;
        firstUncovered = firstUncovered == null ? caller : firstUncovered;
        size++;
    }

    /** Removes a caller. Returns false if it was not enqueued. */
    boolean remove(Caller<?> caller) {
        if (!caller.enqueued) {
            return false;
        }
        covered -= isCovered(caller) ? 1 : 0;
        firstUncovered = firstUncovered == caller ? caller.next : firstUncovered;
        Caller<?> before = caller.prev;
        Caller<?> after = caller.next;
        if (before == null) {
            first = after;
        } else {
            before.next = after;
        }
        if (after == null) {
            last = before;
        } else {
            after.prev = before;
        }
        caller.prev = null;
        caller.next = null;
        caller.enqueued = false;
        size--;
        return true;
    }

    /** Covers one more caller and returns it, or null if all are covered. */
    @Nullable
    Caller<?> coverNext() {
        Caller<?> caller = firstUncovered;
        if (caller != null) {
            firstUncovered = caller.next;
            covered++;
        }
        return caller;
    }

    /** Requires a covered caller. */
    Caller<?> lastCovered() {
        return Objects.requireNonNull(firstUncovered == null ? last : firstUncovered.prev);
    }

    void uncoverLast() {
        firstUncovered = lastCovered();
        covered--;
    }
}
