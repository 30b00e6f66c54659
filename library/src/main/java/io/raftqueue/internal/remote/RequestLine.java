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
 * Sends a client's commands in call order. All queued commands are batched into one request, and the next request
 * starts when it completes. A request is retried under the same number, so the state machine applies it only once.
 *
 * <p>A dedicated thread sends the requests. It completes callers without holding the lock, because callers add commands
 * while holding their own locks.
 */
final class RequestLine {
    private static final long LONGEST_GATHER_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    /** A pending command. */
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

    /** The number of calls that the sender thread is waiting for. */
    @GuardedBy("lock")
    private int expected = 1;

    /** Whether a request is in flight. */
    @GuardedBy("lock")
    private boolean underWay;

    // The fields below are confined to the sender thread.
    private long session = newSession();
    private long request;

    /** Whether the cluster has applied any command of this session. Until then it accepts only request 1. */
    private boolean known;

    /** The calls sent under the current request number, by position, while servers report it as not applied. */
    private List<Asked> putOff = List.of();

    /** The number of consecutive requests that no server could apply. */
    private int troubles;

    private long gatherUntil;

    /**
     * The size limit of a multi-command request. It is lowered if a proxy rejects a request, so that commands that fit
     * do not fail.
     */
    private int mostBytes = 1 << 20;

    /**
     * Creates the sender of one client. Nothing is sent until a thread calls {@link #run}.
     *
     * @param lifecycle the client's lifecycle, which {@link #close} stops
     * @param stats returns the cached stats of a queue
     * @param onResponse receives each response before the callers do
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

    /**
     * Adds a call that {@code OpenCalls} has admitted. Returns false if the sender is closed. Never blocks or completes
     * a caller.
     */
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

    /** Sends requests one at a time until the sender is closed. */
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
        } finally { // otherwise fetched messages would be lost
            answered(packed, told);
        }
    }

    /**
     * Sets the linger time. A request costs far more than a command, and callers often call again right after a
     * response, so the next request waits for them for up to half the last round trip. Otherwise they would alternate
     * with the callers that are already queued.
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

    /** Waits for the calls of the next request. Returns an empty list if the sender is closed. */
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
            return new ArrayList<>(); // callers depend on this thread, so only close() stops it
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
            if (told.tries() > 1) { // after a single rejected attempt it was definitely not applied, so retry
                return told;
            }
        }
    }

    /**
     * Returns whether these calls may reuse the number of the rejected request, which requires the same positions. A
     * load balancer may have sent that request to another node first, and a new call would then get an old call's
     * result.
     */
    private boolean continuesPutOff(List<Asked> packed) {
        int both = Math.min(putOff.size(), packed.size());
        return both > 0 && putOff.subList(0, both).equals(packed.subList(0, both));
    }

    /** Requeues calls that were not applied at the head of the queue. */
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
        // Fail over immediately, and back off once all servers have been tried.
        troubles++;
        if (troubles % servers.count() == 0) {
            servers.pause(Math.min(500, 10L << Math.min(6, troubles / servers.count())));
        }
    }

    /**
     * Fails a call. After an unknown outcome the caller expects a late result, so this also reports that none will
     * come.
     */
    private static void fail(Asked call, RuntimeException why) {
        if (!call.caller.completeExceptionally(why) || why instanceof OutcomeUnknownException) {
            call.completeLate(null);
        }
    }

    private static RuntimeException failure(Throwable failure) {
        return failure instanceof RuntimeException unchecked ? unchecked : new IllegalStateException(failure);
    }

    /** Returns whether the state machine has expired the session, and so rejects all its commands. */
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
                call.fail(new IllegalStateException("a server omitted a result"));
            } else if (result instanceof Result.Refused refused
                    && (refused.why() == Result.Refusal.NO_SUCH_SESSION
                            || refused.why() == Result.Refusal.REQUEST_OVER)) {
                fail(
                        call,
                        new OutcomeUnknownException("outcome unknown: it was sent " + told.tries()
                                + " times, and the cluster no longer has its result; it may have been " + "applied"));
            } else if (result instanceof Result.Refused refused && refused.why() == Result.Refusal.PASSED_OVER) {
                call.fail(ClientService.passedOver());
            } else if (!call.caller.complete(result)) {
                call.completeLate(result);
            }
        }
    }

    /**
     * Waits up to the given time for all calls to complete, then stops sending and fails the calls that were not sent.
     */
    void close(long nanos, Supplier<RuntimeException> notApplied) {
        for (Asked call : finish(nanos, notApplied)) {
            call.refuse(notApplied.get());
        }
    }

    /** Returns the calls that are still queued. */
    private List<Asked> finish(long nanos, Supplier<RuntimeException> notApplied) {
        long end = System.nanoTime() + nanos;
        boolean interrupted = false;
        lock.lock();
        try {
            for (long left = nanos; left > 0 && (underWay || !waiting.isEmpty()); left = end - System.nanoTime()) {
                try {
                    long unused = quiet.awaitNanos(left);
                } catch (InterruptedException e) {
                    interrupted =
                            true; // services are often stopped by interrupt, and their sends still get the full timeout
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
