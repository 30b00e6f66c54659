package io.raftqueue.internal.node.fetch;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/**
 * Simulates callers on one thread, with events in random order. A failure reports its seed; reproduce it with
 * {@code -Dcallers.seed=7 -Dcallers.seeds=1}.
 */
@Tag("deterministic")
class CallersModelTest {
    private static final int FIRST = Integer.getInteger("callers.seed", 1);
    private static final int SEEDS = Integer.getInteger("callers.seeds", 300);

    private final Logger returns = (Logger) LoggerFactory.getLogger(Returns.class);

    /** Suppresses the expected warnings about messages lost with their responses. */
    @BeforeEach
    void disableLogging() {
        returns.setLevel(Level.OFF);
    }

    @AfterEach
    void restoreLogging() {
        returns.setLevel(null);
    }

    @Test
    void theFirstSeedsPass() {
        play(Math.min(SEEDS, 60));
    }

    @Test
    @Tag("slow")
    void everyCallCompletesAndEveryMessageIsDeliveredOnce() {
        play(SEEDS);
    }

    private static void play(int seeds) {
        for (int seed = FIRST; seed < FIRST + seeds; seed++) {
            try {
                new CallersScenario(seed, false).play();
            } catch (RuntimeException | AssertionError e) {
                var replay = new CallersScenario(seed, true);
                assertThatThrownBy(replay::play).isNotNull();
                fail("seed " + seed + ": " + e.getMessage() + "\n" + String.join("\n", replay.events), e);
            }
        }
    }
}
