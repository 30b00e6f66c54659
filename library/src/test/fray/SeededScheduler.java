package io.raftqueue.fray;

import java.nio.IntBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import org.pastalab.fray.core.RunContext;
import org.pastalab.fray.core.ThreadContext;
import org.pastalab.fray.core.randomness.ControlledRandom;
import org.pastalab.fray.core.randomness.Randomness;
import org.pastalab.fray.core.scheduler.POSScheduler;
import org.pastalab.fray.core.scheduler.Scheduler;

/**
 * Chooses the threads of one schedule from a seed. An eighth of the seeds use Fray's partial order sampling, which
 * switches often. The others run the first thread of a random ranking, and now and then move it to the end: that holds
 * one thread at one point while the others go far. Most seeds also preempt a thread before an access to a field, and
 * less often at each further visit of the same instruction, so that loops do not crowd out rare steps. Some of them
 * only pause it for a while, at another rate for each thread, so that a reader can be overtaken again and again.
 *
 * <p>The initialization of a class draws nothing and takes no time, so a seed means the same in a new JVM.
 */
public final class SeededScheduler extends Scheduler {
    /** A schedule that takes more has a thread that spins, or wakes up periodically and is never stopped. */
    private static final int MAX_STEPS = 1_000_000;

    private static SeededScheduler current;
    private static int lastStaticHash;

    private final SplittableRandom random;
    private final Scheduler sampling;
    private final int stepsPerDemotion;
    private final boolean pauses;
    /** By the index of a thread, modulo the size. Empty if fields preempt none. */
    private final List<Integer> fieldsPerPreemption;

    private final Map<ThreadContext, Integer> pausedUntil = new HashMap<>();
    private final List<ThreadContext> ranking = new ArrayList<>();
    /** By the hash of an instruction. Fray would intercept each access to an array. */
    private final IntBuffer visits = IntBuffer.allocate(1 << 14);

    private RunContext context;
    private ThreadContext running;
    private boolean preempted;
    private long nanoTime;
    private int lastHash;
    private int steps;
    private int choices;
    private int fingerprint;

    SeededScheduler(SplittableRandom random) {
        super(forFray(random.split()));
        this.random = random;
        int strategy = random.nextInt(8);
        sampling = strategy == 0 ? new POSScheduler(forFray(random.split())) : null;
        stepsPerDemotion = strategy < 3 ? 2 << random.nextInt(8) : 32 << random.nextInt(8);
        pauses = strategy >= 5;
        fieldsPerPreemption = pauses
                ? random.ints(8, 0, 10).mapToObj(shift -> 4 << shift).toList()
                : strategy >= 3 ? List.of(4 << random.nextInt(8)) : List.of();
    }

    @SuppressWarnings("serial")
    private static Randomness forFray(SplittableRandom source) {
        return new ControlledRandom(new ArrayList<>(), new ArrayList<>(), new Random() {
            @Override
            protected int next(int bits) {
                return current.isInitializingClass() ? 0 : source.nextInt() >>> (32 - bits);
            }
        });
    }

    void control(RunContext run) {
        context = run;
        nanoTime = run.getTimeController().getNanoTime();
        current = this;
    }

    /** Called by the code that {@link PreemptingLoader} inserts. */
    public static void beforeField(int site) {
        SeededScheduler scheduler = current;
        if (scheduler != null && scheduler.preemptsAt(site)) {
            scheduler.preempted = true;
            org.pastalab.fray.runtime.Runtime.onYield();
        }
    }

    /** Returns the hash code of an object that has this one so far, or 0. Called by inserted code too. */
    public static int hash(int assigned) {
        if (assigned != 0) {
            return assigned;
        }
        return current == null || current.isInitializingClass() ? --lastStaticHash : ++current.lastHash;
    }

    private boolean preemptsAt(int site) {
        if (fieldsPerPreemption.isEmpty() || choices == 0 || isInitializingClass()) { // the setup has no choices
            return false;
        }
        int thread = running.getIndex();
        int slot = Math.floorMod(site + 1009 * thread, visits.capacity());
        long visit = visits.put(slot, visits.get(slot) + 1).get(slot);
        return random.nextLong(visit * fieldsPerPreemption.get(thread % fieldsPerPreemption.size())) == 0;
    }

    private boolean isInitializingClass() {
        return !context.getPrioritizedThreads().isEmpty();
    }

    @Override
    public ThreadContext scheduleNextOperation(List<ThreadContext> runnable, Collection<ThreadContext> all) {
        if (isInitializingClass()) {
            context.getTimeController().setNanoTime(nanoTime);
            return runnable.getFirst();
        }
        nanoTime = context.getTimeController().getNanoTime();
        if (++steps > MAX_STEPS) {
            throw new AssertionError("no end after " + MAX_STEPS + " steps:\n" + stacks());
        }
        if (runnable.size() == 1) {
            running = runnable.getFirst();
        } else {
            running = sampling != null ? sampling.scheduleNextOperation(runnable, all) : firstInRanking(runnable);
            choices++;
            fingerprint = 31 * fingerprint + running.getIndex();
        }
        preempted = false;
        return running;
    }

    private ThreadContext firstInRanking(List<ThreadContext> runnable) {
        for (ThreadContext thread : runnable) {
            if (!ranking.contains(thread)) {
                ranking.add(random.nextInt(ranking.size() + 1), thread);
            }
        }
        if (preempted && pauses) {
            pausedUntil.put(running, choices + 1 + random.nextInt(4 << random.nextInt(10)));
        } else if ((preempted || random.nextInt(stepsPerDemotion) == 0) && ranking.remove(running)) {
            ranking.add(running);
        }
        ThreadContext first = null;
        for (ThreadContext thread : ranking) {
            if (runnable.contains(thread) && (first == null || remainingPause(thread) < remainingPause(first))) {
                first = thread;
            }
        }
        pausedUntil.remove(first);
        return first;
    }

    private int remainingPause(ThreadContext thread) {
        return Math.max(0, pausedUntil.getOrDefault(thread, 0) - choices);
    }

    int steps() {
        return steps;
    }

    /** The number of steps at which several threads could have run. */
    int choices() {
        return choices;
    }

    /** Equal for equal choices. */
    int fingerprint() {
        return fingerprint;
    }

    String stacks() {
        var text = new StringBuilder();
        for (ThreadContext each : context.getRegisteredThreads().values()) {
            if (each.getThread().isAlive()) {
                text.append(each.getThread().getName() + ", " + each.getState() + "\n");
                for (StackTraceElement frame : each.getThread().getStackTrace()) {
                    if (!frame.getClassName().startsWith("org.pastalab.")) {
                        text.append("\tat " + frame + "\n");
                    }
                }
            }
        }
        return text.toString();
    }

    @Override
    public Scheduler nextIteration(Randomness randomness) {
        throw new UnsupportedOperationException("each schedule has its own scheduler");
    }
}
