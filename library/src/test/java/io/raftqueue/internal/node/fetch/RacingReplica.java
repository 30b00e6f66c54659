package io.raftqueue.internal.node.fetch;

import io.raftqueue.ClosedException;
import io.raftqueue.NoLeaderException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.engine.replica.call.ClientSession.Submission;
import io.raftqueue.internal.model.backend.EarlyLeases;
import io.raftqueue.internal.model.backend.Waiters;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.node.InMemoryReplica;
import io.raftqueue.internal.node.SingleNodeFixture;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A member for {@link RacingCallers}, with the real queue rules and early leases. One thread applies the commands in order, and
 * responds itself or through a second thread. Messages are known by their numbers, which they carry as their time of sending.
 */
class RacingReplica extends InMemoryReplica {
    static final String QUEUE = "orders";

    private enum Fault {
        REJECTED,
        OVERDUE,
        RESPONSE_LOST
    }

    final Executor engine;
    private final Executor responder;
    private final SplittableRandom random;
    private final EarlyLeases<Submission> earlyLeases =
            new EarlyLeases<>(this, () -> false, Submission::command, (calls, due) -> calls.forEach(this::enqueue));

    final List<Long> stored = new ArrayList<>();
    final List<Long> takenByOthers = new ArrayList<>();

    /** The messages of the responses that were lost. */
    final List<Long> lost = new ArrayList<>();

    /** How many more fetches and returns may fail. */
    int faults;

    /** The number of commands that have returned messages. */
    int returns;

    /** The position of the newest command that is committed, whether or not it is applied here. */
    int committed;

    private int enqueued;
    private int applying;
    private int lastEmpty;
    private boolean stopped;

    RacingReplica(Clock clock, RacingThreads threads, SplittableRandom random) {
        super(SingleNodeFixture.options(100), clock);
        this.engine = threads.newSerialExecutor("engine");
        this.responder = threads.newSerialExecutor("responder");
        this.random = random;
    }

    @Override
    public void offerEarlyLeases(Waiters waiters) {
        earlyLeases.register(waiters);
    }

    @Override
    public CompletableFuture<Result> submit(Command command, long deadlineNanos, Consumer<Result> late) {
        if (stopped) {
            return CompletableFuture.failedFuture(new ClosedException("closed"));
        }
        Submission call = call(command, late);
        earlyLeases.submit(List.of(call));
        return call.caller;
    }

    static Submission call(Command command, Consumer<Result> late) {
        return new Submission(command, new CompletableFuture<>(), late, 0, 0);
    }

    final void enqueue(Submission call) {
        int position = ++enqueued;
        engine.execute(() -> process(call, position));
    }

    /** Commits a command of another member. This one applies it later. */
    void commitRemote(Command command) {
        int position = ++enqueued;
        committed = position;
        engine.execute(() -> takenByOthers.addAll(numbers(applyAt(command, position))));
    }

    private void process(Submission call, int position) {
        Command command = call.command();
        boolean isReturn = command instanceof Command.PutBack || command instanceof DeliveryCommand.Nack;
        boolean isFetch = command instanceof Command.Take || command instanceof DeliveryCommand.Lease;
        Fault fault = isReturn || isFetch ? drawFault() : null;
        if (stopped) {
            loseResponse(call);
        } else if (call.caller.isDone() || fault == Fault.REJECTED) {
            if (!call.caller.completeExceptionally(new NoLeaderException("no leader"))) {
                call.completeLate(null);
            }
        } else {
            if (fault == Fault.OVERDUE) {
                call.caller.completeExceptionally(new OutcomeUnknownException("no majority in time"));
            }
            returns += isReturn ? 1 : 0;
            Result result = applyAt(command, position);
            Executor thread = random.nextInt(3) == 0 ? responder : Runnable::run;
            thread.execute(() -> respond(call, result, fault == Fault.RESPONSE_LOST));
        }
    }

    private @Nullable Fault drawFault() {
        if (faults == 0 || random.nextBoolean()) {
            return null;
        }
        faults--;
        return Fault.values()[random.nextInt(Fault.values().length)];
    }

    private Result applyAt(Command command, int position) {
        applying = position;
        Result result = apply(command);
        if (command instanceof Command.SendAll send) {
            send.messages().forEach(body -> stored.add(body.sentAtMillis()));
        }
        committed = Math.max(committed, position);
        lastEmpty = ready() == 0 ? position : lastEmpty;
        return result;
    }

    private void respond(Submission call, Result result, boolean isLost) {
        if (isLost) {
            lost.addAll(numbers(result));
            loseResponse(call);
        } else if (!call.caller.complete(result)) {
            call.completeLate(result);
        }
    }

    private static void loseResponse(Submission call) {
        call.caller.completeExceptionally(new OutcomeUnknownException("the response is lost"));
        call.completeLate(null);
    }

    @Override
    public CompletableFuture<Void> readBarrier(long deadlineNanos) {
        return CompletableFuture.runAsync(() -> {}, engine);
    }

    /** Rejects new commands, and applies no more of the others. */
    @Override
    public void close() {
        stopped = true;
    }

    final long ready() {
        return FetchMode.ready(FetchMode.TAKE, queueStats(QUEUE));
    }

    /** Returns whether no message was ready at this position or a later one. */
    boolean wasEmptySince(int position) {
        return (applying >= position && ready() == 0) || lastEmpty >= position;
    }

    /** Call this at rest. */
    List<Long> messages(StoredState which) {
        List<Long> numbers = new ArrayList<>();
        for (StoredMessage message : state.messages(QUEUE, Set.of(which), 0, 1_000)) {
            numbers.add(body(message.bodyQueue(), message.body()).sentAtMillis());
        }
        return numbers;
    }

    private List<Long> numbers(Result result) {
        List<Long> numbers = new ArrayList<>();
        for (FetchedMessage.Run run : FetchedMessage.Run.of(result, 0)) {
            Result.Taken taken = run.locations();
            for (int i = 0; i < taken.count(); i++) {
                numbers.add(body(taken.bodyQueue(), taken.firstBody() + i).sentAtMillis());
            }
        }
        return numbers;
    }
}
