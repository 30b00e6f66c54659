package io.raftqueue.internal.node;

import static io.raftqueue.simulation.Racing.check;
import static io.raftqueue.simulation.Racing.together;

import io.raftqueue.Settlement.Kind;
import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.node.RacingWorker.Ending;
import io.raftqueue.simulation.Race;
import io.raftqueue.simulation.Racing.Actor;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;

/** The threads of an application control a real worker, while its handlers end in every way. {@link RacingWorker} has the rules. */
class HandlingWorkerRaces {
    private static final Duration LONG_DRAIN = Duration.ofSeconds(10);

    private static final List<Ending> BY_THEMSELVES = List.of(
            Ending.RETURNS,
            Ending.RETURNS,
            Ending.SETS_RESULT,
            Ending.THROWS,
            Ending.ACKS,
            Ending.ACKS_ASYNC,
            Ending.ACKS_ELSEWHERE,
            Ending.NACKS,
            Ending.RELEASES);

    private final RacingNode racing = new RacingNode();

    /** No event may be lost: the worker goes on without the help of its periodic check. */
    @Race(schedules = 15)
    void everyMessageIsHandledWhateverHappensToItsWorker(SplittableRandom random) throws Exception {
        try (racing) {
            var worker = new RacingWorker(racing, random, BY_THEMSELVES);
            worker.injectFault();
            worker.subscribe(worker.drawOptions().drain(LONG_DRAIN));

            together(worker::sendRest, controls(worker, random), later(random, controls(worker, random)));
            if (worker.isPaused()) {
                racing.await("the paused worker holds nothing", racing::isNothingLeased);
                worker.resume();
            }

            racing.await("all messages are acknowledged", worker::isQueueDone);
            worker.close();
            worker.checkSettlements();
        }
    }

    @Race(schedules = 30)
    void closeWaitsForHandlersAndLeavesNothingLeased(SplittableRandom random) throws Exception {
        try (racing) {
            var worker = new RacingWorker(racing, random, BY_THEMSELVES);
            worker.injectFault();
            worker.subscribe(worker.drawOptions().drain(LONG_DRAIN));
            worker.awaitStarts(random.nextInt(2));
            Actor other = switch (random.nextInt(4)) {
                case 0 -> worker::close;
                case 1 -> worker::join;
                default -> controls(worker, random);
            };

            together(worker::sendRest, other, later(random, worker::close));

            worker.checkSettlements();
        }
    }

    @Race(schedules = 5)
    void closingTheNodeSettlesWhatItsHandlersHave(SplittableRandom random) throws Exception {
        try (racing) {
            var worker = new RacingWorker(racing, random, List.of(Ending.RETURNS, Ending.THROWS, Ending.ACKS_ASYNC));
            worker.sendRest();
            worker.subscribe(worker.drawOptions().drain(LONG_DRAIN));
            worker.awaitStarts(random.nextInt(2));

            together(random.nextBoolean() ? worker::close : controls(worker, random), later(random, worker::closeNode));

            worker.checkSettlements();
        }
    }

    /** Without a drain, the interrupt meets a handler at any point. */
    @Race(schedules = 20)
    void anInterruptedHandlerCostsNoDelivery(SplittableRandom random) throws Exception {
        try (racing) {
            var endings = List.of(
                    Ending.RETURNS,
                    Ending.ACKS,
                    Ending.THROWS,
                    Ending.THROWS_ITS_INTERRUPT,
                    Ending.SWALLOWS_ITS_INTERRUPT,
                    Ending.NACKS_AFTER_ITS_INTERRUPT,
                    Ending.CLOSES_ITS_WORKER);
            var worker = new RacingWorker(racing, random, endings);
            worker.sendRest();
            worker.subscribe(worker.drawOptions().drain(Duration.ZERO));
            worker.awaitStarts(1);

            together(worker::close, later(random, random.nextBoolean() ? worker::close : controls(worker, random)));

            worker.checkSettlements();
        }
    }

