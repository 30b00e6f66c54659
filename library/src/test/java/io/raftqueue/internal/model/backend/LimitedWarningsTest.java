package io.raftqueue.internal.model.backend;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Warnings that any peer can trigger at any rate do not flood the log. */
@Tag("deterministic")
class LimitedWarningsTest {
    @Test
    void logsAFewPerMinuteAndCountsTheRest() {
        List<String> lines = new ArrayList<>();
        LimitedWarnings warnings = new LimitedWarnings(2, lines::add);
        long now = -5;
        for (int i = 1; i <= 1_000; i++) {
            warnings.add("no frame of " + i, now);
        }
        assertThat(lines).containsExactly("no frame of 1", "no frame of 2");
        now += TimeUnit.MINUTES.toNanos(1);
        warnings.add("again", now);
        warnings.add("and again", now);
        warnings.add("and again", now);
        assertThat(lines).hasSize(4).endsWith("again (998 such warnings were suppressed before this one)", "and again");
    }
}
