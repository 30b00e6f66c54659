package io.raftqueue.benchmark.server;

import io.raftqueue.benchmark.InterleavedComparison;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** One figure of a comparison with another system. */
record Case(String label, Measurement measurement) {
    interface Measurement {
        double of(Workloads system) throws Exception;
    }

    /** Whether the label matches {@code -Dbenchmark.cases=REGEX}. */
    static boolean isSelected(String label) {
        return Pattern.compile(System.getProperty("benchmark.cases", ""))
                .matcher(label)
                .find();
    }

    static List<Case> selected(List<Case> all) {
        return all.stream().filter(each -> isSelected(each.label())).toList();
    }

    /**
     * Measures the selected cases on both systems in turns, and prints the medians.
     *
     * @param theirs null to measure only RaftQueue
     */
    static void compare(List<Case> all, Workloads ours, String peer, @Nullable Workloads theirs) throws Exception {
        List<Case> cases = selected(all);
        // The JVM needs many more messages to warm up, and would otherwise compile during the peer's turns.
        InterleavedComparison.warmUp(turns -> {
            for (Case each : cases) {
                each.measurement().of(ours);
            }
        });
        InterleavedComparison.compareWith(peer, turns -> {
            for (Case each : cases) {
                turns.addSample(
                        each.label(),
                        each.measurement().of(ours),
                        theirs == null ? Double.NaN : each.measurement().of(theirs));
            }
        });
    }
}
