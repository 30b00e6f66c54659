package io.raftqueue.internal.engine.log;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Messages of one queue with consecutive ids: {@code firstId <= id < firstId + count}. */
public record MessageRange(long queueUid, long firstId, long count) {
    long end() {
        return firstId + count;
    }

    /** Splits this range by whether the messages are in one of {@code ranges}, which are disjoint and ascending. */
    void split(List<MessageRange> ranges, List<MessageRange> inside, List<MessageRange> outside) {
        long at = firstId;
        for (MessageRange range : ranges) {
            long from = Math.max(at, range.firstId());
            long to = Math.min(end(), range.end());
            if (from < to) {
                add(at, from, outside);
                add(from, to, inside);
                at = to;
            }
        }
        add(at, end(), outside);
    }

    /** Returns the messages of {@code ranges} that are not excluded. Both lists may span queues. */
    static List<MessageRange> without(List<MessageRange> ranges, List<MessageRange> excluded) {
        Map<Long, List<MessageRange>> byQueue = excluded.stream()
                .collect(Collectors.groupingBy(
                        MessageRange::queueUid,
                        Collectors.collectingAndThen(Collectors.toList(), MessageRange::merged)));
        List<MessageRange> rest = new ArrayList<>();
        ranges.forEach(range -> range.split(byQueue.getOrDefault(range.queueUid, List.of()), new ArrayList<>(), rest));
        return rest;
    }

    private void add(long from, long to, List<MessageRange> ranges) {
        if (from < to) {
            ranges.add(new MessageRange(queueUid, from, to - from));
        }
    }

    /** Merges ranges of one queue into the fewest disjoint ranges. */
    static List<MessageRange> merged(List<MessageRange> ofOneQueue) {
        List<MessageRange> sorted = new ArrayList<>(ofOneQueue);
        sorted.sort(Comparator.comparingLong(MessageRange::firstId));
        List<MessageRange> merged = new ArrayList<>();
        for (MessageRange range : sorted) {
            MessageRange last = merged.isEmpty() ? null : merged.get(merged.size() - 1);
            if (last == null || range.firstId() > last.end()) {
                merged.add(range);
            } else if (range.end() > last.end()) {
                long count = range.end() - last.firstId();
                merged.set(merged.size() - 1, new MessageRange(last.queueUid(), last.firstId(), count));
            }
        }
        return merged;
    }
}
