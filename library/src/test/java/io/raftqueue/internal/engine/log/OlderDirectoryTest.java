package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import java.io.IOException;
import java.util.Objects;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Opens a directory written by the first release of this format: segments, summaries, a compacted file and a snapshot.
 */
@Tag("deterministic")
class OlderDirectoryTest {
    private static SimulatedDisk written() throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        try (ZipInputStream in = new ZipInputStream(
                Objects.requireNonNull(OlderDirectoryTest.class.getResourceAsStream("directory-1.zip")))) {
            for (ZipEntry file = in.getNextEntry(); file != null; file = in.getNextEntry()) {
                disk.put(file.getName(), in.readAllBytes());
            }
        }
        return disk;
    }

    @Test
    void olderDirectoryOpensAndServesMessages() throws IOException {
        SimulatedDisk disk = written();
        assertThat(disk.list()).anyMatch(name -> name.startsWith("carried-")).anyMatch(name -> name.endsWith(".idx"));
        LogQueueModel model = LogQueueModel.open(disk);
        assertThat(model.queues.get(1L)).containsExactly(92, 123);
        assertThat(model.queues.get(2L)).containsExactly(2, 6);
        assertThat(model.queues.get(3L)).containsExactly(1, 4);
        model.checkBodies("opened");
        for (int i = 0; i < 30; i++) {
            model.send(1, 2, 150);
            model.take(1, 3);
            model.snapshot();
            model.log.reclaim();
        }
        model.checkBodies("after more traffic");
        model.log.sync();
        model.close();
        try (LogFixture again = LogQueueModel.openLog(disk.killed())) {
            new LogQueueModel(again.log).checkBodies("after a restart");
        }
    }
}
