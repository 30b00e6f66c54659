package io.raftqueue.internal.remote;

import io.raftqueue.ClosedException;
import io.raftqueue.NoLeaderException;
import io.raftqueue.NotAllowedException;
import io.raftqueue.internal.heap.HeapBudget;
import io.raftqueue.internal.heap.HeapShare;
import io.raftqueue.internal.lifecycle.DaemonThreads;
import io.raftqueue.internal.lifecycle.Lifecycle;
import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.CommandCodec;
import io.raftqueue.internal.queue.MessageBody;
import io.raftqueue.internal.queue.MessageCodec;
import io.raftqueue.internal.queue.QueueFigures;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.queue.StoredState;
import io.raftqueue.internal.remote.Servers.Told;
import io.raftqueue.internal.replica.QueueBackend;
import io.raftqueue.internal.replica.call.OpenCall;
import io.raftqueue.internal.replica.call.OpenCalls;
import io.raftqueue.internal.text.HostPort;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** The backend of a client, which reaches the cluster through its servers. */
public final class RemoteReplica implements QueueBackend {
    private static final long TICK_MILLIS = 20;
    private static final long FINISH_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long WAIT_MILLIS = 8_000;

    /**
     * A long poll looks the same as a dead server. A periodic stats request distinguishes them, and also finds
     * messages.
     */
    private static final long LOOK_MILLIS = 2_000;

    /** Reading stats older than this triggers a refresh. */
    private static final long OLD_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final String name;
    private final Duration deadline;
    private final HeapShare heap = HeapBudget.ofThisProcess().share();
    private final ScheduledThreadPoolExecutor timer;
    private final OpenCalls calls;
    private final Lifecycle lifecycle = new Lifecycle();
    private final Servers servers;
    private final KnownQueues queues = new KnownQueues();
    private final Bodies bodies = new Bodies();
    private final RequestLine requests;
    private final Looks looks;
    private final List<BiConsumer<String, Supplier<RuntimeException>>> refused = new CopyOnWriteArrayList<>();
    private final Set<String> awaited = ConcurrentHashMap.newKeySet();
    private final Set<String> refreshing = ConcurrentHashMap.newKeySet();

    /**
     * Servers accept client commands only when all members support level 6, although a server that has just started may
     * report less.
     */
    private volatile int level = CommandCodec.THIRD_LEVEL;

    private volatile long secret;
    private volatile String situation = "";

    /**
     * Creates a backend that connects on first use.
     *
     * @param name the client's name, for threads and messages
     * @param deadline the timeout for calls that have none
     * @param tls null for plain HTTP
     * @param token called for each request; returns null for no token
     */
    public RemoteReplica(
            String name,
            Duration deadline,
            List<HostPort> servers,
            @Nullable SSLContext tls,
            Supplier<@Nullable String> token) {
        this.name = name;
        this.deadline = deadline;
        // Discards tasks after shutdown, because nothing waits for them.
        this.timer = new ScheduledThreadPoolExecutor(
                1, DaemonThreads.named("raftqueue-" + name + "-deadlines"), new ThreadPoolExecutor.DiscardPolicy());
        timer.setRemoveOnCancelPolicy(true);
        this.calls = new OpenCalls(name, heap);
        this.servers = new Servers("raftqueue-" + name, servers, tls, token, timer);
        this.requests = new RequestLine(this.servers, lifecycle, queues::figures, told -> {
            bodies.received(told.answer());
            note(told);
        });
        this.looks = new Looks(this.servers, this::note);
        var unused = timer.scheduleWithFixedDelay(
                DaemonThreads.repeatable(() -> calls.tick(System.nanoTime(), this::situationNow)),
                TICK_MILLIS,
                TICK_MILLIS,
                TimeUnit.MILLISECONDS);
        var unusedToo = timer.scheduleWithFixedDelay(
                DaemonThreads.repeatable(() -> awaited.forEach(this::refresh)),
                LOOK_MILLIS,
                LOOK_MILLIS,
                TimeUnit.MILLISECONDS);
        DaemonThreads.named("raftqueue-" + name + "-requests")
                .newThread(requests::run)
                .start();
    }

