package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftqueue.internal.engine.consensus.Mutant;
import java.io.IOException;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs whole nodes with one fix disabled, and expects a check of the simulation to fail within
 * {@code -Dmutants.nodes.schedules=} schedules starting at {@code -Dmutants.nodes.seed=}. A member that stops itself on a
 * broken internal invariant is reported but does not count as detection.
 */
@Tag("campaign")
class NodeMutantsTest {
    private static final int SCHEDULES = Integer.getInteger("mutants.nodes.schedules", 2_000);
    private static final long FIRST_SEED = Long.getLong("mutants.nodes.seed", 1);

    /** The other mutants of the consensus module need rare schedules. {@code MutantsTest} catches them by scenarios. */
    private static final Set<Mutant> FREQUENT = EnumSet.of(
            Mutant.TRUSTS_UNVERIFIED_TAILS,
            Mutant.READS_BEFORE_THE_NO_OP,
            Mutant.READS_WITHOUT_A_ROUND,
            Mutant.VOTES_WITHOUT_COMPARING_LOGS,
            Mutant.VOTES_TWICE,
            Mutant.SESSIONS_OFF,
            Mutant.LAST_IN_FIRST_OUT);

    private static boolean isFrequent(NodeMutant mutant) {
        return mutant.consensusMutant() == null || FREQUENT.contains(mutant.consensusMutant());
    }

    /** With {@code -Dmutants.nodes.schedules=}, the rare ones are searched for too. */
    static List<NodeMutant> mutants() {
        boolean all = System.getProperty("mutants.nodes.schedules") != null;
        return NodeMutant.all().stream()
                .filter(mutant -> all || isFrequent(mutant))
                .toList();
    }

    @ParameterizedTest
    @MethodSource("mutants")
    void isCaught(NodeMutant mutant) throws IOException, ReflectiveOperationException {
        Object seed = mutant.call(NodeMutantsTest.class, "findFailingSeed");
        assumeTrue(isFrequent(mutant) || seed != null, "no schedule was found");
        assertThat(seed).as("the seed of a failed check").isNotNull();
    }

    static @Nullable Long findFailingSeed(String name) {
        NodeMutant mutant = NodeMutant.of(name);
        NodeCampaign c = mutant.campaign(FIRST_SEED, SCHEDULES);
        System.out.printf("%-42s %-12s %s%n", mutant, mutant.row(), describe(c));
        return c.failure == null ? null : c.failure.seed();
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
