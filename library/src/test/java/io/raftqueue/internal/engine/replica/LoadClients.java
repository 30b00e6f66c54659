package io.raftqueue.internal.engine.replica;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.raftqueue.NoLeaderException;
import io.raftqueue.OverloadedException;
import io.raftqueue.StorageFullException;
import io.raftqueue.internal.base.text.Causes;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Simulated clients that send messages of all sizes to short-lived queues, take them in batches and return some. They
 * track which messages must still exist: those that were stored, not taken, and sent after the last purge or deletion
 * of their queue. A taken message must not be delivered again, and a rejected one must never be delivered.
 */
final class LoadClients {
    /**
     * @param number carried as the message's send time, so that even an empty message can be identified
     */
    private record Sent(long number, int bytes, long called) {}

    /**
     * @param messages the messages being sent or returned
     */
    private record Call(
            SimulatedMember at,
            Command command,
            List<Sent> messages,
            long called,
            @Nullable Long damageRecordedAt,
            CompletableFuture<Result> result) {}

    private static final class QueueModel {
        /** Acknowledged messages that have not been taken or purged, by number. */
        final Map<Long, Sent> stored = new TreeMap<>();

        long clearedAt;
        long unknownTakes;
    }

    /** The expected state when the disk backups were started. */
    private record Checkpoint(Map<String, Set<Long>> stored, Set<Long> taken) {}

    /** How long after a snapshot install a taken body may be missing. */
    private static final long SNAPSHOT_GRACE_NANOS = 5_000 * SimulatedNodes.MILLI;

    private final SimulatedNodes nodes;
    private final long timeoutNanos;
    private final List<Call> calls = new ArrayList<>();
    private final Map<String, QueueModel> queues = new TreeMap<>();
    /** The ID of each message in its queue. */
    private final Map<Long, Long> ids = new HashMap<>();

    private final Set<Long> taken = new HashSet<>();
    private final Set<Long> rejected = new HashSet<>();
    /** Returned messages, which may be delivered once more. */
    private final Set<Long> returned = new HashSet<>();

    private Checkpoint checkpoint = new Checkpoint(Map.of(), Set.of());
    private long order;

    /** The fraction of taken messages that are returned. */
    double returnRatio;

    /** Set by a mutant that the checkers must detect. */
    boolean keepsReturnedMessages;

    long offeredBytes;
    long storedBytes;
    int succeeded;
    int failed;
    String firstFailure = "";

    LoadClients(SimulatedNodes nodes, long timeoutMillis) {
        this.nodes = nodes;
        this.timeoutNanos = timeoutMillis * SimulatedNodes.MILLI;
        nodes.loadClients = this;
    }

    int waiting() {
        return calls.size();
    }

    /** Returns the size of the sends in flight. */
    long waitingBytes() {
        return calls.stream()
                .flatMap(c -> c.messages().stream())
                .mapToLong(Sent::bytes)
                .sum();
    }

    @CanIgnoreReturnValue
    CompletableFuture<Result> send(SimulatedMember at, String queue, int... sizes) {
        List<Sent> messages = new ArrayList<>();
        List<MessageBody> bodies = new ArrayList<>();
        long called = ++order;
        for (int bytes : sizes) {
            long number = nodes.newMarker();
            messages.add(new Sent(number, bytes, called));
            bodies.add(new MessageBody(new byte[bytes], "application/octet-stream", Map.of(), number, null));
            offeredBytes += bytes;
        }
        return submit(
                at,
                sizes.length == 1 ? new Command.Send(queue, bodies.get(0)) : new Command.SendAll(queue, bodies),
                messages);
    }

    @CanIgnoreReturnValue
    CompletableFuture<Result> take(SimulatedMember at, String queue, int max) {
        return submit(at, new Command.Take(queue, max), List.of());
    }

    void submit(SimulatedMember at, Command command) {
        submit(at, command, List.of());
    }

    @CanIgnoreReturnValue
    private CompletableFuture<Result> submit(SimulatedMember at, Command command, List<Sent> messages) {
        CompletableFuture<Result> result = new CompletableFuture<>();
        calls.add(new Call(at, command, messages, ++order, at.damageRecordedAt(), result));
        at.submit(command, result, timeoutNanos);
        return result;
    }

    /** Processes the calls that have completed. */
    void processResults() {
        for (int i = 0; i < calls.size(); ) {
            Call c = calls.get(i);
            if (!c.result().isDone()) {
                i++;
                continue;
            }
            calls.remove(i);
            try {
                onResult(c, c.result().join());
                succeeded++;
            } catch (CompletionException | CancellationException e) {
                onFailure(c, Causes.unwrap(e));
            }
        }
    }

    private QueueModel queue(Command command) {
        return queues.computeIfAbsent(command.queue(), name -> new QueueModel());
    }

    private void onResult(Call c, Result result) {
        if (result instanceof Result.Sent sent) {
            if (sent.count() != c.messages().size()) {
                nodes.reportViolation("answer: " + c.command() + " got the result of another call, " + sent);
                return;
            }
            for (int i = 0; i < sent.count(); i++) {
                Sent message = c.messages().get(i);
                storedBytes += message.bytes();
                checkId(message.number(), sent.firstId() + i);
                if (!taken.contains(message.number())) {
                    queue(c.command()).stored.put(message.number(), message);
                }
            }
        } else if (result instanceof Result.Taken run) {
            onTaken(c, run);
        } else if (result instanceof Result.PutBack back
                && back.count() == c.messages().size()) {
            for (Sent message : c.messages()) {
                if (returned.remove(message.number())) {
                    taken.remove(message.number());
                    queue(c.command()).stored.put(message.number(), message);
                }
            }
        } else if (result instanceof Result.Purged || result instanceof Result.Deleted) {
            queue(c.command()).clearedAt = ++order;
        } else if (result instanceof Result.Refused) {
            c.messages().forEach(message -> rejected.add(message.number()));
        }
    }

