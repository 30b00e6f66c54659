package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.engine.queue.ReferenceModel.Message;
import io.raftqueue.internal.engine.queue.ReferenceModel.ModelQueue;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.RedriveProgress;
import io.raftqueue.internal.model.command.RedriveProgress.State;
import io.raftqueue.internal.model.command.RedriveStep;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Rewritten;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StartRedrive;
import io.raftqueue.internal.model.command.StoredState;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The redrives of one queue of the {@link ReferenceModel}, as requeues and moves of single messages. Scripts cover the rate. */
final class RedriveModel {
    /** The ids that a task has yet to pass in one queue. */
    private record Pass(String queue, boolean dead, long from, long end) {}

    private static final class Task {
        final ArrayDeque<Pass> passes = new ArrayDeque<>();
        final Set<String> skippedGroups = new HashSet<>();
        StartRedrive plan;
        long startedAt;
        State state = State.RUNNING;
        State finalState = State.COMPLETED;
        long id;
        long steps;
        long total;
        long examined;
        long moved;
        long skipped;

        RedriveProgress progress() {
            return new RedriveProgress(
                    id,
                    plan.drainsQueue(),
                    plan.toOrigin() ? null : plan.targets().get(0),
                    plan.error(),
                    plan.rate(),
                    plan.epochMillis(),
                    state,
                    total,
                    examined,
                    moved,
                    skipped);
        }
    }

    private final TreeMap<Long, Task> tasks = new TreeMap<>();
    private final ArrayDeque<Task> ended = new ArrayDeque<>();
    private long lastId;

    List<RedriveProgress> progress() {
        return tasks.descendingMap().values().stream().map(Task::progress).toList();
    }

    private List<Task> running() {
        return tasks.values().stream().filter(task -> !ended.contains(task)).toList();
    }

    boolean awaits(Message dead) {
        long id = dead.id;
        return running().stream()
                .filter(task -> dead.diedAt <= task.startedAt)
                .filter(task -> task.plan.ids().isEmpty() || task.plan.ids().contains(id))
                .flatMap(task -> task.passes.stream())
                .anyMatch(pass -> pass.dead && pass.from <= id && id < pass.end);
    }

    Result start(StartRedrive plan, ReferenceModel model, long time) {
        ModelQueue queue = model.queues.get(plan.queue());
        for (String name : plan.targets()) {
            if (!model.queues.containsKey(name)) {
                return new Result.Refused(Result.Refusal.QUEUE_REQUIRED);
            } else if (model.queues.get(name).setting(Setting.FIFO) != queue.setting(Setting.FIFO)) {
                return new Result.Refused(Result.Refusal.DEAD_LETTER_KIND);
            } else if (!plan.toOrigin() && TopicModel.asTarget(name, model) != null) {
                return TopicModel.asTarget(name, model);
            }
        }
        Task same = running().stream()
                .filter(task -> plan.drainsQueue() ? task.plan.drainsQueue() : plan.repeats(task.plan))
                .findFirst()
                .orElse(null);
        if (same != null && !plan.drainsQueue()) {
            return result(same);
        } else if (same != null || running().size() == 10) {
            return new Result.Refused(Result.Refusal.TOO_MANY_REDRIVES);
        }
        var task = new Task();
        task.plan = plan;
        task.startedAt = time;
        task.id = ++lastId;
        tasks.put(task.id, task);
        if (plan.holder() != null) {
            addPass(task, plan.holder(), model.queues.get(plan.holder()), false);
        }
        if (plan.own()) {
            addPass(task, plan.queue(), queue, true);
        }
        task.total = plan.ids().isEmpty() ? task.total : plan.ids().size();
        if (task.passes.isEmpty()) {
            end(task, State.COMPLETED);
        }
        return result(task);
    }

    private static void addPass(Task task, String name, ModelQueue queue, boolean dead) {
        int count =
                queue == null ? 0 : queue.in(state -> state.isDead() == dead).size();
        if (count > 0) {
            task.passes.add(new Pass(name, dead, 0, queue.nextId));
            task.total += count;
        }
    }

    Result cancel(long id) {
        Task task = tasks.get(id);
        if (task != null && !ended.contains(task)) {
            end(task, State.CANCELLED);
        }
        return result(task);
    }

    private static Result result(Task task) {
        return new Result.Redrives(task == null ? List.of() : List.of(task.progress()));
    }

    private void end(Task task, State state) {
        task.state = state;
        ended.add(task);
        if (ended.size() > 10) {
            tasks.remove(ended.remove().id);
        }
    }

    void step(RedriveStep step, ReferenceModel model) {
        Task task = tasks.get(step.basis().task());
        if (task == null || ended.contains(task) || task.steps != step.basis().steps()) {
            return;
        }
        task.steps++;
        task.state = switch (step.shortage()) {
            case NONE -> State.RUNNING;
            case DISK -> State.DISK_FULL;
            case HEAP -> State.HEAP_FULL;
        };
        Pass pass = task.passes.remove();
        long next = step.nextId();
        int examined = step.examined();
        for (RedriveStep.Selected selected : step.selected()) {
            if (!passes(task, pass, step, selected, model)) {
                next = selected.id();
                examined = selected.position();
                break;
            }
        }
        task.examined += examined;
        if (next < pass.end) {
            task.passes.addFirst(new Pass(pass.queue, pass.dead, next, pass.end));
        } else if (task.passes.isEmpty()) {
            end(task, task.finalState);
        }
    }

    private boolean passes(
            Task task, Pass pass, RedriveStep step, RedriveStep.Selected selected, ReferenceModel model) {
        ModelQueue source = model.queues.get(pass.queue);
        Message message = source == null ? null : source.messages.get(selected.id());
        if (message == null || message.state.isDead() != pass.dead || (pass.dead && message.diedAt > task.startedAt)) {
            return true;
        } else if (pass.dead && message.entry > step.basis().readAtIndex()) {
            return false;
        } else if (message.state == StoredState.LEASED
                || (message.content.group() != null && task.skippedGroups.contains(message.content.group()))) {
            task.skippedGroups.add(message.content.group());
            task.skipped++;
        } else if (pass.dead && task.plan.toOrigin() && !selected.moves()) {
            model.apply(new DeliveryCommand.Requeue(pass.queue, message.id, 1));
            task.moved++;
        } else if (selected.target() < 0) {
            task.skipped++;
            task.finalState = State.ORIGIN_UNKNOWN;
        } else {
            var read = step.moved().stream()
                    .filter(each -> each.id() == message.id)
                    .toList();
            return read.get(0).bodyQueue() == message.bodyQueue
                    && read.get(0).body() == message.body
                    && moves(task, pass, read.get(0), task.plan.targets().get(selected.target()), model);
        }
        return true;
    }

    private boolean moves(Task task, Pass pass, Rewritten one, String targetName, ReferenceModel model) {
        ModelQueue source = model.queues.get(pass.queue);
        ModelQueue target = model.queues.get(targetName);
        if (target == null || target.setting(Setting.FIFO) != source.setting(Setting.FIFO)) {
            end(task, State.TARGET_DELETED);
        } else if (Stream.of(Setting.MAX_BYTES, Setting.MAX_MESSAGE_BYTES)
                .map(target::setting)
                .anyMatch(limit -> limit > 0 && one.content().size() > limit)) {
            task.skippedGroups.add(one.content().group());
            task.skipped++;
        } else if (model.redrive(source, pass.dead, target, model.queues.get(task.plan.queue()), List.of(one))
                instanceof Result.Refused) {
            task.state = State.TARGET_FULL;
        } else {
            task.moved++;
        }
        return task.state == State.RUNNING;
    }
}
