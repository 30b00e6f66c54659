package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import io.raftqueue.internal.engine.log.disk.DiskFullException;
import io.raftqueue.internal.engine.log.disk.ReadFaults;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk.Fault;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** After a failure, a log no longer knows which of its files it needs. It leaves their deletion to the next start. */
@Tag("deterministic")
class FailedLogDeletionsTest {
    private final LogQueueModel leader = withBacklog(new SimulatedDisk(), 20);
    private SimulatedDisk disk;
    private LogQueueModel follower;
    private IncomingSnapshot receiver;
    private Interceptor interceptor = (operation, file) -> {};

    /** Runs before each call of the directory, and may fail it. The file is empty if the call names none. */
    private interface Interceptor {
        void before(String operation, String file) throws IOException;
    }

    private static LogQueueModel withBacklog(SimulatedDisk disk, int entries) {
        LogQueueModel model = LogQueueModel.open(disk);
        model.sendEntries(entries, 1, 2, 200);
        model.snapshot();
        return model;
    }

    private void receiveSnapshot() {
        disk = new SimulatedDisk();
        follower = withBacklog(disk, 12);
        receiver = follower.log.receiveSnapshot();
        LogFixture.transfer(leader.log, receiver, 4096);
    }

    /** Does what a failed node still does: it runs its queued background work, and closes. */
    private void shutDown() {
        if (follower.log.failure() == null) {
            follower.log.reclaim();
        } else {
            assertThatThrownBy(follower.log::reclaim).isInstanceOf(LogFailedException.class);
        }
        receiver.close();
        follower.close();
        assertThat(disk.open()).as("open files").isZero();
    }

    /** Starts the follower again, and returns whether it has the leader's snapshot. */
    private boolean assertOldOrNewBacklog(String context) {
        assertThat(disk.list()).as(context).noneMatch(name -> name.endsWith(DataDirectory.TEMPORARY));
        SimulatedDisk restarted = disk.killed();
        LogQueueModel found = LogQueueModel.open(restarted);
        boolean installed = found.applied == leader.applied;
        assertThat(found.waiting()).as(context).isEqualTo((installed ? leader : follower).waiting());
        found.checkBodies(context);
        assertThat(restarted.list("carried-", "")).as(context).hasSize(installed ? 1 : 0);
        return installed;
    }

    @ParameterizedTest
    @EnumSource(names = {"IO_ERROR", "NO_SPACE", "NO_MEMORY"})
    void aFailureAtAnyWriteOfAnInstallationLeavesTheOldBacklogOrTheNew(Fault fault) {
        List<Boolean> installed = new ArrayList<>();
        for (int operation = 1; ; operation++) {
            receiveSnapshot();
            long faultAt = disk.operations() + operation;
            disk.faultIn(operation, fault);
            Throwable failure = catchThrowable(receiver::install);
            if (disk.operations() < faultAt) {
                assertThat(failure).isNull();
                break;
            }
            if (failure != null) {
                assertThat(failure).isInstanceOfAny(LogException.class, OutOfMemoryError.class);
                shutDown();
                installed.add(assertOldOrNewBacklog(fault + " at operation " + operation));
            }
        }
        assertThat(installed).contains(false, true);
    }

    /** Until the index is reset, the received files count no live messages, so reclaiming would delete them. */
    @Test
    void anInstallationThatRunsOutOfMemoryAtAnyReadKeepsTheReceivedFiles() {
        var error = new OutOfMemoryError("Java heap space");
        int read = 1;
        for (; ; read++) {
            receiveSnapshot();
            List<Throwable> reported = new ArrayList<>();
            follower.log.onFailure(reported::add);
            atRead(read, () -> {
                throw error;
            });
            Throwable failure = catchThrowable(receiver::install);
            disk.readFaults().end();
            if (failure == null) {
                break;
            }
            shutDown();
            assertOldOrNewBacklog("read " + read);
            assertThat(reported).as("the node explains this error itself").containsExactly(error);
        }
        assertThat(read).isGreaterThan(2);
    }

    /** The transfer's only file is published when the installation begins. */
    @Test
    void aFailedLogLeavesTheFilesOfAnAbortedTransferToItsNextStart() {
        receiveSnapshot();
        for (int operation = 1; disk.list("carried-", ".seg").isEmpty(); operation++) {
            receiveSnapshot();
            disk.faultIn(operation, Fault.IO_ERROR);
            assertThatThrownBy(receiver::install).isInstanceOf(LogFailedException.class);
        }

        shutDown();

        assertThat(disk.list("carried-", ".seg")).hasSize(1);
        assertThat(assertOldOrNewBacklog("aborted")).isFalse();
    }

