package io.raftqueue.system.chaos;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The result of a run. It passes only if there were no violations and enough faults to expose any. */
record Report(
        ChaosRun.Settings settings,
        Duration took,
        Map<FaultKind, Integer> faults,
        List<String> skipped,
        int leaderChanges,
        int processesEnded,
        Duration longestUntilReady,
        long longestGapOfRestarts,
        History history,
        List<String> violations) {
    /** One HTTP consumer, plus in an embedded member one polling, eight processing and eight cancelling takes. */
    private static final int TAKERS_PER_PROCESS = 18;

    static final int MIN_LEADER_CHANGES = 3;
    private static final double MIN_SUCCESS_PERCENT = 60;
    private static final double MAX_UNKNOWN_TAKES_PERCENT = 0.01;

    /** Returns the reasons why this run is inconclusive, or an empty list if it is valid. */
    List<String> invalid() {
        List<String> reasons = new ArrayList<>();
        if (history.successPercent() < MIN_SUCCESS_PERCENT) {
            reasons.add("only %.1f %% of the calls succeeded".formatted(history.successPercent()));
        }
        if (leaderChanges < MIN_LEADER_CHANGES) {
            reasons.add("only " + leaderChanges + " leader changes");
        }
        faults.forEach((kind, times) -> {
            if (times < settings.minFaultsPerKind()) {
                reasons.add("only " + times + " times: " + kind);
            }
        });
        // In a short run, a single such take would exceed the limit.
        if (!settings.brief() && history.unknownTakesPercent() > MAX_UNKNOWN_TAKES_PERCENT) {
            reasons.add("%.4f %% of the takes had an unknown outcome".formatted(history.unknownTakesPercent()));
        }
        if (history.interruptedTakes() > (long) TAKERS_PER_PROCESS * processesEnded) {
            reasons.add("%d takes were interrupted, but only %d processes exited"
                    .formatted(history.interruptedTakes(), processesEnded));
        }
        if (history.stats().getOrDefault("messages acknowledged by workers", 0L) == 0) {
            reasons.add("no worker acknowledged anything");
        }
        return reasons;
    }

    private String result() {
        return violations.isEmpty() ? invalid().isEmpty() ? "GREEN" : "INVALID" : "BAD";
    }

    @Override
    public String toString() {
        var text = new StringBuilder("chaos: %s, seed %d, %d nodes, %d:%02d minutes%n"
                .formatted(result(), settings.seed(), settings.nodes(), took.toMinutes(), took.toSecondsPart()));
        faults.forEach((kind, times) -> line(text, kind.toString(), times));
        skipped.forEach(label -> text.append("  ").append(label).append(System.lineSeparator()));
        line(
                text,
                "faults",
                faults.values().stream().mapToInt(Integer::intValue).sum());
        line(text, "leader changes", leaderChanges);
        line(text, "sends acknowledged", history.acknowledged());
        line(text, "sends of unknown outcome", history.unknownSends());
        line(text, "messages taken", history.taken());
        line(text, "found empty", history.empty());
        line(text, "processes stopped", processesEnded);
        line(text, "takes interrupted by a process exit", history.interruptedTakes());
        line(
                text,
                "takes of unknown outcome",
                "%d (%.4f %%)".formatted(history.unknownTakes(), history.unknownTakesPercent()));
        line(
                text,
                "messages consumed by such takes",
                "%d (%.4f %%)".formatted(history.missing(), history.missingPercent()));
        history.stats().forEach((label, number) -> line(text, label, number));
        line(text, "calls that succeeded", "%.1f %%".formatted(history.successPercent()));
        line(text, "longest gap without an acknowledgement", history.longestGapMillis() + " ms");
        line(text, "longest such gap in a rolling restart", longestGapOfRestarts + " ms");
        line(text, "longest time to ready after a step", longestUntilReady.toMillis() + " ms");
        line(
                text,
                "verdicts",
                violations.isEmpty() ? "none: nothing lost, doubled, reordered, wrongly empty" : violations);
        invalid().forEach(reason -> line(text, "INVALID", reason));
        return text.toString();
    }

    private static void line(StringBuilder text, String label, Object value) {
        text.append("  %-40s %s%n".formatted(label, value));
    }
}
