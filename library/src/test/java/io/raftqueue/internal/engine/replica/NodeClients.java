package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.replica.Bodies.numbered;

import io.raftqueue.NoLeaderException;
import io.raftqueue.OverloadedException;
import io.raftqueue.StorageFullException;
import io.raftqueue.internal.base.text.Causes;
import io.raftqueue.internal.engine.replica.call.ClientSession;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.simulation.FifoChecker;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** The clients of a {@link SimulatedNodes} cluster. Records their calls and results, and checks the guarantees. */
final class NodeClients {
    static final List<String> QUEUES = List.of("default", "mails");
    /** A taken message, as reported to the checkers. */
    record TakenMessage(int queue, long value, long called, long returned) {}

    /** A timeout in milliseconds that outlasts any schedule, so that the caller learns the outcome. */
    private static final long LONG_TIMEOUT_MILLIS = 120_000;

    final List<SimulatedCall> calls = new ArrayList<>();
    int completed;
    private final SimulatedNodes nodes;
    private final List<FifoChecker> histories = List.of(new FifoChecker(), new FifoChecker());
    private final List<TakenMessage> takenMessages = new ArrayList<>();
    private final List<SimulatedCall> sends = new ArrayList<>();
    private final List<SimulatedCall> unknownTakes = new ArrayList<>();
    private final List<SimulatedCall> reportedNotApplied = new ArrayList<>();
    private final Set<CommittedHistory.Taken> completedTakes = new HashSet<>();
    private long order;
    /** The highest index whose caller has received a result. Every later read must observe it. */
    private long acknowledgedIndex;

    private long nextValue = 1;

    NodeClients(SimulatedNodes nodes) {
        this.nodes = nodes;
    }

    /** Marks the outcome of all calls on the member as unknown. */
    void abandonCalls(SimulatedMember m) {
        processResults();
        for (SimulatedCall c : List.copyOf(calls)) {
            if (c.at() == m) {
                markUnknown(c);
            }
        }
    }

    void send(int client, SimulatedMember at) {
        boolean large = nodes.random.nextInt(8) == 0;
        send(client, at, nodes.random.nextInt(4) / 3, large ? 700 + nodes.random.nextInt(1000) : 8, randomTimeout());
    }

    /**
     * @param bytes the payload size; a large payload fills an append request or a segment on its own
     */
    void send(int client, SimulatedMember at, int queue, int bytes, long millis) {
        long value = nextValue++;
        submit(
                client,
                at,
                queue,
                value,
                new Command.Send(QUEUES.get(queue), nodes.marked(numbered(bytes, value))),
                millis);
    }

    void take(int client, SimulatedMember at) {
        take(client, at, nodes.random.nextInt(4) / 3, randomTimeout());
    }

    /** Takes a message with a timeout that never expires. */
    void takeWithoutTimeout(int client, SimulatedMember at, int queue) {
        take(client, at, queue, LONG_TIMEOUT_MILLIS);
    }

    private void take(int client, SimulatedMember at, int queue, long millis) {
        submit(client, at, queue, -1, new Command.Take(QUEUES.get(queue), 1), millis);
    }

    private long randomTimeout() {
        return nodes.random.nextInt(6) == 0 ? 50 + nodes.random.nextInt(3000) : LONG_TIMEOUT_MILLIS;
    }

    private void submit(int client, SimulatedMember at, int queue, long value, Command command, long millis) {
        CompletableFuture<Result> result = new CompletableFuture<>();
        int start = ClientSession.nonce(at.core.session.epoch());
        SimulatedCall call = new SimulatedCall(
                client, at, at.incarnation(), start, queue, value, ++order, at.damageRecordedAt(), result);
        calls.add(call);
        if (!call.take()) {
            sends.add(call);
        }
        nodes.log(() -> "client " + client + (value < 0 ? " takes" : " sends " + value) + " at " + at.name);
        at.submit(command, result, millis * SimulatedNodes.MILLI);
    }

