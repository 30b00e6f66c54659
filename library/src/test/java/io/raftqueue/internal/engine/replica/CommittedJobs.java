package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MoveDeadLetters;
import io.raftqueue.internal.model.command.Origin;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Rewrite;
import io.raftqueue.internal.model.command.Rewritten;
import io.raftqueue.internal.model.command.Scheduling;
import io.raftqueue.internal.model.command.SendingCommand;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Follows the committed commands of {@link JobWorkers}, and checks the order of priorities, the names, the delivery
 * limits, the retry ids and the moves of dead letters.
 */
final class CommittedJobs implements CommittedHistory.ApplyListener {
    static final String QUEUE = "jobs";
    static final String DEAD_LETTERS = "jobs-dead";
    static final long MAX_LEASED = 4;
    static final long PER_SECOND = 10;
    static final long MAX_DELIVERIES = 2;
    static final long DEAD_LETTER_CAPACITY = 3;

    private enum State {
        WAITING,
        LEASED,
        DEAD,
        GONE
    }

    private static final class Job {
        final long id;
        final long value;
        final int priority;
        State state = State.WAITING;
        int deliveries;
        long until;

        /** The entry of the delivery that can be settled, or 0. */
        long entry;

        Job(long id, MessageBody body) {
            this.id = id;
            this.value = NodeWorkers.value(body);
            this.priority = body.priority();
        }
    }

    private final Consumer<String> onViolation;
    private final TreeMap<Long, Job> jobs = new TreeMap<>();
    private final Map<String, Job> latestByName = new HashMap<>();
    private final Map<Long, Long> idByValue = new HashMap<>();
    private final List<Long> deliveryTimes = new ArrayList<>();

    /** The ids that the moved messages had, in the order of their ids in the dead-letter queue. */
    private final List<Long> moved = new ArrayList<>();

    /** The locations that bodies have left. A move that was prepared before the rewrite skips them. */
    private final Set<List<Long>> rewritten = new HashSet<>();

    private long takenDeadLetters;
    long replaced;
    long repeated;
    long overtaken;

    CommittedJobs(Consumer<String> onViolation) {
        this.onViolation = onViolation;
    }

    int moved() {
        return moved.size();
    }

    private void require(boolean promise, String violation) {
        if (!promise) {
            onViolation.accept(violation);
        }
    }

    private Stream<Job> in(State state) {
        return jobs.values().stream().filter(job -> job.state == state);
    }

    @Override
    public void noLeaderFor(long millis) {
        in(State.LEASED).forEach(job -> job.until += millis);
    }

    @Override
    public void applied(long index, long time, CommandBatch batch, List<Result> results) {
        in(State.LEASED).filter(job -> job.until <= time).forEach(CommittedJobs::fail);
        for (int i = 0; i < results.size(); i++) {
            Command command = batch.commands().get(i);
            Result result = results.get(i);
            if (command.queue().equals(QUEUE) && !(result instanceof Result.Refused)) {
                applied(index, time, command, result);
            } else if (command.queue().equals(DEAD_LETTERS)) {
                takenDeadLetters +=
                        result.takes().stream().mapToLong(Result.Taken::count).sum();
            }
        }
    }

    private void applied(long index, long time, Command command, Result result) {
        if (command instanceof SendingCommand.SendEach send) {
            onSent(
                    send.sendings().get(0),
                    result instanceof Result.Sent sent
                            ? new Result.SendOutcome(sent.firstId(), Result.SendOutcome.Kind.STORED, 0, 0)
                            : ((Result.SentWithStatus) result).outcomes().get(0));
        } else if (command instanceof SendingCommand.Cancel cancel) {
            remove(waiting(cancel.name()), ((Result.Cancelled) result).id());
        } else if (command instanceof DeliveryCommand.Lease) {
            for (Result part : result.parts()) {
                var run = (Result.Leased) part;
                LongStream.range(run.firstId(), run.firstId() + run.count())
                        .forEach(id -> onLeased(id, index, time, run.leaseMillis()));
            }
        } else if (command instanceof DeliveryCommand.SettleCommand settle) {
            onSettled(settle, ((Result.Settled) result).stale().isEmpty());
        } else if (command instanceof Rewrite rewrite) {
            rewrite.rewritten().forEach(item -> rewritten.add(List.of(item.bodyQueue(), item.body())));
        } else if (command instanceof MoveDeadLetters move) {
            for (Rewritten item : move.moved()) {
                Job job = jobs.get(item.id());
                if (job.state == State.DEAD
                        && !rewritten.contains(List.of(item.bodyQueue(), item.body()))
                        && moved.size() - takenDeadLetters < DEAD_LETTER_CAPACITY) {
                    job.state = State.GONE;
                    moved.add(job.id);
                }
            }
        }
    }

