package io.raftqueue.internal.engine.log;

import static io.raftqueue.internal.engine.log.LogFixture.install;
import static io.raftqueue.internal.engine.log.LogFixture.transfer;
import static io.raftqueue.internal.engine.log.LogQueueModel.openLog;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.engine.log.SnapshotFile.LiveQueue;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk.Fault;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A lagging member receives the newest snapshot with all bodies in chunks, and installs it atomically. */
@Tag("gate")
class SnapshotTransferTest {
    private LogQueueModel leader = leader();
    private SimulatedDisk disk;
    private LogFixture f;

    @BeforeEach
    void useNewFollower() {
        disk = new SimulatedDisk();
        f = openLog(disk);
    }
    /** Returns a node with a snapshot and a partly compacted backlog in three queues. */
    private static LogQueueModel leader() {
        LogQueueModel scenario = LogQueueModel.open(new SimulatedDisk());
        scenario.log.saveTermAndVote(4, null);
        for (int i = 0; i < 120; i++) {
            scenario.send(1 + i % 3, 1 + i % 4, 20 + i);
        }
        scenario.take(1, 90);
        scenario.send(2, 1, 100_000);
        scenario.snapshot();
        LogFixture.reclaim(scenario.log, 4);
        return scenario;
    }

    private OutgoingSnapshot source() {
        return leader.log.openSnapshotSource(snapshot -> List.of());
    }

    private static void assertSameState(LogQueueModel follower, LogQueueModel expected, String scenario) {
        assertThat(LogQueueModel.encode(follower.queues)).as(scenario).isEqualTo(LogQueueModel.encode(expected.queues));
        follower.checkBodies(scenario);
    }

    @Test
    void emptyNodeInstallsSnapshotDurably() {
        for (int chunkBytes : new int[] {1, 7, 1000, 1 << 20}) {
            useNewFollower();
            StoredSnapshot snapshot = install(leader.log, f.log, chunkBytes);
            assertThat(snapshot.index()).isEqualTo(leader.applied);
            assertThat(snapshot.configuration()).containsExactly(9);
            assertThat(f.log.lastIndex()).isEqualTo(leader.applied);
            assertThat(f.log.firstIndex()).isEqualTo(leader.applied + 1);
            assertThat(f.log.snapshotTerm()).isEqualTo(4);
            assertThat(f.log.termAt(leader.applied)).isEqualTo(4);
            assertThat(f.log.lastTime()).isEqualTo(leader.applied * 10);
            LogQueueModel follower = new LogQueueModel(f.log);
            assertSameState(follower, leader, "chunks of " + chunkBytes);
            f.log.saveTermAndVote(4, null);
            follower.send(3, 2, 50);
            f.log.sync();
            // The installed snapshot survives two restarts.
            LogFixture again = openLog(disk.crash(n -> false));
            new LogQueueModel(again.log).checkBodies("restarted");
            assertThat(again.log.lastIndex()).isEqualTo(leader.applied + 1);
            again.close();
            LogFixture third = openLog(((SimulatedDisk) again.disk).crash(n -> false));
            assertThat(third.log.lastIndex()).isEqualTo(leader.applied + 1);
        }
    }

    @Test
    void chunkThatBeginsBeforeTheExpectedOffsetIsUsedFromThere() {
        IncomingSnapshot receiver = f.log.receiveSnapshot();
        try (OutgoingSnapshot source = source()) {
            for (long at = 0; !receiver.complete(); at += 700) {
                byte[] chunk = source.read(at, 1000);
                assertThat(receiver.write(at, chunk)).isEqualTo(at + chunk.length);
            }
        }
        receiver.install();
        assertSameState(new LogQueueModel(f.log), leader, "overlapping chunks");
    }

