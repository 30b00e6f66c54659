package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.log.MissingBodiesException;
import io.raftqueue.internal.engine.replica.call.ClientSession;
import io.raftqueue.internal.engine.replica.call.ClientSession.Submission;
import io.raftqueue.internal.model.backend.OpenCalls;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.Result;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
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
    private CompletableFuture<Void> latest = CompletableFuture.completedFuture(null);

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
        submitAll(List.of(command), now);
    }

    /**
     * @param prepare runs in the background, where it may read the log; returns null if there is nothing to submit
     */
    void prepareAndSubmit(Supplier<@Nullable Command> prepare) {
        prepareAndSubmitAll(() -> Stream.ofNullable(prepare.get()).toList());
    }

    /** Like {@link #prepareAndSubmit}, for commands that are done when all are, and have failed if one has. */
    void prepareAndSubmitAll(Supplier<List<Command>> prepare) {
        CompletableFuture<Void> prepared = new CompletableFuture<>();
        latest = prepared;
        env.background().execute(() -> {
            try {
                List<Command> commands = prepare.get();
                env.raftThread().accept(() -> submitAll(commands, sampledTime.getAsLong()));
            } catch (MissingBodiesException missing) {
                prepared.completeExceptionally(missing);
            } catch (RuntimeException | Error e) { // for example, out of memory
                prepared.completeExceptionally(e);
                throw e;
            }
        });
    }

    private void submitAll(List<Command> commands, long now) {
        List<CompletableFuture<Result>> results = new ArrayList<>();
        for (Command command : commands) {
            CompletableFuture<Result> result = new CompletableFuture<>();
            results.add(result);
            Submission call = new Submission(command, result, late -> {}, now + DEADLINE_NANOS, now);
            if (calls.admit(call)) {
                session.add(call);
            }
        }
        latest = CompletableFuture.allOf(results.toArray(CompletableFuture<?>[]::new));
    }
}
