package io.raftqueue.internal.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs whole nodes with one fix disabled. Each mutant must be detected, either by a campaign check within
 * {@code -Dmutants.nodes.schedules=} schedules starting at {@code -Dmutants.nodes.seed=}, or by a consensus scenario. A
 * member that stops itself on a broken internal invariant is reported but does not count as detection.
 */
@Tag("campaign")
class NodeMutantsTest {
    private static final int SCHEDULES = Integer.getInteger("mutants.nodes.schedules", 20);
    /** The schedule limit for mutants that no scenario detects. */
    private static final int SCHEDULES_WITHOUT_SCENARIO = 2_000;

    private static final long FIRST_SEED = Long.getLong("mutants.nodes.seed", 1);

    static List<NodeMutant> mutants() {
        return NodeMutant.all();
    }

    @ParameterizedTest
    @MethodSource("mutants")
    void isCaught(NodeMutant mutant) {
        String scenario = mutant.consensusMutant() == null
                ? null
                : mutant.consensusMutant().caughtByScenario();
        int maxSchedules = scenario == null ? Math.max(SCHEDULES, SCHEDULES_WITHOUT_SCENARIO) : SCHEDULES;
        NodeCampaign c = mutant.campaign(FIRST_SEED, maxSchedules);
        System.out.printf(
                "%-42s %-12s %s%n%-55s story: %s%n",
                mutant, mutant.row(), describe(c), "", scenario == null ? "-" : scenario);
        assertThat(c.failure != null || scenario != null).as("noticed").isTrue();
    }

    private static String describe(NodeCampaign c) {
        String stops = c.stops() == 0 ? "" : "; a member stopped itself in " + c.stops() + " of them";
        if (c.failure == null) {
            return "no check within " + c.schedules + " schedules" + stops;
        }
        String first = c.failure.violations().get(0);
        String brief = first.length() > 150 ? first.substring(0, 150) + "…" : first;
        return "check after " + c.schedules + ", seed " + c.failure.seed() + ": " + brief + stops;
    }
}
