package io.raftqueue.internal.replica;

import io.raftqueue.internal.backend.OpenCalls;
import io.raftqueue.internal.command.Command;
import io.raftqueue.internal.command.Result;
import io.raftqueue.internal.replica.call.ClientSession;
import io.raftqueue.internal.replica.call.ClientSession.Submission;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The latest command of one kind that a member submits by itself, like any other. Its failure is not reported: the
 * reason for it remains, so a later tick submits another. Owned by the Raft thread.
 */
final class OwnCommand {
    private static final long DEADLINE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final Environment env;
    private final OpenCalls calls;
    private final ClientSession session;
    private final LongSupplier sampledTime;
    private CompletableFuture<Result> latest = CompletableFuture.completedFuture(new Result.Done());

    OwnCommand(Environment env, OpenCalls calls, ClientSession session, LongSupplier sampledTime) {
        this.env = env;
        this.calls = calls;
        this.session = session;
        this.sampledTime = sampledTime;
    }

    boolean isDone() {
        return latest.isDone();
    }

    boolean hasFailed() {
        return latest.isCompletedExceptionally();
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
        env.background().execute(() -> {
            try {
                Command command = prepare.get();
                env.raftThread().accept(() -> {
                    if (command == null) {
                        done.complete(new Result.Done());
                    } else {
                        submit(command, done, sampledTime.getAsLong());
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
        if (calls.admit(call)) {
            session.add(call);
        }
    }
}
