package io.raftqueue.internal.log;

import java.util.ArrayList;
import java.util.List;

/** Finds the missing ids in a range. An id may be found several times. */
final class IdGaps {
    private record Gap(long from, long to) {}

    private List<Gap> gaps = new ArrayList<>();

    /** Starts with all ids in {@code from <= id < to} missing. */
    IdGaps(long from, long to) {
        add(gaps, from, to);
    }

    private static void add(List<Gap> gaps, long from, long to) {
        if (from < to) {
            gaps.add(new Gap(from, to));
        }
    }

    void markFound(RunList runs) {
        List<Gap> remaining = new ArrayList<>();
        for (Gap gap : gaps) {
            long[] next = {gap.from};
            runs.forEach(gap.from, gap.to, (firstId, count, entry, slot) -> {
                add(remaining, next[0], firstId);
                next[0] = firstId + count;
            });
            add(remaining, next[0], gap.to);
        }
        gaps = remaining;
    }

    /** Returns the ids in {@code from <= id < to} that were found, in order. */
    List<MessageRange> between(long queueUid, long from, long to) {
        List<MessageRange> found = new ArrayList<>();
        long next = from;
        for (Gap gap : gaps) {
            if (gap.from > next) {
                found.add(new MessageRange(queueUid, next, gap.from - next));
            }
            next = gap.to;
        }
        if (next < to) {
            found.add(new MessageRange(queueUid, next, to - next));
        }
        return found;
    }

    long count() {
        return gaps.stream().mapToLong(gap -> gap.to - gap.from).sum();
    }
}
