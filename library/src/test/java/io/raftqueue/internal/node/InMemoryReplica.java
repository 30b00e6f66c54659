package io.raftqueue.internal.node;

import io.raftqueue.ClosedException;
import io.raftqueue.JoinOutcome;
import io.raftqueue.MemberStatus;
import io.raftqueue.MembershipException;
import io.raftqueue.NoLeaderException;
import io.raftqueue.NodeFigure;
import io.raftqueue.NodeListener;
import io.raftqueue.NodeOptions;
import io.raftqueue.NodeStatus;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.Role;
import io.raftqueue.StorageFullException;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.lifecycle.Supervisor;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.engine.queue.BatchResult;
import io.raftqueue.internal.engine.queue.Changes;
import io.raftqueue.internal.engine.queue.QueueState;
import io.raftqueue.internal.engine.replica.call.OutcomeWatches;
import io.raftqueue.internal.engine.replica.runtime.Replica;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.OutcomeLookup;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Selection;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredOutcome;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.model.command.TenantStats;
import io.raftqueue.internal.node.fetch.FetchedBytes;
import io.raftqueue.internal.node.fetch.LocalConsumers;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A fake cluster that runs the real state machine in memory on one thread. Tests can hold or fail commands to control
 * what happens between a call and its response.
 */
public class InMemoryReplica implements Replica {
    private record Held(Command command, CompletableFuture<Result> response, Consumer<Result> late) {}

    /** Never started, so the errors that tests inject cause no recovery. */
    private final Supervisor supervisor = new Supervisor("node01");

    private final NodeOptions options;
    private final Clock clock;
    private final ExecutorService engine;
    public final QueueState state = new QueueState();
    private final UUID incarnation = UUID.randomUUID();
    private final Map<List<Long>, MessageBody> bodies = new ConcurrentHashMap<>();
    private final Map<String, ReplicatedQueueStats> stats = new ConcurrentHashMap<>();
    private final List<Consumer<String>> arrivals = new CopyOnWriteArrayList<>();
    private final Queue<Held> held = new ArrayDeque<>();
    private final OutcomeWatches watches = new OutcomeWatches();
    private volatile Predicate<Command> holding = command -> false;
    private volatile CompletableFuture<Void> reads = CompletableFuture.completedFuture(null);
    private volatile @Nullable Throwable failure;
    private final Queue<Runnable> heldResponses = new ArrayDeque<>();
    private volatile boolean holdingResponses;
    private volatile boolean leaderless;
    private volatile boolean full;

    /** The level of the batches, whose rules the state follows. */
    volatile int stateLevel = CommandCodec.LEVEL;

    /** If set, every command fails with it. */
    volatile RuntimeException rejection;

    private volatile boolean closed;
    private volatile int formatLevel = CommandCodec.LEVEL;
    private volatile boolean levelUnknown;
    private volatile long secret;
    private volatile boolean behind;
    private long index;

    /** Milliseconds by which cluster time is ahead of the index. */
    private long ahead;

    /** The number of takes that reached the log. */
    final AtomicInteger takes = new AtomicInteger();

    /** The messages that were read. */
    final Set<List<Long>> bodiesRead = ConcurrentHashMap.newKeySet();

    /** The number of put-back commands applied. */
    final AtomicInteger putBacks = new AtomicInteger();

    /** The number of commands rejected because the disk is full. */
    final AtomicInteger rejectedAsFull = new AtomicInteger();

    /** The number of waits for outcomes that have not ended, and of their messages. */
    final AtomicInteger outcomeWaits = new AtomicInteger();

    final AtomicInteger watchedMessages = new AtomicInteger();

    /** The number of read barriers requested. */
    public final AtomicInteger barriers = new AtomicInteger();

    /** The largest limit of any message lookup. */
    final AtomicInteger maxLookupLimit = new AtomicInteger();

    /** If set, thrown when a message body is read. */
    volatile @Nullable Error readError;

    /** The number of upcoming settlements whose submission throws an error. */
    final AtomicInteger failingSettlements = new AtomicInteger();

