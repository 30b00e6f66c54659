package io.raftqueue.internal.node.fetch;

import static io.raftqueue.internal.node.fetch.RacingCallers.LONG_WAIT;
import static io.raftqueue.simulation.Racing.check;
import static io.raftqueue.simulation.Racing.together;

import io.raftqueue.internal.base.lifecycle.Lifecycle;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.node.fetch.RacingCallers.Call;
import io.raftqueue.simulation.Race;
import io.raftqueue.simulation.Racing;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.LongStream;

/**
 * The waiting callers of a member or a client: a message reaches one caller or returns, and every caller ends. The seed chooses
 * the fetch modes, the batch sizes, the waits, the memory and the threads that complete calls. {@link RacingCallers} has the
 * checks that all scenarios share.
 */
@SuppressWarnings("NullAway.Init") // see begin
class CallersRaces {
    private static final FetchMode PIPELINED = FetchMode.LEASE.asWorker().withRuns(FetchMode.Runs.OF_GROUPS);
    private static final List<FetchMode> MODES =
            List.of(FetchMode.TAKE, FetchMode.TAKE, FetchMode.LEASE, FetchMode.LEASE.named("other"), PIPELINED);

    private final Lifecycle handle = new Lifecycle();
    private List<Duration> waits = List.of(Duration.ZERO, LONG_WAIT, LONG_WAIT);
    private SplittableRandom random;
    private RacingCallers node;

    /** One or two modes, so that callers share a wait queue in some schedules, and take turns in others. */
    private List<FetchMode> modes;

    @Race(schedules = 60)
    void callersAreWokenAndServedInOrder(SplittableRandom seed) throws InterruptedException {
        begin(seed);
        together(this::enterSome, this::enterSome, this::sendSome, this::interfere);
        node.awaitRest();
        boolean exact = node.consumers.client == null && !modes.contains(PIPELINED);
        check(!exact || node.replica.returns == 0, "a surplus was fetched, although no caller left");
        node.checkAtRest();
    }

    @Race(schedules = 60)
    void callersCancel(SplittableRandom seed) throws InterruptedException {
        begin(seed);
        together(this::enterAndCancel, this::enterSome, this::sendSome, () -> {
            cancelSome();
            interfere();
        });
        node.checkAtRest();
    }

    @Race(schedules = 30)
    void aBlockedCallerIsInterrupted(SplittableRandom seed) throws InterruptedException {
        begin(seed);
        Thread blocked = Racing.start("blocked", () -> enter().awaitInterruptibly());
        together(this::enterSome, this::sendSome, () -> {
            linger();
            blocked.interrupt();
        });
        blocked.join();
        node.checkAtRest();
    }

    /** A thread that cancels or puts back gets the same messages from its next call, and never an empty result. */
    @Race(schedules = 50)
    void aReturnedMessageIsNotOvertaken(SplittableRandom seed) throws InterruptedException {
        begin(seed);
        FetchMode mode = modes.get(0);
        int count = 2 + random.nextInt(3);
        node.send(count, false);
        List<Long> received = new ArrayList<>();
        for (int round = 0; received.size() < count; round++) {
            Call call = node.enter(handle, mode, 1 + random.nextInt(2), draw(waits));
            boolean withdraws = round < 4 && random.nextInt(3) > 0;
            if (withdraws) {
                linger();
                if (call.cancel()) {
                    continue;
                }
            }
            List<Long> messages = call.join();
            check(!messages.isEmpty(), "%s found nothing after %s of %d messages", call, received, count);
            if (withdraws && !mode.leases() && random.nextBoolean()) {
                call.putBack();
            } else {
                received.addAll(messages);
            }
        }
        check(received.equals(LongStream.rangeClosed(1, count).boxed().toList()), "the order is %s", received);
        node.checkAtRest();
    }

    @Race(schedules = 30)
    void cancellationDoesNotUndoAPurge(SplittableRandom seed) throws InterruptedException {
        begin(seed);
        together(this::enterAndCancel, this::enterAndCancel, () -> {
            sendSome();
            linger();
            node.purge();
            enterSome();
        });
        node.checkAtRest();
    }

    @Race(schedules = 60)
    void fetchesFailAndCallersTimeOut(SplittableRandom seed) throws InterruptedException {
        begin(seed);
        node.injectFaults(random.nextInt(3));
        node.timeout = Duration.ofMillis(random.nextBoolean() ? 5 : 1_000);
        waits = List.of(Duration.ZERO, Duration.ofMillis(1), Duration.ofMillis(20), LONG_WAIT);
        together(this::enterSome, this::enterAndCancel, this::sendSome, () -> {
            for (int i = random.nextInt(4); i > 0; i--) {
                linger();
                node.clock.advance(Duration.ofMillis(draw(List.of(1, 6, 60, 2_600))));
            }
        });
        node.checkAtRest();
    }

    @Race(schedules = 30)
    void aHandleCloses(SplittableRandom seed) throws InterruptedException {
        begin(seed);
        together(this::enterSome, this::sendSome, () -> {
            node.enter(new Lifecycle(), draw(modes), 1, LONG_WAIT);
            linger();
            node.close(handle);
        });
        node.checkAtRest();
    }

    @Race(schedules = 60)
    void theNodeClosesOrCrashes(SplittableRandom seed) throws InterruptedException {
        begin(seed);
        node.send(1 + random.nextInt(2), false);
        together(this::enterSome, this::enterAndCancel, () -> {
            linger();
            if (random.nextInt(3) == 0) {
                node.crashNode();
            } else {
                node.closeNode();
            }
        });
        node.checkAtRest();
    }

    @Race(schedules = 30)
    void theNodeRecoversFromAnError(SplittableRandom seed) throws InterruptedException {
        begin(seed);
        together(this::enterSome, this::enterAndCancel, this::sendSome, () -> {
            linger();
            node.restart();
        });
        node.checkAtRest();
    }

    private void begin(SplittableRandom seed) {
        random = seed;
        node = new RacingCallers(seed);
        modes = random.nextBoolean() ? List.of(draw(MODES)) : List.of(draw(MODES), draw(MODES));
    }

    private Call enter() {
        return node.enter(handle, draw(modes), random.nextInt(3) == 0 ? 2 : 1, draw(waits));
    }

    private void enterSome() {
        for (int i = random.nextInt(2); i >= 0; i--) {
            lingerSometimes();
            enter();
        }
    }

    private void enterAndCancel() {
        for (int i = random.nextInt(2); i >= 0; i--) {
            Call call = enter();
            linger();
            call.cancel();
        }
    }

    private void cancelSome() {
        for (int i = random.nextInt(2); i >= 0; i--) {
            linger();
            node.cancelAny();
        }
    }

    private void sendSome() {
        for (int i = random.nextInt(2); i >= 0; i--) {
            lingerSometimes();
            node.send(1 + random.nextInt(2), random.nextBoolean());
        }
    }

    /** Another member takes a message, so that a fetch comes back short, or idle wait queues are retired. */
    private void interfere() {
        for (int i = random.nextInt(2); i >= 0; i--) {
            linger();
            if (random.nextBoolean()) {
                node.replica.commitRemote(new Command.Take(RacingReplica.QUEUE, 1, 0));
            } else {
                node.sweep();
            }
        }
    }

    /** Lets the other threads take a few steps or many. Otherwise this thread would mostly act before they have begun. */
    private void linger() {
        LockSupport.parkNanos(random.nextLong(100_000L << random.nextInt(11)));
    }

    private void lingerSometimes() {
        if (random.nextBoolean()) {
            linger();
        }
    }

    private <T> T draw(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