    /** Cancels a random pending call, which may or may not still be applied. */
    void cancelOne() {
        if (!calls.isEmpty()) {
            SimulatedCall c = calls.get(nodes.random.nextInt(calls.size()));
            nodes.log(() -> c + " is cancelled");
            if (c.result().cancel(false)) {
                nodes.coverage.add(CoverageEvent.CANCELLED);
            }
        }
    }

    void read(SimulatedMember at) {
        CompletableFuture<Void> barrier = new CompletableFuture<>();
        long called = ++order;
        long minIndex = acknowledgedIndex;
        int queue = nodes.random.nextInt(4) / 3;
        nodes.log(() -> "a client reads at " + at.name);
        at.read(barrier, LONG_TIMEOUT_MILLIS * SimulatedNodes.MILLI);
        var unused = barrier.whenComplete((done, failure) -> {
            if (failure == null && at.up) {
                long seen = at.core.state().appliedIndex();
                if (seen < minIndex) {
                    nodes.reportViolation("stale read: " + at.name + " served it at entry " + seen + ", but entry "
                            + minIndex + " was acknowledged before it started");
                }
                ReplicatedQueueStats stats = at.core.stateWatcher.of(QUEUES.get(queue));
                if (stats == null || stats.depth() == 0) {
                    histories.get(queue).foundEmpty(called, ++order);
                }
            }
        });
    }

    /** Processes the calls that have completed. */
    void processResults() {
        for (int i = 0; i < calls.size(); ) {
            SimulatedCall c = calls.get(i);
            if (!c.result().isDone()) {
                i++;
                continue;
            }
            calls.remove(i);
            try {
                onResult(c, c.result().join());
            } catch (CompletionException | CancellationException e) {
                onFailure(c, Causes.unwrap(e));
            }
        }
    }

    private void onResult(SimulatedCall c, Result result) {
        completed++;
        FifoChecker history = histories.get(c.queue());
        nodes.log(() -> c + " returns " + result);
        if (result instanceof Result.Sent) {
            acknowledgedIndex = Math.max(acknowledgedIndex, nodes.committed.indexOfSend(c.value()));
            history.sent(c.value(), c.called(), ++order);
        } else if (c.take() && found(result) == 0) {
            history.foundEmpty(c.called(), ++order);
        } else if (result instanceof Result.Taken t) {
            onTaken(c, t, c.at().readBody(t.bodyQueue(), t.firstBody()));
        } else {
            nodes.reportViolation("answer: " + result + " to " + c);
        }
    }

    /** Returns the number of messages taken. A queue that does not exist yet counts as empty. */
    private static int found(Result take) {
        return take instanceof Result.Taken t
                ? t.count()
                : take instanceof Result.Refused r && r.reason() == Result.Refusal.NO_SUCH_QUEUE ? 0 : -1;
    }

    private void onTaken(SimulatedCall c, Result.Taken t, @Nullable MessageBody body) {
        // The caller learns that a fault or an installed snapshot came before the body was read.
        if (body == null && (c.at().explainsLostTake(c.damageRecordedAt()) || c.at().installedAt == nodes.now)) {
            markUnknown(c);
            return;
        }
        CommittedHistory.Taken taken = new CommittedHistory.Taken(c.queue(), t.firstId());
        completedTakes.add(taken);
        acknowledgedIndex = Math.max(acknowledgedIndex, nodes.committed.indexOfTake(taken));
        takenMessages.add(new TakenMessage(c.queue(), valueOf(c, t, body), c.called(), ++order));
    }

    private long valueOf(SimulatedCall c, Result.Taken t, @Nullable MessageBody stored) {
        Long value = nodes.committed.valueOf(c.queue(), t.firstId());
        if (stored == null) {
            nodes.reportViolation(
                    "body: message " + t.firstId() + " was taken at " + c.at().name + ", and its body is gone");
            return value == null ? -c.called() : value;
        }
        long found = ByteBuffer.wrap(stored.payload()).getLong();
        if (value != null && found != value) {
            nodes.reportViolation("body: message " + t.firstId() + " is " + value + ", but its body at " + c.at().name
                    + " is " + found);
        }
        return found;
    }