    private void note(Told told) {
        noteServer(told);
        queues.told(told);
    }

    private void noteServer(Told told) {
        ClientAnswer answer = told.answer();
        level = Math.max(CommandCodec.THIRD_LEVEL, answer.level());
        if (answer.secret() != 0) {
            secret = answer.secret();
        }
        if (!answer.situation().isEmpty()) {
            situation = answer.situation();
            servers.prefer(answer.leader());
        }
    }

    @Override
    public String id() {
        return name;
    }

    @Override
    public CompletableFuture<Result> submit(Command command, long deadlineNanos, Consumer<@Nullable Result> late) {
        command.checkNames();
        var call = new RequestLine.Asked(command, late, deadlineNanos);
        if (calls.enter(call) && !requests.add(call)) {
            call.refuse(ended());
        }
        return call.caller;
    }

    @Override
    public int formatLevel() {
        return level;
    }

    @Override
    public CompletableFuture<Void> readBarrier(long deadlineNanos) {
        return look(null, deadlineNanos);
    }

    @Override
    public CompletableFuture<Void> readBarrier(String queue, long deadlineNanos) {
        return look(queue, deadlineNanos);
    }

    private CompletableFuture<Void> look(@Nullable String queue, long deadlineNanos) {
        OpenCall<Void> call = OpenCall.read(new CompletableFuture<>(), deadlineNanos, System.nanoTime());
        if (lifecycle.isStopped()) {
            call.fail(ended());
        } else if (calls.enter(call)) {
            looks.add(queue, call);
        }
        return call.caller;
    }

    /**
     * Refreshes the stats unless a refresh is in flight. Runs on the timer, because this thread may hold a wait queue's
     * or worker's lock, and a fast response would notify the listeners on the requesting thread.
     */
    private void refresh(String queue) {
        if (!lifecycle.isStopped() && refreshing.add(queue)) {
            timer.execute(() -> {
                var unused = look(queue, System.nanoTime() + deadline.toNanos())
                        .whenComplete((done, failure) -> refreshing.remove(queue));
            });
        }
    }

    @Override
    public @Nullable QueueFigures figures(String queue) {
        if (queues.isOlder(queue, System.nanoTime() - OLD_NANOS)) {
            refresh(queue);
        }
        return queues.figures(queue);
    }

    @Override
    public List<QueueFigures> allFigures() {
        return queues.all();
    }

    /** Refreshes the stats of all queues that this client may browse, for {@link #allFigures}. */
    public CompletableFuture<Void> lookAtAll() {
        return ask(new ClientRequest.LookAtAll(), deadline.toNanos()).thenAccept(told -> {
            noteServer(told);
            queues.toldAll(told);
        });
    }

    /** Sends a read-only request. */
    private CompletableFuture<Told> ask(ClientRequest request, long nanos) {
        long end = System.nanoTime() + nanos;
        CompletableFuture<Told> answer =
                servers.ask(request, 0, () -> !lifecycle.isStopped() && System.nanoTime() - end < 0);
        // An attempt on an unresponsive server may take far longer.
        Future<?> late = timer.schedule(
                () -> answer.completeExceptionally(new ClosedException("timed out")), nanos, TimeUnit.NANOSECONDS);
        return answer.handle((told, failure) -> {
            late.cancel(false);
            if (failure instanceof ClosedException) {
                throw lifecycle.isStopped()
                        ? ended()
                        : new NoLeaderException(
                                "no server responded in time; nothing was changed, retry is safe: " + situationNow());
            } else if (failure != null) {
                throw failure instanceof CompletionException known ? known : new CompletionException(failure);
            }
            ClientFailure refusal = told.answer().failures().get(0);
            if (refusal != null) {
                throw refusal.exception();
            }
            return told;
        });
    }

