package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What is reported about a redrive, and kept after its end.
 *
 * @param id counts the redrives of its queue
 * @param drainsQueue see {@link StartRedrive#drainsQueue}
 * @param target null if the messages return to their origin
 * @param total how many messages there were to examine at the start
 * @param skipped selected messages that stayed: leased, too large for the target, of unknown origin, or behind a
 *     skipped one of their group
 */
public record RedriveProgress(
        long id,
        boolean drainsQueue,
        @Nullable String target,
        @Nullable String error,
        int rate,
        long startedAtMillis,
        State state,
        long total,
        long examined,
        long moved,
        long skipped) {
    /** The order is that of the wire format. */
    public enum State {
        RUNNING,
        /** Waits for capacity in the target. */
        TARGET_FULL,
        COMPLETED,
        CANCELLED,
        TARGET_DELETED,
        /** Has moved all messages but those whose origin is not among its targets. */
        ORIGIN_UNKNOWN,
        /** Waits for disk space, because a move writes the body again. */
        DISK_FULL,
        /** Waits for heap, which each message needs in the target. */
        HEAP_FULL;

        public boolean hasEnded() {
            return this != RUNNING && this != TARGET_FULL && this != DISK_FULL && this != HEAP_FULL;
        }
    }

    /** How many ended redrives a queue keeps. */
    public static final int MAX_ENDED = 10;

    private static final List<State> STATES = List.of(State.values());

    public RedriveProgress with(State next) {
        return new RedriveProgress(
                id, drainsQueue, target, error, rate, startedAtMillis, next, total, examined, moved, skipped);
    }

    public RedriveProgress plus(int moreExamined, int moreMoved, int moreSkipped) {
        return new RedriveProgress(
                id,
                drainsQueue,
                target,
                error,
                rate,
                startedAtMillis,
                state,
                total,
                examined + moreExamined,
                moved + moreMoved,
                skipped + moreSkipped);
    }

    public void write(WireWriter out) {
        out.putVarint(id)
                .putFlag(drainsQueue)
                .putString(target == null ? "" : target)
                .putString(error == null ? "" : error)
                .putVarint(rate)
                .putVarint(startedAtMillis)
                .putVarint(STATES.indexOf(state))
                .putVarint(total)
                .putVarint(examined)
                .putVarint(moved)
                .putVarint(skipped);
    }

    public static RedriveProgress read(WireReader in) {
        return new RedriveProgress(
                in.getNumber("id of a redrive"),
                in.getFlag(),
                readOptional(in, "target of a redrive"),
                readOptional(in, "id of an error"),
                in.getSmallNumber("rate of a redrive"),
                in.getNumber("start of a redrive"),
                STATES.get((int) in.getVarint(0, STATES.size() - 1, "state of a redrive")),
                in.getNumber("messages to examine"),
                in.getNumber("examined messages"),
                in.getNumber("moved messages"),
                in.getNumber("skipped messages"));
    }

    public static void writeAll(List<RedriveProgress> all, WireWriter out) {
        out.putVarint(all.size());
        all.forEach(progress -> progress.write(out));
    }

    public static List<RedriveProgress> readAll(WireReader in) {
        return in.getList(0, StartRedrive.MAX_RUNNING + MAX_ENDED, 11, "number of redrives", RedriveProgress::read);
    }

    static @Nullable String readOptional(WireReader in, String name) {
        String text = in.getString(Name.MAX_LENGTH, name);
        return text.isEmpty() ? null : text;
    }
}
