package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.raftqueue.internal.engine.log.disk.DiskFullException;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk.Fault;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Tag("deterministic")
class CompactionTest {
    /** The log keeps running after these errors, so no restart would delete a copy that it does not know. */
    @ParameterizedTest
    @EnumSource(names = {"NO_SPACE", "NO_MEMORY"})
    void aFailureAtAnyWriteLeavesNoCopyBehind(Fault fault) throws IOException {
        for (int operation = 1; ; operation++) {
            var disk = new SimulatedDisk();
            var parts = new LogComponents(
                    disk, LogFixture.INCARNATION, LogFixture.SMALL, LogQueueModel.BODIES, Runnable::run);
            var model = new LogQueueModel(new SegmentedLog(parts, null));
            model.sendEntries(20, 1, 1, 900);
            model.snapshot();
            disk.faultIn(operation, fault);

            Throwable failure = catchThrowable(() -> compactFirstSegment(parts));

            disk.faultIn(0, fault);
            String context = fault + " at operation " + operation;
            model.checkBodies(context);
            if (failure == null) {
                assertThat(disk.list("carried-", "")).hasSize(1);
                assertThat(operation).isGreaterThan(5);
                return;
            }
            assertThat(failure).isInstanceOfAny(DiskFullException.class, OutOfMemoryError.class);
            assertThat(disk.list("carried-", "")).as(context).isEmpty();
        }
    }

    private static void compactFirstSegment(LogComponents parts) throws IOException {
        try (var copy = new Compaction(parts, 0, bytes -> {})) {
            assertThat(copy.copy(parts.segments.all()[0], 1 << 20, 1 << 20)).isNull();
            copy.publish();
        }
    }
}
