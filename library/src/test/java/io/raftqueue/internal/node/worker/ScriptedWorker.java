package io.raftqueue.internal.node.worker;

import io.raftqueue.Settlement;
import io.raftqueue.WorkerOptions;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.PriorityQueue;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * Lets a test play the queue, the threads and the handlers of a {@link WorkerMachine}, one event at a time. The machine
 * gets only the ticks that it requests.
 */
final class ScriptedWorker {
    static final Duration LEASE = Duration.ofSeconds(3);

    /** A delivery whose properties the test sets. */
    static class Message implements HeldMessage {
        final long id;
        long queueUid = 1;
        int size = 1;
        int deliveryCount = 1;
        int expirations;
        long runEnd;
        boolean grouped;
        String tenant;
        long leaseDeadline;
        boolean settled;
        boolean returned;
        boolean ended;
        boolean cancelled;
        boolean deferrable = true;

        Message(long id, long leaseDeadline) {
            this.id = id;
            this.leaseDeadline = leaseDeadline;
        }

        @Override
        public long id() {
            return id;
        }

        @Override
        public long queueUid() {
            return queueUid;
        }

        @Override
        public int size() {
            return size;
        }

        @Override
        public int deliveryCount() {
            return deliveryCount;
        }

        @Override
        public int expirations() {
            return expirations;
        }

        @Override
        public long runEnd() {
            return runEnd;
        }

        @Override
        public boolean hasGroup() {
            return grouped;
        }

        @Override
        public String tenant() {
            return tenant;
        }

        @Override
        public long leaseNanos() {
            return LEASE.toNanos();
        }

        @Override
        public long leaseDeadline() {
            return leaseDeadline;
        }

        @Override
        public boolean isSettled() {
            return settled;
        }

        @Override
        public boolean isReturned() {
            return returned;
        }

        @Override
        public boolean hasEnded() {
            return ended;
        }

        @Override
        public boolean isCancelled() {
            return cancelled;
        }

        @Override
        public boolean canBeDeferred() {
            return deferrable;
        }

        @Override
        public boolean isAckUrgent() {
            return grouped;
        }
    }

    WorkerMachine<Message> machine;

    /** The unanswered requests, the tasks without a thread and the unconfirmed settlements, oldest first. */
    final Deque<LeaseRequest> requests = new ArrayDeque<>();

    final Deque<Task<Message>> queuedTasks = new ArrayDeque<>();
    final Deque<Settlements.Command<Message>> settlements = new ArrayDeque<>();

    /** The extensions that were requested. They succeed at once, unless {@link #extendsLeases} is false. */
    final List<Effect.Extend<Message>> extensions = new ArrayList<>();

    /** The ids of the suspects that the worker has warned about. */
    final List<Long> heldBack = new ArrayList<>();

    boolean extendsLeases = true;
    int maxDeliveries;
    long maxPrefetchBytes = 64 << 20;

    /** Far from zero, so that a duration is not mistaken for a point in time. */
    long now = Duration.ofDays(-1).toNanos();

    private final WorkerOptions options;
    private final int batchSize;
    private final Duration fill;
    private final Quarantine quarantine;
    private final PriorityQueue<Long> ticks = new PriorityQueue<>();
    private final List<String> actions = new ArrayList<>();

    ScriptedWorker(WorkerOptions options, int batchSize) {
        this(options, batchSize, Duration.ZERO, new Quarantine());
    }

    ScriptedWorker(WorkerOptions options, int batchSize, Duration fill, Quarantine quarantine) {
        this.options = options;
        this.batchSize = batchSize;
        this.fill = fill;
        this.quarantine = quarantine;
        machine = new WorkerMachine<>(options, batchSize, fill.toNanos(), quarantine);
        report(machine::start);
    }

    /** Returns first deliveries with these ids, leased now. */
    List<Message> messages(long first, long last) {
        return LongStream.rangeClosed(first, last)
                .mapToObj(id -> new Message(id, now + LEASE.toNanos()))
                .toList();
    }

    /** Like {@link #messages}, as one run without a group. */
    List<Message> run(long first, long last) {
        List<Message> run = messages(first, last);
        run.forEach(message -> message.runEnd = last);
        return run;
    }

    /** Like {@link #messages}, as the run of a group. */
    List<Message> group(long first, long last) {
        List<Message> run = run(first, last);
        run.forEach(message -> message.grouped = true);
        return run;
    }

    /** Like {@link #messages}, after all their earlier leases have expired. */
    List<Message> suspects(long first, long last, int expirations) {
        List<Message> suspects = messages(first, last);
        for (Message message : suspects) {
            message.expirations = expirations;
            message.deliveryCount = expirations + 1;
        }
        return suspects;
    }

