package io.raftqueue.internal.engine.log;

import static io.raftqueue.internal.engine.log.LogQueueModel.openLog;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.log.disk.NioDirectory;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk.Fault;
import io.raftqueue.simulation.ChildJvm;
import java.io.BufferedReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Shows that this log has neither the eleven data-loss defects of jgroups-raft's FileBasedLog nor its large snapshots.
 */
class EngineDefectsTest {
    private final SimulatedDisk disk = new SimulatedDisk(true);

    @Test
    void fsyncIsOnUnlessItIsTurnedOff() {
        LogFixture f = LogFixture.open(disk);
        f.log.saveTermAndVote(1, null);
        f.log.append(LogFixture.entries(1, 3, 1, 100));
        f.log.sync();
        assertThat(disk.trace())
                .filteredOn(op -> !op.contains(DurableWatermark.NAME))
                .last()
                .isEqualTo("force log-000000000001.seg");
        assertThat(LogFixture.open(disk.crash(n -> false)).log.lastIndex()).isEqualTo(3);
    }

    @Test
    void anErrorStopsTheLogAndAShortWriteIsContinued() {
        LogFixture f = LogFixture.open(disk);
        f.log.saveTermAndVote(1, null);
        disk.faultIn(1, Fault.SHORT_WRITE);
        f.log.append(LogFixture.entries(1, 3, 1, 100));
        f.log.sync();
        disk.faultIn(1, Fault.IO_ERROR);
        assertThatThrownBy(() -> f.log.append(LogFixture.entries(4, 4, 1, 100))).isInstanceOf(LogFailedException.class);
        assertThat(f.log.failure()).isNotNull();
        assertThat(f.log.lastIndex()).isEqualTo(3);
        assertThat(LogFixture.open(disk.crash(n -> false)).log.lastIndex()).isEqualTo(3);
    }

    @Test
    void snapshotIsDurableBeforeSegmentsAreDeleted() {
        LogQueueModel model = LogQueueModel.open(disk);
        model.sendEntries(50, 1, 1, 200);
        model.take(1, 50);
        int before = disk.trace().size();
        model.snapshot();
        LogFixture.reclaim(model.log, 3);
        List<String> trace = disk.trace().subList(before, disk.trace().size());
        String name = SnapshotFile.fileName(51);
        int forced = trace.indexOf("force " + name + ".tmp");
        int renamed = trace.indexOf("rename " + name + ".tmp " + name);
        int synced = renamed + trace.subList(renamed, trace.size()).indexOf("sync directory");
        int deleted = trace.indexOf("delete log-000000000001.seg");
        assertThat(List.of(0, forced, renamed, synced, deleted)).isSorted();
        assertThat(trace.indexOf("force log-000000000001.seg"))
                .as("the log was fsynced first")
                .isLessThan(forced);
    }

    @Test
    void nothingIsAppliedTwiceAfterSnapshotAndCrash() {
        LogQueueModel model = LogQueueModel.open(disk);
        model.sendEntries(20, 1, 1, 50);
        model.snapshot();
        LogQueueModel again = LogQueueModel.open(disk.crash(n -> false));
        assertThat(again.applied).isEqualTo(20);
        assertThat(again.queues.get(1L)).containsExactly(1, 21);
        assertThat(again.log.entry(20)).as("the entries may still be there").isNotNull();
    }

    @Test
    void aFlippedBitIsNeverServed() {
        LogFixture f = LogFixture.open(disk);
        f.log.append(LogFixture.entries(1, 10, 1, 100));
        f.close();
        for (int at : new int[] {SegmentHeader.BYTES + 8, SegmentHeader.BYTES + 60}) {
            SimulatedDisk corrupted = disk.killed();
            corrupted.flip(SegmentHeader.fileName(1), at, 16);
            assertThatThrownBy(() -> LogFixture.open(corrupted)).isInstanceOf(CorruptLogException.class);
        }
    }

    @Test
    void droppingThePrefixCopiesNothing() {
        LogQueueModel model = LogQueueModel.open(disk);
        model.sendEntries(200, 1, 1, 200);
        model.take(1, 200);
        model.snapshot();
        model.log.reclaim();
        model.log.reclaim();
        int before = disk.trace().size();
        model.log.reclaim();
        assertThat(disk.trace().subList(before, disk.trace().size()))
                .isNotEmpty()
                .allMatch(op -> op.startsWith("delete ") || op.equals("sync directory"));
    }

    @Test
    void secondProcessIsRejectedImmediately(@TempDir Path directory) throws Exception {
        Process holder = ChildJvm.of(DirectoryHolder.class, directory.toString())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        try (BufferedReader out = holder.inputReader(StandardCharsets.US_ASCII)) {
            assertThat(out.readLine()).isEqualTo("held");
            assertThatThrownBy(() -> LogFixture.open(NioDirectory.open(directory)))
                    .isInstanceOf(DirectoryInUseException.class)
                    .hasMessageContaining("in use by node node01, process " + holder.pid());
        } finally {
            holder.destroyForcibly().waitFor();
        }
        LogFixture.open(NioDirectory.open(directory)).close();
    }

