package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.model.command.RedriveProgress;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.StartRedrive;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The redrives of one queue: those that are running, and the last that have ended. */
final class RedriveTasks {
    private static final int PROGRESS_BYTES = 256;

    private final List<RedriveTask> running = new ArrayList<>(0);

    /** In the order in which they ended. */
    private final List<RedriveProgress> ended = new ArrayList<>(0);

    private long lastId;

    /** Cached, because every entry that changes the queue publishes it. */
    private List<RedriveProgress> newestFirst = List.of();

    List<RedriveTask> running() {
        return running;
    }

    List<RedriveProgress> progress() {
        return newestFirst;
    }

    Result start(StartRedrive plan, QueueData queue, BatchContext batch) {
        for (RedriveTask task : running) {
            if (plan.drainsQueue() && task.plan.drainsQueue()) {
                return new Result.Refused(Result.Refusal.TOO_MANY_REDRIVES);
            } else if (plan.repeats(task.plan)) {
                return result(task.progress().id());
            }
        }
        if (running.size() == StartRedrive.MAX_RUNNING) {
            return new Result.Refused(Result.Refusal.TOO_MANY_REDRIVES);
        }
        running.add(RedriveTask.start(++lastId, plan, queue, batch));
        onChanged();
        return result(lastId);
    }

    Result cancel(long id) {
        change(id, RedriveTask::cancel);
        return result(id);
    }

    /** Does nothing unless that task is running. */
    void change(long id, Consumer<RedriveTask> change) {
        running.stream().filter(task -> task.progress().id() == id).forEach(change);
        onChanged();
    }

    /** Whether a task has yet to examine this dead letter of the queue, and would miss it in the dead-letter queue. */
    boolean awaits(TrackedMessage dead) {
        return !running.isEmpty() && running.stream().anyMatch(task -> task.awaits(dead));
    }

    private Result result(long id) {
        return new Result.Redrives(
                newestFirst.stream().filter(progress -> progress.id() == id).toList());
    }

    private void onChanged() {
        for (RedriveTask task : List.copyOf(running)) {
            if (task.progress().state().hasEnded()) {
                running.remove(task);
                ended.add(task.progress());
            }
        }
        ended.subList(0, Math.max(0, ended.size() - RedriveProgress.MAX_ENDED)).clear();
        newestFirst = Stream.concat(running.stream().map(RedriveTask::progress), ended.stream())
                .sorted(Comparator.comparingLong(RedriveProgress::id).reversed())
                .toList();
    }

    /** Whether a running task moves messages to this queue, although they did not die there. */
    boolean leadsTo(String queue) {
        return running().stream()
                .anyMatch(task -> !task.plan.toOrigin() && task.plan.targets().contains(queue));
    }

    long heapBytes() {
        long bytes = (long) PROGRESS_BYTES * newestFirst.size();
        for (RedriveTask task : running) {
            bytes += task.heapBytes();
        }
        return bytes;
    }

    /** Writes the last id; unless it is 0, the ended redrives and the running ones follow, each list with its count. */
    void write(WireWriter out, int level) {
        out.putVarint(lastId);
        if (lastId > 0) {
            RedriveProgress.writeAll(ended, out);
            out.putVarint(running.size());
            running.forEach(task -> task.write(out, level));
        }
    }

    void read(String queue, WireReader in, int level) {
        lastId = in.getNumber("id of the last redrive");
        if (lastId == 0) {
            return;
        }
        ended.addAll(RedriveProgress.readAll(in));
        for (int left = in.getCount(0, StartRedrive.MAX_RUNNING, 20, "number of running redrives"); left > 0; left--) {
            running.add(RedriveTask.read(queue, in, level));
        }
        if (ended.size() > RedriveProgress.MAX_ENDED
                || running.stream().anyMatch(task -> task.progress().state().hasEnded())) {
            throw in.malformed("ended redrives of queue " + queue + " not allowed here");
        }
        onChanged();
    }
}
