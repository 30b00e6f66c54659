package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.text.ErrorPattern;
import io.raftqueue.internal.base.text.MessageSizes;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Origin;
import io.raftqueue.internal.model.command.Redrive;
import io.raftqueue.internal.model.command.RedriveProgress;
import io.raftqueue.internal.model.command.RedriveStep;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Rewritten;
import io.raftqueue.internal.model.command.StartRedrive;
import io.raftqueue.internal.model.command.StoredMessage;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The next messages of a redrive, from which the leader prepares a {@link RedriveStep}. It refers to no state, so any one
 * thread may read the bodies. An instance prepares one step.
 */
public final class RedrivePage {
    /** Keeps a step small enough not to delay the sends that share its log. */
    private static final int MAX_MOVED_BYTES = 256 << 10;

    private static final int MAX_READ_BYTES = 4 << 20;

    /** Reads from the log. */
    public interface BodyReader {
        /** Returns null if the log no longer has that body. */
        @Nullable
        MessageBody read(long bodyQueue, long body);
    }

    /** A target with its remaining capacity. Bodies beyond that would be written to the log in vain. */
    static final class Target {
        private final String name;
        private long messages = Long.MAX_VALUE;
        private long bytes = Long.MAX_VALUE;
        private boolean tracksAll;

        private Target(String name) {
            this.name = name;
        }

        static Target of(String name, @Nullable QueueData queue) {
            var target = new Target(name);
            if (queue != null) {
                ReplicatedQueueStats stats = queue.stats();
                target.messages = stats.remainingCapacity();
                target.bytes = stats.maxBytes() == 0 ? Long.MAX_VALUE : stats.maxBytes() - stats.bytes();
                target.tracksAll = stats.settings().requiresTracking(false, 0, -1);
            }
            return target;
        }
    }

    private final StartRedrive plan;
    private final RedriveStep.Basis basis;
    private final RedriveProgress.State state;

    /** Whether the messages are dead letters of the queue itself. */
    private final boolean inQueue;

    private final List<StoredMessage> messages;

    /** See {@link AppendedGroups}. */
    private final Set<Long> idsToAppend;

    private final long endId;
    private final long allowance;
    private final List<Target> targets;

    private final List<RedriveStep.Selected> selected = new ArrayList<>();
    private final List<Rewritten> moved = new ArrayList<>();
    private int examined;
    private long readBytes;
    private long movedBytes;
    private boolean exceedsTarget;

    RedrivePage(
            StartRedrive plan,
            RedriveStep.Basis basis,
            RedriveProgress.State state,
            boolean inQueue,
            List<StoredMessage> messages,
            Set<Long> idsToAppend,
            long endId,
            long allowance,
            List<Target> targets) {
        this.plan = plan;
        this.basis = basis;
        this.state = state;
        this.inQueue = inQueue;
        this.messages = messages;
        this.idsToAppend = idsToAppend;
        this.endId = endId;
        this.allowance = allowance;
        this.targets = targets;
    }

    /** Whether the step may write bodies. */
    public boolean mayMove() {
        return !messages.stream().allMatch(this::isInPlace);
    }

    private boolean isInPlace(StoredMessage message) {
        return inQueue && plan.toOrigin() && !idsToAppend.contains(message.id());
    }

    /** Returns the targets in which a message may need heap although it needs none now. */
    public List<String> growingTargets() {
        return targets.stream()
                .filter(target -> target.tracksAll && !inQueue)
                .map(target -> target.name)
                .toList();
    }

    /** Returns null if the first message has changed since this page was made. */
    public @Nullable RedriveStep prepare(BodyReader log) {
        while (examined < messages.size() && hasRoom() && examine(messages.get(examined), log)) {
            examined++;
        }
        if (examined == 0 && !messages.isEmpty()) {
            return null;
        }
        long nextId = examined < messages.size() ? messages.get(examined).id() : endId;
        return new RedriveStep(plan.queue(), basis, nextId, examined, selected, moved, RedriveStep.Shortage.NONE);
    }

    /** Returns a step that only records why a page that {@link #mayMove} has to wait, or null if that is recorded. */
    public @Nullable RedriveStep stall(RedriveStep.Shortage shortage) {
        return state == shortage.state()
                ? null
                : new RedriveStep(plan.queue(), basis, messages.get(0).id(), 0, List.of(), List.of(), shortage);
    }

    private boolean hasRoom() {
        return selected.size() < allowance && readBytes < MAX_READ_BYTES && !exceedsTarget;
    }

    /** Returns false if the message has to wait for the next step, like the methods that it calls. */
    private boolean examine(StoredMessage message, BodyReader log) {
        return inQueue ? examineOwn(message, log) : examineHeld(message, log);
    }

    private boolean examineOwn(StoredMessage message, BodyReader log) {
        String error = message.state().defaultError();
        if (plan.error() != null && message.errorQueue() != 0) {
            MessageBody text = log.read(message.errorQueue(), message.errorBody());
            if (text == null) {
                return false;
            }
            error = new String(text.payload(), StandardCharsets.UTF_8);
        }
        if (!matches(error)) {
            return true;
        } else if (isInPlace(message)) {
            return select(message, -1);
        }
        MessageBody body = log.read(message.bodyQueue(), message.body());
        return body != null && move(message, body, 0);
    }

    private boolean examineHeld(StoredMessage message, BodyReader log) {
        MessageBody body = log.read(message.bodyQueue(), message.body());
        if (body == null) {
            return false;
        }
        readBytes += size(body);
        Origin origin = Origin.of(body.headers());
        String source = origin == null ? "" : origin.source();
        if (!(plan.drainsQueue() || source.equals(plan.queue())) || !matches(Origin.error(body.headers()))) {
            return true;
        }
        int target = plan.toOrigin() ? plan.targets().indexOf(source) : 0;
        return target < 0 ? select(message, -1) : move(message, body, target);
    }

    private boolean matches(@Nullable String error) {
        return plan.error() == null || (error != null && ErrorPattern.of(error).isSelectedBy(plan.error()));
    }

    private boolean move(StoredMessage message, MessageBody stored, int targetIndex) {
        MessageBody body = Redrive.withoutHistory(stored);
        movedBytes += size(body);
        if (movedBytes > MAX_MOVED_BYTES && !moved.isEmpty()) {
            return false;
        }
        // The first message that does not fit is included, so that the task records why it waits.
        Target target = targets.get(targetIndex);
        target.messages--;
        target.bytes -= body.size();
        exceedsTarget = target.messages < 0 || target.bytes < 0;
        moved.add(new Rewritten(message.id(), message.bodyQueue(), message.body(), body));
        return select(message, targetIndex);
    }

    private boolean select(StoredMessage message, int targetIndex) {
        return selected.add(new RedriveStep.Selected(message.id(), examined, targetIndex));
    }

    private static long size(MessageBody body) {
        return (long) body.size() + MessageSizes.headerBytes(body.contentType(), body.headers());
    }
}
