package io.raftqueue.internal.node;

import io.raftqueue.NodeOptions;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.engine.replica.call.ClientSession.Submission;
import io.raftqueue.internal.engine.replica.call.TrailingLeases;
import io.raftqueue.internal.model.backend.EarlyLeases;
import io.raftqueue.internal.model.backend.Waiters;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.Result;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A replica without threads that forms log entries as a member does, with the leases that follow sends. */
public abstract class EntryReplica extends InMemoryReplica {
    private final EarlyLeases<Submission> earlyLeases =
            new EarlyLeases<>(this, () -> false, Submission::command, this::enqueue);
    private final List<Submission> inbox = new ArrayList<>();
    private final TrailingLeases trailingLeases = new TrailingLeases(inbox::add, this::formatLevel);
    private boolean lingering;

    protected EntryReplica(NodeOptions options, Clock clock) {
        super(options, clock);
    }

    /** Receives the calls of the next log entry. */
    protected abstract void append(List<Submission> entry);

    protected final void applyEntry(List<Submission> entry) {
        List<Result> results =
                applyTogether(entry.stream().map(Submission::command).toList());
        for (int i = 0; i < entry.size(); i++) {
            if (!entry.get(i).caller.complete(results.get(i))) {
                entry.get(i).completeLate(results.get(i));
            }
        }
    }

    @Override
    public void offerEarlyLeases(Waiters waiters) {
        earlyLeases.register(waiters);
    }

    @Override
    public CompletableFuture<Result> submit(Command command, long deadlineNanos, Consumer<Result> late) {
        Submission call = call(command, deadlineNanos, late);
        earlyLeases.submit(List.of(call));
        return call.caller;
    }

    @Override
    public List<CompletableFuture<Result>> submitTogether(List<Command> commands, long deadlineNanos) {
        List<Submission> calls = commands.stream()
                .map(command -> call(command, deadlineNanos, ignored -> {}))
                .toList();
        earlyLeases.submit(calls);
        return calls.stream().map(call -> call.caller).toList();
    }

    private Submission call(Command command, long deadlineNanos, Consumer<Result> late) {
        return new Submission(command, new CompletableFuture<>(), late, deadlineNanos, clock().nanoTime());
    }

    /** Puts all that the action submits into one entry, as a batch that waits for more commands does. */
    public final void linger(Runnable submissions) {
        lingering = true;
        submissions.run();
        lingering = false;
        enqueue(List.of(), 1);
    }

    private void enqueue(List<Submission> calls, int due) {
        for (Submission call : calls) {
            if (!trailingLeases.hold(call)) {
                inbox.add(call);
            }
        }
        if (due > 0 && !lingering) {
            trailingLeases.release();
            List<Submission> entry = List.copyOf(inbox);
            inbox.clear();
            append(entry);
        }
    }
}
