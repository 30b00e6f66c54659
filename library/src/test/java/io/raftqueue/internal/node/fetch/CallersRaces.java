package io.raftqueue.internal.node.fetch;

import static io.raftqueue.internal.node.fetch.RacingCallers.LONG_WAIT;
import static io.raftqueue.internal.node.fetch.RacingCallers.PIPELINED;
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
 * The waiting callers of a member or a client, with all their threads: a message reaches one caller or returns, and every caller
 * ends. {@link RacingCallers} varies the callers by the seed, and has the checks that all scenarios share.
 */
class CallersRaces {
    private SplittableRandom random;
    private RacingCallers node;

    @Race(schedules = 30)
    void callersAreWokenAndServedInOrder(SplittableRandom seed) throws InterruptedException {
        begin(seed);
        together(this::enterSome, this::enterSome, this::sendSome, this::interfere);
        node.awaitRest();
        boolean exact = node.consumers.client == null && !node.modes.contains(PIPELINED);
        check(!exact || node.replica.returns == 0, "a surplus was fetched, although no caller left");
        node.checkAtRest();
    }

    @Race(schedules = 30)
    void callersCancel(SplittableRandom seed) throws InterruptedException {
        begin(seed);
        together(this::enterAndCancel, this::enterSome, this::sendSome, () -> {
            withdrawSome();
            interfere();
        });
        node.checkAtRest();
    }

    @Race(schedules = 15)
    void aBlockedCallerIsInterrupted(SplittableRandom seed) throws InterruptedException {
        begin(seed);
        Thread blocked = Racing.start("blocked", () -> node.enterAny().awaitInterruptibly());
        together(this::enterSome, this::sendSome, () -> {
            linger();
            blocked.interrupt();
        });
        blocked.join();
        node.checkAtRest();
    }

    /** A thread that cancels or puts back gets the same messages from its next call, and never an empty result. */
    @Race(schedules = 30)
    void aReturnedMessageIsNotOvertaken(SplittableRandom seed) throws InterruptedException {
        begin(seed);
        FetchMode mode = node.modes.get(0);
        int count = 2 + random.nextInt(3);
        node.send(count, false);
        List<Long> received = new ArrayList<>();
        for (int round = 0; received.size() < count; round++) {
            Call call = node.enter(
                    new Lifecycle(), mode, 1 + random.nextInt(2), random.nextBoolean() ? Duration.ZERO : LONG_WAIT);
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

    @Race(schedules = 15)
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

    @Race(schedules = 30)
    void fetchesFailAndCallersTimeOut(SplittableRandom seed) throws InterruptedException {
        begin(seed);
        node.injectFaults(random.nextInt(3));
        node.limitTimeouts(Duration.ofMillis(random.nextBoolean() ? 5 : 1_000));
        together(this::enterSome, this::enterAndCancel, this::sendSome, () -> {
            for (int i = random.nextInt(4); i > 0; i--) {
                linger();
                node.clock.advance(Duration.ofMillis(node.draw(List.of(1, 6, 60, 2_600))));
            }
        });
        node.checkAtRest();
    }

    @Race(schedules = 15)
    void aHandleCloses(SplittableRandom seed) throws InterruptedException {
        begin(seed);
        together(this::enterSome, this::sendSome, () -> {
            node.enter(new Lifecycle(), node.draw(node.modes), 1, LONG_WAIT);
            linger();
            node.closeHandle();
        });
        node.checkAtRest();
    }

    @Race(schedules = 30)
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

    @Race(schedules = 15)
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
        node = new RacingCallers(seed, /* stepped= */ false);
    }

    private void enterSome() {
        for (int i = random.nextInt(2); i >= 0; i--) {
            lingerSometimes();
            node.enterAny();
        }
    }

    private void enterAndCancel() {
        for (int i = random.nextInt(2); i >= 0; i--) {
            Call call = node.enterAny();
            linger();
            call.cancel();
        }
    }

    private void withdrawSome() {
        for (int i = random.nextInt(2); i >= 0; i--) {
            linger();
            node.withdrawAny();
        }
    }

    private void sendSome() {
        for (int i = random.nextInt(2); i >= 0; i--) {
            lingerSometimes();
            node.sendAny();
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
}
