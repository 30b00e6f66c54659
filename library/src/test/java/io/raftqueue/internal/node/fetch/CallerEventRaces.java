package io.raftqueue.internal.node.fetch;

import static io.raftqueue.simulation.Racing.check;
import static io.raftqueue.simulation.Racing.together;

import io.raftqueue.simulation.Race;
import io.raftqueue.simulation.Racing.Actor;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Two events of the waiting callers at once, in a state that a few random events have prepared on one thread. Nothing else
 * competes for the schedule, and no later event repairs a missed wake-up, so this finds the narrow races that {@link CallersRaces}
 * rarely hits.
 */
class CallerEventRaces {
    @Race(schedules = 100)
    void aCallerEntersWhileMessagesMove(SplittableRandom random) throws InterruptedException {
        RacingCallers node = prepare(random, random.nextInt(3) / 2, 1);
        together(node::enterAny, () -> node.step(1 + random.nextInt(3)));
        node.checkAtRest();
    }

    @Race(schedules = 100)
    void aCallerEntersDuringAClose(SplittableRandom random) throws InterruptedException {
        RacingCallers node = prepare(random, random.nextInt(3) / 2, 0);
        together(node::enterAny, random.nextInt(3) == 0 ? node::stopNode : node::closeHandle);
        node.checkAtRest();
    }

    @Race(schedules = 100)
    void aCallerEntersDuringAnotherEvent(SplittableRandom random) throws InterruptedException {
        RacingCallers node = prepare(random, random.nextInt(2), random.nextInt(3) / 2);
        together(node::enterAny, anotherEvent(node));
        node.checkAtRest();
    }

    @Race(schedules = 100)
    void aCallerLeaves(SplittableRandom random) throws InterruptedException {
        RacingCallers node = prepare(random, 1 + random.nextInt(3) / 2, 1);
        together(node::withdrawAny, random.nextInt(3) == 0 ? anotherEvent(node) : () -> node.step(4));
        node.checkAtRest();
    }

    @Race(schedules = 100)
    void messagesMove(SplittableRandom random) throws InterruptedException {
        RacingCallers node = prepare(random, 1 + random.nextInt(3), 1 + random.nextInt(2));
        if (random.nextBoolean()) {
            node.withdrawAny();
            node.step(random.nextInt(4));
        }
        together(() -> node.step(3), random.nextBoolean() ? anotherEvent(node) : () -> node.step(3));
        node.checkAtRest();
    }

    @Race(schedules = 100)
    void messagesAreHandedOver(SplittableRandom random) throws InterruptedException {
        var node = new RacingCallers(random, /* stepped= */ true);
        node.offerToBusyCallers(1 + random.nextInt(2));
        together(
                node.draw(List.<Actor>of(() -> node.step(1), node::withdrawAny)),
                node.draw(List.<Actor>of(node::stopAndRecall, node::withdrawAny, node::enterAny, anotherEvent(node))));
        node.checkAtRest();
    }

    @Race(schedules = 60)
    void messagesReturn(SplittableRandom random) throws InterruptedException {
        var node = new RacingCallers(random, /* stepped= */ true);
        node.offerToBusyCallers(2);
        node.withdrawAny();
        together(node::stepExceptCallbacks, node.draw(List.<Actor>of(node::withdrawAny, node::enterAny)));
        node.checkAtRest();
    }

    /** Wake-ups come from the arrival of messages, from other wait queues and from released memory, on any thread. */
    @Race(schedules = 60)
    void noWakeUpIsLost() throws InterruptedException {
        var rounds = new Rounds();
        var loop = new WakeLoop(rounds::run);
        Actor wake = () -> {
            rounds.requests++;
            loop.run();
        };
        together(wake, wake, wake);
        check(rounds.seen == rounds.requests, "no round began after the last request");
    }

    private static final class Rounds {
        int requests;
        int seen;
        boolean running;

        @SuppressWarnings("ThreadPriorityCheck") // a point at which Fray may switch threads
        void run() {
            check(!running, "two rounds overlap");
            running = true;
            seen = requests;
            Thread.yield();
            running = false;
        }
    }

    /** Lets callers enter and messages be sent, in any order, and runs a part of the work that follows. */
    private static RacingCallers prepare(SplittableRandom random, int callers, int sends) {
        var node = new RacingCallers(random, /* stepped= */ true);
        if (random.nextInt(6) == 0) {
            node.injectFaults(1);
        }
        for (int left = callers + sends, sendsLeft = sends; left > 0; left--) {
            if (random.nextInt(left) < sendsLeft) {
                sendsLeft--;
                node.sendAny();
            } else {
                node.enterAny();
            }
            node.step(random.nextBoolean() ? 0 : random.nextInt(4));
        }
        return node;
    }

    private static Actor anotherEvent(RacingCallers node) {
        return node.draw(List.<Actor>of(
                node::enterAny,
                node::sendAny,
                node::withdrawAny,
                node::endShortWaits,
                node::sweep,
                node::closeHandle,
                node::stopAndRecall,
                node::crashNode,
                node::restart));
    }
}
