package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.log.disk.NioDirectory;
import io.raftqueue.simulation.SmallDisk;
import io.raftqueue.simulation.SystemCommand;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Other programs fill the file system to the last block. Fetches continue, no durable data is lost, and the log never
 * fails and resumes when space is available. This includes file systems where an overwrite needs a new block: btrfs,
 * and XFS when the directory has a copy.
 */
@Tag("machine")
class FullFileSystemsTest {
    private static final LogOptions OPTIONS = LogFixture.SMALL.withSegmentBytes(4 << 20);

    @TempDir
    Path directory;

    private static void tryTaking(LogQueueModel model, int times) {
        for (int i = 0; i < times; i++) {
            try {
                model.log.sync(); // flushes entries that did not fit earlier
                model.take(1 + i % 3, 1);
                model.log.sync();
            } catch (NoSpaceException full) {
                // the next attempt may find space
            }
        }
    }

    @ParameterizedTest(name = "{0}")
    @EnumSource
    void takesContinueAndLogDoesNotFail(SmallDisk.Kind kind) throws Exception {
        try (SmallDisk disk = SmallDisk.mountOrSkip(kind, directory, 400)) {
            Path data = disk.mountPoint().resolve("data");
            LogQueueModel model = LogQueueModel.open(NioDirectory.open(data), OPTIONS);
            for (int i = 0; i < 3_000; i++) {
                model.send(1 + i % 3, 2, 500);
            }
            model.log.reclaim(); // creates the reserve
            model.close();
            SystemCommand.run(
                    "cp",
                    "-a",
                    data.toString(),
                    disk.mountPoint().resolve("backup").toString());
            model = LogQueueModel.open(NioDirectory.open(data), OPTIONS);
            model.log.reclaim(); // the copy shares the blocks of the reserve
            disk.fill();

            long before = model.waiting();
            tryTaking(model, 2_000);
            assertThat(model.log.failure()).as("on a full disk").isNull();
            long taken = before - model.waiting();
            System.out.println(kind + ": " + taken + " of 2000 taken on the full disk");
            assertThat(taken).isGreaterThan(1_000);

            long durable = model.log.durableIndex();
            model.close();
            model = LogQueueModel.open(NioDirectory.open(data), OPTIONS);
            assertThat(model.log.lastIndex()).as("a start on the full disk").isGreaterThanOrEqualTo(durable);
            tryTaking(model, 20);

            disk.free();
            model.send(1, 10, 1_000);
            model.log.sync();
            assertThat(model.log.durableIndex()).isEqualTo(model.log.lastIndex());
            assertThat(model.log.failure()).isNull();
            model.close();
            model = LogQueueModel.open(NioDirectory.open(data), OPTIONS);
            model.checkBodies(kind + ", after it");
            model.close();
        }
    }
}
