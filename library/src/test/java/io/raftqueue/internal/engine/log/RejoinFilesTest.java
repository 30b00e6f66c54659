package io.raftqueue.internal.engine.log;

import static io.raftqueue.internal.engine.log.MissingBodiesTest.format;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.engine.log.disk.DryRunDirectory;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the files of a node that replaces its log. */
class RejoinFilesTest {
    private static final UUID CLUSTER = new UUID(1, 2);
    private static final UUID OLD = new UUID(3, 4);

    private static DataDirectory open(SimulatedDisk disk) {
        return DataDirectory.open(disk, "n1", UUID::randomUUID);
    }

    private static SegmentedLog openLog(DataDirectory directory) {
        return directory.openLog(LogFixture.SMALL, LogQueueModel.BODIES, Runnable::run);
    }

    /** Returns a member's directory with segments, summaries, compacted files and a snapshot. */
    private static SimulatedDisk member() throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        try (DataDirectory directory = DataDirectory.open(disk, "n1", () -> OLD);
                SegmentedLog log = openLog(directory)) {
            directory.adoptCluster(CLUSTER);
            directory.recordTransport(StoredTransport.SHIPPED_STACK);
            log.saveTermAndVote(4, null);
            LogQueueModel queues = new LogQueueModel(log);
            for (int i = 0; i < 40; i++) {
                queues.send(1, 1, 500);
                queues.send(2, 1, 10);
            }
            queues.take(1, 30);
            queues.snapshot();
            LogFixture.reclaim(log, 4);
        }
        return disk;
    }

    private static void begin(SimulatedDisk disk) {
        try (DataDirectory directory = open(disk)) {
            directory.beginRejoin("a:1", "b:2");
        }
    }

    @Test
    void markerMatchesGoldenBytes() throws IOException {
        SimulatedDisk disk = member();
        begin(disk);
        assertThat(HexFormat.of().formatHex(disk.bytes("rejoin"), 0, 62))
                .isEqualTo("52514a01" + "0000000000000001" + "0000002a" + "00000000000000010000000000000002"
                        + "00000000000000030000000000000004" + "0003613a31" + "0003623a32" + "705c2a25");
        assertThat(RejoinMarker.read(disk)).isEqualTo(new RejoinMarker(CLUSTER, OLD, "a:1", "b:2"));
    }

    @Test
    void unreadableMarkerOpensNeitherLog() throws IOException {
        SimulatedDisk disk = member();
        begin(disk);
        disk.flip("rejoin", 20, 1);
        disk.flip("rejoin", SlotFile.SLOT_BYTES + 20, 1);
        assertThatThrownBy(() -> open(disk)).isInstanceOf(CorruptLogException.class);
    }

    @Test
    void renamedFilesAreACompleteDirectory() throws IOException {
        SimulatedDisk disk = member();
        disk.put("notes.txt", new byte[1]);
        begin(disk);
        open(disk).close();

        assertThat(disk.list())
                .filteredOn(name -> !name.startsWith(RejoinFiles.PREFIX))
                .containsOnly("FORMAT", "node.id", "raft-state", "rejoin", "reserve", "notes.txt");
        assertOldLogIsKept(disk);
        assertThatThrownBy(() -> StoppedLog.open(new DryRunDirectory(disk), LogQueueModel.BODIES, true))
                .hasMessageContaining("has not finished rejoining");
    }

    private static void assertOldLogIsKept(SimulatedDisk disk) {
        SimulatedDisk old = new SimulatedDisk();
        disk.list().stream()
                .filter(name -> name.startsWith(RejoinFiles.PREFIX))
                .forEach(name -> old.put(name.substring(RejoinFiles.PREFIX.length()), disk.bytes(name)));
        assertThat(format(old)).isEqualTo("raftqueue-data 3");
        try (DataDirectory directory = open(old);
                SegmentedLog log = openLog(directory)) {
            assertThat(directory.identity().incarnation()).isEqualTo(OLD);
            assertThat(log.lastIndex()).isEqualTo(81);
        }
    }

    @Test
    @Tag("gate")
    void powerCutAtEveryStepLeavesTheWholeOldLogOrANewIncarnation() throws IOException {
        SimulatedDisk original = member();
        Random random = new Random(1);
        for (int operation = 1; ; operation++) {
            SimulatedDisk disk = original.killed().faultIn(operation, SimulatedDisk.Fault.POWER_CUT);
            boolean finishing = false;
            try {
                begin(disk);
                SegmentedLog log = openLog(open(disk));
                finishing = true;
                log.finishRejoin();
                assertThat(format(disk)).isEqualTo("raftqueue-data 3");
                return;
            } catch (SimulatedDisk.PowerCut cut) {
                for (int survivors : List.of(0, 50, 100)) {
                    assertRecovers(disk.crash(write -> random.nextInt(100) < survivors), finishing);
                }
            }
        }
    }

    private static void assertRecovers(SimulatedDisk disk, boolean finishing) throws IOException {
        boolean marked = disk.list().contains("rejoin");
        if (marked) {
            assertThat(format(disk)).as("older releases read up to 4").isEqualTo("raftqueue-data 11");
        }
        try (DataDirectory directory = open(disk);
                SegmentedLog log = openLog(directory)) {
            assertThat(format(disk)).isEqualTo(marked ? "raftqueue-data 11" : "raftqueue-data 3");
            assertThat(directory.identity().clusterId()).isEqualTo(CLUSTER);
            assertThat(directory.identity().incarnation().equals(OLD)).isEqualTo(!marked && !finishing);
            assertThat(log.lastIndex()).isEqualTo(marked || finishing ? 0 : 81);
            assertThat(log.isRejoining()).isEqualTo(marked);
        }
        if (marked && !finishing) {
            assertOldLogIsKept(disk);
        } else if (!marked) {
            assertThat(disk.list()).noneMatch(name -> name.startsWith(RejoinFiles.PREFIX));
        }
    }
}