    /** Checks that a message has the same ID wherever it is observed. */
    private void checkId(long number, long id) {
        Long before = ids.putIfAbsent(number, id);
        if (before != null && before != id) {
            nodes.reportViolation("body: " + number + " was message " + before + " of its queue and is " + id);
        }
    }

    private void onTaken(Call c, Result.Taken run) {
        List<Sent> back = new ArrayList<>();
        List<Command.Returned> bodies = new ArrayList<>();
        for (int i = 0; i < run.count(); i++) {
            MessageBody message = c.at().readBody(run.bodyQueue(), run.firstBody() + i);
            if (message == null) {
                if (c.at().explainsLostTake(c.damageRecordedAt())
                        || nodes.now - c.at().installedAt < SNAPSHOT_GRACE_NANOS) {
                    queue(c.command()).unknownTakes++; // a fault or an installation came before the body was read
                    continue;
                }
                nodes.reportViolation("body: message " + (run.firstId() + i) + " of "
                        + c.command().queue() + " was taken at " + c.at().name + ", and its body is gone");
                return;
            }
            onMessageTaken(c, run.firstId() + i, message);
            if (returnRatio > 0 && nodes.random.nextDouble() < returnRatio) {
                back.add(new Sent(message.sentAtMillis(), message.payload().length, ++order));
                bodies.add(new Command.Returned(run.firstId() + i, message));
            }
        }
        if (!back.isEmpty() && SimulatedNodes.isRunning(c.at())) {
            back.stream().filter(message -> !keepsReturnedMessages).forEach(message -> returned.add(message.number()));
            submit(c.at(), new Command.PutBack(c.command().queue(), run.queueUid(), bodies), back);
        }
    }

    private void onMessageTaken(Call c, long id, MessageBody message) {
        long number = message.sentAtMillis();
        checkId(number, id);
        Sent sent = queue(c.command()).stored.remove(number);
        if (sent != null && sent.bytes() != message.payload().length) {
            nodes.reportViolation(
                    "body: message " + id + " was sent as " + sent + " and has " + message.payload().length + " bytes");
        }
        if (!taken.add(number) && !returned.remove(number)) {
            nodes.reportViolation("twice: message " + id + " of " + c.command().queue());
        }
        if (rejected.contains(number)) {
            nodes.reportViolation("not applied: reported to the sender of message " + id + " of "
                    + c.command().queue() + ", but it was delivered");
        }
    }

    private void onFailure(Call c, Throwable cause) {
        failed++;
        if (firstFailure.isEmpty()) {
            firstFailure = cause.toString();
        }
        if (cause instanceof NoLeaderException
                || cause instanceof OverloadedException
                || cause instanceof StorageFullException) {
            if (!(c.command() instanceof Command.PutBack)) {
                c.messages().forEach(message -> rejected.add(message.number()));
                return;
            }
        }
        outcomeUnknown(c.command());
    }

    private void outcomeUnknown(Command command) {
        if (command instanceof Command.Take take) {
            queue(command).unknownTakes += take.max();
        } else if (command instanceof Command.PutBack back) {
            queue(command).unknownTakes +=
                    back.bodies(); // the client that returned them may be the last to have held them
        } else if (command instanceof Command.Purge || command instanceof Command.DeleteQueue) {
            queue(command).clearedAt = Long.MAX_VALUE; // it may still be applied later
        }
    }

    /** Marks the outcome of all calls on a failed member as unknown. */
    void abandonCalls(SimulatedMember gone) {
        processResults();
        calls.removeIf(c -> {
            if (c.at() == gone) {
                outcomeUnknown(c.command());
            }
            return c.at() == gone;
        });
    }

    /** Abandons the calls on removed members, which never respond. */
    void abandonCallsOutside(List<SimulatedMember> activeMembers) {
        calls.stream()
                .map(Call::at)
                .filter(at -> !activeMembers.contains(at))
                .toList()
                .forEach(this::abandonCalls);
    }

    /** Records the expected state before the disks are backed up. */
    void onBackup() {
        Map<String, Set<Long>> stored = new TreeMap<>();
        queues.forEach((name, queue) -> stored.put(name, Set.copyOf(queue.stored.keySet())));
        checkpoint = new Checkpoint(stored, Set.copyOf(taken));
    }

    /** Rolls back to the backup: messages stored since may be gone, and messages taken since may be redelivered. */
    void onRestore() {
        queues.forEach((name, queue) ->
                queue.stored.keySet().retainAll(checkpoint.stored().getOrDefault(name, Set.of())));
        taken.retainAll(checkpoint.taken());
    }

    /** Checks, once the queues are empty, that every stored message was taken or purged. */
    void requireNothingLost() {
        queues.forEach((name, queue) -> {
            long missing = queue.stored.values().stream()
                    .filter(sent -> sent.called() > queue.clearedAt)
                    .count();
            if (missing > queue.unknownTakes) {
                nodes.reportViolation("lost: " + missing + " messages of " + name + " were stored and never delivered, "
                        + queue.unknownTakes + " may have been taken by calls with an unknown outcome");
            }
        });
    }

    /**
     * @param isCommitted tests whether the log contains the message with a given number
     */
    void requireCommitted(LongPredicate isCommitted) {
        queues.forEach((name, queue) -> queue.stored.keySet().forEach(number -> {
            if (!isCommitted.test(number)) {
                nodes.reportViolation("lost: message " + ids.get(number) + " of " + name
                        + " was reported as stored, but no member committed it");
            }
        }));
    }
}
