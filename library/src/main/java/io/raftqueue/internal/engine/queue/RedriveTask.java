package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.RedriveProgress;
import io.raftqueue.internal.model.command.RedriveProgress.State;
import io.raftqueue.internal.model.command.RedriveStep;
import io.raftqueue.internal.model.command.Rewritten;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StartRedrive;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A running redrive. It passes once through the ids that existed at its start, first in the dead-letter queue, which has
 * the older dead letters, and then in the queue itself. So it ends even if every message fails again. Its position changes
 * in the same step as the messages, and any leader continues from there. It leaves the letters that die after its start,
 * because earlier ones of their groups may be in a part of the dead-letter queue that it does not cover.
 */
final class RedriveTask {
    private static final long MICROS_PER_SECOND = 1_000_000;
    private static final long MICROS_PER_MILLI = 1_000;

    /** How much of a delay, such as a failover or a full target, a task with a rate catches up on. */
    private static final long BURST_MICROS = 500_000;

    /** Beyond this many groups with a skipped message, all grouped messages are skipped. */
    private static final int MAX_SKIPPED_GROUPS = 1_000;

    private static final int GROUP_BYTES = 64;
    private static final int ID_BYTES = 24;
    private static final int TARGET_BYTES = 128;

    /** The ids that remain to be examined in one queue. */
    private static final class Remaining {
        long next;
        long end;

        boolean isEmpty() {
            return next >= end;
        }
    }

    final StartRedrive plan;
    private RedriveProgress progress;
    private final Remaining inHolder = new Remaining();
    private final Remaining inQueue = new Remaining();

    /** The number of applied steps. It makes a step of a former leader stale. */
    private long steps;

    /** The cluster time up to which the rate has been used. */
    private long usedUntilMicros;

    /** In cluster time. */
    private long startedAt;

    /** The hashes of the groups in which a message was skipped. Their later messages must not overtake it. */
    private final TreeSet<Long> skippedGroups = new TreeSet<>();

    private final AppendedGroups appendedGroups = new AppendedGroups();

    private boolean metUnknownOrigin;

    /** In {@link State#TARGET_FULL}: the index of that target, and the size of the message that waits for it. */
    private int fullTarget;

    private int waitingBytes;

    private RedriveTask(StartRedrive plan, RedriveProgress progress) {
        this.plan = plan;
        this.progress = progress;
    }

    static RedriveTask start(long id, StartRedrive plan, QueueData queue, BatchContext batch) {
        QueueData holder = plan.holder() == null ? null : batch.queues.find(plan.holder());
        long held = holder == null ? 0 : holder.liveCount();
        long own = plan.own() ? queue.tracked.dead() : 0;
        var task = new RedriveTask(
                plan,
                new RedriveProgress(
                        id,
                        plan.drainsQueue(),
                        plan.toOrigin() ? null : plan.targets().get(0),
                        plan.error(),
                        plan.rate(),
                        plan.epochMillis(),
                        held + own == 0 ? State.COMPLETED : State.RUNNING,
                        plan.ids().isEmpty() ? held + own : plan.ids().size(),
                        0,
                        0,
                        0));
        task.inHolder.end = holder == null || held == 0 ? 0 : holder.nextId();
        task.inQueue.end = own == 0 ? 0 : queue.nextId();
        task.startedAt = batch.time;
        task.usedUntilMicros = batch.time * MICROS_PER_MILLI;
        return task;
    }

    RedriveProgress progress() {
        return progress;
    }

    void cancel() {
        progress = progress.with(State.CANCELLED);
    }

    boolean awaits(TrackedMessage dead) {
        return dead.id >= inQueue.next
                && dead.id < inQueue.end
                && dead.until <= startedAt
                && (plan.ids().isEmpty() || Collections.binarySearch(plan.ids(), dead.id) >= 0);
    }

    /** Whether the task has reached the dead letters of the queue itself. */
    private boolean isInQueue() {
        return inHolder.isEmpty();
    }

    private Remaining remaining() {
        return isInQueue() ? inQueue : inHolder;
    }

    /** Returns null if the dead-letter queue was deleted. */
    private @Nullable QueueData source(Queues queues) {
        return queues.find(isInQueue() || plan.holder() == null ? plan.queue() : plan.holder());
    }

    private long unusedSinceMicros(long time) {
        return Math.max(usedUntilMicros, time * MICROS_PER_MILLI - BURST_MICROS - MICROS_PER_SECOND / plan.rate());
    }

    /** Returns how many messages the rate allows at this time. */
    private long allowance(long time) {
        return plan.rate() == 0
                ? Long.MAX_VALUE
                : (time * MICROS_PER_MILLI - unusedSinceMicros(time)) * plan.rate() / MICROS_PER_SECOND;
    }