    /** Another thread's fsync may have consumed the error that should have stopped this one. */
    @Test
    void reclaimingThatIsUnderWayWhenTheLogFailsDeletesNothing() {
        disk = new SimulatedDisk();
        follower = LogQueueModel.open(disk);
        for (int i = 0; i < 12; i++) {
            follower.send(1, 2, 50);
            follower.send(2, 1, 900);
        }
        follower.sendEntries(8, 2, 1, 900);
        follower.take(2, 20);
        follower.snapshot();
        LogFixture.reclaim(follower.log, 4);
        follower.take(1, 23);
        follower.snapshot();
        List<String> compacted = disk.list("carried-", ".seg");
        ReadFaults faults = disk.readFaults();
        faults.observe((operation, file) -> {
            if (file.startsWith("carried-") && !compacted.contains(file)) { // the copy is published
                faults.end();
                disk.faultIn(1, Fault.IO_ERROR);
                assertThatThrownBy(() -> follower.log.saveTermAndVote(9, null)).isInstanceOf(LogFailedException.class);
            }
        });

        assertThatThrownBy(() -> LogFixture.reclaim(follower.log, 4)).isInstanceOf(LogFailedException.class);

        assertThat(disk.list()).containsAll(compacted);
        follower.close();
        SimulatedDisk restarted = disk.killed();
        LogQueueModel found = LogQueueModel.open(restarted);
        LogFixture.reclaim(found.log, 4);
        found.checkBodies("restarted");
        assertThat(restarted.list("carried-", ".seg")).hasSize(1);
    }

    /** A segment above the usual size is deleted when it is not needed, and on some file systems even that needs space. */
    @Test
    void aDiskThatStaysFullAfterTheSnapshotIsRenamedKeepsTheReceivedFiles() {
        disk = new SimulatedDisk();
        try (var withLargerSegments = LogQueueModel.open(disk, LogFixture.SMALL.withSegmentBytes(8192))) {
            withLargerSegments.sendEntries(12, 1, 2, 200);
        }
        disk = disk.killed();
        receiveThroughInterceptor(leader);
        interceptor = (operation, file) -> {
            if (hasRenamedSnapshot() && (operation.equals("sync") || file.startsWith("log-"))) {
                throw new DiskFullException("No space left on device");
            }
        };

        Throwable failure = catchThrowable(receiver::install);
        shutDown();

        assertThat(assertOldOrNewBacklog("full")).isTrue();
        assertThat(failure).isInstanceOf(LogFailedException.class);
    }

    private void receiveThroughInterceptor(LogQueueModel sender) {
        follower = LogQueueModel.open((DiskDirectory) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {DiskDirectory.class}, (proxy, method, arguments) -> {
                    interceptor.before(
                            method.getName(), arguments != null && arguments[0] instanceof String file ? file : "");
                    try {
                        return method.invoke(disk, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                }));
        receiver = follower.log.receiveSnapshot();
        LogFixture.transfer(sender.log, receiver, 1 << 20);
    }

    private boolean hasRenamedSnapshot() {
        return disk.list().contains(SnapshotFile.fileName(leader.applied));
    }

    @Test
    void anErrorFailsTheLogEvenIfNoMemoryIsLeftToDescribeIt() {
        disk = new SimulatedDisk();
        receiveThroughInterceptor(leader);
        interceptor = (operation, file) -> {
            if (hasRenamedSnapshot() && operation.equals("sync")) {
                interceptor = (later, any) -> {};
                throw new IndescribableException();
            }
        };

        assertThatThrownBy(receiver::install).isInstanceOf(OutOfMemoryError.class);
        shutDown();

        assertThat(assertOldOrNewBacklog("no memory")).isTrue();
    }

    @SuppressWarnings("OverrideThrowableToString") // the message of a failed log is built from it
    private static final class IndescribableException extends IOException {
        private static final long serialVersionUID = 1L;

        @Override
        public String toString() {
            throw new OutOfMemoryError("Java heap space");
        }
    }

    /** A node that closes aborts its transfer while its other threads still use the disk. An exception would skip the rest of the close. */
    @Test
    void aTransferClosesQuietlyIfTheLogFailsMeanwhile() {
        var sender = LogQueueModel.open(new SimulatedDisk(), LogFixture.SMALL.withSegmentBytes(8 << 20));
        sender.sendEntries((int) (CompactedFileWriter.FILE_BYTES >> 20) + 1, 1, 1, 1 << 20);
        sender.snapshot();
        disk = new SimulatedDisk();
        receiveThroughInterceptor(sender);
        interceptor = (operation, file) -> {
            if (operation.equals("sync")) { // both files are published, and the installation gives them up
                throw new DiskFullException("No space left on device");
            }
            if (operation.equals("delete")
                    && file.equals(disk.list("carried-", ".seg").get(0))) {
                disk.faultIn(1, Fault.IO_ERROR);
                assertThatThrownBy(() -> follower.log.saveTermAndVote(9, null)).isInstanceOf(LogFailedException.class);
            }
        };

        assertThatThrownBy(receiver::install).isInstanceOf(NoSpaceException.class);

        assertThat(disk.list("carried-", ".seg")).hasSize(1);
    }

    private void atRead(int number, Runnable action) {
        int[] reads = new int[1];
        disk.readFaults().observe((operation, file) -> {
            if (file.startsWith("carried-") && ++reads[0] == number) {
                action.run();
            }
        });
    }
}
