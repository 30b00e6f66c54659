package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.log.disk.NioDirectory;
import io.raftqueue.simulation.SmallDisk;
import io.raftqueue.simulation.SystemCommand;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Other programs fill the file system to the last block. Fetches continue, no durable data is lost, and the log never
 * fails and resumes when space is available. This includes file systems where an overwrite needs a new block: btrfs,
 * and XFS when the directory has a copy.
 */
@Tag("machine")
@Timeout(180)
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
            LogFixture f = LogFixture.open(NioDirectory.open(data), OPTIONS, LogQueueModel.BODIES);
            LogQueueModel model = new LogQueueModel(f.log);
            for (int i = 0; i < 3_000; i++) {
                model.send(1 + i % 3, 2, 500);
            }
            f.log.reclaim(); // creates the reserve
            f.close();
            SystemCommand.run(
                    "cp",
                    "-a",
                    data.toString(),
                    disk.mountPoint().resolve("backup").toString());
            f = LogFixture.open(NioDirectory.open(data), OPTIONS, LogQueueModel.BODIES);
            model = new LogQueueModel(f.log);
            f.log.reclaim(); // the copy shares the blocks of the reserve
            disk.fill();

            long before = model.waiting();
            tryTaking(model, 2_000);
            assertThat(f.log.failure()).as("on a full disk").isNull();
            long taken = before - model.waiting();
            System.out.println(kind + ": " + taken + " of 2000 taken on the full disk");
            assertThat(taken).isGreaterThan(1_000);

            long durable = f.log.durableIndex();
            f.close();
            f = LogFixture.open(NioDirectory.open(data), OPTIONS, LogQueueModel.BODIES);
            assertThat(f.log.lastIndex()).as("a start on the full disk").isGreaterThanOrEqualTo(durable);
            model = new LogQueueModel(f.log);
            tryTaking(model, 20);

            disk.free();
            model.send(1, 10, 1_000);
            f.log.sync();
            assertThat(f.log.durableIndex()).isEqualTo(f.log.lastIndex());
            assertThat(f.log.failure()).isNull();
            f.close();
            f = LogFixture.open(NioDirectory.open(data), OPTIONS, LogQueueModel.BODIES);
            new LogQueueModel(f.log).checkBodies(kind + ", after it");
            f.close();
        }
    }
}