    /** Whether a step would change something. */
    boolean isDue(Queues queues, long time) {
        return allowance(time) > 0 && !(progress.state() == State.TARGET_FULL && isStillBlocked(queues));
    }

    private boolean isStillBlocked(Queues queues) {
        QueueData source = source(queues);
        QueueData target = queues.find(plan.targets().get(fullTarget));
        StoredMessage waiting = source == null ? null : source.find(remaining().next);
        return waiting != null
                && waiting.state().isDead() == isInQueue()
                && target != null
                && !neverFits(target, waitingBytes)
                && !target.hasCapacityFor(1, waitingBytes);
    }

    private static boolean neverFits(QueueData target, int bytes) {
        long maxBytes = target.setting(Setting.MAX_BYTES);
        long maxMessageBytes = target.setting(Setting.MAX_MESSAGE_BYTES);
        return (maxBytes > 0 && bytes > maxBytes) || (maxMessageBytes > 0 && bytes > maxMessageBytes);
    }

    /** Returns up to {@code limit} of the next messages to examine. */
    RedrivePage nextPage(Queues queues, long appliedIndex, long time, int limit) {
        QueueData source = source(queues);
        List<StoredMessage> messages = source == null ? List.of() : nextMessages(source, limit);
        return new RedrivePage(
                plan,
                new RedriveStep.Basis(owner(queues).uid(), progress.id(), steps, appliedIndex),
                progress.state(),
                isInQueue(),
                messages.stream()
                        .filter(message -> !diedAfterStart(message, queues))
                        .toList(),
                source == null ? Set.of() : idsToAppend(source, messages),
                messages.size() == limit ? messages.get(limit - 1).id() + 1 : remaining().end,
                allowance(time),
                plan.targets().stream()
                        .map(name -> RedrivePage.Target.of(name, queues.find(name)))
                        .toList());
    }

    private boolean diedAfterStart(StoredMessage message, Queues queues) {
        return message.diedAt() > startedAt && queues.rules().has(Rule.REDRIVES_GROUPS_IN_ORDER);
    }

    /** Returns the dead letters that return to their own queue, but not to their original positions. */
    private Set<Long> idsToAppend(QueueData source, List<StoredMessage> messages) {
        Set<Long> ids = new TreeSet<>();
        if (isInQueue() && !appendedGroups.isEmpty()) {
            messages.stream()
                    .map(StoredMessage::id)
                    .filter(id -> appendedGroups.precede(Objects.requireNonNull(source.tracked.find(id))))
                    .forEach(ids::add);
        }
        return ids;
    }

    private List<StoredMessage> nextMessages(QueueData source, int limit) {
        Remaining ids = remaining();
        Set<StoredState> states =
                isInQueue() ? StoredState.DEAD : EnumSet.of(StoredState.READY, StoredState.DELAYED, StoredState.LEASED);
        Stream<StoredMessage> found = plan.ids().isEmpty()
                ? source.messages(states, ids.next, limit).stream()
                : plan.ids().stream().filter(id -> id >= ids.next).flatMap(id -> Stream.ofNullable(source.find(id)));
        return found.filter(message -> message.id() < ids.end && states.contains(message.state()))
                .limit(limit)
                .toList();
    }

    void apply(RedriveStep step, BatchContext batch) {
        if (step.basis().steps() != steps) {
            return;
        }
        steps++;
        progress = progress.with(step.shortage().state());
        long movedBefore = progress.moved();
        QueueData source = source(batch.queues);
        RedriveStep.Selected stop = source == null ? null : applyAll(step, source, batch);
        remaining().next = stop == null ? step.nextId() : stop.id();
        progress = progress.plus(stop == null ? step.examined() : stop.position(), 0, 0);
        if (plan.rate() > 0) {
            usedUntilMicros =
                    unusedSinceMicros(batch.time) + (progress.moved() - movedBefore) * MICROS_PER_SECOND / plan.rate();
        }
        if (remaining().isEmpty()) {
            progress = progress.with(metUnknownOrigin ? State.ORIGIN_UNKNOWN : State.COMPLETED);
        }
    }

