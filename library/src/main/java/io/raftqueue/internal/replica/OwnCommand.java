package io.raftqueue.internal.replica;

import io.raftqueue.internal.command.Command;
import io.raftqueue.internal.command.Result;
import io.raftqueue.internal.replica.call.ClientSession.Submission;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The latest command of one kind that a member submits by itself, like any other. Its failure is not reported: the
 * reason for it remains, so a later tick submits another. Owned by the Raft thread.
 */
final class OwnCommand {
    private static final long DEADLINE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final ReplicaCore core;
    private CompletableFuture<Result> latest = CompletableFuture.completedFuture(new Result.Done());

    OwnCommand(ReplicaCore core) {
        this.core = core;
    }

    boolean isDone() {
        return latest.isDone();
    }

    boolean hasFailed() {
        return latest.isCompletedExceptionally();
    }

    /** Whether the leader and a majority have the disk space that a send would need. */
    boolean mayWriteBodies(long now) {
        return !core.disk.stats().belowWatermark()
                && !core.membership.health().storageFull(core.consensus.configuration(), core.consensus.leader(), now);
    }

    void submit(Command command, long now) {
        latest = new CompletableFuture<>();
        submit(command, latest, now);
    }

    /**
     * @param prepare runs in the background, where it may read the log; returns null if there is nothing to submit
     */
    void prepareAndSubmit(Supplier<@Nullable Command> prepare) {
        CompletableFuture<Result> done = new CompletableFuture<>();
        latest = done;
        core.env.background().execute(() -> {
            try {
                Command command = prepare.get();
                core.env.raftThread().accept(() -> {
                    if (command == null) {
                        done.complete(new Result.Done());
                    } else {
                        submit(command, done, core.now());
                    }
                });
            } catch (RuntimeException | Error e) { // for example, out of memory
                done.completeExceptionally(e);
                throw e;
            }
        });
    }

    private void submit(Command command, CompletableFuture<Result> done, long now) {
        Submission call = new Submission(command, done, late -> {}, now + DEADLINE_NANOS, now);
        if (core.calls.admit(call)) {
            core.session.add(call);
        }
    }
}
