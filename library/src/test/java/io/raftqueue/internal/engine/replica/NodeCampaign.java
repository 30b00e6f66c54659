package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Runs whole-node schedules with consecutive seeds, stops at the first failure, and reports the coverage. */
final class NodeCampaign {
    private static final long PROGRESS_INTERVAL_NANOS = 30_000_000_000L;

    /** A large schedule takes seconds, so shrinking it completely could delay the report of its failure by half an hour. */
    private static final long MAX_SHRINK_NANOS = 60_000_000_000L;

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
    private final Map<Object, Integer> coverage = new HashMap<>();
    private long next;
    private long steps;
    private long completedCalls;
    private long stops;
    private int metAllDemands;
    /** An order-independent hash of all outcomes. Two builds with the same fingerprint produce the same histories. */
    private long fingerprint;

    private final ProgressSample start = ProgressSample.now(0);
    /** In a long enough campaign, the JIT has warmed up by this point. */
    private ProgressSample halfway = start;

    private ProgressSample end = start;
    private ProgressSample lastReport = start;

    private NodeCampaign(long firstSeed, int maxSchedules) {
        this.firstSeed = firstSeed;
        this.maxSchedules = maxSchedules;
        this.next = firstSeed;
    }

    /** Runs the unmodified code, where any violation is a failure. */
    static NodeCampaign run(long firstSeed, int schedules, int threads, LongFunction<NodeSchedule> schedule) {
        return run(
                firstSeed, schedules, threads, outcome -> !outcome.violations().isEmpty(), schedule);
    }

    static NodeCampaign run(
            long firstSeed,
            int schedules,
            int threads,
            Predicate<NodeSchedule.Outcome> isFailure,
            LongFunction<NodeSchedule> schedule) {
        NodeCampaign c = new NodeCampaign(firstSeed, schedules);
        c.run(threads, isFailure, schedule);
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
        metAllDemands += o.metAllDemands() ? 1 : 0;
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
        if (System.nanoTime() - lastReport.nanos() >= PROGRESS_INTERVAL_NANOS) {
            ProgressSample now = ProgressSample.now(schedules);
            System.out.printf(
                    Locale.ROOT,
                    "  %d of %d schedules, %s lately, violations: %d%n",
                    schedules,
                    maxSchedules,
                    now.rates(lastReport),
                    failure == null ? 0 : 1);
            lastReport = now;
        }
    }

    /** Returns how many schedules have covered this. */
    int reached(Object event) {
        return coverage.getOrDefault(event, 0);
    }

    /** Returns those of the events that no schedule has covered. */
    List<Object> missed(Object[]... events) {
        return Stream.of(events)
                .flatMap(Stream::of)
                .filter(event -> reached(event) == 0)
                .toList();
    }

    /** Returns the share of the schedules that needed no excuse. */
    double shareUnderAllDemands() {
        return (double) metAllDemands / schedules;
    }

    /** Returns the number of schedules in which a member stopped itself after detecting a problem. */
    long stops() {
        return stops;
    }

    String summary() {
        String pairs = Stream.of(Activity.values())
                .map(activity -> "\n  during " + activity + ": "
                        + counts(NodeFault.values(), fault -> new Activity.Interruption(activity, fault)))
                .collect(Collectors.joining());
        return String.format(
                Locale.ROOT,
                "%d schedules of whole nodes, %s, the second half of them %s, %d steps "
                        + "and %d completed calls each; fingerprint %016x; violations: %s%n"
                        + "  under all demands: %.1f %%%n  excused: %s%n  reached: %s, %s%n  faults: %s%s",
                schedules,
                end.rates(start),
                end.rates(halfway),
                steps / schedules,
                completedCalls / schedules,
                fingerprint,
                failure == null ? "0" : "1, seed " + failure.seed() + " " + failure.violations(),
                100 * shareUnderAllDemands(),
                counts(Excuse.values(), excuse -> excuse),
                counts(CoverageEvent.values(), event -> event),
                counts(Activity.values(), activity -> activity),
                counts(NodeFault.values(), fault -> fault),
                pairs);
    }

    private <E> String counts(E[] all, Function<E, Object> event) {
        return Stream.of(all)
                .map(each -> each + " " + reached(event.apply(each)))
                .collect(Collectors.joining(", "));
    }

    /** Prints the summary, and fails if a schedule had a violation, after printing its shrunk trace. */
    void assertNoViolation() {
        System.out.println(summary());
        if (failure != null) {
            long deadline = System.nanoTime() + MAX_SHRINK_NANOS;
            System.out.println(explain(failure, NodeSchedule::new, () -> System.nanoTime() - deadline < 0));
        }
        assertThat(failure).isNull();
    }

    /** Shrinks the failing schedule and returns its trace. */
    static String explain(NodeSchedule.Outcome failure, LongFunction<NodeSchedule> schedule, BooleanSupplier hasTime) {
        BitSet skippedSteps = NodeShrinker.shrink(
                without -> without(schedule, failure.seed(), without),
                failure.violations().get(0),
                hasTime);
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
}
