package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.queue.TestCommands.sendCopies;
import static io.raftqueue.internal.engine.queue.TestCommands.timedSend;
import static io.raftqueue.internal.engine.replica.Bodies.zeros;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.StorageFullException;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.engine.replica.runtime.ReplicasFixture;
import io.raftqueue.internal.engine.replica.status.PublishedStatus;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Snapshots, hashes and rewrites while the threads that do them are busy or fail. */
@Tag("deterministic")
class SnapshotsOnBusyDiskTest {
    private final NodeScenario scenario = new NodeScenario(1);
    private final SimulatedMember node = scenario.leader();

    private void send(String queue, int count) {
        for (int i = 0; i < count; i++) {
            scenario.apply(new Command.Send(queue, zeros(1_000)));
        }
    }

    @Test
    void memberAppliesWhileItsSnapshotIsWritten() {
        send("default", 3);
        CompletableFuture<Void> written = node.core.snapshots.take();
        Runnable writing = node.diskTasks.removeLast();
        long applied = node.core.state().appliedIndex();

        scenario.awaitResult(scenario.send(node, 8, 10));

        assertThat(written).isNotDone();
        writing.run();
        assertThat(written).isCompleted();
        assertThat(node.core.log.snapshotIndex()).isEqualTo(applied);

        restart();
        assertThat(node.core.stateWatcher.of("default").depth()).isEqualTo(4);
    }

    /** Only a snapshot moves the locations of new messages from the heap to the disk. */
    @Test
    void memberStopsApplyingOnlyWhileASlowSnapshotWouldExhaustItsHeap() {
        restartWithSmallHeap();
        send("default", 1);
        var unused = node.core.snapshots.take();
        Runnable writing = node.diskTasks.removeLast();

        var body = new MessageBody(new byte[1], "", Map.of(), 0, null);
        var interleaved = IntStream.range(0, 100)
                .mapToObj(i -> new SendingCommand.TargetedSend("q" + i % 4, body))
                .toList();
        for (int i = 0; i < 100 && node.core.log.unstoredIndexBytes() <= node.heapBytes / 16; i++) {
            scenario.apply(new SendingCommand.SendMany("q0", interleaved));
        }
        CompletableFuture<Result> send = scenario.send(node, 1, 60);
        scenario.advance(1);
        assertThat(send).isNotDone();

        writing.run();
        assertThat(scenario.awaitResult(send)).isInstanceOf(Result.Sent.class);
    }

    /** Each page of the state that changes after a snapshot has begun is copied, and counts until that snapshot ends. */
    @Test
    void copiesForEarlierSnapshotsDoNotExhaustTheHeap() {
        restartWithSmallHeap();
        scenario.apply(sendCopies(
                "default", 300, new SendingCommand.OutgoingMessage(ReplicasFixture.body("a"), 1_000_000, -1)));

        node.core.images.hash((hash, failure) -> {});
        for (int i = 0; i < 100; i++) {
            scenario.within(10, node.core.snapshots.take()::isDone);
            scenario.apply(timedSend("default", 1_000_000, -1));
        }

        assertThat(node.core.stateWatcher.of("default").deliveries().delayed()).isEqualTo(400);

        var unused = node.core.images.open(); // copies count for as long as any image is open
        for (int i = 0; i < 100 && !node.core.images.exhaustHeap(); i++) {
            node.core.images.hash((hash, failure) -> {});
            scenario.apply(timedSend("default", 1_000_000, -1));
        }
        assertThat(node.core.images.exhaustHeap()).isTrue();
    }

    private void restartWithSmallHeap() {
        node.heapBytes = 200_000;
        restart();
    }

    private void restart() {
        node.crash(false);
        node.start();
        scenario.awaitLeader();
    }

    /** Hashing a million delayed messages takes a third of a second. */
    @Test
    void largeStateIsHashedOnEncodingThread() {
        var delayed = new SendingCommand.OutgoingMessage(zeros(1), 1_000_000, -1);
        scenario.apply(node, sendCopies("default", 50_000, delayed), 20);
        PublishedStatus published = new PublishedStatus(new CoreStatusSource(node.core));
        long applied = node.core.state().appliedIndex();

        published.publish(node.core.now(), true);
        published.publish(node.core.now() + TimeUnit.SECONDS.toNanos(1), true); // no entry has arrived since
        assertThat(published.status().stats()).containsEntry("state_hash_index", "0");
        node.encodings.remove().run();
        node.raftTasks.removeLast().run();

        assertThat(published.status().stats()).containsEntry("state_hash_index", "" + applied);
    }

    /** The snapshot is retried twice per second while messages are taken. */
    @Test
    void fullDiskIsLoggedOnce() {
        try (var lines = new LoggedLines(SnapshotSchedule.class)) {
            node.disk.rejectFilesWithPrefix("snapshot-");
            for (int i = 0; i < 5; i++) {
                send("default", 1);
                var failed = new CompletableFuture<Void>();
                new ReplicaFacade(node.core).snapshot(failed);
                scenario.within(10, failed::isDone);
                assertThat(failed)
                        .failsWithin(Duration.ZERO)
                        .withThrowableThat()
                        .withCauseInstanceOf(StorageFullException.class);
            }
            assertThat(lines.drain())
                    .singleElement()
                    .asString()
                    .contains("not enough disk space for a snapshot in /simulated");
            node.disk.rejectFilesWithPrefix("none");
            CompletableFuture<Void> written = node.core.snapshots.take();
            scenario.within(10, written::isDone);
            assertThat(written).isCompleted();
            assertThat(lines.drain()).isEmpty();
        }
    }

    @Test
    void snapshotFailsOnOutOfMemory() {
        send("default", 1);
        CompletableFuture<Void> snapshot = node.core.snapshots.take();
        node.disk.faultIn(1, SimulatedDisk.Fault.NO_MEMORY);
        scenario.within(10, snapshot::isDone);
        assertThat(snapshot).isCompletedExceptionally();
    }

    /** The leader rewrites old messages so that the log can delete the settled ones after them. */
    @Test
    void rewriteResumesAfterOutOfMemory() {
        var delayed = new SendingCommand.OutgoingMessage(zeros(500), 1_000_000, -1);
        scenario.apply(node, new SendingCommand.SendEach("default", List.of(delayed)), 20);
        node.noMemoryForBodies = true;
        for (int i = 0; i < 10; i++) {
            send("default", 1);
            scenario.apply(node, new Command.Take("default", 1, 0), 20);
        }
        scenario.advance(10);
        assertThat(node.core.state().findPinningBodies(4096, 10)).isNotEmpty();
        node.noMemoryForBodies = false;
        scenario.within(20, () -> node.core.state().findPinningBodies(4096, 10).isEmpty());
    }

    @Test
    void nodeRestartsAfterQueueWasDeletedBetweenSnapshots() {
        send("default", 1);
        CompletableFuture<Void> first = node.core.snapshots.take();
        Runnable writeFirst = node.diskTasks.removeLast();
        send("temporary", 50);
        send("default", 20);
        CompletableFuture<Void> second = node.core.snapshots.take();
        Runnable writeSecond = node.diskTasks.removeLast();
        scenario.apply(node, new Command.DeleteQueue("temporary"), 20);
        writeFirst.run();
        writeSecond.run();
        scenario.advance(60);
        assertThat(first).isCompleted();
        assertThat(second).isCompleted();

        restart();

        assertThat(node.core.stateWatcher.of("default").depth()).isEqualTo(21);
    }
}
