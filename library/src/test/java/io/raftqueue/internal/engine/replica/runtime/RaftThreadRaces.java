package io.raftqueue.internal.engine.replica.runtime;

import static io.raftqueue.simulation.Racing.check;
import static io.raftqueue.simulation.Racing.together;

import io.raftqueue.internal.base.heap.MemoryLimits;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.base.time.ForwardingClock;
import io.raftqueue.internal.engine.replica.BatchProcessor;
import io.raftqueue.internal.engine.replica.ClockSample;
import io.raftqueue.simulation.Race;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;

/**
 * Threads hand tasks of every kind to the Raft thread, or run its batches inline. Whenever all of them are blocked or
 * done, the Raft thread must have nothing due, and must not sleep for longer than its core allows.
 */
class RaftThreadRaces {
    private static final long TICK = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long SLEEP = TimeUnit.SECONDS.toNanos(2);
    private static final int MESSAGE_BYTES = 100;

    /** Its inbox is over the limit with one message of a peer. */
    private static final MemoryLimits SMALL_HEAP = new MemoryLimits(32L * (MESSAGE_BYTES - 1));

    private enum Kind {
        TASK,
        COMMAND,
        INLINE_TASK,
        MESSAGE,
        INLINE_MESSAGE
    }

    private final Core core = new Core();
    private final List<Task> tasks = new ArrayList<>();
    private final List<Throwable> reported = new ArrayList<>();
    private final Semaphore rests = new Semaphore(0);
    private final RaftThread raft = new RaftThread(new RestingClock(), SMALL_HEAP, reported::add);
    private SplittableRandom random;
    private List<Kind> kinds;
    private int batchesPerLinger;
    private long now;
    private int callsInProgress;
    private RuntimeException thrown;
    private boolean stopped;

    private final class Task implements Runnable {
        final Kind kind = kinds.get(random.nextInt(kinds.size()));
        final Task previous;
        Runnable effect = () -> {};
        int runs;
        int drops;

        Task(Task previous) {
            this.previous = previous;
        }

        void submit() {
            tasks.add(this);
            callsInProgress++;
            switch (kind) {
                case TASK -> raft.execute(this, () -> drops++);
                case COMMAND -> raft.submit(this, () -> drops++, 1);
                case INLINE_TASK -> raft.executeInline(this);
                case MESSAGE -> raft.executeForPeer(this, MESSAGE_BYTES, false);
                case INLINE_MESSAGE -> raft.executeForPeer(this, MESSAGE_BYTES, true);
            }
            callsInProgress--;
        }

        @Override
        public void run() {
            core.step();
            check(runs++ == 0 && drops == 0, "a %s ran twice, or after it was dropped", kind);
            check(previous == null || previous.runs == 1, "a %s overtook an earlier task of its thread", kind);
            check(
                    kind == Kind.INLINE_TASK || kind == Kind.INLINE_MESSAGE || Thread.currentThread() == core.thread,
                    "a %s ran inline",
                    kind);
            core.needsTick |= kind != Kind.MESSAGE && kind != Kind.INLINE_MESSAGE;
            core.hasOpenTasks = true;
            now += random.nextInt(4) == 0 ? TICK : 0;
            effect.run();
        }
    }

    @SuppressWarnings("ThreadPriorityCheck") // a yield is where Fray may switch threads
    private final class Core implements BatchProcessor {
        Thread thread;
        Thread inBatch;
        boolean needsTick;
        boolean hasOpenTasks;
        long sleep;
        int awaited = 1;
        long due;

        void step() {
            check(thread != null, "a batch began before the start");
            check(inBatch == null || inBatch == Thread.currentThread(), "two batches overlap");
            check(thrown == null && !stopped, "a batch ran after the failure or the stop");
            inBatch = Thread.currentThread();
            Thread.yield();
        }

        @Override
        public void start() {
            Thread.yield();
            thread = Thread.currentThread();
        }

        @Override
        public ClockSample sampleClocks() {
            step();
            return new ClockSample(now, 0, random.nextInt(16) == 0 ? ClockSample.Stall.SHORT : ClockSample.Stall.NONE);
        }

        @Override
        public void tick() {
            step();
            needsTick = false;
        }

        @Override
        public void endOfBatch() {
            step();
            hasOpenTasks = false;
            awaited = random.nextInt(batchesPerLinger) == 0 ? 2 : 1;
            sleep = awaited == 1 && random.nextInt(4) > 0 ? SLEEP : 0;
        }

        @Override
        public long sleepNanos() {
            return sleep;
        }

        @Override
        public long idleNanos() {
            long idle = awaited > 1 ? TICK / 10 : Long.MAX_VALUE;
            due = now + Math.min(idle, needsTick || sleep == 0 ? TICK : sleep);
            return idle;
        }

        /** The last call of a batch. */
        @Override
        public int awaitedCommands() {
            step();
            inBatch = null;
            return awaited;
        }

        @Override
        public long prolongSleep() {
            step();
            check(!needsTick, "the sleep goes on although a task needs a tick");
            if (sleep == 0 || random.nextInt(4) == 0) {
                return 0;
            }
            due = now + sleep;
            inBatch = null;
            return sleep;
        }
    }

