package io.raftqueue.internal.engine.log;

import static io.raftqueue.internal.engine.log.ChecksumFixups.FIXTURE_CHECKSUM;
import static io.raftqueue.internal.engine.log.LogFixture.runUntilPowerCut;
import static io.raftqueue.internal.engine.log.LogQueueModel.openLog;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk.Fault;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A killed process leaves directory entries and data that exist only in the page cache. The next process must fsync
 * them before relying on them, because a power cut can still undo them.
 */
@Tag("deterministic")
class RecoveryDurabilityTest {
    /** Kills a mixed workload at any operation, restarts, and cuts the power a few operations later. */
    @Test
    @Tag("slow")
    void aPowerCutDuringTheStartAfterAKillLosesNothing() {
        for (long seed = 1; seed <= 3; seed++) {
            SimulatedDisk reference = new SimulatedDisk();
            traffic(reference, seed);
            for (long n = 5; n <= reference.operations(); n += 3) {
                for (long m = 1; m <= 7; m += 2) {
                    killThenCutPower(seed, n, m);
                }
            }
        }
    }

    private static void traffic(SimulatedDisk disk, long seed) {
        LogQueueModel scenario = LogQueueModel.open(disk);
        Random random = new Random(seed);
        for (int step = 0; step < 60; step++) {
            if (step % 10 == 9) {
                scenario.snapshot();
                scenario.log.reclaim();
            } else {
                scenario.step(random);
            }
        }
    }

    private static void killThenCutPower(long seed, long n, long m) {
        SimulatedDisk disk = new SimulatedDisk().faultIn(n, Fault.POWER_CUT);
        runUntilPowerCut(n, () -> traffic(disk, seed));
        disk.restarted().faultIn(m, Fault.POWER_CUT);
        long recoveredIndex = 0;
        try {
            LogFixture next = openLog(disk);
            recoveredIndex = next.log.durableIndex();
            next.log.saveTermAndVote(next.log.term() + 1, null);
        } catch (SimulatedDisk.PowerCut cut) {
            assertThat(cut).hasMessageContaining("operation");
        }
        for (int pattern = 0; pattern < 6; pattern++) {
            Random random = new Random(n * 31 + m);
            int kept = pattern;
            String scenario = "seed " + seed + " killed at " + n + ", cut " + m + " later, pattern " + pattern;
            SimulatedDisk crashed = disk.crash(
                    i -> kept == 0 ? false : kept == 1 ? i > 0 : kept == 2 ? i > 1 : random.nextInt(6) < kept);
            LogQueueModel found = LogQueueModel.open(crashed);
            assertThat(found.log.lastIndex()).as(scenario).isGreaterThanOrEqualTo(recoveredIndex);
            found.checkBodies(scenario);
        }
    }

    /** The two copies of a record that spans sectors must never be in flight at the same time. */
    @Test
    void aRecordOfSeveralSectorsIsNeverTornInBothCopies() {
        String name = "n".repeat(1000);
        for (long n = 1; n <= 12; n++) {
            for (long m = 1; m <= 6; m++) {
                for (int pattern = 0; pattern < 20; pattern++) {
                    tornTwice(name, n, m, pattern);
                }
            }
        }
    }

    private static void tornTwice(String name, long n, long m, int pattern) {
        SimulatedDisk disk = new SimulatedDisk();
        DataDirectory.open(disk, name, () -> LogFixture.INCARNATION).close();
        start(disk, name, n);
        start(disk.restarted(), name, m);
        Random random = new Random(pattern);
        SimulatedDisk crashed = disk.crash(i -> random.nextBoolean());
        try (DataDirectory found = DataDirectory.open(crashed, name, UUID::randomUUID)) {
            assertThat(found.identity().name())
                    .as("killed at %s, cut at %s, pattern %s", n, m, pattern)
                    .isEqualTo(name);
        }
    }

    private static void start(SimulatedDisk disk, String name, long until) {
        disk.faultIn(until, Fault.POWER_CUT);
        try (DataDirectory directory = DataDirectory.open(disk, name, UUID::randomUUID)) {
            directory.adoptCluster(new UUID(7, 7));
        } catch (SimulatedDisk.PowerCut stopped) {
            assertThat(stopped).hasMessageContaining("operation");
        }
    }

    @Test
    void foreignTemporaryFilesAreKept() {
        SimulatedDisk disk = new SimulatedDisk();
        disk.put("thesis.tmp", new byte[] {1});
        disk.put("log-of-my-life.tmp", new byte[] {1});
        disk.put("snapshot-000000000007.snap.tmp", new byte[] {1});
        LogFixture.open(disk).close();
        LogFixture.open(disk).close();
        assertThat(disk.list()).contains("thesis.tmp", "log-of-my-life.tmp");
        assertThat(disk.list()).doesNotContain("snapshot-000000000007.snap.tmp");
    }

    /** An index with more than twelve digits is newer, although its file name sorts first. */
    @Test
    void theNewestSnapshotIsTheOneOfTheHighestIndex() throws Exception {
        SimulatedDisk disk = new SimulatedDisk();
        for (long index : new long[] {999_999_999_999L, 1_000_000_000_000L}) {
            SnapshotFile file = SnapshotBytes.installed(index);
            disk.put(SnapshotFile.fileName(index), SnapshotBytes.file(file, FIXTURE_CHECKSUM));
        }
        disk.put("snapshot-by-hand.snap", new byte[] {1});
        assertThat(SnapshotStore.find(disk, FIXTURE_CHECKSUM, new FailureGate(disk.path(), false))
                        .snapshot()
                        .index())
                .isEqualTo(1_000_000_000_000L);
    }
}
