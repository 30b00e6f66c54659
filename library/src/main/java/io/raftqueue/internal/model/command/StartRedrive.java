package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.text.ErrorPattern;
import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.base.text.RedriveLimits;
import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Starts a {@code RedriveTask}, and returns it as {@link Result.Redrives}. If an equal one is running, it returns that, so
 * a repeated request does not double the rate. The command names every queue that the task may change, which lets each
 * interface authorize it.
 *
 * @param own whether the task covers the dead letters in the queue itself
 * @param holder the dead-letter queue whose messages from this queue it covers, or null. If it is the queue itself, the
 *     task covers all its waiting messages, and must be the only such task, as in SQS
 * @param toOrigin whether each message returns to the queue in which it died, provided that is among the targets.
 *     Otherwise there is one target
 * @param ids selects messages by id, in ascending order; empty for any
 * @param error selects messages by the id of their {@link ErrorPattern}, unless it is null
 * @param rate the maximum number of messages per second, or 0
 * @param epochMillis the caller's wall clock
 */
public record StartRedrive(
        String queue,
        boolean own,
        @Nullable String holder,
        boolean toOrigin,
        List<String> targets,
        List<Long> ids,
        @Nullable String error,
        int rate,
        long epochMillis)
        implements Command {
    /** How many redrives of one queue may run at once. */
    public static final int MAX_RUNNING = 10;

    public StartRedrive {
        targets = List.copyOf(targets);
        ids = ids.stream().distinct().sorted().toList();
        boolean ambiguous = own && holder != null && (holder.equals(queue) || !ids.isEmpty());
        if (ambiguous || (!own && holder == null)) {
            throw invalid(queue, "needs one place to which its selection refers");
        }
        boolean validTargets;
        if (toOrigin && queue.equals(holder)) {
            validTargets = !targets.isEmpty() && targets.size() <= ReplicatedQueueStats.MAX_QUEUES;
        } else {
            validTargets = targets.size() == 1 && toOrigin == targets.contains(queue);
        }
        if (holder != null && targets.contains(holder)) {
            throw invalid(queue, "cannot lead to " + holder + ", where the messages are: choose another target");
        } else if (!validTargets) {
            throw invalid(queue, "cannot lead to " + targets);
        }
        RedriveLimits.check(ids, error, rate);
    }

    private static IllegalArgumentException invalid(String queue, String reason) {
        return new IllegalArgumentException("a redrive of queue " + queue + " " + reason);
    }

    /** Whether the task empties a dead-letter queue, wherever its messages came from. */
    public boolean drainsQueue() {
        return queue.equals(holder);
    }

    public boolean repeats(StartRedrive earlier) {
        return earlier.equals(
                new StartRedrive(queue, own, holder, toOrigin, targets, ids, error, rate, earlier.epochMillis));
    }

    @Override
    public CommandTag tag() {
        return CommandTag.START_REDRIVE;
    }

    @Override
    public void writeNumbers(LongConsumer out) {
        out.accept(own ? 1 : 0);
        out.accept(holder != null ? 1 : 0);
        out.accept(toOrigin ? 1 : 0);
        out.accept(rate);
        out.accept(epochMillis);
        out.accept(ids.size());
        long previous = 0;
        for (long id : ids) {
            out.accept(id - previous - 1);
            previous = id;
        }
        out.accept(targets.size());
    }

    @Override
    public void forEachOtherQueue(Consumer<String> out) {
        targets.forEach(out);
        if (holder != null) {
            out.accept(holder);
        }
    }

    @Override
    public void writeTexts(Consumer<String> out) {
        out.accept(error == null ? "" : error);
    }

    /** Writes the fields into a snapshot, as they are in a batch. */
    public void write(WireWriter out) {
        writeNumbers(out::putVarint);
        forEachOtherQueue(out::putString);
        writeTexts(out::putString);
    }

    public static StartRedrive read(String queue, WireReader in) {
        boolean own = in.getFlag();
        boolean hasHolder = in.getFlag();
        boolean toOrigin = in.getFlag();
        int rate = in.getSmallNumber("rate of a redrive");
        long epochMillis = in.getNumber("start of a redrive");
        List<Long> ids = new ArrayList<>();
        long id = 0;
        for (int left = in.getCount(0, RedriveLimits.MAX_IDS, 1, "number of ids"); left > 0; left--) {
            id += 1 + in.getVarint(0, Long.MAX_VALUE - 1 - id, "id delta");
            ids.add(id);
        }
        List<String> targets = new ArrayList<>();
        for (int left = in.getCount(1, ReplicatedQueueStats.MAX_QUEUES, 2, "number of targets"); left > 0; left--) {
            targets.add(in.getString(Name.MAX_LENGTH, "queue name"));
        }
        String holder = hasHolder ? in.getString(Name.MAX_LENGTH, "queue name") : null;
        String error = RedriveProgress.readOptional(in, "id of an error");
        try {
            var start = new StartRedrive(queue, own, holder, toOrigin, targets, ids, error, rate, epochMillis);
            start.checkNames();
            return start;
        } catch (IllegalArgumentException e) {
            throw in.malformed(e);
        }
    }

    @Override
    public <C> Result accept(CommandVisitor<C> visitor, C context) {
        return visitor.visit(this, context);
    }
}
