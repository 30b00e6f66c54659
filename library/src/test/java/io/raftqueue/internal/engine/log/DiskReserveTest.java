package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.engine.log.disk.DiskFullException;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk.Fault;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk.Trigger;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A reserve whose file exists can be released, whichever operation has failed before. */
@Tag("deterministic")
class DiskReserveTest {
    private static final int SEGMENT = 4096;

    private final SimulatedDisk disk = new SimulatedDisk(true);
    private final DiskFullException full = new DiskFullException("No space left on device");

    @Test
    void failedDeletionIsRetried() throws IOException {
        var reserve = new DiskReserve(disk, SEGMENT);
        reserve.replenish();
        disk.faultIn(1, Fault.NO_SPACE);
        assertThatThrownBy(() -> reserve.release(full)).isInstanceOf(DiskFullException.class);

        assertReleasable(reserve);
    }

    @Test
    void reserveCountsAlthoughItsDirectoryFsyncFailed() throws IOException {
        var reserve = new DiskReserve(disk, SEGMENT);
        disk.faultAfter(new Trigger("rename", DiskReserve.NAME, 1, Fault.NO_SPACE));
        assertThatThrownBy(reserve::replenish).isInstanceOf(DiskFullException.class);

        assertReleasable(reserve);
    }

    private void assertReleasable(DiskReserve reserve) throws IOException {
        assertThat(disk.names()).contains(DiskReserve.NAME);
        assertThat(reserve.isPresent()).isTrue();
        assertThat(reserve.missingBytes()).isZero();

        assertThat(reserve.release(full)).isTrue();

        assertThat(disk.names()).doesNotContain(DiskReserve.NAME);
        assertThat(reserve.missingBytes()).isEqualTo(reserve.bytes());
    }
}