    /** Happens when a member returns after the entries that it lacks were compacted. */
    @Test
    void bodiesTheReceiverHasAreSkipped() {
        for (int bodyBytes :
                new int[] {500, 501}) { // the second size simulates a diverged history, which must not be reused
            leader = LogQueueModel.open(new SimulatedDisk());
            LogQueueModel follower = LogQueueModel.open(new SimulatedDisk());
            for (int i = 0; i < 400; i++) {
                leader.send(1 + i % 2, 2, 500);
                follower.send(1 + i % 2, 2, bodyBytes);
            }
            follower.snapshot();
            for (int i = 0; i < 50; i++) {
                leader.send(2, 1, 700);
                leader.take(1, 3);
            }
            leader.snapshot();
            IncomingSnapshot receiver = follower.log.receiveSnapshot();
            long sent = 0;
            try (OutgoingSnapshot source = source()) {
                while (!receiver.complete()) {
                    byte[] chunk = source.read(receiver.offset(), 10_000);
                    assertThat(chunk).isNotEmpty();
                    sent += chunk.length;
                    receiver.write(receiver.offset(), chunk);
                }
            }
            receiver.install();
            assertSameState(new LogQueueModel(follower.log), leader, "bodies of " + bodyBytes);
            if (bodyBytes == 500) {
                assertThat(sent).as("of some 360,000 bytes").isLessThan(80_000);
            }
        }
    }

    /** Space is available again and the snapshot replaced the buffered entries, so they must not be written. */
    @Test
    void memberWithFullDiskResumesAfterSnapshot() {
        f.log.append(LogFixture.entries(1, 3, 1, 100));
        disk.faultIn(1, SimulatedDisk.Fault.NO_SPACE);
        assertThatThrownBy(f.log::sync).isInstanceOf(NoSpaceException.class);
        install(leader.log, f.log, 1 << 20);
        f.log.sync();

        assertThat(f.log.hasSpaceFor(100)).isTrue();
        assertThat(f.log.tryAppend(List.of(LogFixture.entry(leader.applied + 1, 4, 100))))
                .isTrue();
    }

    @Test
    void messageSpanningManyChunksArrives() {
        leader = LogQueueModel.open(new SimulatedDisk());
        leader.send(1, 2, 6_000_000);
        leader.snapshot();
        install(leader.log, f.log, 512 << 10);
        assertSameState(new LogQueueModel(f.log), leader, "large");
    }

    @Test
    void hostileOrBrokenStreamsNeitherInstallNorHangNorThrow() {
        byte[] stream = LogFixture.transferred(leader.log, List.of(), 10 << 20);
        Random random = new Random(6);
        int installable = 0;
        for (int i = 0; i < 400; i++) {
            byte[] broken = stream.clone();
            for (int k = 0; k <= random.nextInt(3); k++) {
                broken[random.nextInt(Math.min(broken.length, 3000))] = (byte) random.nextInt(256);
            }
            if (i % 2 == 0) {
                ChecksumFixups.frames(broken);
            }
            useNewFollower();
            IncomingSnapshot receiver = f.log.receiveSnapshot();
            for (int chunk = 0; chunk < 40 && !receiver.complete() && receiver.offset() < broken.length; chunk++) {
                int from = (int) receiver.offset();
                receiver.write(from, Arrays.copyOfRange(broken, from, Math.min(broken.length, from + 100_000)));
            }
            assertThat(f.log.failure()).isNull();
            installable += receiver.complete() ? 1 : 0;
            receiver.close();
        }
        assertThat(installable)
                .as("only streams whose checksums were recomputed")
                .isLessThan(200);
    }

    /** Frames with valid checksums but invalid content must neither throw nor be installed. */
    @Test
    void invalidFramesRestartTheTransfer() {
        SnapshotFile file = SnapshotBytes.installed(9, new LiveQueue(4, 10, 13));
        byte[] none = SnapshotBytes.firstFrame(new TransferredSnapshot(file, List.of()));
        byte[] three = CompactedFileWriter.payload(4, 10, List.of(new byte[2], new byte[2], new byte[2]));
        byte[] shortened = Arrays.copyOf(three, three.length - 1);
        byte[] ofAnother = CompactedFileWriter.payload(5, 10, List.of(new byte[2], new byte[2], new byte[2]));
        byte[] withGap = CompactedFileWriter.payload(4, 11, List.of(new byte[2], new byte[2], new byte[2]));
        for (byte[] payload : List.of(new byte[3], new byte[19], shortened, ofAnother, withGap)) {
            IncomingSnapshot receiver = openLog(new SimulatedDisk()).log.receiveSnapshot();
            ByteBuffer stream = ByteBuffer.allocate(4096).putLong(TransferFormat.MAGIC);
            stream.put(none).put(TransferFormat.frame(TransferFormat.MESSAGES, payload));
            stream.put(TransferFormat.frame(TransferFormat.END, new byte[] {0, 0, 0, 0, 0, 0, 0, 3}));
            receiver.write(0, Arrays.copyOf(stream.array(), stream.position()));
            assertThat(receiver.complete()).as("%s bytes", payload.length).isFalse();
            assertThat(receiver.offset()).as("%s bytes", payload.length).isZero();
        }
    }

