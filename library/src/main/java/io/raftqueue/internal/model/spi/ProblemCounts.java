package io.raftqueue.internal.model.spi;

import java.util.List;
import java.util.function.ToIntFunction;

/**
 * How many problems a node has now: one for each line of its MBean's {@code ActiveProblems}.
 *
 * @param critical those among them that make requests fail or wait
 */
public record ProblemCounts(int all, int critical) {
    /** The metrics that report the counts. */
    public static final List<Gauge> GAUGES = List.of(
            new Gauge(
                    "raftqueue_problems",
                    "Current problems of this node, its cluster and its queues, including warnings such as a paused queue:"
                            + " queue status lists them",
                    ProblemCounts::all),
            new Gauge(
                    "raftqueue_critical_problems",
                    "Current problems that make requests fail or wait, or leave no voter to spare: queue status lists them"
                            + " with their remedies",
                    ProblemCounts::critical));

    /** The name, the help text and the value of a metric. */
    public record Gauge(String name, String description, ToIntFunction<ProblemCounts> value) {}
}
