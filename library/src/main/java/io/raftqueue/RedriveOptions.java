package io.raftqueue;

import io.raftqueue.internal.base.text.ErrorPattern;
import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.base.text.RedriveLimits;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Which dead letters a {@linkplain DeadLetters#redrive redrive} selects, where it puts them, and how fast. Immutable.
 *
 * <pre>{@code
 * orders.deadLetters().redrive(RedriveOptions.byError("5b0e1c77a9d2").rate(100));
 * }</pre>
 *
 * @since 0.4.0
 */
public final class RedriveOptions {
    private final List<Long> ids;
    private final @Nullable String error;
    private final @Nullable Boolean moved;
    private final @Nullable String target;
    private final int rate;

    private RedriveOptions(
            List<Long> ids, @Nullable String error, @Nullable Boolean moved, @Nullable String target, int rate) {
        RedriveLimits.check(ids, error, rate);
        this.ids = ids;
        this.error = error;
        this.moved = moved;
        this.target = target;
        this.rate = rate;
    }

    /** Selects all dead letters of the queue, also those that wait in its {@code deadLetterQueue}. */
    public static RedriveOptions all() {
        return new RedriveOptions(List.of(), null, null, null, 0);
    }

    /**
     * Selects dead letters by their ids in the queue itself or, with {@link #moved moved(true)}, in its
     * {@code deadLetterQueue}. Ids of other messages are ignored.
     *
     * @throws IllegalArgumentException unless there are 1 to 1,000 ids, all positive
     */
    public static RedriveOptions byIds(Collection<Long> ids) {
        if (ids.isEmpty()) {
            throw new IllegalArgumentException("a redrive by ids needs at least one");
        }
        return new RedriveOptions(List.copyOf(ids), null, false, null, 0);
    }

    /**
     * Selects the dead letters with one kind of error, also those that wait in the {@code deadLetterQueue}.
     *
     * @param errorId as listed by {@code queue errors}, or from {@link #errorId}
     * @throws IllegalArgumentException if it is not the id of an error
     */
    public static RedriveOptions byError(String errorId) {
        return new RedriveOptions(List.of(), Objects.requireNonNull(errorId, "errorId"), null, null, 0);
    }

    /**
     * Returns the id that an error shares with all that differ from it only in numbers, ids or stack frames.
     *
     * @param errorText such as {@link MessageStatus#error()}
     */
    public static String errorId(String errorText) {
        return ErrorPattern.of(errorText).id();
    }

    /** Returns a copy that selects only among the dead letters that were moved to the {@code deadLetterQueue}, or only among the others. */
    public RedriveOptions moved(boolean moved) {
        return new RedriveOptions(ids, error, moved, target, rate);
    }

    /**
     * Returns a copy that moves the messages to this queue, which must exist. By default they return to their own.
     *
     * @throws IllegalArgumentException if the name is invalid
     */
    public RedriveOptions to(String queue) {
        return new RedriveOptions(ids, error, moved, Name.checked("queue name", queue), rate);
    }

    /**
     * Returns a copy with a maximum rate.
     *
     * @param messagesPerSecond up to 1,000,000; 0, the default, for no limit
     * @throws IllegalArgumentException if it is out of range
     */
    public RedriveOptions rate(int messagesPerSecond) {
        return new RedriveOptions(ids, error, moved, target, messagesPerSecond);
    }

    /** Returns the maximum number of messages per second, or 0 for no limit. */
    public int rate() {
        return rate;
    }

    /** Returns the selected ids; empty unless the selection is by id. */
    public List<Long> ids() {
        return ids;
    }

    /** Returns the id of the selected error, or null. */
    public @Nullable String error() {
        return error;
    }

    /** Returns whether dead letters in the queue itself are selected. */
    public boolean includesOwn() {
        return moved == null || !moved;
    }

    /** Returns whether dead letters in the {@code deadLetterQueue} are selected. */
    public boolean includesMoved() {
        return moved == null || moved;
    }

    /** Returns the queue to move the messages to, or null for their own. */
    public @Nullable String target() {
        return target;
    }

    @Override
    public String toString() {
        return "RedriveOptions[ids=" + ids + ", error=" + error + ", moved=" + moved + ", target=" + target + ", rate="
                + rate + "]";
    }
}
