package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("deterministic")
class ReclaimerTest {
    /** Only a defect can mark such a segment for deletion, so the test changes the count itself. */
    @Test
    void aSegmentWithLiveMessagesFailsTheLogInsteadOfBeingDeleted() throws IOException {
        var disk = new SimulatedDisk();
        var parts =
                new LogComponents(disk, LogFixture.INCARNATION, LogFixture.SMALL, LogQueueModel.BODIES, Runnable::run);
        var model = new LogQueueModel(new SegmentedLog(parts, null));
        model.sendEntries(20, 1, 1, 900);
        model.take(1, 20);
        model.snapshot();
        for (int run = 0; run < 4 && model.log.firstIndex() == 1; run++) {
            model.log.reclaim();
        }
        Segment marked = parts.segments.all()[1];
        assertThat(model.log.firstIndex()).isGreaterThan(marked.lastIndex());
        List<String> files = disk.list();

        marked.countLive(1);

        assertThatThrownBy(model.log::reclaim)
                .isInstanceOf(LogFailedException.class)
                .hasMessageContainingAll(marked.name, "1 live messages");
        assertThat(model.log.failure()).isNotNull();
        assertThat(disk.list()).isEqualTo(files);
    }
}
