package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.simulation.TestFiles;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Corrupts a stopped node's files. Either acknowledged data is recovered unchanged, or startup fails with an
 * explanation.
 */
@Tag("gate")
class LogCorruptionTest {
    private static String anyFile(SimulatedDisk disk, Random random) {
        List<String> names = disk.list();
        return names.get(random.nextInt(names.size()));
    }

    static void assertCorrupt(SimulatedDisk disk, String... messageParts) {
        assertThatThrownBy(() -> LogFixture.open(disk))
                .isInstanceOf(CorruptLogException.class)
                .hasMessageContainingAll(messageParts);
    }

    @Test
    void flippedBitsAreNeverServed() {
        SimulatedDisk stopped = StoppedNode.withEntries(true);
        Random random = new Random(1);
        int rejected = 0;
        for (int i = 0; i < 3000; i++) {
            SimulatedDisk corrupted = stopped.killed();
            String name = anyFile(corrupted, random);
            byte[] bytes = corrupted.bytes(name);
            int at = random.nextInt(bytes.length);
            bytes[at] ^= (byte) (1 << random.nextInt(8));
            corrupted.put(name, bytes);
            rejected += StoppedNode.starts(corrupted, "flip at " + at + " of " + name) ? 0 : 1;
        }
        assertThat(rejected).isGreaterThan(1000);
    }

    @Test
    void zeroedTruncatedAndOverwrittenRangesAreNeverServed() {
        SimulatedDisk stopped = StoppedNode.withEntries(false);
        Random random = new Random(2);
        int rejected = 0;
        for (int i = 0; i < 2000; i++) {
            SimulatedDisk corrupted = stopped.killed();
            String name = anyFile(corrupted, random);
            byte[] bytes = corrupted.bytes(name);
            int from = random.nextInt(bytes.length);
            int to = from + 1 + random.nextInt(bytes.length - from);
            switch (i % 4) {
                case 0 -> Arrays.fill(bytes, from, to, (byte) 0);
                case 1 -> bytes = Arrays.copyOf(bytes, from);
                case 2 -> bytes = Arrays.copyOf(bytes, bytes.length + from);
                default -> {
                    byte[] noise = new byte[to - from];
                    random.nextBytes(noise);
                    System.arraycopy(noise, 0, bytes, from, noise.length);
                }
            }
            corrupted.put(name, bytes);
            rejected += StoppedNode.starts(corrupted, "kind " + i % 4 + " in " + name + " from " + from + " to " + to)
                    ? 0
                    : 1;
        }
        assertThat(rejected).isGreaterThan(1000);
    }

    @Test
    void swappedAndMissingFilesAreNeverServed() {
        removeAndSwapFiles(StoppedNode.withEntries(true), StoppedNode::starts);
        removeAndSwapFiles(StoppedNode.withMessages(), StoppedNode::servesMessages);
    }

    private static void removeAndSwapFiles(SimulatedDisk stopped, BiConsumer<SimulatedDisk, String> check) {
        for (String one : stopped.list()) {
            SimulatedDisk missing = stopped.killed();
            missing.remove(one);
            check.accept(missing, "without " + one);
            for (String other : stopped.list()) {
                SimulatedDisk corrupted = stopped.killed();
                corrupted.put(one, stopped.bytes(other));
                corrupted.put(other, stopped.bytes(one));
                check.accept(corrupted, one + " and " + other + " swapped");
            }
        }
    }

    @Test
    void filesOfAnotherNodeAreRejected() {
        SimulatedDisk stopped = StoppedNode.withEntries(true);
        SimulatedDisk other = new SimulatedDisk();
        DataDirectory directory = DataDirectory.open(other, "node01", () -> new UUID(5, 5));
        SegmentedLog log = directory.openLog(LogFixture.SMALL, LogFixture.BODIES, Runnable::run);
        log.saveTermAndVote(3, null);
        log.append(LogFixture.entries(1, StoppedNode.LAST, 3, 149));
        log.close();
        directory.close();
        for (String name : stopped.list()) {
            SimulatedDisk corrupted = stopped.killed();
            if (other.list().contains(name) && !name.equals(DataDirectory.FORMAT_FILE)) {
                corrupted.put(name, other.bytes(name));
                boolean started = StoppedNode.starts(corrupted, name + " of another node");
                assertThat(started)
                        .as(name)
                        .isEqualTo(name.equals(DurableWatermark.NAME) || name.equals(ClockFile.NAME));
            }
        }
    }

