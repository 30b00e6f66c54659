package io.raftqueue.internal.node.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.ClosedException;
import io.raftqueue.OverloadedException;
import io.raftqueue.RaftQueueException;
import io.raftqueue.internal.heap.HeapBudget;
import io.raftqueue.internal.lifecycle.Lifecycle;
import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.CommandCodec;
import io.raftqueue.internal.queue.MessageBody;
import io.raftqueue.internal.queue.QueueFigures;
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
final class CallersStory {
    private static final int STEPS = 150;
    private static final long MILLI = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long HOUR = TimeUnit.HOURS.toNanos(1);
    private static final byte[] PAYLOAD = new byte[100];

    /** The time that the replica has to report why it did not respond, plus slack for the callers' shared timer. */
    private static final long GRACE = 2_505 * MILLI;

    private final Random random;
    private final HandTimer timer;
    private final SteppedReplica replica;
    private final long memory;
    private final LocalConsumers consumers;
    private final List<Runnable> readers = new ArrayList<>();

    /** Pending callbacks of callers whose threads are busy. */
    private final List<Runnable> handlers = new ArrayList<>();

    private final List<Asked> asked = new ArrayList<>();
    private final List<String> wrong = new ArrayList<>();
    private int sent;

    /** The number of put-backs that have not completed. */
    private int returns;

    /** How many calls in this step failed as not applied, and how many completed otherwise. */
    private int refused;

    private int others;

    private boolean closed;
    private final boolean tells;

    /** The event trace, if tracing is enabled. */
    final List<String> told = new ArrayList<>();

    CallersStory(int seed, boolean tells) {
        this.tells = tells;
        random = new Random(seed);
        timer = new HandTimer(random.nextBoolean() ? 0 : Long.MAX_VALUE - 100 * MILLI);
        replica = new SteppedReplica(() -> timer.now);
        memory = random.nextBoolean() ? 1_000_000 : 250;
        consumers = new LocalConsumers(
                replica,
                timer,
                readers::add,
                () -> timer.now,
                100,
                new FetchedBytes(memory, new HeapBudget(1L << 40).share()));
    }

    /** A caller and its outcome. */
    private final class Asked {
        final int number = asked.size();
        final Asking how = random.nextInt(4) == 0 ? Asking.LEASE : Asking.TAKE;
        final long wait = List.of(0L, 0L, 10 * MILLI, HOUR).get(random.nextInt(4));
        final long timeout = List.of(5 * MILLI, 100 * MILLI, 5_000 * MILLI).get(random.nextInt(3));
        final long since = timer.now;

        /** The last log index at the time when the caller's result became due. */
        int entry = replica.committed();

        final Caller<List<FetchedMessage>> caller;
        final boolean busy = random.nextInt(4) == 0;
        boolean waits = wait > 0;
        boolean ended;
        List<Long> got = List.of();

        Asked() {
            Executor answers = busy ? handlers::add : Runnable::run;
            caller = new Caller<>(
                    new Lifecycle(),
                    random.nextInt(5) == 0 ? 10 : 1 + random.nextInt(2),
                    timeout,
                    answers,
                    taken -> taken);
            var unused = caller.whenComplete(this::ended);
        }

        private void ended(List<FetchedMessage> messages, Throwable failure) {
            ended = true;
            if (failure instanceof RaftQueueException e && e.retry() == RaftQueueException.Retry.NOT_APPLIED) {
                refused++;
            } else {
                others++;
            }
            if (messages != null) {
                got = messages.stream()
                        .map(message -> message.body().sentAtMillis())
                        .toList();
                tell(this, "got", got);
                if (!how.leases() && !got.isEmpty() && random.nextInt(6) == 0) {
                    tell(this, "puts them back");
                    got = List.of();
                    returns++;
                    consumers.putBack(messages, back -> returns--);
                    return;
                }
                if (got.isEmpty()) {
                    check(timer.now - since >= wait, this + " got an empty result too early");
                    check(wasEmptySince(entry), this + " got an empty result from a non-empty queue");
                }
                for (Asked other : asked) {
                    if (!got.isEmpty() && other != this && other.number < number && other.how.equals(how)) {
                        check(!other.caller.inLine, this + " came after " + other);
                    }
                }
            } else {
                tell(this, failure);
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
            return "caller " + number + (how.leases() ? "L" : "") + " (wait " + wait / MILLI + ", timeout "
                    + timeout / MILLI + ")";
        }
    }

    private boolean wasEmptySince(int entry) {
        return replica.history.subList(Math.min(entry, replica.history.size() - 1), replica.history.size()).stream()
                .anyMatch(Set::isEmpty);
    }

    private void check(boolean holds, String what) {
        if (!holds) {
            wrong.add(what);
            tell("WRONG", what);
        }
    }

    private void tell(Object... what) {
        if (tells) {
            told.add(timer.now / MILLI + " "
                    + Stream.of(what).map(String::valueOf).collect(Collectors.joining(" ")));
        }
    }

    void play() {
        for (int i = 0; i < STEPS; i++) {
            refused = 0;
            others = 0;
            int needless = replica.needless();
            int busy = handlers.size();
            step();
            check(
                    refused == 0 || others + handlers.size() - busy > 0 || replica.needless() <= needless,
                    "a take is still in flight for a call that failed as not applied");
            assertThat(wrong).isEmpty();
        }
        if (random.nextInt(3) == 0) {
            close();
        } else {
            settle();
            calm();
        }
        assertThat(wrong).isEmpty();
        everyMessageIsSomewhereOnce();
    }

