package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.log.disk.NioDirectory;
import io.raftqueue.simulation.ChildJvm;
import io.raftqueue.simulation.Prerequisites;
import io.raftqueue.simulation.SmallDisk;
import java.io.BufferedReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Real power cuts: a process writes a log on an ext4 file system in a file, the file system is shut down under it without
 * flushing its journal, and mounted again. Needs root, loop devices and python3:
 * {@code .ci/test PowerCutTest -Dpowercuts=30}.
 */
@Tag("strict")
class PowerCutTest {
    private static final int CUTS = Integer.getInteger("powercuts", 10);
    private static final LogOptions OPTIONS = LogFixture.SMALL.withSegmentBytes(1 << 20);

    @Test
    void durableEntriesSurviveEveryPowerCut(@TempDir Path directory) throws Exception {
        Prerequisites.require(SmallDisk.canLosePower(), "root, loop devices and python3");
        Random random = new Random(1);
        long acked = 0;
        try (SmallDisk disk = SmallDisk.mountOrSkip(SmallDisk.Kind.EXT4, directory, 600)) {
            for (int cut = 1; cut <= CUTS; cut++) {
                acked = writeUntilCut(disk, cut, 1000 + random.nextInt(2000));
                disk.unmount();
                disk.mount();
                try (LogQueueModel model =
                        LogQueueModel.open(NioDirectory.open(disk.mountPoint().resolve("data")), OPTIONS)) {
                    assertThat(model.log.lastIndex()).as("cut %s", cut).isGreaterThanOrEqualTo(acked);
                    model.checkBodies("cut " + cut);
                    System.out.printf(
                            "cut %d: acked %d, found %d, snapshot %d, %d waiting%n",
                            cut, acked, model.log.lastIndex(), model.log.snapshotIndex(), model.waiting());
                }
            }
        }
        assertThat(acked).isGreaterThan(100L * CUTS);
    }

    private static long writeUntilCut(SmallDisk disk, int cut, long millis) throws Exception {
        Process writer = ChildJvm.of(
                        Writer.class, disk.mountPoint().resolve("data").toString(), Integer.toString(cut))
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        long acked = 0;
        try (BufferedReader out = writer.inputReader(StandardCharsets.US_ASCII)) {
            long start = 0;
            boolean shut = false;
            for (String line = out.readLine(); line != null; line = out.readLine()) {
                acked = Long.parseLong(line);
                start = start == 0 ? System.nanoTime() : start;
                if (!shut && System.nanoTime() - start > TimeUnit.MILLISECONDS.toNanos(millis)) {
                    SmallDisk.cut(List.of(disk));
                    shut = true;
                }
            }
        } finally {
            writer.destroyForcibly().waitFor();
        }
        return acked;
    }

    /** Sends, takes, snapshots and reclaims until the disk fails, printing each durable index. */
    static final class Writer {
        private Writer() {}

        public static void main(String[] args) throws Exception {
            LogQueueModel model = LogQueueModel.open(NioDirectory.open(Path.of(args[0])), OPTIONS);
            Random random = new Random(Integer.parseInt(args[1]));
            while (true) {
                model.step(random);
                model.log.sync();
                System.out.println(model.log.durableIndex());
            }
        }
    }
}
