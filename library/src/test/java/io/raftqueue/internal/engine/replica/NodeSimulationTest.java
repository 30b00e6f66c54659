package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.consensus.EngineAssignment;
import io.raftqueue.internal.engine.consensus.MixedEngines;
import io.raftqueue.internal.engine.consensus.SimulatedEngine;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs seeded, single-threaded simulations of whole nodes: the production consensus, log, state machine, sessions,
 * forwarding, membership and snapshot transfer on simulated disks, networks and clocks.
 *
 * <p>{@code -Dsimulation.nodes.schedules=} and {@code -Dsimulation.nodes.five=} set the number of schedules with three
 * and five voters, {@code -Dsimulation.seed=} the first seed and {@code -Dsimulation.threads=} the parallelism.
 * {@code -Dsimulation.nodes.replay=} prints the trace of one seed.
 */
@Tag("deterministic")
class NodeSimulationTest {
    private static final int SCHEDULES = Integer.getInteger("simulation.nodes.schedules", 50);
    private static final int FIVE_NODE_SCHEDULES =
            Integer.getInteger("simulation.nodes.five", Math.max(1, SCHEDULES / 4));
    private static final long FIRST_SEED = Long.getLong("simulation.seed", 1);
    private static final int THREADS = Integer.getInteger("simulation.threads", 1);
    /** With fewer schedules, coverage ratios are not meaningful. */
    private static final int MIN_SCHEDULES_FOR_COVERAGE = 50;

    private static final int MIN_SCHEDULES_FOR_EVERY_MIX = 200;

    private static int schedules(int voters) {
        return voters == 3 ? SCHEDULES : FIVE_NODE_SCHEDULES;
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 5})
    void nodesUpholdGuarantees(int voters) {
        assertGuarantees("direct", voters, seed -> SimulatedEngine.DIRECT);
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 5})
    @Tag("gate")
    void nodesUpholdGuaranteesBesideOlderReleases(int voters) {
        var mixes = new MixedEngines(voters);
        assertGuarantees("mixed", voters, mixes::of);
        if (schedules(voters) >= MIN_SCHEDULES_FOR_EVERY_MIX) {
            mixes.assertEveryMixElectedBoth();
        }
    }

    @Test
    @Tag("gate")
    void nodesUpholdGuaranteesWithDamagedFiles() {
        var repairs = new AtomicInteger();
        LongFunction<NodeSchedule> schedule = seed -> {
            var damaged = new NodeSchedule(seed, 3);
            damaged.settlesOneIn = 4;
            damaged.nodes.damage = new NodeDamage(damaged.nodes, repairs);
            return damaged;
        };
        NodeCampaign c = NodeCampaign.run(FIRST_SEED, SCHEDULES / 4, THREADS, schedule);
        c.assertNoViolation(repairs + " repairs", schedule);
        assertThat(repairs).hasValueGreaterThanOrEqualTo(SCHEDULES / 8);
    }

    private static void assertGuarantees(String name, int voters, LongFunction<EngineAssignment> engines) {
        int schedules = schedules(voters);
        if (schedules == 0) {
            return;
        }
        LongFunction<NodeSchedule> schedule = seed -> new NodeSchedule(seed, voters).on(engines.apply(seed));
        NodeCampaign c = NodeCampaign.run(FIRST_SEED, schedules, THREADS, schedule);
        c.assertNoViolation(name + ", " + voters + " voters", schedule);
        if (schedules >= MIN_SCHEDULES_FOR_COVERAGE) {
            assertThat(c.reached(CoverageEvent.TAIL_AT_ELECTION)).isGreaterThanOrEqualTo(schedules / 5);
            assertThat(c.reached(CoverageEvent.MEMBERSHIP_CHANGE)).isGreaterThanOrEqualTo(schedules / 10);
            assertThat(c.reached(CoverageEvent.SNAPSHOT_INSTALL)).isGreaterThanOrEqualTo(schedules / 10);
            for (CoverageEvent h : CoverageEvent.values()) {
                assertThat(c.reached(h)).as(h.text).isPositive();
            }
        }
    }

    @Test
    @Tag("gate")
    void membersWithDamagedLogsForgetNothing() {
        NodeCampaign c =
                NodeCampaign.run(FIRST_SEED, Math.max(1, SCHEDULES / 4), THREADS, NodeSimulationTest::withDamage);
        c.assertNoViolation("with damaged logs", NodeSimulationTest::withDamage);
    }

    private static NodeSchedule withDamage(long seed) {
        NodeSchedule schedule = new NodeSchedule(seed, seed % 4 == 0 ? 5 : 3);
        schedule.nodes.promises = new Promises(schedule.nodes);
        schedule.settlesOneIn = 10;
        return schedule;
    }

    @Test
    void sameSeedProducesSameHistory() {
        for (long seed = 1; seed <= 5; seed++) {
            assertThat(new NodeSchedule(seed, 3).run()).isEqualTo(new NodeSchedule(seed, 3).run());
        }
    }

    @Test
    void missingFsyncIsDetected() {
        NodeCampaign c = NodeCampaign.run(FIRST_SEED, 2000, seed -> {
            NodeSchedule s = new NodeSchedule(seed, 3);
            s.nodes.fsync = false;
            return s;
        });
        System.out.println("without fsync: " + c.summary());
        assertThat(c.failure).isNotNull();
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

        List<String> lines =
                NodeCampaign.explain(c.failure, mutant::schedule).lines().toList();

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
        int voters = Integer.getInteger("simulation.nodes.voters", 3);
        System.out.println(NodeCampaign.trace(new NodeSchedule(seed, voters)));
    }
}