    @Race(schedules = 20)
    void handlersThatCloseTheirWorkerDoNotWaitForEachOther(SplittableRandom random) throws Exception {
        try (racing) {
            var endings = List.of(Ending.CLOSES_ITS_WORKER, Ending.CLOSES_ITS_WORKER, Ending.RETURNS);
            var worker = new RacingWorker(racing, random, endings);
            worker.sendRest();
            worker.subscribe(worker.drawOptions().drain(random.nextBoolean() ? LONG_DRAIN : Duration.ZERO));
            worker.awaitStarts(1);

            later(random, worker::close).run();

            worker.checkSettlements();
        }
    }

    /** After an error, a new machine takes over while responses arrive, handlers return and the application calls. */
    @Race(schedules = 15)
    void aRestartLosesNoMessage(SplittableRandom random) throws Exception {
        try (racing) {
            var worker = new RacingWorker(racing, random, List.of(Ending.RETURNS, Ending.THROWS, Ending.ACKS_ASYNC));
            worker.subscribe(worker.drawOptions().drain(LONG_DRAIN));
            racing.awaitCalm();
            boolean closes = random.nextInt(3) == 0;

            together(worker::sendRest, racing.after(random.nextInt(20), () -> {
                worker.restart();
                if (closes) {
                    worker.close();
                } else {
                    worker.pause();
                }
            }));

            if (!closes) {
                racing.await("the paused worker holds nothing", racing::isNothingLeased);
                worker.resume();
                racing.await("all messages are acknowledged", worker::isQueueDone);
                worker.close();
            }
            worker.checkSettlements();
        }
    }

    /** The first handler returns just as it is found overdue, and its thread goes on with a prefetched message. */
    @Race(schedules = 15)
    void theInterruptAtMaxRunHitsOnlyItsHandler(SplittableRandom random) throws Exception {
        try (racing) {
            var queue = racing.node.queue(RacingNode.QUEUE, RacingWorker.TEXT);
            var started = new Semaphore(0);
            var mayReturn = new Semaphore(0);
            var ticked = new CompletableFuture<Void>();
            boolean awaitsInterrupt = random.nextInt(4) == 0;
            queue.send("overdue");
            var options = WorkerOptions.of(1).prefetch(1).maxRun(Duration.ofSeconds(5));
            var worker = queue.subscribe(options.interruptAtMaxRun(true), job -> {
                if (job.payload().equals("overdue") && job.deliveryCount() == 1) {
                    started.release();
                    mayReturn.acquireUninterruptibly();
                    if (awaitsInterrupt) {
                        new Semaphore(0).acquire();
                    }
                } else {
                    ticked.join();
                    check(!Thread.currentThread().isInterrupted(), "the next handler is interrupted");
                }
            });
            started.acquire();
            racing.awaitCalm();
            racing.clock.skip(Duration.ofSeconds(3));
            queue.send("next");
            racing.node.onTimeSkipped();
            racing.awaitCalm();
            check(racing.stats().deliveries().leased() == 2, "nothing is prefetched");
            racing.clock.skip(Duration.ofSeconds(3));

            together(racing.after(random.nextInt(3), mayReturn::release), () -> {
                racing.node.onTimeSkipped();
                ticked.complete(null);
            });
            racing.await(
                    "the next message is acknowledged",
                    () -> racing.stats().deliveries().acked() > 0 && racing.histories.size() >= 2);
            worker.close();

            racing.histories.forEach((delivery, history) -> check(
                    history.settlements.size() == 1 && (delivery.id() == 1 || history.settlements.contains(Kind.ACK)),
                    "%s was settled by %s",
                    delivery,
                    history.settlements));
        }
    }

    private Actor later(SplittableRandom random, Actor actor) {
        return random.nextInt(3) == 0 ? actor : racing.after(random.nextInt(4 << random.nextInt(4)), actor);
    }

    private Actor controls(RacingWorker worker, SplittableRandom seeded) {
        SplittableRandom random = seeded.split();
        return () -> {
            for (int calls = 1 + random.nextInt(3); calls > 0; calls--) {
                switch (random.nextInt(5)) {
                    case 0 -> worker.pause();
                    case 1 -> worker.resume();
                    case 2 -> worker.resize(1 + random.nextInt(3));
                    case 3 -> worker.inspect();
                    default -> {
                        racing.clock.skip(Duration.ofSeconds(random.nextBoolean() ? 0 : 11));
                        racing.node.onTimeSkipped();
                    }
                }
            }
        };
    }
}