    /** Its time passes only when a task takes some, or a wait times out. */
    private final class RestingClock extends ForwardingClock {
        RestingClock() {
            super(Clock.SYSTEM);
        }

        @Override
        public long nanoTime() {
            return now;
        }

        @Override
        @SuppressWarnings("WaitNotInLoop") // the caller loops
        public void awaitUntil(Condition condition, long deadline) throws InterruptedException {
            // The scheduler lets an hour pass only if no thread can run.
            boolean early = random.nextInt(4) == 0;
            if (!condition.await(1, early ? TimeUnit.MILLISECONDS : TimeUnit.HOURS)) {
                if (!early) {
                    checkRest(deadline);
                    rests.release();
                }
                now = Math.max(now, deadline);
            }
        }
    }

    @Race(schedules = 400)
    void everyTaskRunsInOrderAndOnTime(SplittableRandom seeded) throws InterruptedException {
        start(seeded);
        for (int burst = 0; burst < 2; burst++) {
            together(() -> submit(1 + random.nextInt(2)), () -> submit(random.nextInt(3)));
            rests.drainPermits();
            rests.acquire(1 + random.nextInt(3));
        }
        rests.acquire(2); // commands may wait for one timeout
        tasks.forEach(task -> check(task.runs == 1, "a %s was lost", task.kind));
        stop();
    }

    /** What an inline batch has decided about lingering and sleeping must hold for the Raft thread too. */
    @Race(schedules = 100)
    void loneCommandsBetweenInlineBatches(SplittableRandom seeded) throws InterruptedException {
        start(seeded);
        kinds = List.of(Kind.COMMAND, Kind.INLINE_MESSAGE);
        for (int i = 0; i < 10; i++) {
            new Task(null).submit();
            rests.drainPermits();
            rests.acquire(1 + random.nextInt(2));
        }
        stop();
    }

    @Race(schedules = 200)
    void stopRunsOrDropsEveryTask(SplittableRandom seeded) throws InterruptedException {
        start(seeded);
        if (random.nextBoolean()) {
            rests.acquire();
        }
        together(() -> submit(2), () -> submit(2), () -> {
            boolean interrupted = random.nextInt(4) == 0;
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
            stop();
            check(Thread.interrupted() == interrupted, "the stop lost an interrupt");
        });
        checkRanOrDropped();
        check(reported.isEmpty(), "the stop reported %s", reported);
    }

    @Race(schedules = 200)
    void failureEndsAllBatches(SplittableRandom seeded) throws InterruptedException {
        start(seeded);
        rests.acquire();
        var failing = new Task(null);
        failing.effect = () -> {
            thrown = new IllegalStateException("the disk failed");
            throw thrown;
        };
        together(() -> submit(2), () -> submit(random.nextInt(3)), failing::submit);
        core.thread.join();
        checkRanOrDropped();
        check(reported.equals(List.of(thrown)), "the failure was reported as %s", reported);
    }

    private void start(SplittableRandom seeded) {
        random = seeded;
        // With few kinds, each combination of them is frequent.
        kinds = random.ints(2 + random.nextInt(4), 0, Kind.values().length)
                .mapToObj(ordinal -> Kind.values()[ordinal])
                .toList();
        batchesPerLinger = 2 << random.nextInt(3);
        raft.start(Thread::new, core);
    }

    private void stop() {
        raft.stop();
        check(core.inBatch == null, "a batch is still running after the stop");
        stopped = true;
    }

    private void submit(int count) {
        Task task = null;
        for (int i = 0; i < count; i++) {
            task = new Task(task);
            if (random.nextInt(6) == 0) {
                task.effect = () -> submitFromBatch(new Task(null));
            }
            task.submit();
        }
    }

    private void submitFromBatch(Task task) {
        if (task.kind == Kind.TASK || task.kind == Kind.COMMAND || task.kind == Kind.INLINE_TASK) {
            task.submit();
        }
    }

    private void checkRest(long deadline) {
        check(callsInProgress == 0, "a peer is blocked while the Raft thread sleeps");
        check(thrown == null, "the Raft thread sleeps after a failure");
        check(!core.hasOpenTasks, "a task ran, but its batch did not end");
        List<Kind> waiting = tasks.stream()
                .filter(task -> task.runs == 0)
                .map(task -> task.kind)
                .toList();
        check(
                waiting.size() < core.awaited && waiting.stream().allMatch(Kind.COMMAND::equals),
                "the Raft thread sleeps for %d ms beside %s",
                TimeUnit.NANOSECONDS.toMillis(deadline - now),
                waiting);
        check(deadline <= Math.max(now, core.due), "the Raft thread oversleeps by %d ns", deadline - core.due);
    }

    private void checkRanOrDropped() {
        for (Task task : tasks) {
            if (task.kind == Kind.TASK || task.kind == Kind.COMMAND) {
                check(task.runs + task.drops == 1, "a task had %d runs and %d drops", task.runs, task.drops);
            }
        }
    }
}
