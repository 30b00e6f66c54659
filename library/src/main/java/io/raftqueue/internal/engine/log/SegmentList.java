package io.raftqueue.internal.engine.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The segments with entries, oldest first; the last one is active. Copy-on-write, so readers need no lock. Before the
 * newest snapshot there may be gaps where segments were reclaimed.
 */
final class SegmentList {
    /** @param contiguous position of the first segment after the last gap */
    @SuppressWarnings("ArrayRecordComponent")
    private record Snapshot(Segment[] segments, int contiguous) {}

    @GuardedBy("this")
    private final Set<Segment> toDelete = new HashSet<>();

    private volatile Snapshot current = new Snapshot(new Segment[0], 0);

    Segment[] all() {
        return current.segments;
    }

    Segment active() {
        Segment[] segments = current.segments;
        return segments[segments.length - 1];
    }

    synchronized void add(Segment segment) {
        List<Segment> updated = new ArrayList<>(Arrays.asList(current.segments));
        updated.add(segment);
        update(updated);
    }

    synchronized void remove(Segment segment) {
        List<Segment> remaining = new ArrayList<>(Arrays.asList(current.segments));
        remaining.remove(segment);
        toDelete.remove(segment);
        update(remaining);
    }

    synchronized void replaceAll(Segment only) {
        toDelete.clear();
        update(List.of(only));
    }

    /** Marks segments that will be deleted. The log begins after them now, but they can still be read. */
    synchronized void markForDeletion(List<Segment> segments) {
        toDelete.addAll(segments);
        update(Arrays.asList(current.segments));
    }

    @GuardedBy("this")
    private void update(List<Segment> next) {
        int contiguous = next.size() - 1;
        while (contiguous > 0) {
            Segment later = next.get(contiguous);
            Segment before = next.get(contiguous - 1);
            // The last segment follows the one before it, even while it is empty.
            boolean follows = later.isEmpty() || before.lastIndex() == later.firstIndex() - 1;
            if (!follows || toDelete.contains(before)) {
                break;
            }
            contiguous--;
        }
        current = new Snapshot(next.toArray(new Segment[0]), contiguous);
    }

    @Nullable
    Segment containing(long index) {
        Segment[] segments = current.segments;
        int low = 0;
        int high = segments.length - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            Segment segment = segments[middle];
            if (segment.isEmpty() || segment.firstIndex() > index) {
                high = middle - 1;
            } else if (segment.lastIndex() < index) {
                low = middle + 1;
            } else {
                return segment;
            }
        }
        return null;
    }

    @Nullable
    Segment after(Segment segment) {
        Segment[] segments = current.segments;
        Segment next = null;
        for (int i = segments.length - 1; i >= 0 && segments[i].sequence > segment.sequence; i--) {
            next = segments[i];
        }
        return next;
    }

    /** Returns the first entry after the last gap, or 0 if there are no entries. */
    long firstContiguous() {
        Snapshot snapshot = current;
        return snapshot.segments.length == 0 ? 0 : snapshot.segments[snapshot.contiguous].firstIndex();
    }
}
