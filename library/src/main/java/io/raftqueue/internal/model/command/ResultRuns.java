package io.raftqueue.internal.model.command;

import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import java.util.RandomAccess;
import org.jspecify.annotations.Nullable;

/**
 * A run-length encoded list of results, as written by {@link ResultCodec}. A run takes constant space, so a small input
 * never decodes to a large object.
 */
public final class ResultRuns extends AbstractList<Result> implements RandomAccess {
    /**
     * The results at {@code from, from + 1, …}, up to the next run.
     *
     * @param first the result at {@code from}
     */
    private record Run(int from, Result first) {}

    private final List<Run> runs = new ArrayList<>();
    private int size;

    /** Returns the result {@code offset} positions after this one in a run, or null if its ids would overflow. */
    public static @Nullable Result following(Result result, int offset) {
        if (result instanceof Result.Sent sent) {
            long id = sent.firstId() + (long) sent.count() * offset;
            return id < 0 ? null : new Result.Sent(id, sent.count());
        } else if (result instanceof Result.Taken taken) {
            long distance = (long) taken.count() * offset;
            long id = taken.firstId() + distance;
            long body = taken.firstBody() + distance;
            return id < 0 || body < 0
                    ? null
                    : new Result.Taken(taken.queueUid(), id, taken.count(), taken.bodyQueue(), body);
        } else if (result instanceof Result.Leased leased) {
            long distance = (long) leased.count() * offset;
            return leased.firstId() + distance < 0 || leased.firstBody() + distance < 0
                    ? null
                    : leased.slice(distance, leased.count());
        }
        return result;
    }

    /** Appends a run. All of its results must exist: see {@link #following}. */
    void addRun(Result first, int length) {
        runs.add(new Run(size, first));
        size += length;
    }

    @Override
    public int size() {
        return size;
    }

    @Override
    public Result get(int index) {
        if (index < 0 || index >= size) {
            throw new IndexOutOfBoundsException("no result " + index + " among " + size);
        }
        int low = 0;
        int high = runs.size() - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (runs.get(middle).from <= index) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        Run run = runs.get(low);
        Result result = following(run.first, index - run.from);
        if (result == null) {
            throw new IllegalStateException("a run from " + run.first + " is too long to have been read");
        }
        return result;
    }
}
