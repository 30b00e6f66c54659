package io.raftqueue.internal.node;

import static io.raftqueue.simulation.Racing.check;

import io.raftqueue.Delivery;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueException;
import io.raftqueue.Settlement.Kind;
import io.raftqueue.StaleDeliveryException;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.node.RacingNode.Fault;
import io.raftqueue.internal.node.RacingNode.History;
import io.raftqueue.simulation.Racing;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;

/** A real worker on a {@link RacingNode}, whose handlers and callers check its promises. Only one thread runs at a time. */
@SuppressWarnings("ThreadPriorityCheck") // a yield lets the controlled scheduler switch
final class RacingWorker {
    static final PayloadCodec<String> TEXT = PayloadCodec.string();

    /** Below the periodic check of a worker, and every timeout of closing. It allows for a few retries. */
    private static final Duration PROMPTLY = Duration.ofMillis(900);

    /** How a handler ends, and the settlement that follows. */
    enum Ending {
        RETURNS(Kind.ACK),
        SETS_RESULT(Kind.ACK),
        THROWS(Kind.NACK),
        ACKS(Kind.ACK),
        ACKS_ASYNC(Kind.ACK),
        /** Returns while another thread acknowledges, so the worker may do that too. */
        ACKS_ELSEWHERE(Kind.ACK),
        NACKS(Kind.NACK),
        RELEASES(Kind.RELEASE),
        CLOSES_ITS_WORKER(Kind.ACK),
        THROWS_ITS_INTERRUPT(Kind.RELEASE),
        SWALLOWS_ITS_INTERRUPT(Kind.RELEASE),
        NACKS_AFTER_ITS_INTERRUPT(Kind.RELEASE);

        final Kind settlement;

        Ending(Kind settlement) {
            this.settlement = settlement;
        }
    }

    /** One delivery that a handler got. */
    private static final class Run {
        final Ending ending;
        String progress = "";
        boolean interrupted;

        Run(Ending ending) {
            this.ending = ending;
        }
    }

    private final RacingNode racing;
    private final SplittableRandom random;
    private final List<Ending> endings;
    private final RaftQueue<String> queue;
    private final int messages;
    private final CompletableFuture<Worker> subscribed = new CompletableFuture<>();
    private final Semaphore starts = new Semaphore(0);
    private final Map<DeliveryCommand.Delivery, Run> runs = new LinkedHashMap<>();
    private final Set<Long> startedIds = new HashSet<>();
    private final List<Thread> helpers = new ArrayList<>();

    private int sent;
    private int running;
    private int started;
    private int maxConcurrency;
    private boolean interrupts;
    private boolean closing;
    private boolean closed;

    /** Whether a command may be repeated, because it has failed or its machine was replaced. */
    private boolean repeats;

    private boolean faulty;

    /** The number of calls of {@code resume} that have begun, and that have not returned. */
    private int resumes;

    private int resuming;

    /** How many handlers may have started while the worker is known to be paused. */
    private int maxStarted = Integer.MAX_VALUE;

    RacingWorker(RacingNode racing, SplittableRandom random, List<Ending> endings) {
        this.racing = racing;
        this.random = random.split();
        this.endings = endings;
        this.queue = racing.node.queue(RacingNode.QUEUE, TEXT);
        this.messages = 2 + random.nextInt(3);
        queue.configure(settings -> settings.retryDelay(Duration.ZERO));
        send(1 + random.nextInt(messages - 1));
    }

    private void send(int count) {
        sent += count;
        queue.sendAll(Collections.nCopies(count, "job"));
    }

    void sendRest() {
        send(messages - sent);
    }

    void injectFault() {
        faulty = random.nextInt(3) == 0;
        repeats = faulty;
        if (faulty) {
            racing.inject(random.nextBoolean() ? Fault.NOT_APPLIED : Fault.RESPONSE_LATE, random.nextInt(3));
        }
    }

    WorkerOptions drawOptions() {
        WorkerOptions options = WorkerOptions.of(1 + random.nextInt(3))
                .prefetch(List.of(WorkerOptions.AUTO_PREFETCH, 0, 2).get(random.nextInt(3)));
        return switch (random.nextInt(8)) {
            case 0 -> options.executor(task -> Racing.start("executor", task::run));
            case 1 -> options.executor(Runnable::run);
            default -> options;
        };
    }

