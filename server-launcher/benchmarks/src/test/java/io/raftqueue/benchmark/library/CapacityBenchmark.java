package io.raftqueue.benchmark.library;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.simulation.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Counts the 100-byte messages of each kind that a single node holds before it refuses more. The result does not depend on
 * the machine's speed. {@code -Dcapacity.heap=1024} sets the heap in MB.
 */
@Tag("benchmark")
final class CapacityBenchmark {
    private static final int HEAP_MB = Integer.getInteger("capacity.heap", 256);

    @TempDir
    Path directory;

    @ParameterizedTest
    @EnumSource
    void messagesThatFitIntoTheHeap(TrackedKind kind) throws IOException {
        try (var node = new ClusterProcess(directory, HEAP_MB, "node0=localhost:" + FreePorts.one())) {

            long held = Long.parseLong(node.request("capacity " + kind));
            assertThat(held).isPositive();
            System.out.printf(Locale.ROOT, "%d MB hold %,d messages: %s%n", HEAP_MB, held, kind);
        }
    }
}