    /** Submitting the next command of this type throws an error. */
    final AtomicReference<@Nullable Class<? extends Command>> failingCommand = new AtomicReference<>();

    /** Overrides the result of the next command, for limits that take too long to reach. */
    public final AtomicReference<@Nullable Result> nextResult = new AtomicReference<>();

    /** If set, replaces the status of a healthy single node. */
    public volatile @Nullable NodeStatus status;

    /** If set, joins succeed with this outcome, and removals succeed too. */
    public volatile @Nullable JoinOutcome joinOutcome;

    /** A join or a removal, with the arguments that the other does not have left empty. */
    public record MembershipRequest(String id, String raftAddress, boolean force, long deadlineNanos) {}

    public volatile @Nullable MembershipRequest lastMembershipRequest;

    volatile Thread thread;

    public InMemoryReplica(NodeOptions options) {
        this(options, Clock.SYSTEM);
    }

    public InMemoryReplica(NodeOptions options, Clock clock) {
        this.options = options;
        this.clock = clock;
        this.engine = Executors.newSingleThreadExecutor(task -> {
            thread = new Thread(task, "engine");
            thread.setDaemon(true);
            return thread;
        });
    }

    /** Holds all further commands. */
    public void hold() {
        holding = command -> true;
    }

    /** Applies the held commands and stops holding. */
    public void release() {
        engine.execute(() -> releaseAndHold(command -> false));
    }

    /** Applies the held commands, and holds further ones only if they are of this type. */
    public void holdOnly(Class<? extends Command> type) {
        CompletableFuture.runAsync(() -> releaseAndHold(command -> type.isInstance(command.unwrap())), engine)
                .join();
    }

    /** Runs on the engine thread, so that new commands cannot overtake held ones. */
    private void releaseAndHold(Predicate<Command> further) {
        holding = further;
        while (!held.isEmpty()) {
            Held next = held.remove();
            respond(next.response(), apply(next.command()), next.late());
        }
    }

    /** Holds all further read barriers until the returned future is completed. */
    public CompletableFuture<Void> holdReads() {
        reads = new CompletableFuture<>();
        return reads;
    }

    /** Makes all further commands, read barriers and membership changes fail with this exception. */
    public void failCallsWith(Throwable cause) {
        failure = cause;
    }

    /** Times out the held commands. They may still be applied later. */
    public void timeOutHeld() {
        engine.execute(() -> held.forEach(
                entry -> entry.response().completeExceptionally(new OutcomeUnknownException("no answer in time"))));
    }

    /** Drops the held commands. Their callers cannot know whether they were applied. */
    public void loseHeld() {
        engine.execute(() -> {
            while (!held.isEmpty()) {
                Held next = held.remove();
                next.response().completeExceptionally(new OutcomeUnknownException("the answer is lost"));
                next.late().accept(null);
            }
        });
    }

    public int heldCommands() {
        return CompletableFuture.supplyAsync(held::size, engine).join();
    }

    /** Makes commands and barriers fail immediately, as they would at their deadline without a leader. */
    public void leaderless(boolean leaderless) {
        this.leaderless = leaderless;
    }

    /** Simulates a full disk. */
    public void full(boolean full) {
        this.full = full;
    }

    public LocalConsumers newConsumers(ScheduledExecutorService timer, Executor readers, int maxBytes, long memory) {
        var fetched = new FetchedBytes(memory, new HeapBudget(1L << 40).share());
        return new LocalConsumers(this, timer, readers, maxBytes, fetched);
    }

    @Override
    public String id() {
        return options.id();
    }

    @Override
    public Supervisor supervisor() {
        return supervisor;
    }

    @Override
    public Clock clock() {
        return clock;
    }

