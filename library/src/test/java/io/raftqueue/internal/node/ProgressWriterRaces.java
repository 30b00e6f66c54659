package io.raftqueue.internal.node;

import static io.raftqueue.simulation.Racing.check;
import static io.raftqueue.simulation.Racing.together;

import io.raftqueue.internal.base.time.SlowClock;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.simulation.Race;
import io.raftqueue.simulation.Racing;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * A handler reports the values 1, 2, 3 and so on, while responses arrive, intervals end and a shutdown flushes. Threads of the
 * scenario play the timer and the backend, because under a {@link SlowClock} an interval would never end during a call.
 */
@SuppressWarnings("ThreadPriorityCheck") // a yield lets the controlled scheduler switch
class ProgressWriterRaces {
    private final Queue<Runnable> intervals = new ArrayDeque<>();
    private final Queue<Runnable> responses = new ArrayDeque<>();
    private final Map<Thread, Flush> flushes = new HashMap<>();
    private final ProgressWriter writer = new ProgressWriter(new Target(), new Timer());

    private SplittableRandom random;

    /** The last value whose report has returned, that was submitted, and whose write has succeeded. */
    private int reported;

    private int submitted;
    private int stored;

    private int failures;
    private int pacedWrites;
    private int pacedInFlight;
    private int endedIntervals;
    private boolean active;

    /** What one call of {@code flush} has submitted on its own thread. */
    private static final class Flush {
        int value;
    }

    @Race(schedules = 250)
    void valuesAreStoredInOrderAndTheLatestIsNeverLost(SplittableRandom seeded) throws InterruptedException {
        random = seeded;
        failures = random.nextInt(3);
        int head = random.nextInt(3);
        int last = head + 1 + random.nextInt(2);
        boolean handlerFlushes = random.nextInt(3) == 0;
        for (int value = 1; value <= head; value++) {
            report(value);
        }
        if (random.nextInt(3) == 0) {
            runNext(random.nextBoolean() ? intervals : responses);
        }

        Racing.Actor handler = () -> {
            for (int value = head + 1; value <= last; value++) {
                report(value);
            }
            if (handlerFlushes) {
                flush();
            }
        };
        if (random.nextBoolean()) {
            together(handler, () -> runTwo(intervals), () -> runTwo(responses));
        } else {
            together(handler, () -> runTwo(intervals), () -> runTwo(responses), this::flush);
        }
        while (runNext(responses) || runNext(intervals)) {
            check(active || stored == last, "the writer is inactive although %d is not stored", last);
        }

        check(stored == last, "%d is stored instead of %d", stored, last);
        check(!active, "the writer stays active");
    }

    private void report(int value) {
        writer.report(new MessageBody(new byte[value], "", Map.of(), 0, null));
        reported = value;
        check(active || stored >= value, "a flush would not find %d", value);
    }

    private void flush() {
        int due = reported;
        var flush = new Flush();
        flushes.put(Thread.currentThread(), flush);
        writer.flush();
        flushes.remove(Thread.currentThread());
        check(flush.value >= due || stored >= due, "the next command could overtake %d", due);
    }

    private static void runTwo(Queue<Runnable> events) {
        for (int i = 0; i < 2; i++) {
            Thread.yield();
            runNext(events);
        }
    }

    private static boolean runNext(Queue<Runnable> events) {
        Runnable next = events.poll();
        if (next != null) {
            next.run();
        }
        return next != null;
    }

    private final class Target implements ProgressWriter.Target {
        @Override
        public boolean isOpen() {
            Thread.yield();
            return true;
        }

        @Override
        public CompletableFuture<?> write(MessageBody body) {
            Thread.yield();
            int value = body.size();
            check(value >= submitted, "%d is submitted after %d", value, submitted);
            submitted = value;
            Flush flush = flushes.get(Thread.currentThread());
            if (flush != null) {
                flush.value = value;
            } else {
                check(pacedInFlight++ == 0, "two writes are in flight");
                check(pacedWrites++ <= endedIntervals, "two writes are in one interval");
            }
            var response = new CompletableFuture<Void>();
            Runnable respond = () -> {
                pacedInFlight -= flush == null ? 1 : 0;
                if (random.nextBoolean() && failures-- > 0) {
                    response.completeExceptionally(new IllegalStateException("not stored"));
                } else {
                    stored = Math.max(stored, value);
                    response.complete(null);
                }
            };
            if (random.nextInt(5) == 0) {
                respond.run();
            } else {
                responses.add(respond);
            }
            Thread.yield();
            return response;
        }

        @Override
        public void setActive(boolean isActive) {
            Thread.yield();
            active = isActive;
        }
    }

    private final class Timer extends ScheduledThreadPoolExecutor {
        Timer() {
            super(0);
        }

        @Override
        public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
            intervals.add(() -> {
                endedIntervals++;
                task.run();
            });
            Thread.yield();
            return null;
        }
    }
}
