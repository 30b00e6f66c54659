package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.text.ErrorPattern;
import io.raftqueue.internal.engine.queue.StateInvariants.Moved;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MoveDeadLetters;
import io.raftqueue.internal.model.command.Origin;
import io.raftqueue.internal.model.command.RedriveProgress;
import io.raftqueue.internal.model.command.RedriveStep;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Rewritten;
import io.raftqueue.internal.model.command.StartRedrive;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The part of {@link StateInvariants} that follows the dead letters that existed when a redrive started. A completed
 * redrive leaves no selected one behind that it does not report as skipped, takes no other, and keeps the order of groups.
 * It selects the letters itself, so unlike {@link RedriveModel} it also checks the steps that the leader prepares.
 */
final class RedriveInvariants {
    private static final long MAX_READ_BYTES = 4 << 20;

    private record Place(String queue, long id) {}

    /**
     * A dead letter. It equals its later self until it is requeued or its queue is recreated.
     *
     * @param held whether it waits in a dead-letter queue
     * @param origin the queue in which it died, if that is known
     */
    private record Letter(
            long queueUid,
            boolean held,
            @Nullable String origin,
            long diedAt,
            boolean expired,
            @Nullable String group,
            long bytes,
            boolean selected) {}

    private static final class Task {
        final StartRedrive plan;
        final long queueUid;
        final long id;

        /** The letters that are still where they were at the start, in the order in which they must leave. */
        final Map<Place, Letter> letters;

        final boolean selectsAny;

        /** The selected letters that were moved to the dead-letter queue behind its back. */
        int escaped;

        long readUpTo;

        /** In cluster time; never if it started before level 9, when a redrive also took later letters. */
        long startedAt = Long.MAX_VALUE;

        /** The dead letters of the queue that have died since then, as of the start of the current entry. */
        List<Long> lateIds = List.of();

        /** The groups of which it has stored a letter at the end of a queue. */
        final Set<String> appendedGroups = new HashSet<>();

        Task(StartRedrive plan, long queueUid, long id, Map<Place, Letter> letters) {
            this.plan = plan;
            this.queueUid = queueUid;
            this.id = id;
            this.letters = letters;
            this.selectsAny = letters.values().stream().anyMatch(Letter::selected);
        }
    }

    int completed;

    private final QueueState state;
    private final StateInvariants log;
    private final Consumer<String> onViolation;
    private final List<Task> tasks = new ArrayList<>();

    /** The letters before the current entry, for each redrive that it may start. */
    private final Map<StartRedrive, Map<Place, Letter>> starting = new HashMap<>();

    RedriveInvariants(QueueState state, StateInvariants log, Consumer<String> onViolation) {
        this.state = state;
        this.log = log;
        this.onViolation = onViolation;
    }

    void before(List<Command> commands) {
        starting.clear();
        tasks.forEach(task -> task.lateIds = isOnlyAStepOf(task, commands) ? lateIds(task) : List.of());
        for (Command command : commands) {
            if (command instanceof StartRedrive plan) {
                starting.put(plan, letters(plan));
            }
        }
    }

    private List<Long> lateIds(Task task) {
        return state.messages(task.plan.queue(), StoredState.DEAD, 0, Integer.MAX_VALUE).stream()
                .filter(message -> message.diedAt() > task.startedAt)
                .map(StoredMessage::id)
                .toList();
    }

    private static boolean isOnlyAStepOf(Task task, List<Command> commands) {
        return commands.size() == 1 && commands.get(0) instanceof RedriveStep step && isOf(task, step);
    }

    /** A consumer of a dead-letter queue may hold a letter while the redrive passes it, and return it afterwards. */
    void onFetched(String queue, long id) {
        var place = new Place(queue, id);
        tasks.forEach(task -> task.letters.remove(place));
        starting.values().forEach(letters -> letters.remove(place));
    }

