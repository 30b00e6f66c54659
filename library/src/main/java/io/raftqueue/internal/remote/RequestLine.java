package io.raftqueue.internal.remote;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.internal.lifecycle.DaemonThreads;
import io.raftqueue.internal.lifecycle.Lifecycle;
import io.raftqueue.internal.queue.ClientCommand;
import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.CommandBatch;
import io.raftqueue.internal.queue.CommandCodec;
import io.raftqueue.internal.queue.QueueFigures;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.remote.Servers.Told;
import io.raftqueue.internal.replica.call.OpenCall;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The commands of this client's callers, in their order. All that wait travel in one request, and the next one begins when it is
 * answered. A request is sent again until then, under its number: so the state applies it once.
 *
 * <p>One thread of its own sends the requests and tells the callers, without a lock: they add calls while they hold theirs.
 */
final class RequestLine {
    private static final long LONGEST_GATHER_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    /** The call of a command. */
    static final class Asked extends OpenCall<Result> {
        private static final long serialVersionUID = 1L;

        private final transient Command command;

        Asked(Command command, Consumer<@Nullable Result> late, long deadline) {
            this(command, CommandCodec.encodedSize(command), late, deadline);
        }

        private Asked(Command command, int size, Consumer<@Nullable Result> late, long deadline) {
            super(
                    new CompletableFuture<>(),
                    late,
                    size,
                    command.bodies() > 0 ? size : 0,
                    true,
                    deadline,
                    System.nanoTime());
            this.command = command;
        }
    }

    private final Servers servers;
    private final Lifecycle lifecycle;
    private final Function<String, @Nullable QueueFigures> figures;
    private final Consumer<Told> onAnswer;

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition enough = lock.newCondition();
    private final Condition quiet = lock.newCondition();

    @GuardedBy("lock")
    private final ArrayDeque<Asked> waiting = new ArrayDeque<>();

    /** For how many calls the thread waits. */
    @GuardedBy("lock")
    private int expected = 1;

    /** Whether the thread has calls that are not answered. */
    @GuardedBy("lock")
    private boolean underWay;

    // The fields from here on belong to the thread.
    private long session = newSession();
    private long request;

    /** Whether the cluster has applied anything of the session. If not, it takes only request 1. */
    private boolean known;

    /** All calls that were sent under the present number, in their places, while servers say that it was not applied. */
    private List<Asked> putOff = List.of();

    /** How many requests in a row no server could apply. */
    private int troubles;

    private long gatherUntil;

    /** Of a request with several commands. A proxy may take fewer, and then its refusal must not hit those that fit. */
    private int mostBytes = 1 << 20;

    /**
     * The line of one client. Nothing is sent before a thread calls {@link #run}.
     *
     * @param lifecycle of the client; {@link #close} stops it
     * @param figures of a queue, as they are known
     * @param onAnswer receives each answer before the callers do
     */
    RequestLine(
            Servers servers,
            Lifecycle lifecycle,
            Function<String, @Nullable QueueFigures> figures,
            Consumer<Told> onAnswer) {
        this.servers = servers;
        this.lifecycle = lifecycle;
        this.figures = figures;
        this.onAnswer = onAnswer;
    }

    private static long newSession() {
        return 1 + (new SecureRandom().nextLong() >>> 2);
    }

    /** Adds a call that {@code OpenCalls} has admitted; false if the line is closed. Never blocks, and tells no caller. */
    boolean add(Asked call) {
        lock.lock();
        try {
            if (lifecycle.isStopped()) {
                return false;
            }
            call.enqueue();
            waiting.add(call);
            if (waiting.size() == expected) {
                enough.signal();
            }
            return true;
        } finally {
            lock.unlock();
        }
    }

    /** Sends one request after the other, until the line is closed. */
    void run() {
        Runnable one = DaemonThreads.repeatable(this::sendNext);
        while (!lifecycle.isStopped()) {
            one.run();
        }
    }

    private void sendNext() {
        List<Asked> packed = next();

        packed.removeIf(call -> !call.begin());
        if (packed.isEmpty()) {
            putOff = List.of();
            return;
        }
        long began = System.nanoTime();
        Told told;
        try {
            told = apply(packed);
        } catch (Servers.NotNow e) {
            back(packed);
            return;
        } catch (RuntimeException | Error e) {
            if (e instanceof MessageTooLargeException && packed.size() > 1) {
                mostBytes = packed.stream().mapToInt(call -> call.size).sum() / 2;
                back(packed);
            } else {
                putOff = List.of();
                packed.forEach(call -> fail(call, failure(e)));
            }
            return;
        }
        putOff = List.of();
        troubles = 0;
        expect(packed.size(), System.nanoTime() - began);
        try {
            onAnswer.accept(told);
        } finally { // else messages that were received would be lost
            answered(packed, told);
        }
    }

    /**
     * A request costs far more than a command, and callers that get an answer often call again. So the next request waits for
     * them, for half the time of the last one at most. Else they would take turns with those who wait already.
     */
    private void expect(int answered, long tookNanos) {
        gatherUntil = System.nanoTime() + Math.min(LONGEST_GATHER_NANOS, tookNanos / 2);
        lock.lock();
        try {
            expected = Math.min(ClientCommand.MOST, waiting.size() + answered);
        } finally {
            lock.unlock();
        }
    }

    /** Waits for the calls of the next request; none if the line is closed. */
    private List<Asked> next() {
        lock.lock();
        try {
            underWay = false;
            if (waiting.isEmpty()) {
                quiet.signalAll();
            }
            for (long left = gatherUntil - System.nanoTime();
                    left > 0 && waiting.size() < expected && !lifecycle.isStopped(); ) {
                left = enough.awaitNanos(left);
            }
            expected = 1;
            while (waiting.isEmpty() && !lifecycle.isStopped()) {
                enough.await();
            }
            underWay = true;
            return pack();
        } catch (InterruptedException e) {
            return new ArrayList<>(); // others wait for this thread, so only close() ends it
        } finally {
            lock.unlock();
        }
    }

