package io.raftqueue.internal.replica;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.BitSet;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.slf4j.LoggerFactory;

/** Runs whole-node schedules with consecutive seeds, stops at the first failure, and reports the coverage. */
final class NodeCampaign {
    private static final long TELL_NANOS = 30_000_000_000L;
    private static final OperatingSystemMXBean PROCESS =
            ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);

    /**
     * The number of completed schedules at an instant, with the elapsed time and the process CPU time (including JIT).
     */
    private record Mark(int schedules, long nanos, long cpu) {
        static Mark now(int schedules) {
            return new Mark(schedules, System.nanoTime(), PROCESS.getProcessCpuTime());
        }

        /** Formats the schedules per second, and per CPU second, since an earlier sample. */
        String rates(Mark since) {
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
    private final int most;
    private final Map<Happening, Integer> happened = new EnumMap<>(Happening.class);
    private long next;
    private long steps;
    private long answered;
    private long stops;
    /** An order-independent hash of all outcomes. Two builds with the same fingerprint produce the same histories. */
    private long fingerprint;

    private final Mark began = Mark.now(0);
    /** In a long enough campaign, the JIT has warmed up by this point. */
    private Mark halfway = began;

    private Mark end = began;
    private Mark told = began;
    /** Whether to print progress periodically. */
    private boolean tells;

    private NodeCampaign(long firstSeed, int most) {
        this.firstSeed = firstSeed;
        this.most = most;
        this.next = firstSeed;
    }

    /** Runs the unmodified code, where any violation is a failure. */
    static NodeCampaign run(long firstSeed, int schedules, int voters, int threads) {
        NodeCampaign c = new NodeCampaign(firstSeed, schedules);
        c.tells = true;
        c.run(threads, o -> !o.verdicts().isEmpty(), seed -> new NodeSchedule(seed, voters));
        return c;
    }

    static NodeCampaign run(
            long firstSeed, int schedules, Predicate<NodeSchedule.Outcome> bad, LongFunction<NodeSchedule> schedule) {
        NodeCampaign c = new NodeCampaign(firstSeed, schedules);
        c.run(1, bad, schedule);
        return c;
    }

    private void run(int threads, Predicate<NodeSchedule.Outcome> bad, LongFunction<NodeSchedule> schedule) {
        Logger product = (Logger) LoggerFactory.getLogger("io.raftqueue");
        Level before = product.getLevel();
        product.setLevel(Level.OFF); // the logs of members under fault injection are noise
        ExecutorService pool = Executors.newFixedThreadPool(threads);
        try {
            for (Future<?> worker : IntStream.range(0, threads)
                    .mapToObj(i -> pool.submit(() -> work(bad, schedule)))
                    .toList()) {
                worker.get();
            }
        } catch (InterruptedException | ExecutionException e) {
            throw new IllegalStateException("the campaign aborted near seed " + next, e);
        } finally {
            pool.shutdownNow();
            product.setLevel(before);
        }
        end = Mark.now(schedules);
    }

    private void work(Predicate<NodeSchedule.Outcome> bad, LongFunction<NodeSchedule> schedule) {
        for (long seed = nextSeed(); seed >= 0; seed = nextSeed()) {
            NodeSchedule.Outcome o = schedule.apply(seed).run();
            add(o, bad.test(o));
        }
    }

    private synchronized long nextSeed() {
        return failure != null || next >= firstSeed + most ? -1 : next++;
    }

    private synchronized void add(NodeSchedule.Outcome o, boolean bad) {
        schedules++;
        steps += o.steps();
        answered += o.answered();
        stops += o.stops().isEmpty() ? 0 : 1;
        fingerprint += NodeRandom.mix(o.seed() ^ NodeRandom.mix(o.fingerprint() + 31 * o.answered() + 961 * o.steps()));
        o.happened().forEach(h -> happened.merge(h, 1, Integer::sum));
        if (bad && (failure == null || o.seed() < failure.seed())) {
            failure = o;
        }
        if (schedules == most / 2) {
            halfway = Mark.now(schedules);
        }
        if (tells && System.nanoTime() - told.nanos() >= TELL_NANOS) {
            Mark now = Mark.now(schedules);
            System.out.printf(
                    Locale.ROOT,
                    "  %d of %d schedules, %s lately, up to seed %d, violations: %d%n",
                    schedules,
                    most,
                    now.rates(told),
                    next - 1,
                    failure == null ? 0 : 1);
            told = now;
        }
    }

    int reached(Happening h) {
        return happened.getOrDefault(h, 0);
    }

    /** Returns the number of schedules in which a member stopped itself after detecting a problem. */
    long stops() {
        return stops;
    }

    String summary() {
        StringBuilder reached = new StringBuilder();
        for (Happening h : Happening.values()) {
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
                end.rates(began),
                end.rates(halfway),
                steps / schedules,
                answered / schedules,
                reached,
                fingerprint,
                failure == null ? "0" : "1, seed " + failure.seed() + " " + failure.verdicts());
    }

    /** Shrinks the failing schedule and returns its trace. */
    static String explain(NodeSchedule.Outcome failure, LongFunction<NodeSchedule> schedule) {
        BitSet leftOut = NodeShrinker.shrink(
                without -> without(schedule, failure.seed(), without),
                failure.verdicts().get(0));
        NodeSchedule shortest = without(schedule, failure.seed(), leftOut);
        int left = NodeSchedule.STEPS - leftOut.cardinality();
        return "seed " + failure.seed() + ": " + failure.verdicts() + "\nshrunk to " + left + " of "
                + NodeSchedule.STEPS + " steps:\n" + trace(shortest);
    }

    /** Runs the schedule and returns its full trace. */
    static String trace(NodeSchedule schedule) {
        schedule.nodes.tracing = true;
        NodeSchedule.Outcome o = schedule.run();
        return String.join("\n", schedule.nodes.trace) + "\n" + o.verdicts();
    }

    private static NodeSchedule without(LongFunction<NodeSchedule> schedule, long seed, BitSet leftOut) {
        NodeSchedule s = schedule.apply(seed);
        s.leftOut.or(leftOut);
        return s;
    }

    /** Runs a long campaign. Arguments: schedules, first seed, voters, threads. */
    public static void main(String[] args) {
        int schedules = args.length > 0 ? Integer.parseInt(args[0]) : 100_000;
        long first = args.length > 1 ? Long.parseLong(args[1]) : 1;
        int voters = args.length > 2 ? Integer.parseInt(args[2]) : 3;
        int threads = args.length > 3 ? Integer.parseInt(args[3]) : 1;
        NodeCampaign c = run(first, schedules, voters, threads);
        System.out.println(c.summary());
        if (c.failure != null) {
            System.out.println(explain(c.failure, seed -> new NodeSchedule(seed, voters)));
            System.exit(1);
        }
    }
}