    @Override
    public CompletableFuture<Messages> messages(String queue, Set<StoredState> states, long fromId, int limit) {
        if (limit == 0) {
            QueueFigures figures = queues.figures(queue);
            return CompletableFuture.completedFuture(
                    new Messages(figures == null ? 0 : figures.uid(), List.of(), 0, Map.of()));
        }
        return ask(new ClientRequest.Browse(queue, states, fromId, limit), deadline.toNanos())
                .thenApply(told -> {
                    note(told);
                    bodies.seen(queue, told.answer());
                    Messages found = told.answer().messages();
                    return found == null ? new Messages(0, List.of(), 0, Map.of()) : found;
                });
    }

    @Override
    public long secret() {
        return secret;
    }

    @Override
    public MessageBody body(long bodyQueue, long body) {
        MessageBody received = bodies.received(bodyQueue, body);
        if (received != null) {
            return received;
        }
        Bodies.Seen seen = bodies.seen(bodyQueue, body);
        byte[] bytes = seen == null ? null : seen.bytes();
        if (seen != null && bytes == null) {
            var wanted = new ClientRequest.Read(seen.queue(), seen.id(), bodyQueue, body);
            List<ClientAnswer.Body> found =
                    ask(wanted, deadline.toNanos()).join().answer().bodies();
            bytes = found.isEmpty() ? null : found.get(0).bytes();
        }
        if (bytes == null) {
            throw new IllegalStateException("the server no longer has the body of this message");
        }
        return MessageCodec.decode(bytes);
    }

    @Override
    public @Nullable MessageBody bodyAtHand(long bodyQueue, long body) {
        return bodies.received(bodyQueue, body);
    }

    @Override
    public void wereRead(Result.Taken taken) {
        bodies.wereRead(taken);
    }

    @Override
    public void onArrival(Consumer<String> listener) {
        queues.listeners.add(listener);
    }

    /** Long-polls a server, once per queue. Afterwards the listeners check whether callers are still waiting. */
    @Override
    public void awaited(String queue, boolean leases) {
        if (lifecycle.isStopped() || !awaited.add(queue)) {
            return;
        }
        var unused = servers.ask(
                        new ClientRequest.Await(queue, leases, WAIT_MILLIS), WAIT_MILLIS, () -> !lifecycle.isStopped())
                .whenComplete((told, failure) -> {
                    awaited.remove(queue);
                    ClientFailure refusal =
                            told == null ? null : told.answer().failures().get(0);
                    Throwable why = refusal == null ? failure : refusal.exception();
                    if (why == null) {
                        queues.arrived(told);
                    } else if (why instanceof NotAllowedException) {
                        refused.forEach(each ->
                                each.accept(queue, () -> new NotAllowedException(String.valueOf(why.getMessage()))));
                    } else {
                        tellLater(queue);
                    }
                });
    }

    @Override
    public void onRefusal(BiConsumer<String, Supplier<RuntimeException>> listener) {
        refused.add(listener);
    }

    private void tellLater(String queue) {
        var unused = timer.schedule(() -> queues.tell(queue), 1, TimeUnit.SECONDS);
    }

    @Override
    public boolean hasLeader() {
        return servers.trouble().isEmpty();
    }

    @Override
    public List<String> notReady() {
        String trouble = servers.trouble();
        return trouble.isEmpty() ? List.of() : List.of(trouble);
    }

    @Override
    public String situationNow() {
        String trouble = servers.trouble();
        return "a client of " + servers
                + (trouble.isEmpty() ? "" : "; the last error was " + trouble)
                + (situation.isEmpty() ? "" : "; last known status: " + situation);
    }

    private ClosedException ended() {
        return new ClosedException("not applied: client " + name + " is closed");
    }

    @Override
    public void close() {
        if (!lifecycle.beginClose()) {
            lifecycle.awaitClosed();
            return;
        }
        try {
            requests.close(FINISH_NANOS, this::ended);
            calls.close(this::ended); // first, because it knows which calls may have been applied
            servers.close();
            timer.shutdownNow();
            heap.close();
        } finally {
            lifecycle.finishClose();
        }
    }
}
