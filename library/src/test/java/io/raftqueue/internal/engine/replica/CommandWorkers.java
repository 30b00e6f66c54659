package io.raftqueue.internal.engine.replica;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.raftqueue.StorageFullException;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Workers that submit plain commands, and keep track of those that have no result yet. */
abstract class CommandWorkers implements SimulatedWorkers {
    private static final long TIMEOUT_NANOS = 120_000 * SimulatedNodes.MILLI;

    record Call(SimulatedMember at, Command command, CompletableFuture<Result> result, Consumer<Result> onResult) {}

    final SimulatedNodes nodes;
    final List<Call> calls = new ArrayList<>();

    CommandWorkers(SimulatedNodes nodes) {
        this.nodes = nodes;
    }

    final void submit(SimulatedMember at, Command command) {
        submit(at, command, result -> {});
    }

    /** Submits a send whose key is stored already. Its sender would take a refusal for proof that it is not. */
    final void submitRetry(SimulatedMember at, Command send) {
        submit(at, send);
        var unused = calls.get(calls.size() - 1).result().whenComplete((result, failure) -> {
            // Beyond admission, a member or a leader that cannot append the request has no way to find out.
            if (failure instanceof StorageFullException
                    && !failure.getMessage().contains("the disk of this node is full")
                    && !failure.getMessage().contains("the leader's disk has no space")) {
                nodes.reportViolation("capacity: " + at.name + " refuses the retry of a stored send: " + failure);
            }
        });
    }

    /** Submits the command. If it succeeds, {@link #processResults} passes its result on. */
    final void submit(SimulatedMember at, Command command, Consumer<Result> onResult) {
        var call = new Call(at, command, new CompletableFuture<>(), onResult);
        nodes.log(() -> "a worker at " + at.name + " asks for " + describe(command));
        calls.add(call);
        at.submit(command, call.result(), TIMEOUT_NANOS);
    }

    /** Returns what the trace of a schedule says about the command. */
    String describe(Command command) {
        return command.toString();
    }

    /** Adds the event to those that the schedule has reached, if it happened. */
    @CanIgnoreReturnValue
    final boolean note(Enum<?> event, boolean happened) {
        if (happened) {
            nodes.coverage.add(event);
        }
        return happened;
    }

    static boolean isDown(SimulatedMember at) {
        return !SimulatedNodes.isRunning(at) || at.isOff();
    }

    /** The member may have restarted, compacted its log or installed a snapshot since it stored the bodies. */
    final void checkBodies(SimulatedMember at, String queue, Set<StoredState> states) {
        if (isDown(at)) {
            return;
        }
        for (StoredMessage message : at.core.state().messages(queue, states, 0, Integer.MAX_VALUE)) {
            if (!readsCommittedBody(at, message.bodyQueue(), message.body())) {
                nodes.reportViolation("body: " + at.name + " cannot read " + message + " of " + queue);
            }
        }
    }

    final boolean readsCommittedBody(SimulatedMember at, long bodyQueue, long number) {
        MessageBody committed = nodes.committed.invariants.body(bodyQueue, number);
        return at.hasBody(bodyQueue, number, body -> body.equals(committed));
    }

    @Override
    public void processResults() {
        List<Call> done = calls.stream().filter(call -> call.result().isDone()).toList();
        calls.removeAll(done);
        for (Call call : done) {
            if (!call.result().isCompletedExceptionally()) {
                call.onResult().accept(call.result().join());
            }
        }
    }

    /**
     * Processes the results before a member ends. If it has failed in the batch that committed them, the committed history
     * cannot judge them yet, and they count as never received.
     */
    final void processLastResults(SimulatedMember gone) {
        if (!gone.up || gone.core.state().appliedIndex() <= nodes.committed.size()) {
            processResults();
        }
    }

    @Override
    public void abandonCalls(SimulatedMember gone) {
        calls.removeIf(call -> call.at() == gone);
    }

    @Override
    public boolean answered(List<SimulatedMember> activeMembers) {
        calls.removeIf(call -> !activeMembers.contains(call.at()));
        return calls.isEmpty();
    }
}