    @Test
    void rejectedNodeInSameProcessDoesNotReleaseTheLock(@TempDir Path directory) throws Exception {
        try (LogFixture f = LogFixture.open(NioDirectory.open(directory))) {
            assertThatThrownBy(() -> LogFixture.open(NioDirectory.open(directory)))
                    .isInstanceOf(DirectoryInUseException.class);
            Process other = ChildJvm.of(DirectoryHolder.class, directory.toString())
                    .redirectErrorStream(true)
                    .start();
            String output = new String(other.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
            assertThat(output).contains("DirectoryInUseException").doesNotContain("held");
            assertThat(other.waitFor()).isEqualTo(1);
            assertThat(f.log.failure()).isNull();
        }
    }

    /** A process that holds the directory open until it is killed. */
    static final class DirectoryHolder {
        private DirectoryHolder() {}

        public static void main(String[] args) throws Exception {
            LogFixture.open(NioDirectory.open(Path.of(args[0])));
            System.out.println("held");
            System.in.read();
        }
    }

    @Test
    void theCacheIsBoundedInBytesAndNeverDisagreesWithTheLog() {
        LogOptions small = LogFixture.SMALL.withSegmentBytes(1 << 20).withTailCacheBytes(10_000);
        LogFixture f = LogFixture.open(new SimulatedDisk(), small, LogFixture.BODIES);
        TailCache cache = new TailCache(10_000);
        for (long i = 1; i <= 100; i++) {
            Entry entry = LogFixture.entry(i, 1, 1000);
            cache.add(entry);
            f.log.append(List.of(entry));
        }
        assertThat(cache.get(100)).isNotNull();
        assertThat(cache.get(90)).isNull();
        f.log.truncateFrom(95);
        f.log.append(LogFixture.entries(95, 97, 2, 500));
        List<Long> terms = new ArrayList<>();
        for (long i = 94; i <= 97; i++) {
            terms.add(f.log.entry(i).term());
            assertThat(f.log.termAt(i)).isEqualTo(f.log.entry(i).term());
        }
        assertThat(terms).containsExactly(1L, 2L, 2L, 2L);
        assertThat(f.log.entry(98)).isNull();
    }

    @Test
    void anInstalledSnapshotSurvivesTheNextRestart() {
        LogQueueModel leader = LogQueueModel.open(new SimulatedDisk());
        leader.send(1, 5, 40);
        leader.snapshot();
        LogFixture f = openLog(disk);
        LogFixture.install(leader.log, f.log, 1 << 20);
        LogQueueModel follower = new LogQueueModel(f.log);
        follower.send(1, 1, 10);
        f.log.sync();
        SimulatedDisk next = disk;
        for (int restart = 1; restart <= 3; restart++) {
            next = next.crash(n -> false);
            LogQueueModel again = LogQueueModel.open(next);
            assertThat(again.log.lastIndex()).isEqualTo(2);
            assertThat(again.queues.get(1L)).containsExactly(1, 7);
            again.checkBodies("restart " + restart);
        }
    }

    @Test
    void unpublishedTemporaryFilesAreIgnored() {
        LogQueueModel model = LogQueueModel.open(disk);
        model.send(1, 3, 40);
        model.snapshot();
        model.send(1, 3, 40);
        model.log.sync();
        SimulatedDisk crashed = disk.crash(n -> false);
        crashed.put(SnapshotFile.fileName(2) + ".tmp", new byte[10]);
        crashed.put("log-000000000001.idx.tmp", new byte[0]);
        crashed.put("carried-000000000001.seg.tmp", new byte[100]);
        LogQueueModel again = LogQueueModel.open(crashed);
        assertThat(again.queues.get(1L)).containsExactly(1, 7);
        again.checkBodies("with left-overs");
        assertThat(crashed.list()).noneMatch(name -> name.endsWith(".tmp"));
    }

    @Test
    void aCommitIndexAheadOfTheDiskDoesNoHarm() {
        LogFixture f = LogFixture.open(disk);
        f.log.saveTermAndVote(1, null);
        f.log.append(LogFixture.entries(1, 3, 1, 100));
        f.log.committed(5); // committed by the other members
        f.log.sync();
        f.log.append(LogFixture.entries(4, 5, 1, 100));
        LogFixture after = LogFixture.open(disk.crash(n -> false));
        assertThat(after.log.lastIndex()).isEqualTo(3);
        after.log.append(LogFixture.entries(4, 5, 1, 100));
        assertThat(after.log.lastIndex()).isEqualTo(5);
    }

    @Test
    void snapshotSizeIsIndependentOfBacklog() {
        List<Integer> sizes = new ArrayList<>();
        for (int waiting : new int[] {10, 1000}) {
            var own = new SimulatedDisk();
            LogQueueModel model = LogQueueModel.open(own);
            model.send(1, waiting, 200);
            model.snapshot();
            sizes.add(own.bytes(SnapshotFile.fileName(1)).length);
        }
        assertThat(sizes)
                .as("bytes of a snapshot, with 10 and 1,000 messages of 200 bytes waiting")
                .allMatch(bytes -> bytes < 200);
    }
}
