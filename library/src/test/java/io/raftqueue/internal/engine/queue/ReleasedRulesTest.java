package io.raftqueue.internal.engine.queue;

import static io.raftqueue.internal.model.command.ReleasedLevelsTest.ADVICE;
import static io.raftqueue.internal.model.command.ReleasedLevelsTest.RELEASED;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The rules of the released levels are closed: a release diverges from a member that applies another rule. */
@Tag("deterministic")
class ReleasedRulesTest {
    /** The rules that each released level adds. */
    private static final Map<Integer, List<Rule>> ADDED = Map.of(
            5,
            List.of(Rule.GROUPS, Rule.PURGES_TAKEN_MESSAGES),
            6,
            List.of(
                    Rule.CHECKS_TIMES,
                    Rule.USES_RUNS,
                    Rule.REWRITES_IN_PLACE,
                    Rule.SHARES_BUCKET_BUDGET,
                    Rule.KEYS_STAY_EXPIRED,
                    Rule.REPORTS_REFUSED_POSITION,
                    Rule.IGNORES_TRACE_HEADERS),
            7,
            List.of(
                    Rule.RECORDS_FAILURES,
                    Rule.FINDS_QUOTED_KEYS,
                    Rule.HAS_PRIORITIES_AND_NAMES,
                    Rule.RECORDS_CREATION),
            8,
            List.of(
                    Rule.ISOLATES_QUEUES,
                    Rule.PURGES_IN_STEPS,
                    Rule.ALLOWS_MORE_QUEUES,
                    Rule.KEEPS_ONLY_DELIVERABLE,
                    Rule.CARRIES_RATE_CREDIT,
                    Rule.RECORDS_REQUEUES,
                    Rule.PURGES_FIFO_KEYS,
                    Rule.RECORDS_ENDINGS,
                    Rule.SALTS_MESSAGE_IDS,
                    Rule.IGNORES_REQUEST_TRACE,
                    Rule.MOVES_GROUPS_IN_ORDER,
                    Rule.MIXES_INSTANT_LEASES),
            9,
            List.of(
                    Rule.RECORDS_SIZES,
                    Rule.REDRIVES_GROUPS_IN_ORDER,
                    Rule.IGNORES_TRACE_OF_REQUEST,
                    Rule.TENANTS,
                    Rule.DELAYS_RELEASES,
                    Rule.RECORDS_FIRST_LEASE,
                    Rule.KEYS_FOLLOW_HEAP),
            10,
            List.of(
                    Rule.NAMES_WHAT_IS_FULL,
                    Rule.COUNTS_KEYS_OF_TENANTS,
                    Rule.WEIGHS_LEASES,
                    Rule.NAMES_THROUGH_TOPICS,
                    Rule.KEEPS_OUTCOME_KEYS,
                    Rule.LIMITS_TAKES_OF_REQUEST),
            11,
            List.of(Rule.OVERTAKES_ONE_AT_A_TIME, Rule.LIMITS_CLOSED_SESSIONS));

    @Test
    void rulesAreFrozen() {
        Set<Rule> expected = EnumSet.noneOf(Rule.class);
        for (int level = 1; level <= RELEASED; level++) {
            expected.addAll(ADDED.getOrDefault(level, List.of()));
            int maxExpirations = level < 8 ? 10_000 : 2_000;
            assertThat(Rules.of(level))
                    .as("level %s; %s", level, ADVICE)
                    .isEqualTo(new Rules(
                            expected, new Rules.Limits(maxExpirations, 1_000, 1_000, 5_000, 65_536, 250_000)));
        }
    }
}
