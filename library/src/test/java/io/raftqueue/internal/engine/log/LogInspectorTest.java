package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.engine.log.disk.NioDirectory;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the output of {@code log verify} and {@code log dump}, and that they change nothing. */
@Tag("deterministic")
class LogInspectorTest {
    private static SimulatedDisk stoppedNode() {
        SimulatedDisk disk = new SimulatedDisk();
        LogQueueModel model = LogQueueModel.open(disk);
        for (int i = 0; i < 60; i++) {
            model.send(1 + i % 2, 2, 100);
        }
        model.take(1, 55);
        model.snapshot();
        LogFixture.reclaim(model.log, 3);
        model.send(2, 1, 10);
        model.close();
        return disk;
    }

    private static List<String> dump(SimulatedDisk disk) {
        List<String> lines = new ArrayList<>();
        LogInspector.of(disk).dump(lines::add);
        return lines;
    }

    @Test
    void intactDirectoryIsReportedAndUnchanged() {
        SimulatedDisk disk = stoppedNode();
        long operations = disk.operations();
        LogInspector.Report report = LogInspector.of(disk).verify();
        assertThat(report.intact()).as(report.lines().toString()).isTrue();
        assertThat(report.lines())
                .anyMatch(line -> line.startsWith("node node01, incarnation " + LogFixture.INCARNATION + ", epoch 1"))
                .anyMatch(line -> line.contains("snapshot of entry 61, term 1"))
                .anyMatch(line -> line.contains("65 messages waiting in 2 queues"))
                .anyMatch(line -> line.matches("entries \\d+ to 62"))
                .anyMatch(line -> line.matches("whole: \\d+ records read"));
        assertThat(disk.operations()).isEqualTo(operations);
    }

    @Test
    void corruptionThatStartupSkipsIsReported() {
        SimulatedDisk disk = stoppedNode();
        String oldest = disk.list("log-", ".seg").get(0);
        disk.flip(oldest, 300, 1);
        LogInspector.Report report = LogInspector.of(disk).verify();
        assertThat(report.intact()).isFalse();
        assertThat(report.lines()).last().asString().contains("DAMAGED: /simulated/" + oldest + " at offset");
        assertThat(dump(disk)).last().asString().contains("DAMAGED: /simulated/" + oldest + " at offset");
    }

    /** Crashes the very first start at every operation. */
    @Test
    void partlyInitializedDirectoryIsNotCorrupt() {
        SimulatedDisk reference = new SimulatedDisk();
        LogFixture.open(reference);
        for (long n = 1; n <= reference.operations(); n++) {
            SimulatedDisk disk = new SimulatedDisk().faultIn(n, SimulatedDisk.Fault.POWER_CUT);
            assertThatThrownBy(() -> LogFixture.open(disk)).isInstanceOf(SimulatedDisk.PowerCut.class);
            SimulatedDisk crashed = disk.crash(i -> true);
            long operations = crashed.operations();
            LogInspector.Report report = LogInspector.of(crashed).verify();
            if (crashed.list().contains(DataDirectory.FORMAT_FILE)) {
                assertThat(report.intact())
                        .as("operation %s: %s", n, report.lines())
                        .isTrue();
            } else {
                assertThat(report.lines()).last().asString().contains("is no data directory");
            }
            List<String> lines = dump(crashed);
            assertThat(lines.stream().anyMatch(line -> line.startsWith("DAMAGED")))
                    .as("operation %s: %s", n, lines)
                    .isEqualTo(!report.intact());
            assertThat(crashed.operations()).isEqualTo(operations);
        }
    }

    @Test
    void tornWriteIsReported() {
        SimulatedDisk disk = new SimulatedDisk();
        LogFixture f = LogFixture.open(disk);
        f.log.append(LogFixture.entries(1, 3, 1, 100));
        f.log.sync();
        SimulatedDisk crashed = disk.killed();
        byte[] segment = crashed.bytes(SegmentHeader.fileName(1));
        segment[472] = RecordFormat.VERSION;
        crashed.put(SegmentHeader.fileName(1), segment);
        LogInspector.Report report = LogInspector.of(crashed).verify();
        assertThat(report.intact()).as(report.lines().toString()).isTrue();
        assertThat(report.lines())
                .contains("torn: log-000000000001.seg at offset 472, behind entry 3; it was never acknowledged, and a"
                        + " start cuts it off");
        LogFixture.open(crashed).close();
        assertThat(LogInspector.of(crashed).verify().lines()).noneMatch(line -> line.startsWith("torn"));
    }

    @Test
    void directoryOfRunningNodeIsReportedAsInUse(@TempDir Path directory) throws Exception {
        try (LogFixture f = LogFixture.open(NioDirectory.open(directory))) {
            f.log.append(LogFixture.entries(1, 5, 1, 10));
            LogInspector.Report report = LogInspector.of(directory).verify();
            assertThat(report.intact()).isFalse();
            assertThat(report.lines())
                    .singleElement()
                    .asString()
                    .contains("in use by node node01, process ")
                    .contains("stop that one first");
            List<String> dumped = new ArrayList<>();
            assertThat(LogInspector.of(directory).dump(dumped::add)).isFalse();
            assertThat(dumped).isEqualTo(report.lines());
            assertThat(NioDirectory.open(directory).lock("another"))
                    .as("still locked")
                    .contains("node01");
        }
        assertThat(LogInspector.of(directory).verify().intact()).isTrue();
    }

    @Test
    void everyRecordIsALineOfTheDump() {
        List<String> lines = dump(stoppedNode());
        assertThat(lines).anyMatch(line -> line.matches("  \\d+: entry 62, term 1, time 620, 27 bytes 01[0-9a-f]*"));
        assertThat(lines).anyMatch(line -> line.startsWith("log-"));
    }

    @Test
    void realDirectoriesAreInspectedAndMissingOnesNotCreated(@TempDir Path directory) throws Exception {
        try (LogFixture f = LogFixture.open(NioDirectory.open(directory))) {
            f.log.append(LogFixture.entries(1, 5, 1, 10));
        }
        assertThat(LogInspector.of(directory).verify().intact()).isTrue();
        assertThatThrownBy(() -> LogInspector.of(directory.resolve("absent"))).isInstanceOf(NoSuchFileException.class);
        assertThat(directory.resolve("absent")).doesNotExist();
        Path other = java.nio.file.Files.createDirectory(directory.resolve("other"));
        assertThat(LogInspector.of(other).verify().lines()).last().asString().contains("is no data directory");
    }
}