    private void onFailure(SimulatedCall c, Throwable cause) {
        nodes.log(() -> c + " fails: " + cause);
        if (cause instanceof NoLeaderException
                || cause instanceof OverloadedException
                || cause instanceof StorageFullException) {
            nodes.coverage.add(CoverageEvent.EXPIRED);
            reportedNotApplied.add(c);
        } else {
            markUnknown(c);
        }
    }

    /** Abandons the calls on removed members, which never respond. */
    void abandonCallsOutside(List<SimulatedMember> activeMembers) {
        List.copyOf(calls).stream().filter(c -> !activeMembers.contains(c.at())).forEach(this::markUnknown);
    }

    private void markUnknown(SimulatedCall c) {
        calls.remove(c);
        if (c.take()) {
            unknownTakes.add(c);
        } else {
            histories.get(c.queue()).maybeSent(c.value(), c.called());
        }
    }

    /** Runs the checks that hold even if the queues could not be drained. */
    void verifySends() {
        checkOrderOfEachCaller();
        for (SimulatedCall c : reportedNotApplied) {
            if (!c.take() && nodes.committed.idOf(c.value()) != null) {
                nodes.reportViolation("not applied: reported to " + c + ", but it was");
            }
        }
    }

    /** Runs the checks that need the complete history. */
    void verify() {
        resolveUnknownTakes();
        verifySends();
        for (TakenMessage out : nodes.historyMutation.apply(takenMessages)) {
            histories.get(out.queue()).taken(out.value(), out.called(), out.returned());
        }
        histories.forEach(history -> history.violations().forEach(nodes::reportViolation));
    }

    /**
     * Resolves takes with an unknown outcome from the log, which records the messages removed in each session. It does
     * not matter which take removed which message, only that there are no more removals than takes.
     */
    private void resolveUnknownTakes() {
        Map<String, List<SimulatedCall>> bySession = new HashMap<>();
        for (SimulatedCall c : unknownTakes) {
            bySession
                    .computeIfAbsent(c.node() + " " + c.start(), s -> new ArrayList<>())
                    .add(c);
        }
        nodes.committed.forEachSession((node, start, removed) -> {
            List<SimulatedCall> requested = bySession.getOrDefault(node + " " + start, List.of());
            long called =
                    requested.stream().mapToLong(SimulatedCall::called).min().orElse(0);
            List<CommittedHistory.Taken> unreported =
                    removed.stream().filter(t -> !completedTakes.contains(t)).toList();
            if (unreported.size() > requested.size()) {
                nodes.reportViolation(
                        "unrequested take: " + unreported.size() + " messages left through " + node + " at start "
                                + start + " and nobody got them, but the outcome of only " + requested.size()
                                + " takes is unknown");
            }
            for (CommittedHistory.Taken t : unreported) {
                Long value = nodes.committed.valueOf(t.queue(), t.id());
                takenMessages.add(new TakenMessage(t.queue(), value == null ? -t.id() : value, called, Long.MAX_VALUE));
            }
        });
    }

    /** Checks that one caller's sends to a queue are stored in call order, including asynchronous ones. */
    private void checkOrderOfEachCaller() {
        Map<String, Long> newest = new HashMap<>();
        for (SimulatedCall c : sends) {
            Long id = nodes.committed.idOf(c.value());
            if (id != null) {
                Long before =
                        newest.put(c.client() + " " + c.queue() + " at start " + c.start() + " of " + c.node(), id);
                if (before != null && before > id) {
                    nodes.reportViolation("order of one caller: " + c + " became message " + id
                            + ", the call before became " + before);
                }
            }
        }
    }
}
