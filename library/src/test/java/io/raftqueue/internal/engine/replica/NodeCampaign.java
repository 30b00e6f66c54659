package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.BitSet;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.BiFunction;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** Runs whole-node schedules with consecutive seeds, stops at the first failure, and reports the coverage. */
final class NodeCampaign {
    private static final long PROGRESS_INTERVAL_NANOS = 30_000_000_000L;
    private static final OperatingSystemMXBean PROCESS =
            ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);

    /**
     * The number of completed schedules at an instant, with the elapsed time and the process CPU time (including JIT).
     */
    private record ProgressSample(int schedules, long nanos, long cpu) {
        static ProgressSample now(int schedules) {
            return new ProgressSample(schedules, System.nanoTime(), PROCESS.getProcessCpuTime());
        }

        /** Formats the schedules per second, and per CPU second, since an earlier sample. */
        String rates(ProgressSample since) {
            int done = schedules - since.schedules;
            return String.format(
                    Locale.ROOT,
                    "%.0f/s (%.0f per second of CPU)",
                    done * 1e9 / (nanos - since.nanos),
                    done * 1e9 / (cpu - since.cpu));
        }
    }

    int schedules;
    NodeSchedule.Outcome failure;
    private final long firstSeed;
    private final int maxSchedules;
    private final Map<CoverageEvent, Integer> coverage = new EnumMap<>(CoverageEvent.class);
    private long next;
    private long steps;
    private long completedCalls;
    private long stops;
    /** An order-independent hash of all outcomes. Two builds with the same fingerprint produce the same histories. */
    private long fingerprint;

    private final ProgressSample start = ProgressSample.now(0);
    /** In a long enough campaign, the JIT has warmed up by this point. */
    private ProgressSample halfway = start;

    private ProgressSample end = start;
    private ProgressSample lastReport = start;
    /** Whether to print progress periodically. */
    private boolean printsProgress;

    private NodeCampaign(long firstSeed, int maxSchedules) {
        this.firstSeed = firstSeed;
        this.maxSchedules = maxSchedules;
        this.next = firstSeed;
    }

    /** Runs the unmodified code, where any violation is a failure. */
    static NodeCampaign run(long firstSeed, int schedules, int threads, LongFunction<NodeSchedule> schedule) {
        NodeCampaign c = new NodeCampaign(firstSeed, schedules);
        c.printsProgress = true;
        c.run(threads, o -> !o.violations().isEmpty(), schedule);
        return c;
    }

    /** As above, on one thread and without reports of progress. */
    static NodeCampaign run(long firstSeed, int schedules, LongFunction<NodeSchedule> schedule) {
        return run(firstSeed, schedules, outcome -> !outcome.violations().isEmpty(), schedule);
    }

    static NodeCampaign run(
            long firstSeed,
            int schedules,
            Predicate<NodeSchedule.Outcome> isFailure,
            LongFunction<NodeSchedule> schedule) {
        NodeCampaign c = new NodeCampaign(firstSeed, schedules);
        c.run(1, isFailure, schedule);
        return c;
    }

    private void run(int threads, Predicate<NodeSchedule.Outcome> isFailure, LongFunction<NodeSchedule> schedule) {
        ExecutorService pool = Executors.newFixedThreadPool(threads);
        try (var silent = new SuppressedLogging()) {
            for (Future<?> worker : IntStream.range(0, threads)
                    .mapToObj(i -> pool.submit(() -> work(isFailure, schedule)))
                    .toList()) {
                worker.get();
            }
        } catch (InterruptedException | ExecutionException e) {
            throw new IllegalStateException("the campaign aborted near seed " + next, e);
        } finally {
            pool.shutdownNow();
        }
        end = ProgressSample.now(schedules);
    }

    private void work(Predicate<NodeSchedule.Outcome> isFailure, LongFunction<NodeSchedule> schedule) {
        for (long seed = nextSeed(); seed >= 0; seed = nextSeed()) {
            NodeSchedule.Outcome o = schedule.apply(seed).run();
            add(o, isFailure.test(o));
        }
    }

    private synchronized long nextSeed() {
        return failure != null || next >= firstSeed + maxSchedules ? -1 : next++;
    }

    private synchronized void add(NodeSchedule.Outcome o, boolean isFailure) {
        schedules++;
        steps += o.steps();
        completedCalls += o.completedCalls();
        stops += o.stops().isEmpty() ? 0 : 1;
        fingerprint += NodeRandom.mix(
                o.seed() ^ NodeRandom.mix(o.fingerprint() + 31L * o.completedCalls() + 961L * o.steps()));
        o.coverage().forEach(h -> coverage.merge(h, 1, Integer::sum));
        if (isFailure && (failure == null || o.seed() < failure.seed())) {
            failure = o;
        }
        if (schedules == maxSchedules / 2) {
            halfway = ProgressSample.now(schedules);
        }
        if (printsProgress && System.nanoTime() - lastReport.nanos() >= PROGRESS_INTERVAL_NANOS) {
            ProgressSample now = ProgressSample.now(schedules);
            System.out.printf(
                    Locale.ROOT,
                    "  %d of %d schedules, %s lately, up to seed %d, violations: %d%n",
                    schedules,
                    maxSchedules,
                    now.rates(lastReport),
                    next - 1,
                    failure == null ? 0 : 1);
            lastReport = now;
        }
    }

    int reached(CoverageEvent h) {
        return coverage.getOrDefault(h, 0);
    }

    /** Returns the number of schedules in which a member stopped itself after detecting a problem. */
    long stops() {
        return stops;
    }

    String summary() {
        StringBuilder reached = new StringBuilder();
        for (CoverageEvent h : CoverageEvent.values()) {
            reached.append(String.format(
                    Locale.ROOT,
                    "%s%s %.0f %%",
                    reached.isEmpty() ? "" : ", ",
                    h.text,
                    100.0 * reached(h) / schedules));
        }
        return String.format(
                Locale.ROOT,
                "%d schedules of whole nodes from seed %d on, %s, the second half of them %s, %d steps "
                        + "and %d completed calls each; reached by: %s; fingerprint %016x; violations: %s",
                schedules,
                firstSeed,
                end.rates(start),
                end.rates(halfway),
                steps / schedules,
                completedCalls / schedules,
                reached,
                fingerprint,
                failure == null ? "0" : "1, seed " + failure.seed() + " " + failure.violations());
    }

    /** Prints the summary, and fails if a schedule had a violation, after printing its shrunk trace. */
    void assertNoViolation(String name, LongFunction<NodeSchedule> schedule) {
        System.out.println(name + ": " + summary());
        if (failure != null) {
            System.out.println(explain(failure, schedule));
        }
        assertThat(failure).isNull();
    }

    /** Runs schedules of three voters with these workers. None may fail, and together they must reach every event. */
    static <E extends Enum<E>> void assertWorkersReach(
            Class<E> events,
            int schedules,
            int settlesOneIn,
            BiFunction<SimulatedNodes, Set<E>, SimulatedWorkers> workers) {
        Set<E> seen = EnumSet.noneOf(events);
        NodeCampaign campaign = run(Long.getLong("simulation.seed", 1), schedules, seed -> {
            var schedule = new NodeSchedule(seed, 3);
            schedule.settlesOneIn = settlesOneIn;
            schedule.nodes.workers = workers.apply(schedule.nodes, seen);
            return schedule;
        });
        System.out.println("with " + events.getEnclosingClass().getSimpleName() + ": " + campaign.summary());
        assertThat(campaign.failure).isNull();
        assertThat(seen).containsExactlyInAnyOrder(events.getEnumConstants());
    }

    /** Shrinks the failing schedule and returns its trace. */
    static String explain(NodeSchedule.Outcome failure, LongFunction<NodeSchedule> schedule) {
        BitSet skippedSteps = NodeShrinker.shrink(
                without -> without(schedule, failure.seed(), without),
                failure.violations().get(0));
        NodeSchedule shortest = without(schedule, failure.seed(), skippedSteps);
        int left = NodeSchedule.STEPS - skippedSteps.cardinality();
        return "seed " + failure.seed() + ": " + failure.violations() + "\nshrunk to " + left + " of "
                + NodeSchedule.STEPS + " steps:\n" + trace(shortest);
    }

    /** Runs the schedule and returns its full trace. */
    static String trace(NodeSchedule schedule) {
        schedule.nodes.tracing = true;
        NodeSchedule.Outcome o = schedule.run();
        return String.join("\n", schedule.nodes.trace) + "\n" + o.violations();
    }

    private static NodeSchedule without(LongFunction<NodeSchedule> schedule, long seed, BitSet skippedSteps) {
        NodeSchedule s = schedule.apply(seed);
        s.skippedSteps.or(skippedSteps);
        return s;
    }

    /** Runs a long campaign. Arguments: schedules, first seed, voters, threads. */
    public static void main(String[] args) {
        int schedules = args.length > 0 ? Integer.parseInt(args[0]) : 100_000;
        long first = args.length > 1 ? Long.parseLong(args[1]) : 1;
        int voters = args.length > 2 ? Integer.parseInt(args[2]) : 3;
        int threads = args.length > 3 ? Integer.parseInt(args[3]) : 1;
        NodeCampaign c = run(first, schedules, threads, seed -> new NodeSchedule(seed, voters));
        System.out.println(c.summary());
        if (c.failure != null) {
            System.out.println(explain(c.failure, seed -> new NodeSchedule(seed, voters)));
            System.exit(1);
        }
    }
}
