package io.raftqueue.system.capacity;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the shapes of consecutive seeds.
 *
 * <ul>
 *   <li>{@code capacity.seed} is the first seed, and {@code capacity.seeds} their number.
 *   <li>{@code capacity.nodes} is 1 or 3. Without it, every fifth seed has three nodes.
 *   <li>{@code capacity.shape} replaces the seeds with shapes as a failure prints them, separated by semicolons.
 *   <li>{@code capacity.jar} is another build of the server.
 * </ul>
 */
@Tag("campaign")
@Tag("capacity")
@EnabledOnOs(OS.LINUX)
class CapacitySeedsIT {
    static Stream<Arguments> shapes() {
        String given = System.getProperty("capacity.shape");
        if (given != null) {
            return Stream.of(given.split(";", -1)).map(text -> Arguments.of("given", Shape.parse(text)));
        }
        long first = Long.getLong("capacity.seed", 1);
        return LongStream.range(first, first + Integer.getInteger("capacity.seeds", 1))
                .mapToObj(seed -> Arguments.of(
                        "seed " + seed,
                        RandomShapes.of(seed, Integer.getInteger("capacity.nodes", seed % 5 == 0 ? 3 : 1))));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("shapes")
    void keepsAllInvariants(String name, Shape shape, @TempDir Path directory) throws Exception {
        System.out.println(name);
        assertThat(CapacityRun.of(shape, directory).violations())
                .as("-Dcapacity.shape='%s'", shape)
                .isEmpty();
    }
}
