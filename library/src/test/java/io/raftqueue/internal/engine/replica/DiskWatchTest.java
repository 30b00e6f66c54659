package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.log.DataDirectory;
import io.raftqueue.internal.engine.log.LogOptions;
import io.raftqueue.internal.engine.log.SegmentedLog;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.model.command.CommandCodec;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("deterministic")
class DiskWatchTest {
    private static final long HALF_A_SECOND = Duration.ofMillis(500).toNanos();

    private final SimulatedDisk device = new SimulatedDisk().capacity(64 << 20);
    private final SegmentedLog log = DataDirectory.open(device, "node01", () -> new UUID(1, 1))
            .openLog(LogOptions.defaults().withWatermark(32 << 20, 0.99), CommandCodec::locate, task -> {});
    private final DiskWatch watch = new DiskWatch(log, Runnable::run);
    private final List<String> reports = new ArrayList<>();
    private long now;

    private void advance(int seconds, int megabytes) {
        for (int i = 0; i < 2 * seconds; i++) {
            now += HALF_A_SECOND;
            device.capacity(device.used() + ((long) megabytes << 20));
            watch.tick(now);
            String report = watch.pollReport(now);
            if (report != null) {
                reports.add(report);
            }
        }
    }

    /** At the limit, sends and takes alternately use and free a little space. */
    @Test
    void diskFlappingAtLimitIsReportedOnce() {
        advance(10, 33);
        assertThat(reports).isEmpty();
        for (int i = 0; i < 100; i++) {
            advance(1, 31);
            advance(3, 33);
        }
        assertThat(reports)
                .singleElement()
                .asString()
                .startsWith("disk nearly full: 31 MiB free, 32 MiB must stay free: free some space");
        advance(20, 33);
        assertThat(reports).hasSize(2).last().asString().startsWith("the disk has enough space again: 33 MiB free");
    }

    /** Followers report this figure, and the leader would admit a segment too much. */
    @Test
    void aNewSegmentDoesNotCountAsFreeBeforeItsSuccessorIsAllocated() {
        var background = new ArrayDeque<Runnable>();
        SegmentedLog rolling = DataDirectory.open(
                        new SimulatedDisk().capacity(64 << 20), "node01", () -> new UUID(1, 1))
                .openLog(LogOptions.defaults().withSegmentBytes(512 << 10), CommandCodec::locate, background::add);
        var measuring = new DiskWatch(rolling, Runnable::run);
        for (int index = 1; index <= 12; index++) {
            rolling.append(List.of(new Entry(index, 1, false, index, new byte[100_000])));
            measuring.tick(now += HALF_A_SECOND);
            long before = measuring.stats().usableBytes() + measuring.unusedActiveBytes();
            while (!background.isEmpty()) {
                background.remove().run();
            }
            measuring.tick(now += HALF_A_SECOND);
            long after = measuring.stats().usableBytes() + measuring.unusedActiveBytes();
            if (index > 1) { // the first preallocation also writes the reserve
                assertThat(before - after).as("after entry %d", index).isLessThan(200_000);
            }
        }
        assertThat(rolling.sizeInBytes()).isGreaterThan(1 << 20);
    }
}
