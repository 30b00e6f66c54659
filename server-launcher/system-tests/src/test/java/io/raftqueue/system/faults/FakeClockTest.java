package io.raftqueue.system.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.simulation.ChildJvm;
import io.raftqueue.simulation.Prerequisites;
import io.raftqueue.system.harness.DrivenJvm;
import io.raftqueue.system.harness.ProcessGroup;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A running JVM sees the jump on its wall clock but not on its monotonic clock. */
@EnabledOnOs(OS.LINUX)
class FakeClockTest {
    @TempDir
    Path scratch;

    @Test
    void theWallClockOfARunningJvmJumpsAndItsMonotonicClockDoesNot() throws Exception {
        Prerequisites.require(FakeClock.isAvailable(), "Linux and a C compiler (cc)");
        FakeClock clock = FakeClock.in(scratch);
        var builder = new ProcessBuilder(ChildJvm.command(List.of("-Xmx32m"), FakeClockTest.class));
        try (var programs = new ProcessGroup(scratch, clock.environment())) {
            var child = new DrivenJvm("child", programs.start(builder.redirectErrorStream(true)), Optional.empty());
            assertThat(hoursOff(child)).isEqualTo("0 0");
            clock.jump(Duration.ofHours(-3));
            assertThat(hoursOff(child)).isEqualTo("-3 0");
            clock.jump(Duration.ofHours(5));
            assertThat(hoursOff(child)).isEqualTo("5 0");
            clock.jump(Duration.ZERO);
            assertThat(hoursOff(child)).isEqualTo("0 0");
        }
    }

    /** Returns the offsets in hours of the child's wall clock and monotonic clock from ours. */
    private static String hoursOff(DrivenJvm child) throws IOException {
        long[] clocks = child.askForNumbers("clocks");
        double wall = (clocks[0] - System.currentTimeMillis()) / 3_600_000.0;
        double monotonic = (clocks[1] - System.nanoTime()) / 3_600e9;
        return Math.round(wall) + " " + Math.round(monotonic);
    }

    public static void main(String[] arguments) throws Exception {
        DrivenJvm.serve(() -> request -> System.currentTimeMillis() + " " + System.nanoTime());
    }
}