    @Override
    public CompletableFuture<Result> submit(Command command, long deadlineNanos, Consumer<Result> late) {
        command.checkNames();
        if (command.unwrap() instanceof DeliveryCommand.SettleCommand
                && failingSettlements.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
            throw new StackOverflowError();
        }
        if (failingCommand.compareAndSet(command.unwrap().getClass(), null)) {
            throw new StackOverflowError();
        }
        if (failure != null) {
            return CompletableFuture.failedFuture(failure);
        }
        if (closed) {
            return CompletableFuture.failedFuture(new ClosedException("closed"));
        }
        if (command.level() > formatLevel && !levelUnknown) {
            return CompletableFuture.failedFuture(new NoLeaderException("not every member can read it"));
        }
        var response = new CompletableFuture<Result>();
        boolean rejected = leaderless;
        engine.execute(() -> {
            if (rejected) {
                if (!response.completeExceptionally(new NoLeaderException("no leader"))) {
                    late.accept(null);
                }
            } else if (rejection != null) {
                response.completeExceptionally(rejection);
            } else if (full && command.bodies() > 0) {
                rejectedAsFull.incrementAndGet();
                response.completeExceptionally(new StorageFullException("no room"));
            } else if (holding.test(command)) {
                held.add(new Held(command, response, late));
            } else if (response.isDone()) {
                late.accept(null); // cancelled before it was proposed
            } else {
                Result override = nextResult.getAndSet(null);
                respond(response, override == null ? apply(command) : override, late);
            }
        });
        return response;
    }

    private void respond(CompletableFuture<Result> response, Result result, Consumer<Result> late) {
        Runnable deliver = () -> {
            if (!response.complete(result)) {
                late.accept(result);
            }
        };
        if (holdingResponses) {
            heldResponses.add(deliver);
        } else {
            deliver.run();
        }
    }

    /** Applies further commands but holds their responses. */
    void holdResponses() {
        holdingResponses = true;
    }

    int heldResponses() {
        return CompletableFuture.supplyAsync(heldResponses::size, engine).join();
    }

    /** Delivers the held responses. */
    void releaseResponses() {
        engine.execute(() -> {
            holdingResponses = false;
            heldResponses.forEach(Runnable::run);
            heldResponses.clear();
        });
    }

    protected Result apply(Command command) {
        return applyTogether(List.of(command)).get(0);
    }

    /** Applies the commands as one log entry. */
    protected final List<Result> applyTogether(List<Command> commands) {
        index++;
        var slots = new ArrayList<MessageBody>();
        for (Command command : commands) {
            if (command.unwrap() instanceof Command.Take) {
                takes.incrementAndGet();
            } else if (command.unwrap() instanceof Command.PutBack) {
                putBacks.incrementAndGet();
            }
            for (int i = 0; i < command.bodies(); i++) {
                slots.add(command.body(i));
            }
        }
        var arrived = new ArrayList<String>();
        int before = stats.size();
        var batch = new CommandBatch(stateLevel, incarnation, 1, index, commands);
        BatchResult outcome = state.apply(index, index + ahead, batch, new Changes() {
            @Override
            public void stored(long queueUid, long firstId, int count, long at, int firstSlot) {
                for (int i = 0; i < count; i++) {
                    bodies.put(List.of(queueUid, firstId + i), slots.get(firstSlot + i));
                }
            }

            @Override
            public void secret(long now) {
                secret = now;
            }

            @Override
            public void queueDropped(long queueUid, String queue) {
                stats.remove(queue);
                watches.onDeleted(queue);
            }

            @Override
            public void ended(String queue, long fromId, long toId) {
                watches.onEnded(queue, fromId, toId);
            }

            @Override
            public void stats(ReplicatedQueueStats after) {
                if (after.hasMoreAvailableThan(stats.put(after.name(), after))) {
                    arrived.add(after.name());
                }
            }
        });
        watches.wake(state);
        if (stats.size() != before) {
            options.listeners().forEach(NodeListener::queuesChanged);
        }
        arrived.forEach(queue -> arrivals.forEach(listener -> listener.accept(queue)));
        return ((BatchResult.Applied) outcome).results();
    }