    void after(List<Command> commands, List<Result> results, List<Moved> moved) {
        for (Task task : tasks) {
            Map<Place, Letter> now = letters(task.plan);
            for (Command command : commands) {
                if (command instanceof RedriveStep step && isOf(task, step)) {
                    checkReadBytes(task, step);
                }
            }
            moved.forEach(each -> checkMove(task, each, now));
            checkRequeues(task, commands, now);
            task.letters.entrySet().retainAll(now.entrySet());
        }
        for (int i = 0; i < commands.size(); i++) {
            if (commands.get(i) instanceof StartRedrive plan
                    && results.get(i) instanceof Result.Redrives started
                    && !started.redrives().isEmpty()) {
                start(plan, started.redrives().get(0));
            }
        }
        tasks.removeIf(this::hasEnded);
    }

    private void start(StartRedrive plan, RedriveProgress started) {
        ReplicatedQueueStats stats = state.stats(plan.queue());
        boolean isNew = stats != null
                && started.startedAtMillis() == plan.epochMillis()
                && stats.redrives().stream()
                        .anyMatch(own -> own.id() == started.id() && own.startedAtMillis() == plan.epochMillis())
                && tasks.stream().noneMatch(task -> task.queueUid == stats.uid() && task.id == started.id());
        if (isNew) {
            Map<Place, Letter> letters = new LinkedHashMap<>(starting.get(plan));
            letters.entrySet().retainAll(letters(plan).entrySet());
            var task = new Task(plan, stats.uid(), started.id(), letters);
            task.startedAt = state.level() >= CommandCodec.LEVEL_9 ? state.time() : Long.MAX_VALUE;
            tasks.add(task);
        }
    }

    private static boolean isOf(Task task, RedriveStep step) {
        return step.basis().queueUid() == task.queueUid && step.basis().task() == task.id;
    }

    /** A step reads the body of each letter that it passes in a dead-letter queue. Only the last may exceed the limit. */
    private void checkReadBytes(Task task, RedriveStep step) {
        long bytes = 0;
        for (Map.Entry<Place, Letter> each : task.letters.entrySet()) {
            long id = each.getKey().id();
            if (task.plan.ids().isEmpty() && each.getValue().held() && id >= task.readUpTo && id < step.nextId()) {
                if (bytes >= MAX_READ_BYTES) {
                    onViolation.accept("redrive: a step of " + task.plan + " reads on after " + bytes + " bytes");
                }
                bytes += each.getValue().bytes();
            }
        }
        task.readUpTo = Math.max(task.readUpTo, step.nextId());
    }

    private void checkMove(Task task, Moved moved, Map<Place, Letter> now) {
        if (moved.command() instanceof MoveDeadLetters move) {
            Letter letter = task.letters.get(new Place(move.queue(), moved.id()));
            task.escaped += letter != null && letter.selected() && !letter.held() ? 1 : 0;
        } else if (moved.command() instanceof RedriveStep step && isOf(task, step)) {
            for (Rewritten item : step.moved()) {
                if (item.id() == moved.id()) {
                    if (item.content().group() != null && state.level() >= CommandCodec.LEVEL_9) {
                        task.appendedGroups.add(item.content().group());
                    }
                    sources(task.plan).stream()
                            .map(queue -> new Place(queue, moved.id()))
                            .filter(place -> task.letters.containsKey(place) && !now.containsKey(place))
                            .findFirst()
                            .ifPresent(place -> checkTaken(task, place, now));
                }
            }
        }
    }

    /** In an entry that has only a step, each letter that has left the queue itself was taken by that step. */
    private void checkRequeues(Task task, List<Command> commands, Map<Place, Letter> now) {
        if (isOnlyAStepOf(task, commands)) {
            task.letters.forEach((place, letter) -> {
                if (!letter.held() && !letter.equals(now.get(place))) {
                    checkTaken(task, place, now);
                    checkPosition(task, place, letter);
                }
            });
            if (!new HashSet<>(lateIds(task)).containsAll(task.lateIds)) {
                onViolation.accept("redrive: " + task.plan + " took one of " + task.lateIds + ", which died later");
            }
        }
    }

    /** At its original position, a failed letter would be delivered before the earlier ones that were appended. */
    private void checkPosition(Task task, Place requeued, Letter letter) {
        if (!letter.expired()
                && task.appendedGroups.contains(letter.group())
                && state.queues().find(requeued.queue()).find(requeued.id()) != null) {
            onViolation.accept("redrive: " + requeued + " is ahead of the appended letters of its group");
        }
    }

