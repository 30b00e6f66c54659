package io.raftqueue.internal.node.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.ClosedException;
import io.raftqueue.OverloadedException;
import io.raftqueue.RaftQueueException;
import io.raftqueue.internal.base.lifecycle.Lifecycle;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * A seeded scenario for the callers of one node. They request messages, wait, cancel and are served, while the cluster
 * loses its leader, is slow, loses responses, or has a full disk. {@link #play} checks that each call completes on time
 * and in order, and that no message is lost or duplicated.
 */
final class CallersScenario {
    private static final int STEPS = 150;
    private static final long MILLI = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long HOUR = TimeUnit.HOURS.toNanos(1);
    private static final byte[] PAYLOAD = new byte[100];

    /** The time that the replica has to report why it did not respond, plus slack for the callers' shared timer. */
    private static final long GRACE = 2_505 * MILLI;

    private final Random random;
    private final ManualClock clock;
    private final SteppedReplica replica;
    private final long memory;

    /** How many of four callers lease. */
    private final int leaseQuarters;

    private final LocalConsumers consumers;
    private final List<Runnable> readers = new ArrayList<>();

    /** Pending callbacks of callers whose threads are busy. */
    private final List<Runnable> handlers = new ArrayList<>();

    private final List<SimulatedCaller> callers = new ArrayList<>();
    private final List<String> violations = new ArrayList<>();
    private int sent;
    private final List<Long> refused = new ArrayList<>();

    /** The number of put-backs that have not completed. */
    private int returns;

    /** How many calls in this step failed as not applied, and how many completed otherwise. */
    private int notApplied;

    private int others;

    private boolean closed;
    private final boolean tracing;

    /** The event trace, if tracing is enabled. */
    final List<String> events = new ArrayList<>();

    CallersScenario(int seed, boolean tracing) {
        this.tracing = tracing;
        random = new Random(seed);
        clock = new ManualClock(random.nextBoolean() ? 0 : Long.MAX_VALUE - 100 * MILLI);
        replica = new SteppedReplica(clock);
        memory = random.nextBoolean() ? 1_000_000 : 250;
        leaseQuarters = random.nextBoolean() ? 1 : 3;
        consumers = replica.newConsumers(clock.newSteppedScheduler(), readers::add, 100, memory);
    }

    /** A caller and its outcome. */
    private final class SimulatedCaller {
        final int number = callers.size();
        final FetchMode mode = random.nextInt(4) < leaseQuarters ? FetchMode.LEASE : FetchMode.TAKE;
        final long wait = List.of(0L, 0L, 10 * MILLI, HOUR).get(random.nextInt(4));
        final long timeout = List.of(5 * MILLI, 100 * MILLI, 5_000 * MILLI).get(random.nextInt(3));
        final long since = clock.nanoTime();

        /** The last log index at the time when the caller's result became due. */
        int entry = replica.committed();

        final Caller<List<FetchedMessage>> caller;
        final boolean busy = random.nextInt(4) == 0;
        boolean waits = wait > 0;
        boolean ended;
        List<Long> received = List.of();

        SimulatedCaller() {
            Executor callbackExecutor = busy ? handlers::add : Runnable::run;
            caller = new Caller<>(
                    new Lifecycle(),
                    random.nextInt(5) == 0 ? 10 : 1 + random.nextInt(2),
                    timeout,
                    callbackExecutor,
                    taken -> taken);
            var unused = caller.whenComplete(this::ended);
        }

        private void ended(List<FetchedMessage> messages, Throwable failure) {
            ended = true;
            if (failure instanceof RaftQueueException e && e.retry() == RaftQueueException.Retry.NOT_APPLIED) {
                notApplied++;
            } else {
                others++;
            }
            if (messages != null) {
                received = messages.stream()
                        .map(message -> message.body().sentAtMillis())
                        .toList();
                trace(this, "got", received);
                if (!mode.leases() && !received.isEmpty() && random.nextInt(6) == 0) {
                    trace(this, "puts them back");
                    received = List.of();
                    returns++;
                    consumers.putBack(messages, back -> returns--);
                    return;
                }
                if (received.isEmpty()) {
                    check(clock.nanoTime() - since >= wait, this + " got an empty result too early");
                    check(wasEmptySince(entry), this + " got an empty result from a non-empty queue");
                }
                for (SimulatedCaller other : callers) {
                    if (!received.isEmpty() && other != this && other.number < number && other.mode.equals(mode)) {
                        check(!other.caller.enqueued, this + " came after " + other);
                    }
                }
            } else {
                trace(this, failure);
                if (failure instanceof OverloadedException) {
                    check(
                            !failure.getMessage().contains("leader unknown"),
                            this + " got an overload error instead of a no-leader error");
                    check(
                            busy || memory - consumers.memory.used() < 100,
                            this + " got an overload error although memory was free");
                }
            }
        }

        @Override
        public String toString() {
            return "caller " + number + (mode.leases() ? "L" : "") + " (wait " + wait / MILLI + ", timeout "
                    + timeout / MILLI + ")";
        }
    }

    private boolean wasEmptySince(int entry) {
        return replica.history.subList(Math.min(entry, replica.history.size() - 1), replica.history.size()).stream()
                .anyMatch(Set::isEmpty);
    }

    private void check(boolean holds, String details) {
        if (!holds) {
            violations.add(details);
            trace("WRONG", details);
        }
    }

    private void trace(Object... details) {
        if (tracing) {
            events.add(clock.nanoTime() / MILLI + " "
                    + Stream.of(details).map(String::valueOf).collect(Collectors.joining(" ")));
        }
    }

    void play() {
        for (int i = 0; i < STEPS; i++) {
            notApplied = 0;
            others = 0;
            int abandonedBefore = replica.abandonedCommands();
            int busy = handlers.size();
            step();
            check(
                    notApplied == 0
                            || others + handlers.size() - busy > 0
                            || replica.abandonedCommands() <= abandonedBefore,
                    "a take is still in flight for a call that failed as not applied");
            assertThat(violations).isEmpty();
        }
        if (random.nextInt(3) == 0) {
            close();
        } else {
            quiesce();
            checkIdle();
        }
        assertThat(violations).isEmpty();
        checkNoLossOrDuplicates();
    }

    private void step() {
        switch (random.nextInt(20)) {
            case 0 -> replica.commitRemote(send(1 + random.nextInt(3)));
            case 1 -> sendHere(send(1 + random.nextInt(3)));
            case 2, 3, 4, 5 -> enter();
            case 6 -> cancelOne();
            case 7 -> advanceTime(List.of(1L, 4L, 30L, 200L, 3_000L).get(random.nextInt(5)) * MILLI);
            case 8, 9, 10, 11, 12, 13, 14 -> engine(1 + random.nextInt(3));
            case 15, 16 -> run(readers, "reader");
            case 17 -> run(handlers, "handler");
            default -> injectFault();
        }
    }

    private void injectFault() {
        switch (random.nextInt(24)) {
            case 0, 1, 2 -> {
                replica.hasLeader ^= true;
                replica.leaderless(!replica.hasLeader);
                trace("has a leader:", replica.hasLeader);
            }
            case 3, 4 -> {
                replica.rejectsAll ^= true;
                trace("rejects all commands:", replica.rejectsAll);
            }
            case 5, 6 -> {
                replica.full ^= true;
                trace("has a full disk:", replica.full);
            }
            case 7 -> {
                replica.formatLevel(replica.formatLevel() == 1 ? CommandCodec.LEVEL : 1);
                trace("has members of level", replica.formatLevel());
            }
            case 8 -> {
                trace("responses are lost");
                replica.loseResponses();
            }
            case 9 -> {
                trace("purge");
                replica.commitRemote(new Command.Purge("orders"));
            }
            case 10, 11, 12, 13 -> {
                trace("another member takes one");
                replica.commitRemote(new Command.Take("orders", 1, 0));
            }
            default -> engine(1);
        }
    }

    private Command.SendAll send(int count) {
        List<MessageBody> bodies = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            bodies.add(new MessageBody(PAYLOAD, "", Map.of(), ++sent, null));
        }
        trace("send", count);
        return new Command.SendAll("orders", bodies);
    }

    /** The lease of a waiting caller follows such a send, which may be refused or time out. */
    private void sendHere(Command.SendAll send) {
        trace("through this member");
        var unused = replica.submit(send, clock.nanoTime() + 100 * MILLI).whenComplete((result, failure) -> {
            if (failure instanceof RaftQueueException e && e.retry() == RaftQueueException.Retry.NOT_APPLIED) {
                send.messages().forEach(message -> refused.add(message.sentAtMillis()));
            }
        });
    }

    private void enter() {
        var next = new SimulatedCaller();
        callers.add(next);
        trace(next, "enters");
        consumers.enter("orders", next.mode, next.caller, next.wait);
    }

    private void cancelOne() {
        List<SimulatedCaller> pending =
                callers.stream().filter(item -> !item.ended).toList();
        if (!pending.isEmpty()) {
            SimulatedCaller one = pending.get(random.nextInt(pending.size()));
            trace(one, "cancels");
            one.caller.cancel(false);
        }
    }

    private void run(List<Runnable> tasks, String label) {
        if (!tasks.isEmpty()) {
            trace(label);
            tasks.remove(random.nextInt(tasks.size())).run();
        }
    }

    private void engine(int steps) {
        for (int i = 0; i < steps; i++) {
            if (replica.canCommit()) {
                trace("commit");
                replica.commit();
            }
            if (random.nextBoolean() && replica.canApply()) {
                trace("apply", replica.applyNext());
            }
            if (random.nextBoolean() && replica.pendingResponses() > 0) {
                trace("answer");
                replica.respond(random.nextInt(5) == 0 ? random.nextInt(replica.pendingResponses()) : 0);
            }
            if (replica.canConfirm()) {
                replica.confirm();
            }
        }
    }

    private void advanceTime(long nanos) {
        long end = clock.nanoTime() + nanos;
        boolean more = true;
        while (more) {
            more = clock.runNextTask(end);
            replica.tick();
            for (SimulatedCaller item : callers) {
                long waited = clock.nanoTime() - item.since;
                if (item.caller.enqueued && waited > item.wait + item.timeout + GRACE) {
                    check(false, item + " is late");
                }
                if (item.waits && waited >= item.wait) {
                    item.waits = false;
                    item.entry = replica.committed();
                }
            }
        }
        trace("time");
    }

    /** Clears all faults and completes everything in flight. */
    private void quiesce() {
        trace("settles");
        replica.hasLeader = true;
        replica.leaderless(false);
        replica.rejectsAll = false;
        replica.full = false;
        replica.formatLevel(CommandCodec.LEVEL);
        for (int i = 0; i < 250; i++) {
            while (replica.canCommit()
                    || replica.canApply()
                    || replica.pendingResponses() > 0
                    || replica.canConfirm()
                    || !readers.isEmpty()
                    || !handlers.isEmpty()) {
                engine(1);
                run(readers, "reader");
                run(handlers, "handler");
                assertThat(replica.committed())
                        .as("the log grows without bound")
                        .isLessThan(1_000);
            }
            advanceTime(MILLI);
        }
    }

    private void checkIdle() {
        ReplicatedQueueStats stats = replica.queueStats("orders");
        List<SimulatedCaller> pending =
                callers.stream().filter(item -> !item.ended).toList();
        if (stats != null && stats.available(false) > 0) {
            assertThat(pending)
                    .as("callers waiting although messages are available")
                    .isEmpty();
        }
        assertThat(pending).as("callers waiting past their timeout").allMatch(item -> item.wait == HOUR);
        assertThat(consumers.inFlight("orders")).isZero();
        assertThat(consumers.memory.used()).isZero();
        assertThat(returns).isZero();
        advanceTime(HOUR);
        quiesce();
        assertThat(callers).as("every wait ends").allMatch(item -> item.ended);
        consumers.waitQueues.values().removeIf(WaitingCallers::retire);
        assertThat(consumers.waitQueues).isEmpty();
        assertThat(consumers.byQueue).isEmpty();
        assertThat(consumers.waitingByHandle.all()).isEmpty();
    }

    private void close() {
        trace("closes");
        consumers.stop(() -> new ClosedException("closed"));
        for (int i = random.nextInt(20); i > 0; i--) {
            engine(1);
            run(readers, "reader");
        }
        consumers.waitQueues.values().forEach(line -> line.recall(() -> new ClosedException("closed")));
        for (int i = random.nextInt(20); i > 0; i--) {
            engine(1);
            run(readers, "reader");
        }
        replica.loseResponses();
        consumers.abandon(() -> new ClosedException("closed"));
        while (!readers.isEmpty() || !handlers.isEmpty()) {
            run(readers, "reader");
            run(handlers, "handler");
        }
        closed = true;
        assertThat(callers).allMatch(item -> item.ended);
    }

    private void checkNoLossOrDuplicates() {
        var all = new ArrayList<Long>();
        callers.forEach(item -> all.addAll(item.received));
        all.addAll(replica.history.get(replica.history.size() - 1));
        all.addAll(replica.gone);
        all.addAll(refused);
        assertThat(all).doesNotHaveDuplicates();
        if (!closed) {
            assertThat(all)
                    .containsExactlyInAnyOrderElementsOf(
                            LongStream.rangeClosed(1, sent).boxed().toList());
        }
    }
}