    @GuardedBy("lock")
    private List<Asked> pack() {
        List<Asked> packed = new ArrayList<>();
        int bytes = 0;
        long answer = 0;
        while (!waiting.isEmpty() && packed.size() < ClientCommand.MOST) {
            Asked call = waiting.element();
            answer += ClientService.likelyBytes(call.command, figures);
            if (!packed.isEmpty() && (bytes + call.size > mostBytes || answer > ClientService.MOST_RECEIVED)) {
                break;
            }
            packed.add(call);
            waiting.remove();
            bytes += call.size;
        }
        return packed;
    }

    private Told apply(List<Asked> packed) {
        List<Command> commands = packed.stream().map(call -> call.command).toList();
        var batch = new CommandBatch(CommandCodec.level(commands), new UUID(0, 0), 0, 1, commands);
        if (!continuesPutOff(packed)) {
            session = known ? session : newSession();
            request = known ? request + 1 : 1;
            putOff = packed;
        } else if (packed.size() > putOff.size()) {
            putOff = packed;
        }
        while (true) {
            Told told =
                    servers.askNow(new ClientRequest.Apply(session, request, batch), 0, () -> !lifecycle.isStopped());
            if (!isForgotten(told)) {
                known |= told.answer().results().stream().anyMatch(Objects::nonNull);
                return told;
            }
            known = false;
            session = newSession();
            request = 1;
            if (told.tries() > 1) { // else it was surely not applied: it came once, and was refused
                return told;
            }
        }
    }

    /**
     * Whether these calls may have the number of the refused request: only in the same places. A load balancer may have given it
     * to another node before, and then a new call would get the answer of an old one.
     */
    private boolean continuesPutOff(List<Asked> packed) {
        int both = Math.min(putOff.size(), packed.size());
        return both > 0 && putOff.subList(0, both).equals(packed.subList(0, both));
    }

    /** None of them was applied: they wait again, before all others. */
    private void back(List<Asked> packed) {
        lock.lock();
        try {
            for (int i = packed.size() - 1; i >= 0; i--) {
                Asked call = packed.get(i);
                if (call.requeue()) {
                    waiting.addFirst(call);
                }
            }
        } finally {
            lock.unlock();
        }
        // The next server is asked at once. If none can serve, they get some time.
        troubles++;
        if (troubles % servers.count() == 0) {
            servers.pause(Math.min(500, 10L << Math.min(6, troubles / servers.count())));
        }
    }

    /** Whoever hears that the outcome is unknown waits for a late answer: none will come. */
    private static void fail(Asked call, RuntimeException why) {
        if (!call.caller.completeExceptionally(why) || why instanceof OutcomeUnknownException) {
            call.completeLate(null);
        }
    }

    private static RuntimeException failure(Throwable failure) {
        return failure instanceof RuntimeException unchecked ? unchecked : new IllegalStateException(failure);
    }

    /** Whether the state does not know the session any more: then it refuses every command. */
    private static boolean isForgotten(Told told) {
        for (Result result : told.answer().results()) {
            if (result instanceof Result.Refused refused && refused.why() == Result.Refusal.NO_SUCH_SESSION) {
                return true;
            }
        }
        return false;
    }

    private void answered(List<Asked> packed, Told told) {
        for (int i = 0; i < packed.size(); i++) {
            Asked call = packed.get(i);
            ClientFailure refusal = told.answer().failures().get(i);
            Result result = told.answer().results().get(i);
            if (refusal != null) {
                fail(call, told.tries() > 1 ? Servers.refusedAgain(refusal.text()) : refusal.exception());
            } else if (result == null) {
                call.fail(new IllegalStateException("a server left out an answer"));
            } else if (result instanceof Result.Refused refused
                    && (refused.why() == Result.Refusal.NO_SUCH_SESSION
                            || refused.why() == Result.Refusal.REQUEST_OVER)) {
                fail(
                        call,
                        new OutcomeUnknownException("outcome unknown: it was sent " + told.tries()
                                + " times, and the cluster has forgotten its answer; it may have been applied"));
            } else if (result instanceof Result.Refused refused && refused.why() == Result.Refusal.PASSED_OVER) {
                call.fail(ClientService.passedOver());
            } else if (!call.caller.complete(result)) {
                call.completeLate(result);
            }
        }
    }

    /**
     * Waits until everything is answered, but no longer than this. Then nothing more is sent, and what was not begun fails.
     */
    void close(long nanos, Supplier<RuntimeException> notApplied) {
        for (Asked call : finish(nanos, notApplied)) {
            call.refuse(notApplied.get());
        }
    }

    /** Returns the calls that still wait. */
    private List<Asked> finish(long nanos, Supplier<RuntimeException> notApplied) {
        long end = System.nanoTime() + nanos;
        boolean interrupted = false;
        lock.lock();
        try {
            for (long left = nanos; left > 0 && (underWay || !waiting.isEmpty()); left = end - System.nanoTime()) {
                try {
                    long unused = quiet.awaitNanos(left);
                } catch (InterruptedException e) {
                    interrupted = true; // that is how many services are stopped: what they sent still has its time
                }
            }
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
            lifecycle.stop(notApplied);
            enough.signal();
            List<Asked> unsent = List.copyOf(waiting);
            waiting.clear();
            return unsent;
        } finally {
            lock.unlock();
        }
    }
}
