package io.raftqueue.internal.engine.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.membership.PolicyModel.Machine;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs {@link VoterPolicy} under random faults, beside a cluster whose voters never change. */
@Tag("deterministic")
class VoterPolicySimulationTest {
    private static final int SEEDS = Integer.getInteger("policy.seeds", 150);

    /** Which of the two clusters has a majority after a fault. */
    private enum Outcome {
        BOTH,
        NEITHER,
        ONLY_WITH_POLICY,
        /** Only the fixed voters: the fault hit between the two commits of a swap. */
        LOST_DURING_SWAP,
        /** Only the fixed voters: a former voter runs, but the voters that remained or replaced it do not. */
        LOST_AFTER_SWAP,
        LOST_OTHERWISE
    }

    private static Outcome outcome(PolicyModel model) {
        if (model.isAvailable()) {
            return model.isAvailableWithoutPolicy() ? Outcome.BOTH : Outcome.ONLY_WITH_POLICY;
        } else if (!model.isAvailableWithoutPolicy()) {
            return Outcome.NEITHER;
        } else if (model.isSwapping()) {
            return Outcome.LOST_DURING_SWAP;
        }
        return model.fixedVoters.stream().anyMatch(id -> model.machines.get(id).up && !model.voters.contains(id))
                ? Outcome.LOST_AFTER_SWAP
                : Outcome.LOST_OTHERWISE;
    }

    private static void injectFault(PolicyModel model, Random random) {
        Machine any = model.machine(random.nextInt(model.machines.size()));
        switch (random.nextInt(12)) {
            case 0 -> any.up = false;
            case 1 -> { // two stop together
                any.up = false;
                model.machine(random.nextInt(model.machines.size())).up = false;
            }
            case 2 -> any.closing |= any.up;
            case 3 -> model.machines.values().forEach(m -> m.up &= !m.closing);
            case 4 -> model.machines.values().forEach(m -> m.cutOff = random.nextInt(4) == 0);
            case 5, 6 -> model.machines.values().forEach(m -> m.cutOff = false);
            case 7 -> model.leader = null;
            case 8, 9 -> model.passMinute();
            default ->
                model.machines.values().stream()
                        .filter(m -> !m.up && random.nextBoolean())
                        .forEach(VoterPolicySimulationTest::restart);
        }
    }

    private static void restart(Machine m) {
        m.up = true;
        m.closing = false;
        m.cutOff = false;
    }

    @Test
    @Tag("heavy")
    void randomFaultsNeverShrinkTheClusterAndItAlwaysRecovers() {
        Map<Outcome, Integer> outcomes = new EnumMap<>(Outcome.class);
        for (int seed = 0; seed < SEEDS; seed++) {
            var random = new Random(seed * 0x9E3779B97F4A7C15L);
            int target = List.of(3, 3, 5, 7).get(random.nextInt(4));
            boolean withList = random.nextBoolean();
            var model = new PolicyModel(target, target + 1 + random.nextInt(3), withList, random);
            for (int fault = 0; fault < 40; fault++) {
                injectFault(model, random);
                outcomes.merge(outcome(model), 1, Integer::sum);
                for (int steps = random.nextInt(8); steps > 0; steps--) {
                    model.step();
                }
            }

            // Everything stops, wherever a swap has got to. With a list, only the listed machines return.
            model.leader = null;
            model.machines.values().forEach(VoterPolicySimulationTest::restart);
            model.machines.values().forEach(m -> m.up = m.listed || !withList);
            model.settle();
            model.passMinute();
            model.settle();

            assertThat(model.isAvailable()).as("seed %d", seed).isTrue();
            assertThat(model.voters).as("seed %d", seed).hasSize(target);
            if (withList) {
                assertThat(model.members).as("seed %d", seed).isEqualTo(model.fixedVoters);
                assertThat(model.voters).as("seed %d", seed).isEqualTo(model.fixedVoters);
            }
            for (Set<String> voters : model.history) {
                assertThat(voters.size()).as("seed %d", seed).isBetween(target - 1, target + 1);
            }
        }

        assertThat(outcomes).doesNotContainKey(Outcome.LOST_OTHERWISE).containsKey(Outcome.LOST_DURING_SWAP);
        if (SEEDS > 1_000) {
            System.out.println(outcomes);
        }
    }

    @Test
    void twoOfFourStopDuringASwapAndEitherOneRestoresTheCluster() {
        for (int first = 0; first < 4; first++) {
            for (int second = 0; second < 4; second++) {
                if (first == second) {
                    continue;
                }
                var model = new PolicyModel(3, 5, false, new Random(first * 4L + second));
                model.machine(1).closing = true;
                model.step();
                model.step();
                assertThat(model.voters).hasSize(4);

                model.machine(first).up = false;
                model.machine(second).up = false;
                assertThat(model.isAvailable()).isFalse();
                restart(model.machine(first));
                model.settle();
                model.passMinute();
                model.settle();

                assertThat(model.voters).hasSize(3).doesNotContain("n" + second);
            }
        }
    }

    @Test
    void twoOfFiveVotersAreReplacedAndTwoMoreMayFail() {
        var model = new PolicyModel(5, 7, true, new Random(1));
        model.machine(1).up = false;
        model.machine(2).up = false;
        model.passMinute();
        model.settle();

        model.machine(0).up = false;
        model.machine(3).up = false;

        assertThat(outcome(model)).isEqualTo(Outcome.ONLY_WITH_POLICY);
    }

    /** Standbys add nothing to a majority. */
    @Test
    void twoOfThreeVotersStopAClusterOfFiveUntilOneReturns() {
        var model = new PolicyModel(3, 5, false, new Random(1));
        model.machine(0).up = false;
        model.machine(1).up = false;
        model.passMinute();
        model.settle();
        assertThat(outcome(model)).isEqualTo(Outcome.NEITHER);

        restart(model.machine(0));
        model.settle();
        model.passMinute();
        model.settle();

        assertThat(model.voters).containsExactly("n0", "n2", "n3");
    }
}
