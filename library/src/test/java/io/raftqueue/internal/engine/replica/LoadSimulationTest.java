package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.replica.LoadSchedule.Kind;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs seeded load simulations without faults: see {@link LoadSchedule}. {@code -Dsimulation.load.schedules=} sets the
 * number of schedules of each kind and {@code -Dsimulation.seed=} the first seed. Each takes a second or more.
 */
@Tag("campaign")
class LoadSimulationTest {
    private static final int SCHEDULES = Integer.getInteger("simulation.load.schedules", 2);
    private static final long FIRST_SEED = Long.getLong("simulation.seed", 1);

    @ParameterizedTest
    @EnumSource
    void sustainableLoadIsStoredAndResourcesAreReclaimed(Kind kind) {
        try (var silent = new SuppressedLogging()) {
            for (long seed = FIRST_SEED; seed < FIRST_SEED + SCHEDULES; seed++) {
                LoadSchedule schedule = new LoadSchedule(seed, kind);
                List<String> violations = schedule.run();
                assertThat(violations).as(() -> describe(schedule)).isEmpty();
            }
        }
    }

    private static String describe(LoadSchedule s) {
        return String.format(
                Locale.ROOT,
                "seed %d: %s, %d calls completed, %.1f MB offered, %.1f MB sent by members, who hold %s",
                s.seed,
                s.parameters,
                s.clients.succeeded,
                s.clients.offeredBytes / 1e6,
                s.nodes.network.sentBytes() / 1e6,
                s.nodes.members.stream().map(ResourceUsage::of).toList());
    }
}
