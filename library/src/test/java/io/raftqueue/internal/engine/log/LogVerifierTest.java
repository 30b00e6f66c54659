package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("gate")
class LogVerifierTest {
    /** The others commit without a member whose disk is slow. Its sealed segments are then still only in memory. */
    @Test
    void segmentsAreVerifiedOnlyOnceTheyAreDurable() {
        SimulatedDisk disk = new SimulatedDisk();
        try (LogFixture f = LogFixture.open(disk)) {
            f.log.append(LogFixture.entries(1, 24, 1, 500));
            f.log.committed(24);
            assertThat(f.log.durableIndex()).isZero();
            f.log.newVerifier().verify(Long.MAX_VALUE);
            assertThat(f.log.damage().fileNames()).isEmpty();

            f.log.sync();
            String second = SegmentHeader.fileName(2);
            disk.flip(second, 200, 1);
            f.log.newVerifier().verify(Long.MAX_VALUE);
            assertThat(f.log.damage().fileNames()).containsExactly(second);
        }
    }
}
