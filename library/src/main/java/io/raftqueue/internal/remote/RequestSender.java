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
import io.raftqueue.internal.queue.ReplicatedQueueStats;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.remote.Servers.ServerReply;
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
final class RequestSender {
    private static final long MAX_LINGER_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    /** A pending command. */
    static final class CommandCall extends OpenCall<Result> {
        private static final long serialVersionUID = 1L;

        private final transient Command command;

        CommandCall(Command command, Consumer<@Nullable Result> late, long deadline) {
            this(command, CommandCodec.encodedSize(command), late, deadline);
        }

        private CommandCall(Command command, int size, Consumer<@Nullable Result> late, long deadline) {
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
    private final Function<String, @Nullable ReplicatedQueueStats> stats;
    private final Consumer<ServerReply> onResponse;

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition batchReady = lock.newCondition();
    private final Condition idle = lock.newCondition();

    @GuardedBy("lock")
    private final ArrayDeque<CommandCall> waiting = new ArrayDeque<>();

    /** The number of calls that the sender thread is waiting for. */
    @GuardedBy("lock")
    private int expected = 1;

    /** Whether a request is in flight. */
    @GuardedBy("lock")
    private boolean inFlight;

    // The fields below are confined to the sender thread.
    private long session = newSession();
    private long request;

    /** Whether the cluster has applied any command of this session. Until then it accepts only request 1. */
    private boolean sessionEstablished;

    /** The calls sent under the current request number, by position, while servers report it as not applied. */
    private List<CommandCall> deferred = List.of();

    /** The number of consecutive requests that no server could apply. */
    private int consecutiveFailures;

    private long lingerDeadline;

    /**
     * The size limit of a multi-command request. It is lowered if a proxy rejects a request, so that commands that fit
     * do not fail.
     */
    private int maxRequestBytes = 1 << 20;

    /**
     * Creates the sender of one client. Nothing is sent until a thread calls {@link #run}.
     *
     * @param lifecycle the client's lifecycle, which {@link #close} stops
     * @param stats returns the cached stats of a queue
     * @param onResponse receives each response before the callers do
     */
    RequestSender(
            Servers servers,
            Lifecycle lifecycle,
            Function<String, @Nullable ReplicatedQueueStats> stats,
            Consumer<ServerReply> onResponse) {
        this.servers = servers;
        this.lifecycle = lifecycle;
        this.stats = stats;
        this.onResponse = onResponse;
    }

    private static long newSession() {
        return 1 + (new SecureRandom().nextLong() >>> 2);
    }

    /**
     * Adds a call that {@code OpenCalls} has admitted. Returns false if the sender is closed. Never blocks or completes
     * a caller.
     */
    boolean add(CommandCall call) {
        lock.lock();
        try {
            if (lifecycle.isStopped()) {
                return false;
            }
            call.enqueue();
            waiting.add(call);
            if (waiting.size() == expected) {
                batchReady.signal();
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
        List<CommandCall> packed = next();

        packed.removeIf(call -> !call.begin());
        if (packed.isEmpty()) {
            deferred = List.of();
            return;
        }
        long startNanos = System.nanoTime();
        ServerReply reply;
        try {
            reply = apply(packed);
        } catch (Servers.NotApplied e) {
            requeue(packed);
            return;
        } catch (RuntimeException | Error e) {
            if (e instanceof MessageTooLargeException && packed.size() > 1) {
                maxRequestBytes = packed.stream().mapToInt(call -> call.size).sum() / 2;
                requeue(packed);
            } else {
                deferred = List.of();
                packed.forEach(call -> fail(call, failure(e)));
            }
            return;
        }
        deferred = List.of();
        consecutiveFailures = 0;
        updateLinger(packed.size(), System.nanoTime() - startNanos);
        try {
            onResponse.accept(reply);
        } finally { // otherwise fetched messages would be lost
            completeCalls(packed, reply);
        }
    }

    /**
     * Sets the linger time. A request costs far more than a command, and callers often call again right after a
     * response, so the next request waits for them for up to half the last round trip. Otherwise they would alternate
     * with the callers that are already queued.
     */
    private void updateLinger(int completed, long tookNanos) {
        lingerDeadline = System.nanoTime() + Math.min(MAX_LINGER_NANOS, tookNanos / 2);
        lock.lock();
        try {
            expected = Math.min(ClientCommand.MAX_COMMANDS_PER_REQUEST, waiting.size() + completed);
        } finally {
            lock.unlock();
        }
    }

    /** Waits for the calls of the next request. Returns an empty list if the sender is closed. */
    private List<CommandCall> next() {
        lock.lock();
        try {
            inFlight = false;
            if (waiting.isEmpty()) {
                idle.signalAll();
            }
            for (long remaining = lingerDeadline - System.nanoTime();
                    remaining > 0 && waiting.size() < expected && !lifecycle.isStopped(); ) {
                remaining = batchReady.awaitNanos(remaining);
            }
            expected = 1;
            while (waiting.isEmpty() && !lifecycle.isStopped()) {
                batchReady.await();
            }
            inFlight = true;
            return pack();
        } catch (InterruptedException e) {
            return new ArrayList<>(); // callers depend on this thread, so only close() stops it
        } finally {
            lock.unlock();
        }
    }

    @GuardedBy("lock")
    private List<CommandCall> pack() {
        List<CommandCall> packed = new ArrayList<>();
        int bytes = 0;
        long responseBytes = 0;
        while (!waiting.isEmpty() && packed.size() < ClientCommand.MAX_COMMANDS_PER_REQUEST) {
            CommandCall call = waiting.element();
            responseBytes += ClientService.estimateBytes(call.command, stats);
            if (!packed.isEmpty()
                    && (bytes + call.size > maxRequestBytes || responseBytes > ClientService.MAX_FETCH_BYTES)) {
                break;
            }
            packed.add(call);
            waiting.remove();
            bytes += call.size;
        }
        return packed;
    }

    private ServerReply apply(List<CommandCall> packed) {
        List<Command> commands = packed.stream().map(call -> call.command).toList();
        var batch = new CommandBatch(CommandCodec.level(commands), new UUID(0, 0), 0, 1, commands);
        if (!continuesDeferred(packed)) {
            session = sessionEstablished ? session : newSession();
            request = sessionEstablished ? request + 1 : 1;
            deferred = packed;
        } else if (packed.size() > deferred.size()) {
            deferred = packed;
        }
        while (true) {
            ServerReply reply =
                    servers.send(new ClientRequest.Apply(session, request, batch), 0, () -> !lifecycle.isStopped());
            if (!isSessionExpired(reply)) {
                sessionEstablished |= reply.response().results().stream().anyMatch(Objects::nonNull);
                return reply;
            }
            sessionEstablished = false;
            session = newSession();
            request = 1;
            if (reply.attempts() > 1) { // after a single rejected attempt it was definitely not applied, so retry
                return reply;
            }
        }
    }

    /**
     * Returns whether these calls may reuse the number of the rejected request, which requires the same positions. A
     * load balancer may have sent that request to another node first, and a new call would then get an old call's
     * result.
     */
    private boolean continuesDeferred(List<CommandCall> packed) {
        int both = Math.min(deferred.size(), packed.size());
        return both > 0 && deferred.subList(0, both).equals(packed.subList(0, both));
    }

    /** Requeues calls that were not applied at the head of the queue. */
    private void requeue(List<CommandCall> packed) {
        lock.lock();
        try {
            for (int i = packed.size() - 1; i >= 0; i--) {
                CommandCall call = packed.get(i);
                if (call.requeue()) {
                    waiting.addFirst(call);
                }
            }
        } finally {
            lock.unlock();
        }
        // Fail over immediately, and back off once all servers have been tried.
        consecutiveFailures++;
        if (consecutiveFailures % servers.count() == 0) {
            servers.backOff(Math.min(500, 10L << Math.min(6, consecutiveFailures / servers.count())));
        }
    }

    /**
     * Fails a call. After an unknown outcome the caller expects a late result, so this also reports that none will
     * come.
     */
    private static void fail(CommandCall call, RuntimeException cause) {
        if (!call.caller.completeExceptionally(cause) || cause instanceof OutcomeUnknownException) {
            call.completeLate(null);
        }
    }

    private static RuntimeException failure(Throwable failure) {
        return failure instanceof RuntimeException unchecked ? unchecked : new IllegalStateException(failure);
    }

    /** Returns whether the state machine has expired the session, and so rejects all its commands. */
    private static boolean isSessionExpired(ServerReply reply) {
        for (Result result : reply.response().results()) {
            if (result instanceof Result.Refused refused && refused.reason() == Result.Refusal.NO_SUCH_SESSION) {
                return true;
            }
        }
        return false;
    }

    private void completeCalls(List<CommandCall> packed, ServerReply reply) {
        for (int i = 0; i < packed.size(); i++) {
            CommandCall call = packed.get(i);
            ClientFailure rejection = reply.response().failures().get(i);
            Result result = reply.response().results().get(i);
            if (rejection != null) {
                fail(call, reply.attempts() > 1 ? Servers.rejectedOnRetry(rejection.text()) : rejection.exception());
            } else if (result == null) {
                call.fail(new IllegalStateException("a server omitted a result"));
            } else if (result instanceof Result.Refused refused
                    && (refused.reason() == Result.Refusal.NO_SUCH_SESSION
                            || refused.reason() == Result.Refusal.REQUEST_OVER)) {
                fail(
                        call,
                        new OutcomeUnknownException("outcome unknown: it was sent " + reply.attempts()
                                + " times, and the cluster no longer has its result; it may have been applied"));
            } else if (result instanceof Result.Refused refused && refused.reason() == Result.Refusal.PASSED_OVER) {
                call.fail(ClientService.skippedException());
            } else if (!call.caller.complete(result)) {
                call.completeLate(result);
            }
        }
    }

    /**
     * Waits up to the given time for all calls to complete, then stops sending and fails the calls that were not sent.
     */
    void close(long nanos, Supplier<RuntimeException> notApplied) {
        for (CommandCall call : finish(nanos, notApplied)) {
            call.reject(notApplied.get());
        }
    }

    /** Returns the calls that are still queued. */
    private List<CommandCall> finish(long nanos, Supplier<RuntimeException> notApplied) {
        long end = System.nanoTime() + nanos;
        boolean interrupted = false;
        lock.lock();
        try {
            for (long remaining = nanos;
                    remaining > 0 && (inFlight || !waiting.isEmpty());
                    remaining = end - System.nanoTime()) {
                try {
                    long unused = idle.awaitNanos(remaining);
                } catch (InterruptedException e) {
                    // Services are often stopped by interrupt, and their sends still get the full timeout.
                    interrupted = true;
                }
            }
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
            lifecycle.stop(notApplied);
            batchReady.signal();
            List<CommandCall> unsent = List.copyOf(waiting);
            waiting.clear();
            return unsent;
        } finally {
            lock.unlock();
        }
    }
}