    /** Answers the oldest request. */
    @SafeVarargs
    final void receive(List<Message>... parts) {
        List<Message> messages = new ArrayList<>();
        for (List<Message> part : parts) {
            messages.addAll(part);
        }
        LeaseRequest request = requests.remove();
        report(time -> machine.leased(request, messages, maxDeliveries, maxPrefetchBytes, false, time));
    }

    void failLease(Failure failure) {
        LeaseRequest request = requests.remove();
        report(time -> machine.leaseFailed(request, failure, time));
    }

    /** Gives the oldest task a thread. */
    Task<Message> startTask() {
        Task<Message> task = queuedTasks.remove();
        report(time -> machine.taskStarted(task, time));
        return task;
    }

    /** Returns the ids that the task's handler has, or none if the task has ended. */
    static List<Long> handled(Task<Message> task) {
        return task.invocation == null
                ? List.of()
                : task.invocation.messages.stream().map(Message::id).toList();
    }

    void succeed(Task<Message> task) {
        finish(task, Settlement.ack(), List.of());
    }

    void fail(Task<Message> task) {
        finish(task, Settlement.nack("failed"), List.of());
    }

    /** Lets the handler submit a settlement of its own for one message, and return without waiting for it. */
    void succeedAfter(Task<Message> task, Settlement own, Message message) {
        message.settled = true;
        message.returned = own.kind() == Settlement.Kind.NACK || own.kind() == Settlement.Kind.RELEASE;
        var command = new Settlements.Command<>(List.of(message), own);
        settlements.add(command);
        finish(task, Settlement.ack(), List.of(command));
    }

    private void finish(Task<Message> task, Settlement settlement, List<Settlements.Command<Message>> submitted) {
        List<Message> unsettled = task.invocation().messages.stream()
                .filter(message -> !message.settled)
                .toList();
        var outcome = new HandlerResult<>(settlement, unsettled, submitted, false);
        report(time -> machine.handlerReturned(task, outcome, time));
    }

    /** Confirms all settlements, including those that follow at once. */
    void confirm() {
        while (!settlements.isEmpty()) {
            Settlements.Command<Message> command = settlements.remove();
            command.messages.forEach(message -> message.ended = true);
            report(time -> machine.settled(command, List.of(), time));
        }
    }

    void failSettlement(Failure failure) {
        Settlements.Command<Message> command = settlements.remove();
        report(time -> machine.settleFailed(command, failure, time));
    }

    /** Replaces the machine, as a worker does after an error. What the old one has requested is never answered. */
    void replaceMachine(List<Task<Message>> handlers) {
        WorkerMachine<Message> old = machine;
        machine = new WorkerMachine<>(options, batchSize, fill.toNanos(), quarantine);
        requests.clear();
        queuedTasks.clear();
        settlements.clear();
        ticks.clear();
        report(time -> machine.takeOver(old, handlers, time));
    }

    void pass(Duration time) {
        long end = now + time.toNanos();
        for (int count = 0; !ticks.isEmpty() && ticks.peek() <= end; count++) {
            if (count == 10_000) {
                throw new AssertionError("the timer spins");
            }
            now = Math.max(now, ticks.remove());
            report(machine::tick);
        }
        now = end;
    }

    /** Returns the settlements and other notable effects since the last call, such as {@code ack 1 2}. */
    List<String> actions() {
        List<String> taken = List.copyOf(actions);
        actions.clear();
        return taken;
    }

    void report(LongConsumer event) {
        event.accept(now);
        machine.takeEffects().forEach(this::perform);
    }

    private void perform(Effect<Message> effect) {
        if (effect instanceof Effect.Lease<Message> lease) {
            requests.add(lease.request());
        } else if (effect instanceof Effect.Start<Message> start) {
            queuedTasks.add(start.task());
        } else if (effect instanceof Effect.Wake<Message> wake) {
            ticks.add(now + wake.delayNanos());
        } else if (effect instanceof Effect.Extend<Message> extend) {
            extensions.add(extend);
            if (extendsLeases) {
                extend.messages().stream()
                        .filter(message -> message.leaseDeadline > now)
                        .forEach(message -> message.leaseDeadline = now + extend.nanos());
                report(time -> machine.extended(true, time, time));
            }
        } else if (effect instanceof Effect.Settle<Message> settle) {
            Settlements.Command<Message> command = settle.command();
            settlements.add(command);
            command.messages.forEach(message -> message.settled = true);
            actions.add(command.messages.stream()
                    .map(message -> " " + message.id)
                    .collect(Collectors.joining(
                            "", lowerCase(command.settlement.kind().name()), "")));
        } else if (effect instanceof Effect.HeldBack<Message> held) {
            heldBack.add(held.suspect().id);
        } else {
            actions.add(lowerCase(effect.getClass().getSimpleName()));
        }
    }

    private static String lowerCase(String name) {
        return name.toLowerCase(Locale.ROOT);
    }
}
