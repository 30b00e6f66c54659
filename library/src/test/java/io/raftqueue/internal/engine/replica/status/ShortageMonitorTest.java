package io.raftqueue.internal.engine.replica.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.base.text.Shortage;
import io.raftqueue.internal.engine.replica.LoggedLines;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("deterministic")
class ShortageMonitorTest {
    @Test
    void shortageThatHoversIsLoggedOnceAndAgainWhenItRefusesOrReturns() {
        var warning = List.of(new Shortage("heap-short", false, "Filling", "Purge.", List.of()));
        var refusing = List.of(new Shortage("heap-short", true, "Short", "Purge.", List.of()));
        var monitor = new ShortageMonitor();
        try (var logged = new LoggedLines(ShortageMonitor.class)) {
            Stream.of(warning, List.<Shortage>of(), warning, refusing, warning, refusing)
                    .forEach(shortages -> monitor.check(shortages, 0));
            assertThat(logged.drain())
                    .containsExactly("WARN capacity: Filling. Purge.", "WARN capacity: Short. Purge.");

            monitor.check(List.of(), TimeUnit.MINUTES.toNanos(2));
            monitor.check(warning, TimeUnit.MINUTES.toNanos(2));
            assertThat(logged.drain()).hasSize(1);
        }
    }
}