    @Override
    public CompletableFuture<Void> readBarrier(long deadlineNanos) {
        barriers.incrementAndGet();
        if (failure != null) {
            return CompletableFuture.failedFuture(failure);
        }
        return leaderless
                ? CompletableFuture.failedFuture(new NoLeaderException("no leader"))
                : reads.thenRunAsync(() -> behind = false, engine);
    }

    @Override
    public ReplicatedQueueStats queueStats(String queue) {
        return behind ? null : stats.get(queue);
    }

    @Override
    public List<ReplicatedQueueStats> allQueueStats() {
        return List.copyOf(stats.values());
    }

    @Override
    public CompletableFuture<Messages> messages(String queue, Set<StoredState> states, long fromId, int limit) {
        maxLookupLimit.accumulateAndGet(limit, Math::max);
        return list(queue, () -> state.messages(queue, states, fromId, limit));
    }

    @Override
    public CompletableFuture<Messages> select(String queue, Selection selection) {
        return list(queue, () -> state.select(queue, selection));
    }

    @Override
    public CompletableFuture<List<TenantStats>> tenants(String queue, int limit, long deadlineNanos) {
        return readBarrier(deadlineNanos).thenApplyAsync(upToDate -> state.tenants(queue, limit), engine);
    }

    @Override
    public CompletableFuture<List<StoredOutcome>> outcomes(List<OutcomeLookup> lookups) {
        return CompletableFuture.supplyAsync(
                () -> lookups.stream().map(state::outcome).toList(), engine);
    }

    @Override
    public CompletableFuture<Boolean> hasApplied(long session, long request) {
        return CompletableFuture.supplyAsync(() -> isApplied(session, request), engine);
    }

    protected boolean isApplied(long session, long request) {
        return state.hasApplied(session, request);
    }

    @Override
    public CompletableFuture<List<StoredOutcome>> awaitOutcomes(List<OutcomeLookup> lookups) {
        var caller = new CompletableFuture<List<StoredOutcome>>();
        engine.execute(() -> {
            watches.add(lookups, caller, state);
            watchedMessages.addAndGet(lookups.size());
            outcomeWaits.incrementAndGet();
            var unused = caller.whenComplete((outcomes, failure) -> {
                watchedMessages.addAndGet(-lookups.size());
                outcomeWaits.decrementAndGet();
            });
        });
        return caller;
    }

    private CompletableFuture<Messages> list(String queue, Supplier<List<StoredMessage>> lookup) {
        return CompletableFuture.supplyAsync(
                () -> {
                    ReplicatedQueueStats now = state.stats(queue);
                    return new Messages(
                            now == null ? 0 : now.uid(), lookup.get(), state.time(), Map.of(incarnation, id()));
                },
                engine);
    }

    @Override
    public long secret() {
        return behind ? 0 : secret;
    }

    /** Simulates a restart: applied state is not visible until a read barrier completes. */
    void simulateRestart() {
        behind = true;
    }

    /** Advances cluster time and applies everything that becomes due. */
    public void advanceTime(Duration time) {
        CompletableFuture.runAsync(
                        () -> {
                            ahead += time.toMillis();
                            String due = state.findDueQueue(index + ahead);
                            while (due != null) {
                                apply(new DeliveryCommand.PassTime(due));
                                due = state.findDueQueue(index + ahead);
                            }
                        },
                        engine)
                .join();
    }

    @Override
    public MessageBody body(long queueUid, long id) {
        MessageBody body = bodies.get(List.of(queueUid, id));
        bodiesRead.add(List.of(queueUid, id));
        Error error = readError;
        if (error != null) {
            throw error;
        }
        if (body == null) {
            throw new IllegalStateException("no longer stored");
        }
        return body;
    }

    /** Treats every second body as cached. */
    @Override
    public MessageBody cachedBody(long queueUid, long id) {
        return id % 2 == 0 ? null : body(queueUid, id);
    }

