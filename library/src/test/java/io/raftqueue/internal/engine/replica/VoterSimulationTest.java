package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.consensus.Configuration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Real cores with the {@code voters} option under random faults, which hit whenever a swap is under way. */
@Tag("deterministic")
class VoterSimulationTest {
    static LongStream seeds() {
        long first = Long.getLong("voters.seed", 0);
        return LongStream.range(first, first + Integer.getInteger("voters.runs", 8));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Tag("campaign")
    void bothScenariosHoldWithMoreSeeds(long seed) {
        theClusterRecoversByItselfWithEveryConfirmedMessage(seed);
        aPlatformThatActsOnReadinessAloneKeepsTheMajority(seed);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1, 7, 1_025_986_918}) // the last leaves a vote with an instance that does not return
    @Tag("slow")
    void theClusterRecoversByItselfWithEveryConfirmedMessage(long seed) {
        boolean withList = seed % 2 == 0;
        int target = seed % 8 < 6 ? 3 : 5;
        var fleet = new Fleet(seed, target, withList);
        fleet.awaitReady(fleet.add(2));
        List<SimulatedMember> all = fleet.running();
        for (int fault = 0; fault < 25; fault++) {
            injectFault(fleet, all.get(fleet.nodes.random.nextInt(all.size())));
            runUntilChange(fleet, fleet.nodes.random.nextInt(8) == 0 ? 6_500 : fleet.nodes.random.nextInt(300));
        }

        // Everything stops. With a list, only the listed instances return.
        fleet.running().forEach(member -> fleet.nodes.crash(member, true));
        fleet.nodes.network.heal();
        List<SimulatedMember> back = withList ? all.subList(0, target) : all;
        back.forEach(fleet::start);
        // A listed standby is not ready beside a dead voter, which keeps its vote for a minute after this restart.
        Predicate<SimulatedMember> mayBeReady = m -> !withList || fleet.voters().contains(m.name);
        fleet.awaitReady(back.stream().filter(mayBeReady).toList());
        fleet.advance(5);
        assertThat(back).filteredOn(m -> fleet.status(m).ready()).allMatch(mayBeReady);

        fleet.within(
                70, () -> fleet.voters().size() == target && fleet.members().size() == back.size());
        assertThat(back.stream().map(member -> member.name)).containsAll(fleet.voters());
        fleet.awaitReady(back);
        fleet.checkMessages();
    }

    /** The platform knows nothing of votes. It permanently stops an old instance as soon as a new one is ready. */
    @ParameterizedTest
    @ValueSource(longs = {0, 3})
    @Tag("slow")
    void aPlatformThatActsOnReadinessAloneKeepsTheMajority(long seed) {
        int target = seed % 4 < 3 ? 3 : 5;
        var fleet = new Fleet(seed, target, false);
        fleet.awaitReady(fleet.add(fleet.nodes.random.nextInt(2)));
        for (int rollout = 0; rollout < 3; rollout++) {
            fleet.nodes.network.oneWayNanos = fleet.nodes.random.nextInt(3) * 10L * SimulatedNodes.MILLI;
            if (fleet.nodes.random.nextInt(3) == 0) {
                replaceAllAtOnce(fleet);
            } else {
                replaceOneByOne(fleet);
            }
        }

        List<String> running = fleet.running().stream().map(m -> m.name).toList();
        fleet.within(70, () -> fleet.voters().size() == target && running.containsAll(fleet.voters()));
        fleet.checkMessages();
    }

    private static void replaceAllAtOnce(Fleet fleet) {
        List<SimulatedMember> blue = fleet.running();
        List<SimulatedMember> green = addAndAwait(fleet, blue.size());
        fleet.lag(green, fleet.nodes.random.nextInt(15), fleet.nodes.random.nextBoolean());
        fleet.advance(fleet.nodes.random.nextInt(3));
        fleet.closeWithinGracePeriod(blue);
    }

    private static void replaceOneByOne(Fleet fleet) {
        List<SimulatedMember> old = new ArrayList<>(fleet.running());
        while (!old.isEmpty()) {
            List<SimulatedMember> successor = addAndAwait(fleet, 1);
            if (fleet.nodes.random.nextInt(3) == 0) {
                fleet.lag(successor, fleet.nodes.random.nextInt(12), fleet.nodes.random.nextBoolean());
            }
            SimulatedMember next = old.remove(fleet.nodes.random.nextInt(old.size()));
            switch (fleet.nodes.random.nextInt(4)) {
                case 0 -> fleet.closeWithinGracePeriod(List.of(next));
                case 1 -> fleet.nodes.crash(next, true); // no connection breaks
                default -> fleet.nodes.kill(next);
            }
        }
    }

    /** Killed instances count toward the limit of members for a minute, so new ones may have to wait. */
    private static List<SimulatedMember> addAndAwait(Fleet fleet, int count) {
        List<SimulatedMember> added = fleet.add(count);
        fleet.within(90, () -> added.stream().allMatch(m -> fleet.status(m).ready()));
        return added;
    }

    private static void injectFault(Fleet fleet, SimulatedMember member) {
        int choice = fleet.nodes.random.nextInt(10);
        SimulatedMember leader = fleet.scenario.leaderOrNull();
        if (!member.up) {
            fleet.start(member);
        } else if (member.paused) {
            member.paused = false;
        } else if (choice < 3) {
            fleet.signal(member);
        } else if (choice == 3) {
            fleet.nodes.crash(member, true);
        } else if (choice == 4 && leader != null) {
            fleet.nodes.kill(leader);
        } else if (choice == 5) {
            fleet.nodes.isolate(leader == null || fleet.nodes.random.nextBoolean() ? member : leader);
        } else if (choice == 6) {
            member.paused = true;
        } else {
            fleet.nodes.network.heal();
            fleet.nodes.members.stream().filter(m -> !m.up).forEach(fleet::start);
        }
    }

    /** Returns early when the leader is between the two commits of a swap. */
    private static void runUntilChange(Fleet fleet, int steps) {
        fleet.nodes.network.oneWayNanos = fleet.nodes.random.nextInt(3) * 10L * SimulatedNodes.MILLI;
        for (int i = 0; i < steps; i++) {
            fleet.step();
            SimulatedMember leader = fleet.scenario.leaderOrNull();
            Configuration members = leader == null ? null : leader.core.consensus.configuration();
            if (members != null && members.voters().size() % 2 == 0 && fleet.nodes.random.nextInt(4) == 0) {
                return;
            }
        }
    }
}
