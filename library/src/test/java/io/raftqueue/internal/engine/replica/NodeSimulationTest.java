package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.consensus.MixedEngines;
import io.raftqueue.internal.engine.replica.NodePlan.Workload;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs seeded, single-threaded simulations of whole nodes. TESTS.md says what they simulate, demand and excuse.
 *
 * <p>{@code -Dsimulation.nodes.schedules=} sets the length of the campaign, {@code -Dsimulation.seed=} its first seed and
 * {@code -Dsimulation.threads=} the parallelism. {@code -Dsimulation.nodes.replay=} prints the trace of one seed.
 */
@Tag("deterministic")
class NodeSimulationTest {
    private static final long FIRST_SEED = Long.getLong("simulation.seed", 1);
    private static final int THREADS = Integer.getInteger("simulation.threads", 1);

    /** A campaign of this length must reach every event and every interruption. */
    private static final int LONG_CAMPAIGN = 3_000;

    @Test
    void aFewSchedulesUpholdAllGuarantees() {
        runFirst(8, FIRST_SEED, plan -> true).assertNoViolation();
    }

    /** Large clusters and redrives take most of a campaign's time, so without them the gate can afford every kind of fault. */
    @Test
    @Tag("gate")
    void smallClustersUpholdAllGuarantees() {
        NodeCampaign campaign = runFirst(
                45, 10, plan -> plan.members() <= 4 && !plan.workloads().contains(Workload.REDRIVES));

        campaign.assertNoViolation();
        assertCoversBasics(campaign);
    }

    @Test
    @EnabledIfSystemProperty(named = "simulation.nodes.schedules", matches = "\\d+")
    void aCampaignUpholdsAllGuarantees() {
        Map<Integer, MixedEngines> mixes = new ConcurrentHashMap<>();
        NodeCampaign campaign = NodeCampaign.run(
                FIRST_SEED,
                Integer.getInteger("simulation.nodes.schedules"),
                THREADS,
                seed -> new NodeSchedule(seed, members -> mixes.computeIfAbsent(members, MixedEngines::new)));

        campaign.assertNoViolation();
        if (campaign.schedules >= LONG_CAMPAIGN) {
            assertCoversBasics(campaign);
            assertThat(campaign.shareUnderAllDemands()).isGreaterThan(0.8);
            assertThat(campaign.missed(CoverageEvent.values(), Activity.Interruption.all()))
                    .isEmpty();
            for (Workload workload : Workload.values()) {
                assertThat(campaign.missed(workload.events())).isEmpty();
            }
            mixes.get(3).assertEveryMixElectedBoth();
            mixes.get(5).assertEveryMixElectedBoth();
        }
    }

    private static void assertCoversBasics(NodeCampaign campaign) {
        assertThat(campaign.shareUnderAllDemands()).isGreaterThan(2.0 / 3);
        assertThat(campaign.reached(CoverageEvent.TAIL_AT_ELECTION)).isGreaterThan(campaign.schedules / 5);
        assertThat(campaign.reached(CoverageEvent.MEMBERSHIP_CHANGE)).isGreaterThan(campaign.schedules / 10);
        assertThat(campaign.reached(CoverageEvent.SNAPSHOT_INSTALL)).isGreaterThan(campaign.schedules / 10);
        assertThat(campaign.reached(CoverageEvent.REPAIRED)).isGreaterThan(campaign.schedules / 8);
        assertThat(campaign.missed(Activity.values(), NodeFault.values())).isEmpty();
    }

    /** Runs the first seeds, from this one on, whose plans are wanted. */
    private static NodeCampaign runFirst(int schedules, long firstSeed, Predicate<NodePlan> wanted) {
        long[] seeds = LongStream.iterate(firstSeed, seed -> seed + 1)
                .filter(seed -> wanted.test(NodePlan.of(seed)))
                .limit(schedules)
                .toArray();
        return NodeCampaign.run(0, schedules, THREADS, i -> new NodeSchedule(seeds[(int) i]));
    }

    /** {@code SimulationMutantsTest} plants defects for this test and the next two. */
    @Test
    @Tag("campaign")
    void redrivesReachTheirLimits() {
        assertReachesItsEvents(Workload.REDRIVES, 60);
    }

    @Test
    @Tag("campaign")
    void topicsReachTheirEvents() {
        assertReachesItsEvents(Workload.TOPICS, 10);
    }

    @Test
    @Tag("campaign")
    void outcomesReachTheirEvents() {
        assertReachesItsEvents(Workload.OUTCOMES, 50);
    }

    private static void assertReachesItsEvents(Workload workload, int schedules) {
        NodeCampaign campaign = runFirst(schedules, 1, plan -> plan.workloads().contains(workload));

        assertThat(campaign.failure).isNull();
        assertThat(campaign.missed(workload.events())).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void everyExcuseIsASentenceOfTheManual(Excuse excuse) throws IOException {
        String page = Files.readString(Path.of("..", excuse.page));

        assertThat(page.replaceAll("\\s+", " ")).contains(excuse.sentence);
        assertThat(Files.readString(Path.of("../.github/TESTS.md"))).contains("`" + excuse + "`");
    }

    @Test
    void sameSeedProducesSameHistory() {
        for (long seed = 2; seed <= 3; seed++) {
            assertThat(new NodeSchedule(seed).run()).isEqualTo(new NodeSchedule(seed).run());
        }
    }

    @Test
    void missingFsyncIsDetected() {
        NodeCampaign campaign = NodeCampaign.run(FIRST_SEED, 2000, 1, NodeSchedule.Outcome::unsafe, seed -> {
            var schedule = new NodeSchedule(seed);
            schedule.nodes.fsync = false;
            return schedule;
        });

        assertThat(campaign.failure).isNotNull();
    }

    @Test
    @Tag("slow")
    void failingSeedIsShrunk() throws IOException, ReflectiveOperationException {
        NodeMutant.of("VOTES_WITHOUT_COMPARING_LOGS").call(NodeSimulationTest.class, "assertShrinks");
    }

    static void assertShrinks(String name) {
        NodeMutant mutant = NodeMutant.of(name);
        NodeCampaign c = mutant.campaign(FIRST_SEED, 2000);
        assertThat(c.failure).isNotNull();

        List<String> lines = NodeCampaign.explain(c.failure, mutant::schedule, () -> true)
                .lines()
                .toList();

        System.out.println(lines.get(0) + "\n" + lines.get(1));
        int left = Integer.parseInt(lines.get(1).replaceAll("shrunk to (\\d+) of .*", "$1"));
        assertThat(left).isLessThan(NodeSchedule.STEPS / 4);
        String kind = NodeShrinker.kind(c.failure.violations().get(0));
        assertThat(lines.get(lines.size() - 1)).startsWith("[" + kind);
    }

    @Test
    @EnabledIfSystemProperty(named = "simulation.nodes.replay", matches = "\\d+")
    void replayOneSeed() {
        long seed = Long.getLong("simulation.nodes.replay");
        System.out.println(NodeCampaign.trace(new NodeSchedule(seed)));
    }
}
