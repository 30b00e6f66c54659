package io.raftqueue.system.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.simulation.ChildJvm;
import io.raftqueue.simulation.Prerequisites;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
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
        builder.environment().putAll(clock.environment());
        Process child = builder.redirectError(ProcessBuilder.Redirect.INHERIT).start();
        try (var output = new BufferedReader(new InputStreamReader(child.getInputStream(), StandardCharsets.UTF_8))) {
            assertThat(hoursOff(child, output)).isEqualTo("0 0");
            clock.jump(Duration.ofHours(-3));
            assertThat(hoursOff(child, output)).isEqualTo("-3 0");
            clock.jump(Duration.ofHours(5));
            assertThat(hoursOff(child, output)).isEqualTo("5 0");
            clock.jump(Duration.ZERO);
            assertThat(hoursOff(child, output)).isEqualTo("0 0");
        } finally {
            child.destroyForcibly().waitFor();
        }
    }

    /** Returns the offsets in hours of the child's wall clock and monotonic clock from ours. */
    private static String hoursOff(Process child, BufferedReader output) throws IOException {
        child.getOutputStream().write('\n');
        child.getOutputStream().flush();
        String[] clocks = output.readLine().split(" ", -1);
        double wall = (Long.parseLong(clocks[0]) - System.currentTimeMillis()) / 3_600_000.0;
        double monotonic = (Long.parseLong(clocks[1]) - System.nanoTime()) / 3_600e9;
        return Math.round(wall) + " " + Math.round(monotonic);
    }

    public static void main(String[] arguments) throws IOException {
        while (System.in.read() >= 0) {
            System.out.println(System.currentTimeMillis() + " " + System.nanoTime());
        }
    }
}