    private void checkTaken(Task task, Place taken, Map<Place, Letter> now) {
        Letter letter = task.letters.get(taken);
        if (!letter.selected()) {
            onViolation.accept("redrive: " + task.plan + " took " + taken + ", which it does not select");
        }
        if (letter.group() != null) {
            task.letters.entrySet().stream()
                    .takeWhile(each -> !each.getKey().equals(taken))
                    .filter(each -> each.getValue().selected()
                            && letter.group().equals(each.getValue().group())
                            && haveSameTarget(task.plan, letter, each.getValue())
                            && each.getValue().equals(now.get(each.getKey())))
                    .findFirst()
                    .ifPresent(earlier -> onViolation.accept("redrive: " + taken + " overtook " + earlier.getKey()));
        }
    }

    /** Groups of the same name in different queues have no order between them. */
    private static boolean haveSameTarget(StartRedrive plan, Letter one, Letter other) {
        return !plan.toOrigin() || Objects.equals(one.origin(), other.origin());
    }

    private boolean hasEnded(Task task) {
        ReplicatedQueueStats stats = state.stats(task.plan.queue());
        RedriveProgress progress = stats == null || stats.uid() != task.queueUid
                ? null
                : stats.redrives().stream()
                        .filter(each -> each.id() == task.id)
                        .findFirst()
                        .orElse(null);
        if (progress != null && progress.state() == RedriveProgress.State.COMPLETED) {
            completed += task.selectsAny ? 1 : 0;
            List<Place> left = task.letters.keySet().stream()
                    .filter(place -> task.letters.get(place).selected())
                    .toList();
            if (left.size() + task.escaped > progress.skipped()) {
                onViolation.accept(
                        "redrive: " + progress + " left " + left + " behind, and " + task.escaped + " escaped");
            }
        }
        return progress == null || progress.state().hasEnded();
    }

    private static List<String> sources(StartRedrive plan) {
        return plan.holder() == null ? List.of(plan.queue()) : List.of(plan.holder(), plan.queue());
    }

    private Map<Place, Letter> letters(StartRedrive plan) {
        Map<Place, Letter> letters = new LinkedHashMap<>();
        if (plan.holder() != null) {
            addLetters(plan, plan.holder(), true, letters);
        }
        if (plan.own()) {
            addLetters(plan, plan.queue(), false, letters);
        }
        return letters;
    }

    private void addLetters(StartRedrive plan, String queue, boolean held, Map<Place, Letter> letters) {
        ReplicatedQueueStats stats = state.stats(queue);
        if (stats == null) {
            return;
        }
        Set<Long> ids = new HashSet<>(plan.ids());
        Set<StoredState> states = held ? EnumSet.of(StoredState.READY, StoredState.DELAYED) : StoredState.DEAD;
        for (StoredMessage message : state.messages(queue, states, 0, Integer.MAX_VALUE)) {
            MessageBody body = log.body(message.bodyQueue(), message.body());
            Origin origin = Origin.of(body.headers());
            boolean selected = (ids.isEmpty() || ids.contains(message.id()))
                    && (!held
                            || plan.drainsQueue()
                            || (origin != null && origin.source().equals(plan.queue())))
                    && (plan.error() == null || matches(held ? Origin.error(body.headers()) : error(message), plan));
            letters.put(
                    new Place(queue, message.id()),
                    new Letter(
                            stats.uid(),
                            held,
                            held ? (origin == null ? null : origin.source()) : queue,
                            message.diedAt(),
                            message.state() == StoredState.EXPIRED,
                            body.group(),
                            StateInvariants.size(body),
                            selected));
        }
    }

    private @Nullable String error(StoredMessage message) {
        MessageBody text = log.body(message.errorQueue(), message.errorBody());
        return text == null ? message.state().defaultError() : new String(text.payload(), StandardCharsets.UTF_8);
    }

    private static boolean matches(@Nullable String error, StartRedrive plan) {
        return error != null && ErrorPattern.of(error).isSelectedBy(plan.error());
    }
}