    /** Deletes the bodies that no queued message references, as log compaction does. */
    void forgetOldBodies() {
        CompletableFuture.runAsync(
                        () -> {
                            var kept = new HashSet<List<Long>>();
                            state.messages("orders", EnumSet.allOf(StoredState.class), 0, Integer.MAX_VALUE)
                                    .forEach(entry -> kept.add(List.of(entry.bodyQueue(), entry.body())));
                            bodies.keySet().retainAll(kept);
                        },
                        engine)
                .join();
    }

    /** Makes all stored bodies unreadable. */
    void forgetBodies() {
        bodies.clear();
    }

    boolean isClosed() {
        return engine.isShutdown();
    }

    @Override
    public void onArrival(Consumer<String> listener) {
        arrivals.add(listener);
    }

    /** Sets the format level that all members support. */
    public void formatLevel(int level) {
        formatLevel = level;
        if (levelUnknown) {
            levelUnknown = false;
            release();
        }
    }

    /** A member has not reported its level: commands wait in order until {@link #formatLevel(int)} is called. */
    void formatLevelUnknown() {
        hold();
        levelUnknown = true;
        formatLevel = CommandCodec.LEVEL_1;
    }

    @Override
    public int formatLevel() {
        return formatLevel;
    }

    /** Simulates an engine failure. */
    public void fail(Throwable cause) {
        options.listeners().forEach(listener -> listener.failed(cause));
    }

    /** Returns the listener that receives the engine's events. */
    public NodeListener listener() {
        return options.listeners().get(0);
    }

    NodeOptions options() {
        return options;
    }

    @Override
    public NodeStatus status() {
        if (status != null) {
            return status;
        }
        return new NodeStatus(
                id(),
                "3f2a",
                leaderless ? Role.CANDIDATE : Role.LEADER,
                leaderless ? null : id(),
                null,
                null,
                1,
                index,
                index,
                index,
                List.of(new MemberStatus(
                        id(),
                        "localhost:1",
                        "",
                        leaderless ? Role.CANDIDATE : Role.LEADER,
                        true,
                        true,
                        true,
                        -1,
                        null)),
                leaderless ? List.of("there is no leader") : List.of(),
                Map.of("state", "Leader", "term", "1"),
                Map.of(
                        NodeFigure.LOG_BYTES.key(),
                        17.0,
                        NodeFigure.COMMIT_P99_MILLIS.key(),
                        1.5,
                        NodeFigure.VOTERS_REACHABLE.key(),
                        1.0),
                Map.of(),
                null,
                false,
                false);
    }

    @Override
    public void requestJoin(String raftAddress) {}

    @Override
    public CompletableFuture<JoinOutcome> join(String id, String raftAddress, long deadlineNanos) {
        return changeMembership(
                new MembershipRequest(id, raftAddress, false, deadlineNanos),
                new MembershipException(
                        MembershipException.Reason.UNREACHABLE,
                        "nothing answers at " + raftAddress + "; nothing changed"));
    }

    @Override
    public CompletableFuture<Void> remove(String id, boolean force, long deadlineNanos) {
        return changeMembership(
                        new MembershipRequest(id, "", force, deadlineNanos),
                        new MembershipException(MembershipException.Reason.UNKNOWN_MEMBER, "there is no member " + id))
                .thenApply(outcome -> null);
    }

    private CompletableFuture<JoinOutcome> changeMembership(MembershipRequest request, MembershipException refusal) {
        lastMembershipRequest = request;
        if (failure != null) {
            return CompletableFuture.failedFuture(failure);
        }
        return joinOutcome == null
                ? CompletableFuture.failedFuture(refusal)
                : CompletableFuture.completedFuture(joinOutcome);
    }

    @Override
    public CompletableFuture<Void> snapshot() {
        return CompletableFuture.runAsync(() -> {}, engine);
    }

    @Override
    public void close() {
        closed = true;
        CompletableFuture.runAsync(() -> {}, engine).join();
        engine.shutdown();
    }

    /** Advances the cluster time from the next command on. For subclasses that apply commands on the thread of the test. */
    public void skip(Duration time) {
        ahead += time.toMillis();
    }
}