    void subscribe(WorkerOptions options) {
        maxConcurrency = options.concurrency();
        interrupts = options.drain().isZero();
        subscribed.complete(
                random.nextInt(4) == 0
                        ? queue.subscribe(options, 2, Duration.ZERO, batch -> handle(batch.all()))
                        : queue.subscribe(options, delivery -> handle(List.of(delivery))));
    }

    private Worker worker() {
        return subscribed.join();
    }

    void awaitStarts(int handlers) throws InterruptedException {
        starts.acquire(handlers);
    }

    boolean isPaused() {
        return worker().isPaused();
    }

    boolean isQueueDone() {
        return racing.stats().deliveries().acked() == messages;
    }

    // The handler

    private void handle(List<Delivery<String>> batch) throws Exception {
        check(!closed, "a handler starts after close");
        check(++started <= maxStarted, "a handler starts after pause");
        check(++running <= maxConcurrency, "%d handlers run", running);
        // A redelivery succeeds, so that the queue drains.
        boolean first = batch.stream().allMatch(delivery -> !startedIds.contains(delivery.id()));
        Ending ending = first ? endings.get(random.nextInt(endings.size())) : Ending.RETURNS;
        boolean reports = random.nextInt(3) == 0;
        for (Delivery<String> delivery : batch) {
            startedIds.add(delivery.id());
            check(runs.put(idOf(delivery), new Run(ending)) == null, "%s starts twice", delivery);
            check(racing.history(idOf(delivery)).settlements.isEmpty(), "%s starts after its release", delivery);
        }
        starts.release();
        try {
            if (reports) {
                report(batch.get(0));
            }
            Thread.yield();
            for (Delivery<String> delivery : batch) {
                check(racing.history(idOf(delivery)).settlements.isEmpty(), "%s is settled too early", delivery);
            }
            end(ending, batch);
        } finally {
            boolean interrupted = Thread.currentThread().isInterrupted();
            check(!interrupted || (interrupts && closing), "a handler is interrupted without a reason");
            batch.forEach(delivery -> runs.get(idOf(delivery)).interrupted = interrupted);
            running--;
        }
    }

    private static DeliveryCommand.Delivery idOf(Delivery<String> delivery) {
        return ((LeasedMessage<String>) delivery).deliveryId();
    }

    private void report(Delivery<String> delivery) {
        try {
            for (String step : List.of("1", "2")) {
                delivery.progress(step, TEXT);
                runs.get(idOf(delivery)).progress = step;
            }
        } catch (StaleDeliveryException e) {
            check(interrupts && closing, "progress has thrown %s", e);
        }
    }

    private void end(Ending ending, List<Delivery<String>> batch) throws InterruptedException {
        switch (ending) {
            case RETURNS -> {}
            case SETS_RESULT -> batch.forEach(delivery -> delivery.setResult("done", TEXT));
            case THROWS -> throw new IllegalStateException("failed");
            case ACKS -> batch.forEach(delivery -> settle(delivery::ack));
            case ACKS_ASYNC -> batch.forEach(delivery -> settle(delivery::ackAsync));
            case ACKS_ELSEWHERE -> helpers.add(Racing.start("helper", () -> settle(batch.get(0)::ack)));
            case NACKS -> batch.forEach(delivery -> settle(delivery::nack));
            case RELEASES -> batch.forEach(delivery -> settle(delivery::release));
            case CLOSES_ITS_WORKER -> {
                closing = true;
                worker().close();
            }
            case THROWS_ITS_INTERRUPT -> new Semaphore(0).acquire();
            case SWALLOWS_ITS_INTERRUPT -> awaitInterrupt();
            case NACKS_AFTER_ITS_INTERRUPT -> {
                awaitInterrupt();
                batch.forEach(Delivery::nack);
            }
        }
    }

    /** The worker repeats a settlement that has failed. */
    private void settle(Runnable settlement) {
        try {
            settlement.run();
        } catch (RaftQueueException e) {
            check(faulty, "a settlement has thrown %s", e);
        }
    }

