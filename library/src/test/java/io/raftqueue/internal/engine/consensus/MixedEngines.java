package io.raftqueue.internal.engine.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/**
 * Clusters in the middle of a rolling upgrade, whose servers run either today's engine or that of older releases.
 * Consecutive seeds go through every mixed assignment of the first voters, and a restart may upgrade a server or roll
 * it back. Thread-safe.
 */
public final class MixedEngines {
    private static final int SWITCHES_ONE_IN = 3;

    /** An election, by the winner's engine and by how many of the first voters ran the older one. */
    private record Election(SimulatedEngine winner, long released) {}

    private final int voters;
    private final Set<Election> elections = ConcurrentHashMap.newKeySet();

    public MixedEngines(int voters) {
        this.voters = voters;
    }

    /** Returns the assignment of one schedule. */
    public EngineAssignment of(long seed) {
        long released = 1 + Math.floorMod(seed, (1L << voters) - 2); // one bit for each voter: neither none nor all
        var random = new SplittableRandom(~seed);
        Map<Integer, SimulatedEngine> running = new HashMap<>();
        return new EngineAssignment() {
            @Override
            public SimulatedEngine onStart(int slot) {
                SimulatedEngine before = running.get(slot);
                boolean old;
                if (before != null) {
                    old = (before == SimulatedEngine.RELEASED) != (random.nextInt(SWITCHES_ONE_IN) == 0);
                } else {
                    old = slot < voters ? (released >> slot & 1) == 1 : random.nextBoolean();
                }
                SimulatedEngine next = old ? SimulatedEngine.RELEASED : SimulatedEngine.DIRECT;
                running.put(slot, next);
                return next;
            }

            @Override
            public void onElected(int slot) {
                long count = IntStream.range(0, voters)
                        .filter(voter -> running.get(voter) == SimulatedEngine.RELEASED)
                        .count();
                elections.add(new Election(running.get(slot), count));
            }
        };
    }

    /** Fails unless each engine has won an election in every mix. */
    public void assertEveryMixElectedBoth() {
        for (int released = 1; released < voters; released++) {
            assertThat(elections)
                    .contains(
                            new Election(SimulatedEngine.DIRECT, released),
                            new Election(SimulatedEngine.RELEASED, released));
        }
    }
}