    /** A power cut reverted the watermark, but the recovered entries counted as durable and were acknowledged. */
    @Test
    void corruptionOfRecoveredEntryIsDetected() {
        SimulatedDisk disk = new SimulatedDisk();
        LogFixture before = LogFixture.open(disk);
        before.log.append(LogFixture.entries(1, 5, 1, 100));
        before.log.sync();
        SimulatedDisk crashed = disk.crash(i -> false);
        assertThat(LogFixture.open(crashed).log.durableIndex()).isEqualTo(5);

        assertCorruptFifthEntryIsDetected(crashed);
    }

    @Test
    void corruptionRightAfterTruncationIsDetected() {
        SimulatedDisk disk = new SimulatedDisk();
        LogFixture f = LogFixture.open(disk);
        f.log.append(LogFixture.entries(1, 7, 1, 100));
        f.log.sync();
        f.log.truncateFrom(6);
        assertCorruptFifthEntryIsDetected(disk);
    }

    /** The truncated entries are the proof that the earlier ones were durable. */
    @Test
    void corruptionIsDetectedAfterAPowerCutAtAnyStepOfATruncation() {
        boolean interrupted = true;
        for (int step = 1; interrupted; step++) {
            SimulatedDisk disk = new SimulatedDisk();
            LogFixture f = LogFixture.open(disk);
            f.log.append(LogFixture.entries(1, 5, 1, 100));
            f.log.sync();
            f.log.append(LogFixture.entries(6, 7, 1, 100));
            f.log.sync();
            disk.faultIn(step, SimulatedDisk.Fault.POWER_CUT);
            LogFixture.runUntilPowerCut(disk.operations() + step, () -> f.log.truncateFrom(6));
            interrupted = disk.isOff();

            assertCorrupt(withCorruptFifthEntry(disk.crash(i -> false)), "entry 5 is broken");
        }
    }

    private static void assertCorruptFifthEntryIsDetected(SimulatedDisk killed) {
        assertCorrupt(withCorruptFifthEntry(killed.killed()), "entries up to 5 were on disk");
    }

    private static SimulatedDisk withCorruptFifthEntry(SimulatedDisk disk) {
        int record = RecordFormat.HEADER_BYTES + 100;
        disk.flip(SegmentHeader.fileName(1), SegmentHeader.BYTES + 5 * record - 1, 1);
        return disk;
    }

    @Test
    void corruptLastRecordOfKilledNodeIsDetected() {
        SimulatedDisk corrupted = StoppedNode.withEntries(false);
        String name = SegmentHeader.fileName(corrupted.list().stream()
                .mapToLong(SegmentHeader::sequenceOf)
                .filter(s -> s > 0 && corrupted.bytes(SegmentHeader.fileName(s))[SegmentHeader.BYTES] != 0)
                .max()
                .orElseThrow());
        byte[] bytes = corrupted.bytes(name);
        bytes[TestFiles.usedBytes(bytes) - 1] ^= 1;
        corrupted.put(name, bytes);
        assertCorrupt(
                corrupted,
                name + " at offset ",
                "entry " + StoppedNode.LAST + " is broken",
                "entries up to " + StoppedNode.LAST + " were on disk",
                "an older copy would lose");
    }

    @Test
    void corruptionAtRuntimeFailsTheLog() {
        SimulatedDisk disk = StoppedNode.withEntries(true);
        LogFixture f = LogFixture.open(disk, LogFixture.SMALL.withTailCacheBytes(0));
        disk.flip(SegmentHeader.fileName(1), 300, 4);
        SegmentedLog log = f.log;
        assertThatThrownBy(() -> {
                    for (long i = 1; i <= StoppedNode.LAST; i++) {
                        log.entry(i);
                    }
                })
                .isInstanceOf(CorruptLogException.class);
        assertThat(log.failure()).isInstanceOf(CorruptLogException.class);
    }

    @Test
    void corruptSnapshotsSummariesAndCompactedFilesAreNeverServed() {
        SimulatedDisk stopped = StoppedNode.withMessages();
        assertThat(StoppedNode.servesMessages(stopped.killed(), "whole")).isTrue();
        Random random = new Random(3);
        int rejected = 0;
        for (int i = 0; i < 3000; i++) {
            SimulatedDisk corrupted = stopped.killed();
            String name = anyFile(corrupted, random);
            byte[] bytes = corrupted.bytes(name);
            int at = random.nextInt(bytes.length);
            switch (i % 5) {
                case 0 -> bytes = Arrays.copyOf(bytes, at);
                case 1 -> Arrays.fill(bytes, at, Math.min(bytes.length, at + 512), (byte) 0);
                default -> bytes[at] ^= (byte) (1 << random.nextInt(8));
            }
            corrupted.put(name, bytes);
            rejected += StoppedNode.servesMessages(corrupted, "kind " + i % 5 + " at " + at + " of " + name) ? 0 : 1;
        }
        assertThat(rejected).isGreaterThan(1000);
    }

