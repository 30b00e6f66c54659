package io.raftqueue.internal.node;

import static io.raftqueue.simulation.Racing.check;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftqueue.NoLeaderException;
import io.raftqueue.NodeOptions;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.Settlement.Kind;
import io.raftqueue.internal.base.time.SlowClock;
import io.raftqueue.internal.member.MemberNode;
import io.raftqueue.internal.model.command.AckWithResults;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.SettleCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.StoreProgress;
import io.raftqueue.simulation.Race;
import io.raftqueue.simulation.Racing;
import io.raftqueue.simulation.Racing.Actor;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** A real node on an {@link InMemoryReplica} for a {@link Race}. It records what the log applies to each delivery. */
final class RacingNode implements AutoCloseable {
    static final String QUEUE = "jobs";

    /** On a {@link SlowClock}, threads take thousands of steps in this time. */
    private static final long CALM_NANOS = 1_000_000;

    /** What happens to one settlement or write of progress. */
    enum Fault {
        NONE,
        NOT_APPLIED,
        RESPONSE_LATE
    }

    /** The commands for one delivery, in the order of the log. */
    static final class History {
        /** Includes the stale ones, but no extensions. */
        final List<Kind> settlements = new ArrayList<>();

        /** The values that were written before the first settlement. */
        final List<String> progress = new ArrayList<>();

        boolean hasResult;

        String lastProgress() {
            return progress.isEmpty() ? "" : progress.get(progress.size() - 1);
        }
    }

    final SlowClock clock = new SlowClock(this::onUse);
    final Map<DeliveryCommand.Delivery, History> histories = new LinkedHashMap<>();
    final ReplicatedNode node;

    private final Semaphore cue = new Semaphore(0);
    private int usesUntilCue = -1;
    private Fault fault = Fault.NONE;
    private int commandsBeforeFault;

    RacingNode() {
        node = MemberNode.start(SingleNodeFixture.options(1_000), clock, RecordingReplica::new, 1 << 20);
        detachPoolsFromRealTime();
    }

    /** The JDK's pools measure their keep-alive in real time, and steal work at random, so that a replay would differ. */
    private void detachPoolsFromRealTime() {
        try {
            Object handlers = field(node.workers, "threads").get(node.workers);
            var pool = (ThreadPoolExecutor) field(handlers, "pool").get(handlers);
            pool.setKeepAliveTime(365, TimeUnit.DAYS);
            pool.setThreadFactory(HandlerThread::new);
            Object callbacks = field(node.threads, "callbacks").get(node.threads);
            field(callbacks, "pool").set(callbacks, new ForkJoinPool(1) {
                @Override
                public void execute(Runnable task) {
                    Racing.start("callback", task::run);
                }
            });
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("the pools have moved", e);
        }
    }

    private static Field field(Object owner, String name) throws NoSuchFieldException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }

    void inject(Fault next, int afterCommands) {
        fault = next;
        commandsBeforeFault = afterCommands;
    }

    History history(DeliveryCommand.Delivery delivery) {
        return histories.computeIfAbsent(delivery, none -> new History());
    }

    ReplicatedQueueStats stats() {
        return node.backend.queueStats(QUEUE);
    }

    Duration elapsed() {
        return Duration.ofNanos(clock.nanoTime());
    }

    boolean isNothingLeased() {
        return stats().deliveries().leased() == 0;
    }

    /**
     * Returns an actor that begins when the product has used its clock, its backend or an interrupt this many times, or has come to
     * rest. The thread that got there stands still meanwhile. Chance alone rarely fits a whole call into a few steps of another thread.
     */
    Actor after(int uses, Actor actor) {
        usesUntilCue = uses;
        return () -> {
            boolean unused = cue.tryAcquire(1, TimeUnit.MINUTES);
            usesUntilCue = -1;
            actor.run();
        };
    }

    private void onUse() {
        if (usesUntilCue-- == 0) {
            cue.release();
            boolean interrupted = false;
            for (long end = clock.nanoTime() + CALM_NANOS / 4; clock.nanoTime() < end; ) {
                clock.parkUntil(end);
                interrupted |= Thread.interrupted();
            }
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Returns once all other threads wait. */
    void awaitCalm() throws InterruptedException {
        clock.sleepUntil(clock.nanoTime() + CALM_NANOS);
    }

    /** Waits for something that takes no more than a few retries. */
    void await(String what, BooleanSupplier condition) throws InterruptedException {
        long deadline = clock.nanoTime() + Duration.ofMillis(900).toNanos();
        while (!condition.getAsBoolean()) {
            check(clock.nanoTime() < deadline, "waited in vain until %s: %s", what, stats());
            clock.sleepUntil(clock.nanoTime() + 50_000_000);
        }
    }

    /** Also waits for the timer, which outlives the node while callbacks are queued. */
    @Override
    public void close() {
        node.close();
        try {
            check(node.threads.timer.awaitTermination(1, TimeUnit.DAYS), "the timer never ends");
        } catch (InterruptedException e) {
            Racing.fail(e);
        }
    }

    private void record(Command command) {
        if (!(command.unwrap() instanceof SettleCommand settle) || settle instanceof DeliveryCommand.Extend) {
            return;
        }
        for (int i = 0; i < settle.deliveries().size(); i++) {
            History history = history(settle.deliveries().get(i));
            if (!(settle instanceof StoreProgress progress)) {
                history.settlements.add(kind(settle));
                history.hasResult |=
                        command instanceof AckWithResults ack && ack.positions().contains(i);
            } else if (history.settlements.isEmpty()) {
                history.progress.add(new String(progress.value().payload(), UTF_8));
            }
        }
    }

    private static Kind kind(SettleCommand command) {
        if (!(command instanceof DeliveryCommand.Nack nack)) {
            return Kind.ACK;
        }
        return switch (nack.nackType()) {
            case RETRY -> Kind.NACK;
            case RELEASE -> Kind.RELEASE;
            case REJECT -> Kind.REJECT;
        };
    }

    /** Its exception fails the schedule. */
    private final class HandlerThread extends Thread {
        HandlerThread(Runnable task) {
            super(task, "handler");
        }

        @Override
        public void interrupt() {
            onUse();
            super.interrupt();
        }
    }

    private final class RecordingReplica extends InMemoryReplica {
        RecordingReplica(NodeOptions options) {
            super(options, RacingNode.this.clock);
        }

        @Override
        public CompletableFuture<Result> submit(Command command, long deadlineNanos, Consumer<Result> late) {
            onUse();
            if (fault == Fault.NONE || !(command.unwrap() instanceof SettleCommand) || commandsBeforeFault-- != 0) {
                return super.submit(command, deadlineNanos, late);
            } else if (fault == Fault.NOT_APPLIED) {
                return CompletableFuture.failedFuture(new NoLeaderException("no leader"));
            }
            var response = new CompletableFuture<Result>();
            super.submit(command, deadlineNanos, late).thenAccept(result -> {
                response.completeExceptionally(new OutcomeUnknownException("no response in time"));
                late.accept(result);
            });
            return response;
        }

        @Override
        protected Result apply(Command command) {
            record(command);
            return super.apply(command);
        }

        @Override
        public ReplicatedQueueStats queueStats(String queue) {
            ReplicatedQueueStats stats = super.queueStats(queue);
            onUse();
            return stats;
        }

        /** A new secret would be drawn without a seed. */
        @Override
        public long secret() {
            return 1;
        }

        /** The reader threads are no subject of these races. */
        @Override
        public MessageBody cachedBody(long queueUid, long id) {
            return body(queueUid, id);
        }
    }
}