    private void awaitInterrupt() {
        try {
            new Semaphore(0).acquire();
        } catch (InterruptedException e) {
            check(closing, "a handler is interrupted without a reason");
        }
    }

    // The application

    void pause() {
        int resumesBefore = resuming > 0 ? -1 : resumes;
        worker().pause();
        int occupied = worker().running();
        boolean paused = worker().isPaused();
        if (resumes == resumesBefore) {
            check(paused || closing, "the worker is not paused");
            // A slot is occupied a moment before its handler starts.
            maxStarted = Math.min(maxStarted, started - running + occupied);
        }
    }

    void resume() {
        resumes++;
        resuming++;
        maxStarted = Integer.MAX_VALUE;
        worker().resume();
        resuming--;
    }

    void resize(int concurrency) {
        maxConcurrency = Math.max(maxConcurrency, concurrency);
        worker().resize(concurrency);
    }

    void restart() {
        repeats = true;
        racing.node.workers.restart();
    }

    void inspect() {
        int occupied = worker().running();
        check(occupied >= 0 && occupied <= maxConcurrency, "%d slots are occupied", occupied);
        check(worker().concurrency() <= maxConcurrency, "the concurrency has grown");
        int startedBefore = running > 0 ? started : -1;
        int runningBefore = running;
        boolean idle = racing.node.areWorkersIdle();
        var unused = racing.node.workers.activity();
        check(!idle || started != startedBefore || running != runningBefore, "the worker is idle beside a handler");
    }

    void join() throws InterruptedException {
        worker().join();
        check(closing && running == 0, "join has returned beside %d handlers", running);
    }

    void close() {
        close(worker()::close);
    }

    void closeNode() {
        close(racing.node::close);
    }

    private void close(Runnable close) {
        Duration start = racing.elapsed();
        closing = true;
        close.run();
        closed = true;
        // Skipped time looks like a long round trip, for which closing may await a response.
        Duration limit = racing.clock.skippedNanos() == 0 ? PROMPTLY : Duration.ofSeconds(7);
        check(racing.elapsed().minus(start).compareTo(limit) < 0, "close has waited for a timeout");
        check(running == 0, "close has returned beside %d handlers", running);
        if (!interrupts) {
            runs.forEach((delivery, run) ->
                    check(!racing.history(delivery).settlements.isEmpty(), "close has left %s unsettled", delivery));
        }
    }

    /** Call it after closing. */
    void checkSettlements() throws InterruptedException {
        for (Thread helper : helpers) {
            helper.join();
        }
        racing.await("the worker has ended", () -> racing.node.workers.queues().isEmpty());
        racing.await("nothing is leased", racing::isNothingLeased);
        check(worker().running() == 0, "a slot is still occupied");
        racing.histories.forEach((delivery, history) -> checkSettlement(delivery, history, runs.get(delivery)));
    }

    private void checkSettlement(DeliveryCommand.Delivery delivery, History history, Run run) {
        List<Kind> kinds = history.settlements;
        String facts = delivery + (run == null ? " never started" : " " + run.ending) + ", and was settled by " + kinds;
        boolean mayRepeat = repeats || (run != null && run.ending == Ending.ACKS_ELSEWHERE);
        check(kinds.size() == 1 || (mayRepeat && Set.copyOf(kinds).size() == 1), "%s", facts);
        Kind kind = kinds.get(0);
        if (run == null) {
            check(kind == Kind.RELEASE, "%s", facts);
            return;
        }
        // The drain may end after a handler's last statement, and before its worker knows.
        boolean cutShort = run.ending != Ending.ACKS && (run.interrupted || (interrupts && kind == Kind.RELEASE));
        check(kind == (cutShort ? Kind.RELEASE : run.ending.settlement), "%s", facts);
        check(history.hasResult == (run.ending == Ending.SETS_RESULT), "%s without its result", facts);
        check(history.progress.equals(history.progress.stream().sorted().toList()), "wrote %s", history.progress);
        if (kind != Kind.ACK && !faulty) {
            check(history.lastProgress().equals(run.progress), "%s after the progress %s", facts, history.progress);
        }
    }
}