    /** The member could otherwise vote twice in a term. */
    @Test
    void memberWithoutTermAndVoteIsRejected() {
        SimulatedDisk disk = new SimulatedDisk();
        LogFixture f = LogFixture.open(disk);
        f.directory.adoptCluster(new UUID(5, 6));
        f.close();
        SimulatedDisk crashed = disk.killed();
        for (String name : disk.list()) {
            if (!name.equals(DataDirectory.FORMAT_FILE) && !name.equals(IdentityFile.NAME)) {
                crashed.remove(name);
            }
        }
        assertThat(LogInspector.of(crashed).verify().intact()).isFalse();
        assertCorrupt(crashed, "raft-state is damaged: it is missing, though this node is in cluster");
    }

    /** Messages that were compacted but not yet deleted from their source must not hide the loss of others. */
    @Test
    void missingCompactedFileIsDetectedDespiteDuplicates() {
        SimulatedDisk disk = new SimulatedDisk();
        LogQueueModel model = LogQueueModel.open(disk);
        for (int sends = 60; sends <= 120; sends += 60) {
            for (int i = 0; i < sends; i++) {
                model.send(i % 10 == 0 ? 2 : 1, 1, 150);
            }
            model.take(1, sends);
            model.snapshot();
            int reclaims = sends == 60 ? 4 : 2;
            LogFixture.reclaim(model.log, reclaims);
        }
        SimulatedDisk killed = disk.killed();
        assertThat(killed.list()).filteredOn(n -> n.startsWith("carried-")).hasSize(2);
        LogQueueModel.open(killed.killed()).checkBodies("with both");
        killed.remove(SegmentHeader.fileName(SegmentHeader.Kind.COMPACTED, 1));
        assertThatThrownBy(() -> LogQueueModel.openLog(killed))
                .isInstanceOf(CorruptLogException.class)
                .hasMessageContaining("messages of queue 2 wait by it, but are in no segment");
    }

    @Test
    void newerFormatIsReportedAndRejected() {
        SimulatedDisk disk = StoppedNode.withEntries(true);
        disk.put(DataDirectory.FORMAT_FILE, "raftqueue-data 99\n".getBytes(java.nio.charset.StandardCharsets.US_ASCII));
        assertThatThrownBy(() -> LogFixture.open(disk))
                .isInstanceOf(WrongDirectoryException.class)
                .hasMessageContaining("has format 99, this release reads up to 16");
    }

    /** Its checksum does not match this release's version, unlike that of a file whose version is merely damaged. */
    @Test
    void newerVersionOfAFileIsRejected() {
        SimulatedDisk segment = StoppedNode.withEntries(true);
        segment.flip(SegmentHeader.fileName(1), 11, 2);
        segment.flip(SegmentHeader.fileName(1), 60, 1);
        SimulatedDisk vote = StoppedNode.withEntries(true);
        vote.flip(TermAndVote.NAME, 3, 2);
        vote.flip(TermAndVote.NAME, 20, 1);
        assertThat(List.of(segment, vote))
                .allSatisfy(disk -> assertThatThrownBy(() -> LogFixture.open(disk))
                        .isInstanceOf(WrongDirectoryException.class)
                        .hasMessageContaining("format 3, this release reads up to 1"));
    }

    @Test
    void leftOverTemporaryFilesAreRemoved() {
        SimulatedDisk disk = StoppedNode.withEntries(true);
        disk.put("log-000000000099.seg.tmp", new byte[100]);
        disk.put("node.id.tmp", new byte[0]);
        assertThat(StoppedNode.starts(disk, "left-overs")).isTrue();
        assertThat(disk.list()).noneMatch(name -> name.endsWith(".tmp"));
    }

    @Test
    void anotherNodesDirectoryIsRejected() {
        SimulatedDisk disk = StoppedNode.withEntries(true);
        assertThatThrownBy(() -> DataDirectory.open(disk, "node02", UUID::randomUUID))
                .isInstanceOf(WrongDirectoryException.class)
                .hasMessageContaining("belongs to node node01, not to node02");
    }
}