    /** Returns the message that no other may overtake, or null if all were dealt with. */
    private RedriveStep.@Nullable Selected applyAll(RedriveStep step, QueueData source, BatchContext batch) {
        batch.queues.touched.add(source);
        boolean appends = batch.queues.rules().has(Rule.REDRIVES_GROUPS_IN_ORDER);
        int bodies = 0;
        for (RedriveStep.Selected selected : step.selected()) {
            int body = selected.moves() ? bodies++ : -1;
            StoredMessage message = source.find(selected.id());
            if (message == null || message.state().isDead() != isInQueue() || diedAfterStart(message, batch.queues)) {
                continue;
            }
            TrackedMessage tracked = source.tracked.find(selected.id());
            long group = tracked == null ? 0 : tracked.group;
            if (isInQueue() && tracked != null && tracked.entry > step.basis().readAtIndex()) {
                return selected; // requeued and failed again, perhaps with another error
            } else if (message.state() == StoredState.LEASED || isSkipped(group)) {
                skip(group);
            } else if (isInQueue() && plan.toOrigin() && !(appends && selected.moves())) {
                batch.deliveries.requeue(source, new DeliveryCommand.Requeue(source.name(), selected.id(), 1));
                progress = progress.plus(0, 1, 0);
            } else if (!selected.moves() || selected.target() >= plan.targets().size()) {
                metUnknownOrigin = true;
                progress = progress.plus(0, 0, 1);
            } else if (!RedriveRules.isUnchanged(message, step.moved().get(body))
                    || !move(source, selected.target(), step.moved().get(body), batch.slot + body, batch)) {
                return selected;
            }
        }
        return null;
    }

    private boolean isSkipped(long group) {
        return group != 0 && (skippedGroups.size() == MAX_SKIPPED_GROUPS || skippedGroups.contains(group));
    }

    /** @param group 0 for none */
    private void skip(long group) {
        progress = progress.plus(0, 0, 1);
        if (group != 0 && !isSkipped(group)) {
            skippedGroups.add(group);
        }
    }

    /** Returns whether the task may continue with the next message. */
    private boolean move(QueueData source, int targetIndex, Rewritten message, int slot, BatchContext batch) {
        QueueData target = batch.queues.find(plan.targets().get(targetIndex));
        int bytes = message.content().size();
        if (target == null || RedriveRules.checkTarget(source, target) != null) {
            progress = progress.with(State.TARGET_DELETED);
        } else if (neverFits(target, bytes)) {
            skip(Groups.hash(message.content().group()));
        } else if (RedriveRules.move(source, target, owner(batch.queues), message, slot, batch)) {
            progress = progress.plus(0, 1, 0);
            boolean precedesRequeues = plan.toOrigin() && !isInQueue() && !inQueue.isEmpty();
            if (precedesRequeues && batch.queues.rules().has(Rule.REDRIVES_GROUPS_IN_ORDER)) {
                appendedGroups.add(message.content());
            }
        } else {
            progress = progress.with(State.TARGET_FULL);
            fullTarget = targetIndex;
            waitingBytes = bytes;
        }
        return progress.state() == State.RUNNING;
    }

    private QueueData owner(Queues queues) {
        return Objects.requireNonNull(queues.find(plan.queue()));
    }

    long heapBytes() {
        return (long) GROUP_BYTES * skippedGroups.size()
                + appendedGroups.heapBytes()
                + (long) ID_BYTES * plan.ids().size()
                + (long) TARGET_BYTES * plan.targets().size();
    }

    void write(WireWriter out, int level) {
        plan.write(out);
        progress.write(out);
        out.putVarint(inHolder.next)
                .putVarint(inHolder.end)
                .putVarint(inQueue.next)
                .putVarint(inQueue.end);
        out.putVarint(steps)
                .putVarint(usedUntilMicros)
                .putFlag(metUnknownOrigin)
                .putVarint(fullTarget)
                .putVarint(waitingBytes);
        out.putVarint(startedAt).putVarint(skippedGroups.size());
        skippedGroups.forEach(out::putLong);
        if (level >= CommandCodec.LEVEL_9) {
            appendedGroups.write(out);
        }
    }

    static RedriveTask read(String queue, WireReader in, int level) {
        var task = new RedriveTask(StartRedrive.read(queue, in), RedriveProgress.read(in));
        for (Remaining ids : List.of(task.inHolder, task.inQueue)) {
            ids.next = in.getNumber("next id of a redrive");
            ids.end = in.getNumber("end of a redrive");
        }
        task.steps = in.getNumber("steps of a redrive");
        task.usedUntilMicros = in.getNumber("time of a redrive");
        task.metUnknownOrigin = in.getFlag();
        task.fullTarget = (int) in.getVarint(0, task.plan.targets().size() - 1, "full target");
        task.waitingBytes = in.getSmallNumber("size of a waiting message");
        task.startedAt = in.getNumber("cluster time of a redrive's start");
        for (int left = in.getCount(0, MAX_SKIPPED_GROUPS, Long.BYTES, "number of skipped groups"); left > 0; left--) {
            long group = in.getLong();
            if (task.skippedGroups.ceiling(group) != null) {
                throw in.malformed("skipped groups out of order");
            }
            task.skippedGroups.add(group);
        }
        if (level >= CommandCodec.LEVEL_9) {
            task.appendedGroups.read(in);
        }
        return task;
    }
}