    private void step() {
        switch (random.nextInt(20)) {
            case 0, 1 -> send(1 + random.nextInt(3));
            case 2, 3, 4, 5 -> enter();
            case 6 -> giveUp();
            case 7 -> pass(List.of(1L, 4L, 30L, 200L, 3_000L).get(random.nextInt(5)) * MILLI);
            case 8, 9, 10, 11, 12, 13, 14 -> engine(1 + random.nextInt(3));
            case 15, 16 -> run(readers, "reader");
            case 17 -> run(handlers, "handler");
            default -> trouble();
        }
    }

    private void trouble() {
        switch (random.nextInt(24)) {
            case 0, 1, 2 -> {
                replica.led ^= true;
                replica.leaderless(!replica.led);
                tell("has a leader:", replica.led);
            }
            case 3, 4 -> {
                replica.refuses ^= true;
                tell("rejects all commands:", replica.refuses);
            }
            case 5, 6 -> {
                replica.full ^= true;
                tell("has a full disk:", replica.full);
            }
            case 7 -> {
                replica.formatLevel(replica.formatLevel() == 1 ? CommandCodec.LEVEL : 1);
                tell("has members of level", replica.formatLevel());
            }
            case 8 -> {
                tell("responses are lost");
                replica.lose();
            }
            case 9 -> {
                tell("purge");
                replica.elsewhere(new Command.Purge("orders"));
            }
            case 10, 11, 12, 13 -> {
                tell("another member takes one");
                replica.elsewhere(new Command.Take("orders", 1, 0));
            }
            default -> engine(1);
        }
    }

    private void send(int count) {
        List<MessageBody> bodies = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            bodies.add(new MessageBody(PAYLOAD, "", Map.of(), ++sent, null));
        }
        tell("send", count);
        replica.elsewhere(new Command.SendAll("orders", bodies));
    }

    private void enter() {
        var next = new Asked();
        asked.add(next);
        tell(next, "enters");
        consumers.enter("orders", next.how, next.caller, next.wait);
    }

    private void giveUp() {
        List<Asked> there = asked.stream().filter(each -> !each.ended).toList();
        if (!there.isEmpty()) {
            Asked one = there.get(random.nextInt(there.size()));
            tell(one, "cancels");
            one.caller.cancel(false);
        }
    }

    private void run(List<Runnable> tasks, String who) {
        if (!tasks.isEmpty()) {
            tell(who);
            tasks.remove(random.nextInt(tasks.size())).run();
        }
    }

    private void engine(int steps) {
        for (int i = 0; i < steps; i++) {
            if (replica.canCommit()) {
                tell("commit");
                replica.commit();
            }
            if (random.nextBoolean() && replica.canApply()) {
                tell("apply", replica.applyNext());
            }
            if (random.nextBoolean() && replica.answers() > 0) {
                tell("answer");
                replica.answer(random.nextInt(5) == 0 ? random.nextInt(replica.answers()) : 0);
            }
            if (replica.canConfirm()) {
                replica.confirm();
            }
        }
    }

    private void pass(long nanos) {
        long end = timer.now + nanos;
        boolean more = true;
        while (more) {
            more = timer.passUntil(end);
            replica.tick();
            for (Asked each : asked) {
                long waited = timer.now - each.since;
                if (each.caller.inLine && waited > each.wait + each.timeout + GRACE) {
                    check(false, each + " is late");
                }
                if (each.waits && waited >= each.wait) {
                    each.waits = false;
                    each.entry = replica.committed();
                }
            }
        }
        tell("time");
    }

    /** Clears all faults and completes everything in flight. */
    private void settle() {
        tell("settles");
        replica.led = true;
        replica.leaderless(false);
        replica.refuses = false;
        replica.full = false;
        replica.formatLevel(CommandCodec.LEVEL);
        for (int i = 0; i < 250; i++) {
            while (replica.canCommit()
                    || replica.canApply()
                    || replica.answers() > 0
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
            pass(MILLI);
        }
    }

    private void calm() {
        QueueFigures figures = replica.figures("orders");
        List<Asked> left = asked.stream().filter(each -> !each.ended).toList();
        if (figures != null && figures.available(false) > 0) {
            assertThat(left)
                    .as("callers waiting although messages are available")
                    .isEmpty();
        }
        assertThat(left).as("callers waiting past their timeout").allMatch(each -> each.wait == HOUR);
        assertThat(consumers.inFlight("orders")).isZero();
        assertThat(consumers.memory.used()).isZero();
        assertThat(returns).isZero();
        pass(HOUR);
        settle();
        assertThat(asked).as("every wait ends").allMatch(each -> each.ended);
        consumers.lines.values().removeIf(WaitingCallers::retire);
        assertThat(consumers.lines).isEmpty();
    }

    private void close() {
        tell("closes");
        consumers.end(() -> new ClosedException("closed"));
        for (int i = random.nextInt(20); i > 0; i--) {
            engine(1);
            run(readers, "reader");
        }
        consumers.lines.values().forEach(line -> line.recall(() -> new ClosedException("closed")));
        for (int i = random.nextInt(20); i > 0; i--) {
            engine(1);
            run(readers, "reader");
        }
        replica.lose();
        consumers.abandon(() -> new ClosedException("closed"));
        while (!readers.isEmpty() || !handlers.isEmpty()) {
            run(readers, "reader");
            run(handlers, "handler");
        }
        closed = true;
        assertThat(asked).allMatch(each -> each.ended);
    }

    private void everyMessageIsSomewhereOnce() {
        var all = new ArrayList<Long>();
        asked.forEach(each -> all.addAll(each.got));
        all.addAll(replica.history.get(replica.history.size() - 1));
        all.addAll(replica.gone);
        assertThat(all).doesNotHaveDuplicates();
        if (!closed) {
            assertThat(all)
                    .containsExactlyInAnyOrderElementsOf(
                            LongStream.rangeClosed(1, sent).boxed().toList());
        }
    }
}