    @Test
    void chunksMayBeDuplicatedReorderedOrRequestedAgain() {
        Random random = new Random(5);
        IncomingSnapshot receiver = f.log.receiveSnapshot();
        try (OutgoingSnapshot source = source()) {
            while (!receiver.complete()) {
                long wrong = random.nextLong(receiver.offset() + 5000);
                receiver.write(wrong, source.read(wrong, 1 + random.nextInt(3000)));
                receiver.write(receiver.offset(), source.read(receiver.offset(), 1 + random.nextInt(3000)));
            }
        }
        receiver.install();
        assertSameState(new LogQueueModel(f.log), leader, "shuffled");
    }

    @Test
    void leaderDoesNotReclaimMessagesInTransfer() {
        byte[] state = LogQueueModel.encode(leader.queues);
        IncomingSnapshot receiver = f.log.receiveSnapshot();
        try (OutgoingSnapshot source = source()) {
            for (int i = 0; !receiver.complete(); i++) {
                receiver.write(receiver.offset(), source.read(receiver.offset(), 500));
                leader.take(1 + i % 3, 50);
                leader.send(1, 1, 30);
                leader.snapshot();
                leader.log.reclaim();
            }
        }
        receiver.install();
        LogQueueModel follower = new LogQueueModel(f.log);
        assertThat(LogQueueModel.encode(follower.queues)).isEqualTo(state);
        follower.checkBodies("as of the snapshot");
    }

    @Test
    void aLaggingNodeLosesItsOldLogAndNothingElse() {
        UUID candidate = new UUID(3, 3);
        f.log.saveTermAndVote(9, candidate);
        LogQueueModel old = new LogQueueModel(f.log);
        old.sendEntries(40, 1, 2, 100);
        old.snapshot();
        old.send(7, 1, 10);
        install(leader.log, f.log, 4096);
        assertSameState(new LogQueueModel(f.log), leader, "installed over an old log");
        assertThat(f.log.term()).isEqualTo(9);
        assertThat(f.log.votedFor()).isEqualTo(candidate);
        assertThat(disk.list()).filteredOn(SnapshotFile::isName).hasSize(1);
        assertThat(disk.list()).filteredOn(name -> name.endsWith(".idx")).isEmpty();
    }

    @Test
    void snapshotAlreadyInLogIsNotInstalled() {
        assertThat(install(leader.log, leader.log, 4096)).isNull();
        leader.checkBodies("untouched");
    }

    @Test
    void unfinishedOrCorruptTransferChangesNothing() {
        IncomingSnapshot unfinished = f.log.receiveSnapshot();
        try (OutgoingSnapshot source = source()) {
            unfinished.write(0, source.read(0, 3000));
            assertThatThrownBy(unfinished::install).hasMessageContaining("not arrived completely");
            IncomingSnapshot second = f.log.receiveSnapshot();
            byte[] chunk = source.read(0, 3000);
            chunk[100] ^= 1;
            assertThat(second.write(0, chunk)).as("restarts the transfer").isZero();
            second.close();
        }
        assertThat(disk.list()).noneMatch(name -> name.startsWith("carried-"));
        assertThat(f.log.lastIndex()).isZero();
    }

