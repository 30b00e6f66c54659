package io.raftqueue.internal.node.fetch;

import io.raftqueue.NoLeaderException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.StorageFullException;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.engine.replica.call.ClientSession.Submission;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.node.EntryReplica;
import io.raftqueue.internal.node.SingleNodeFixture;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A replica without threads: the test triggers each command's commit, application and response. It behaves as a session
 * may; see {@link io.raftqueue.internal.engine.replica.runtime.Replica#submit}.
 */
final class SteppedReplica extends EntryReplica {
    /** A command from this node, or from another node, in which case no local caller awaits it. */
    static final class Call {
        Command command;
        final CompletableFuture<Result> response;
        final Consumer<@Nullable Result> late;
        final long deadline;

        @Nullable
        Result result;

        Call(Command command, CompletableFuture<Result> response, long deadline, Consumer<@Nullable Result> late) {
            this.response = response;
            this.command = command;
            this.deadline = deadline;
            this.late = late;
        }

        @Override
        public String toString() {
            return command.getClass().getSimpleName() + " " + result;
        }

        void fail(RuntimeException cause) {
            if (!response.completeExceptionally(cause)) {
                late.accept(null);
            }
        }
    }

    private record Read(CompletableFuture<Void> response, long deadline, long committed) {}

    private final Queue<Call> waiting = new ArrayDeque<>();
    private final Queue<Call> log = new ArrayDeque<>();
    private final List<Call> applied = new ArrayList<>();
    private final List<Read> reads = new ArrayList<>();

    /** The ready messages after each entry that was applied here. */
    final List<Set<Long>> history = new ArrayList<>(List.of(Set.of()));

    /** Messages that were purged, or taken by other members or by commands whose responses were lost. */
    final Set<Long> gone = new HashSet<>();

    boolean hasLeader = true;

    /** Simulates removal from the cluster: new commands fail immediately. */
    boolean rejectsAll;

    /** Simulates a full disk: messages cannot be stored or returned. */
    boolean full;

    SteppedReplica(Clock clock) {
        super(SingleNodeFixture.options(100), clock);
    }

    @Override
    protected void append(List<Submission> entry) {
        entry.forEach(each -> enqueue(new Call(each.command(), each.caller, each.deadline, each::completeLate)));
    }

    private void enqueue(Call call) {
        if (rejectsAll) {
            call.fail(new NoLeaderException("refused"));
        } else if (full && call.command.bodies() > 0) {
            call.fail(new StorageFullException("no room"));
        } else {
            waiting.add(call);
        }
    }

    @Override
    public CompletableFuture<Void> readBarrier(long deadlineNanos) {
        var read = new Read(new CompletableFuture<>(), deadlineNanos, committed());
        reads.add(read);
        return read.response;
    }

    /** Commits another member's command. */
    void commitRemote(Command command) {
        var call = new Call(
                command,
                new CompletableFuture<>(),
                clock().nanoTime() + Long.MAX_VALUE / 2,
                ignored -> {}); // the clock may overflow
        var unused = call.response.thenAccept(result -> remember(result, gone));
        log.add(call);
    }

    /** Returns the last log index. */
    int committed() {
        return history.size() - 1 + log.size();
    }

    /** Returns the number of cancelled commands that are still in flight. */
    int abandonedCommands() {
        return (int) Stream.concat(log.stream(), applied.stream())
                .filter(call -> call.response.isCancelled())
                .count();
    }

    int uncommitted() {
        return waiting.size();
    }

    boolean canCommit() {
        return hasLeader && !waiting.isEmpty();
    }

    void commit() {
        Call next = waiting.remove();
        if (next.response.isDone()) {
            next.late.accept(null); // it was never proposed
        } else {
            log.add(next);
        }
    }

    boolean canApply() {
        return !log.isEmpty();
    }

    Call applyNext() {
        Call next = log.remove();
        Set<Long> before = messages(StoredState.READY, StoredState.LEASED);
        if (next.command instanceof Command.PutBack back) {
            back.messages().forEach(item -> before.add(item.message().sentAtMillis()));
        }
        next.result = apply(next.command);
        if (!(next.command instanceof Command.Take)) {
            before.removeAll(messages(StoredState.READY, StoredState.LEASED)); // the remaining ones were purged
            gone.addAll(before);
        }
        history.add(messages(StoredState.READY));
        applied.add(next);
        return next;
    }

    /** The test numbers its messages, because their ids may change when they are put back. */
    private long number(long queueUid, long id) {
        return body(queueUid, id).sentAtMillis();
    }

    private Set<Long> messages(StoredState... states) {
        var numbers = new HashSet<Long>();
        for (StoredMessage message : state.messages("orders", Set.of(states), 0, 1_000)) {
            numbers.add(number(message.bodyQueue(), message.body()));
        }
        return numbers;
    }

    int pendingResponses() {
        return applied.size();
    }

    /** Completes one call. Large batches complete on a different thread than small ones, so the order may vary. */
    void respond(int position) {
        Call next = applied.remove(position);
        if (!next.response.complete(next.result)) {
            next.late.accept(next.result);
        }
    }

    boolean canConfirm() {
        return hasLeader && !reads.isEmpty() && reads.get(0).committed < history.size();
    }

    void confirm() {
        reads.remove(0).response.complete(null);
    }

    /** Simulates installing a snapshot that no longer contains the results of this member's commands. */
    void loseResponses() {
        while (canApply()) {
            applyNext();
        }
        List<Call> unanswered = List.copyOf(applied);
        applied.clear();
        for (Call item : unanswered) {
            remember(item.result, gone);
            item.response.completeExceptionally(new OutcomeUnknownException("the answer is lost"));
            item.late.accept(null);
        }
    }

    private void remember(@Nullable Result result, Set<Long> numbers) {
        for (FetchedMessage.Run run :
                result == null ? List.<FetchedMessage.Run>of() : FetchedMessage.Run.of(result, 0)) {
            for (int i = 0; i < run.locations().count(); i++) {
                numbers.add(number(run.locations().bodyQueue(), run.locations().firstBody() + i));
            }
        }
    }

    /** Fails the calls whose deadline has passed. */
    void tick() {
        long now = clock().nanoTime();
        List<Call> expired =
                waiting.stream().filter(call -> isExpired(call, now)).toList();
        waiting.removeAll(expired);
        expired.forEach(call -> call.fail(new NoLeaderException("no leader took it")));
        List<Call> inFlight = new ArrayList<>(log);
        inFlight.addAll(applied);
        for (Call call : inFlight) {
            if (isExpired(call, now)) {
                call.response.completeExceptionally(new OutcomeUnknownException("no majority confirmed it"));
            }
        }
        List<Read> late =
                reads.stream().filter(read -> read.deadline - now <= 0).toList();
        reads.removeAll(late);
        late.forEach(read -> read.response.completeExceptionally(new NoLeaderException("nobody answered this read")));
    }

    private static boolean isExpired(Call call, long now) {
        boolean takes = call.command instanceof Command.Take || call.command instanceof DeliveryCommand.Lease;
        return takes && call.deadline - now <= 0; // returns effectively have no deadline
    }
}
