package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import java.util.function.DoubleUnaryOperator;
import org.junit.jupiter.api.Test;

/** Tests the window of snapshot transfers against models of how it delays commits. */
class TransferThrottleTest {
    private final TransferThrottle throttle = new TransferThrottle();
    private long now;
    private long index;

    /** Commits entries one after another for ten seconds, and returns their average delay in milliseconds. */
    private double commit(boolean transferring, DoubleUnaryOperator millisByWindow) {
        long first = index;
        long start = now;
        while (now - start < TimeUnit.SECONDS.toNanos(10)) {
            throttle.onBatch(++index, index - 1, now);
            now += (long) (millisByWindow.applyAsDouble(throttle.window()) * 1e6);
            throttle.onBatch(index, index, now);
            throttle.tick(transferring, now);
        }
        return (now - start) / 1e6 / (index - first);
    }

    @Test
    void slightlySlowerCommitsKeepTheWholeWindow() {
        commit(false, window -> 6);
        commit(true, window -> 9);
        assertThat(throttle.window()).isEqualTo(TransferThrottle.MAX_WINDOW);
    }

    @Test
    void windowYieldsOnlyAsFarAsCommitsSuffer() {
        commit(false, window -> 6);
        assertThat(commit(true, window -> 6 + window)).isBetween(9.0, 12.0);
    }

    @Test
    void delayWithAnotherCauseDoesNotThrottleForLong() {
        commit(false, window -> 2);
        commit(true, window -> 30);
        assertThat(throttle.window()).isEqualTo(TransferThrottle.MAX_WINDOW);
    }

    @Test
    void leaderThatHasNotCommittedBeforeLearnsTheUsualDelay() {
        assertThat(commit(true, window -> 6 + window)).isBetween(9.0, 13.0);
    }
}