    @Test
    void aPowerCutAtAnyOperationLeavesTheOldStateOrTheNew() {
        int oldStates = 0;
        int newStates = 0;
        for (long n = 1; ; n++) {
            disk = new SimulatedDisk();
            LogQueueModel old = LogQueueModel.open(disk);
            for (int i = 0; i < 30; i++) {
                old.send(1 + i % 2, 2, 90);
            }
            old.take(1, 3);
            old.snapshot();
            old.take(2, 5);
            old.log.sync();
            disk.faultIn(n, Fault.POWER_CUT);
            boolean finished = false;
            try {
                install(leader.log, old.log, 4096);
                finished = true;
            } catch (SimulatedDisk.PowerCut stopped) {
                assertThat(stopped).hasMessageContaining("operation");
            }
            for (int pattern = 0; pattern < 4; pattern++) {
                Random random = new Random(n);
                int kept = pattern;
                SimulatedDisk after = disk.crash(i -> kept == 0 ? false : kept == 1 || random.nextInt(4) < kept);
                LogQueueModel found = LogQueueModel.open(after);
                boolean isNew = found.log.snapshotIndex() == leader.applied;
                assertThat(isNew || !finished).as("operation %s", n).isTrue();
                assertSameState(found, isNew ? leader : old, "operation " + n + " pattern " + pattern);
                oldStates += isNew ? 0 : 1;
                newStates += isNew ? 1 : 0;
                found.send(1, 1, 5);
                found.log.sync();
                LogQueueModel.open(after.crash(i -> false)).checkBodies("after it, operation " + n);
            }
            if (finished) {
                break;
            }
        }
        assertThat(oldStates).isGreaterThan(50);
        assertThat(newStates).isGreaterThan(20);
    }

    @Test
    void aFullDeviceDelaysTheTransferOnly() {
        disk.capacity(disk.totalBytes() - disk.usableBytes() + 70_000);
        IncomingSnapshot receiver = f.log.receiveSnapshot();
        try (OutgoingSnapshot source = source()) {
            for (int i = 0; i < 200 && !receiver.complete(); i++) {
                receiver.write(receiver.offset(), source.read(receiver.offset(), 4096));
            }
            assertThat(receiver.complete()).isFalse();
            assertThat(f.log.failure()).isNull();
            disk.capacity(1 << 30);
            while (!receiver.complete()) {
                receiver.write(receiver.offset(), source.read(receiver.offset(), 4096));
            }
        }
        receiver.install();
        assertSameState(new LogQueueModel(f.log), leader, "after space was freed");
    }

    /** An fsync that failed on a full disk has lost the written data, and a retry would falsely succeed. */
    @Test
    void aDeviceThatIsFullBetweenTwoFilesDelaysTheTransferOnly() {
        leader = LogQueueModel.open(new SimulatedDisk());
        leader.sendEntries(70, 1, 1, 1 << 20);
        leader.snapshot();
        SimulatedDisk traced = new SimulatedDisk(true);
        LogFixture first = openLog(traced);
        long opened = traced.operations();
        transfer(leader.log, first.log.receiveSnapshot(), 1 << 20);

        for (String operation : List.of("force carried-000000000001.seg.tmp", "create carried-000000000002.seg.tmp")) {
            int failingOperation = traced.trace().indexOf(operation);
            assertThat(failingOperation).isGreaterThanOrEqualTo((int) opened);
            useNewFollower();
            IncomingSnapshot receiver = f.log.receiveSnapshot();
            disk.faultIn(failingOperation + 1 - opened, SimulatedDisk.Fault.NO_SPACE);
            assertThat(transfer(leader.log, receiver, 1 << 20))
                    .as("reports no space to %s", operation)
                    .isTrue();
            receiver.install();
            assertSameState(LogQueueModel.open(disk.crash(n -> false)), leader, "no space to " + operation);
        }
    }

    @Test
    void aDeviceThatIsFullAtAnFsyncOfTheStateIsReported() {
        leader.send(1, 1, 10);
        leader.log.publish(leader.log.draftSnapshot(
                new StoredSnapshot(leader.applied, 4, 0, EncodedState.of(new byte[9 << 20]), new byte[] {9})));
        SimulatedDisk traced = new SimulatedDisk(true);
        assertThat(transfer(leader.log, openLog(traced).log.receiveSnapshot(), 1 << 20))
                .isFalse();

        int fsync = traced.trace().indexOf("force snapshot-000000000000.snap.tmp");
        assertThat(fsync).isPositive();
        disk = new SimulatedDisk().faultIn(fsync + 1L, Fault.NO_SPACE);
        assertThat(transfer(leader.log, openLog(disk).log.receiveSnapshot(), 1 << 20))
                .isTrue();
    }
}