    private @Nullable Job waiting(@Nullable String name) {
        Job latest = latestByName.get(name);
        return latest != null && latest.state == State.WAITING ? latest : null;
    }

    private void remove(@Nullable Job waiting, long reportedId) {
        long id = waiting == null ? 0 : waiting.id;
        require(reportedId == id, "name: message " + reportedId + " was removed, but " + id + " was waiting");
        if (waiting != null) {
            waiting.state = State.GONE;
        }
    }

    private void onSent(SendingCommand.OutgoingMessage sending, Result.SendOutcome outcome) {
        Job job = new Job(outcome.id(), sending.message());
        boolean keeps = sending.scheduling().onName() == Scheduling.OnName.KEEP;
        Job holder = waiting(sending.message().name());
        // A late ack could still remove a message whose lease has expired, so it does not stand in for this one.
        Job waiting = keeps && holder != null && holder.entry != 0 ? null : holder;
        Long firstId = idByValue.putIfAbsent(job.value, job.id);
        if (firstId != null) {
            repeated++;
            require(firstId == job.id, "applied twice: a repeated send became " + firstId + " and " + job.id);
        } else if (waiting != null && keeps) {
            require(job.id == waiting.id, "name: " + job.id + " was stored while " + waiting.id + " was waiting");
        } else {
            remove(waiting, outcome.replacedId());
            replaced += waiting == null ? 0 : 1;
            require(jobs.put(job.id, job) == null, "id: " + job.id + " was assigned twice");
            if (sending.scheduling().isNamed()) {
                latestByName.put(sending.message().name(), job);
            }
        }
    }

    private void onLeased(long id, long index, long time, long millis) {
        Job next = in(State.WAITING)
                .min(Comparator.comparingInt((Job job) -> -job.priority).thenComparingLong(job -> job.id))
                .orElse(null);
        if (next == null || next.id != id) {
            onViolation.accept("priority: message " + id + " is delivered instead of " + (next == null ? 0 : next.id));
            return;
        }
        overtaken += in(State.WAITING).anyMatch(job -> job.id < id) ? 1 : 0;
        next.state = State.LEASED;
        next.deliveries++;
        next.entry = index;
        next.until = time + millis;
        require(in(State.LEASED).count() <= MAX_LEASED, "maxLeased: exceeded by message " + id);
        deliveryTimes.add(time);
        for (int from = 0; from < deliveryTimes.size(); from++) {
            long count = (long) deliveryTimes.size() - from;
            long span = time - deliveryTimes.get(from);
            if (1_000 * (count - 1) > PER_SECOND * (span + 200)) {
                onViolation.accept("rate limit: " + count + " deliveries in " + span + " ms");
            }
        }
    }

    private void onSettled(DeliveryCommand.SettleCommand settle, boolean accepted) {
        DeliveryCommand.Delivery delivery = settle.deliveries().get(0);
        Job job = jobs.get(delivery.id());
        if (job.entry != delivery.entry() || job.state == State.GONE) {
            return;
        }
        require(accepted, "stale: reported for the latest delivery of message " + job.id);
        job.entry = 0;
        if (!(settle instanceof DeliveryCommand.Nack nack)) {
            job.state = State.GONE;
        } else if (nack.nackType() == DeliveryCommand.NackType.REJECT) {
            job.state = State.DEAD;
        } else {
            fail(job);
        }
    }

    private static void fail(Job job) {
        job.state = job.deliveries >= MAX_DELIVERIES ? State.DEAD : State.WAITING;
        job.entry = job.state == State.DEAD ? 0 : job.entry;
    }

    /** Checks a message that a member has in the dead-letter queue. */
    void checkMoved(long id, long nextId, MessageBody body) {
        long position = moved.size() - (nextId - id); // the IDs of a queue need not start at 1
        Job job = position < 0 || position >= moved.size() ? null : jobs.get(moved.get((int) position));
        require(
                job != null
                        && NodeWorkers.value(body) == job.value
                        && body.priority() == job.priority
                        && body.name() == null
                        && new Origin(QUEUE, job.id, job.deliveries, QUEUE).equals(Origin.of(body.headers())),
                "dead letter: " + id + " is " + body);
    }

    /** Checks that nothing is left or lost, after both queues were drained. */
    void verify() {
        require(in(State.GONE).count() == jobs.size(), "lost: a job was neither finished nor moved");
        require(
                takenDeadLetters == moved.size(),
                "dead letters: " + moved.size() + " were moved, and " + takenDeadLetters + " arrived");
    }
}
