package io.raftqueue.internal.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.log.disk.SimulatedDisk;
import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.MessageBody;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.queue.SendingCommand;
import io.raftqueue.internal.replica.status.PublishedStatus;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** An operator requests two snapshots while the disk thread is busy with a long task. */
class SnapshotsOnABusyDiskTest {
    private final NodeStory story = new NodeStory(1);

    private void send(SimulatedMember at, String queue, int count) {
        MessageBody body = new MessageBody(new byte[1_000], "application/octet-stream", Map.of(), 0, null);
        for (int i = 0; i < count; i++) {
            story.answered(story.submit(at, new Command.Send(queue, body), 20));
        }
    }

    private static CompletableFuture<Void> encodedSnapshot(SimulatedMember node) {
        CompletableFuture<Void> written = node.core.snapshots.take();
        node.encodings.remove().run();
        node.raftTasks.removeLast().run();
        return written;
    }

    /** Local callers wait for their results, but peers that need this member's vote and replica do not. */
    @Test
    void whileTheStateIsEncodedTheMemberCommitsAndAppliesNothing() {
        SimulatedMember node = story.leader();
        send(node, "default", 3);
        CompletableFuture<Void> written = node.core.snapshots.take();
        Runnable encoding = node.encodings.remove();
        long applied = node.core.state().appliedIndex();

        CompletableFuture<Result> late = story.send(node, 8, 10);
        story.passes(1);

        assertThat(node.core.consensus.commitIndex()).isGreaterThan(applied);
        assertThat(node.core.state().appliedIndex()).isEqualTo(applied);
        assertThat(late).isNotDone();

        encoding.run();
        story.answered(late);
        story.within(10, written::isDone);
        assertThat(node.core.log.snapshotIndex()).isEqualTo(applied);

        node.crash(false);
        node.start();
        story.within(30, () -> story.leaderOrNull() != null);
        assertThat(node.core.stored.of("default").depth()).isEqualTo(4);
    }

    /** Hashing a million delayed messages takes a third of a second. */
    @Test
    void aLargeStateIsHashedOnThatThreadToo() {
        SimulatedMember node = story.leader();
        MessageBody body = new MessageBody(new byte[1], "application/octet-stream", Map.of(), 0, null);
        var delayed = new SendingCommand.Sending(body, 1_000_000, -1);
        story.answered(
                story.submit(node, new SendingCommand.SendEach("default", Collections.nCopies(20_001, delayed)), 20));
        PublishedStatus board = new PublishedStatus(new CoreStatusSource(node.core));
        long applied = node.core.state().appliedIndex();

        board.post(node.core.now() + TimeUnit.SECONDS.toNanos(1), true);
        assertThat(board.status().stats()).containsEntry("state_hash_index", "0");
        node.encodings.remove().run();
        node.raftTasks.removeLast().run();

        assertThat(board.status().stats()).containsEntry("state_hash_index", "" + applied);
        assertThat(node.core.snapshots.encoding()).isFalse();
    }

    /** The snapshot is retried twice per second while messages are taken. */
    @Test
    void aFullDiskIsToldOnceAndNotAtEachTry() {
        SimulatedMember node = story.leader();
        try (var lines = new LoggedLines(SnapshotSchedule.class)) {
            node.disk.refuse("snapshot-");
            for (int i = 0; i < 5; i++) {
                send(node, "default", 1);
                CompletableFuture<Void> refused = node.core.snapshots.take();
                story.within(10, refused::isDone);
                assertThat(refused).isCompletedExceptionally();
            }
            assertThat(lines.told())
                    .singleElement()
                    .asString()
                    .contains("not enough disk space for a snapshot in /simulated");
            node.disk.refuse("none");
            CompletableFuture<Void> written = node.core.snapshots.take();
            story.within(10, written::isDone);
            assertThat(written).isCompleted();
            assertThat(lines.told()).isEmpty();
        }
    }

    @Test
    void whoeverWaitsForASnapshotHearsThatItLacksMemory() {
        SimulatedMember node = story.leader();
        send(node, "default", 1);
        CompletableFuture<Void> lacking = node.core.snapshots.take();
        node.encodings.remove().run();
        node.disk.faultIn(1, SimulatedDisk.Fault.NO_MEMORY);
        story.within(10, lacking::isDone);
        assertThat(lacking).isCompletedExceptionally();
    }

    /** The leader rewrites old messages so that the log can delete the settled ones after them. */
    @Test
    void oldMessagesAreAppendedAgainAfterALackOfMemory() {
        SimulatedMember node = story.leader();
        MessageBody old = new MessageBody(new byte[500], "application/octet-stream", Map.of(), 0, null);
        var delayed = new SendingCommand.Sending(old, 1_000_000, -1);
        story.answered(story.submit(node, new SendingCommand.SendEach("default", List.of(delayed)), 20));
        node.noMemoryForBodies = true;
        for (int i = 0; i < 10; i++) {
            send(node, "default", 1);
            story.answered(story.submit(node, new Command.Take("default", 1, 0), 20));
        }
        story.passes(10);
        assertThat(node.core.state().pinning(4096, 10)).isNotNull();
        node.noMemoryForBodies = false;
        story.within(20, () -> node.core.state().pinning(4096, 10) == null);
    }

    @Test
    void theNodeStartsAgainThoughAQueueCameAndWentBetweenThem() {
        SimulatedMember node = story.leader();
        send(node, "default", 1);
        CompletableFuture<Void> first = encodedSnapshot(node);
        Runnable writeFirst = node.diskTasks.removeLast();
        send(node, "temporary", 50);
        send(node, "default", 20);
        CompletableFuture<Void> second = encodedSnapshot(node);
        Runnable writeSecond = node.diskTasks.removeLast();
        story.answered(story.submit(node, new Command.DeleteQueue("temporary"), 20));
        writeFirst.run();
        writeSecond.run();
        story.passes(60);
        assertThat(first).isCompleted();
        assertThat(second).isCompleted();

        node.crash(false);
        node.start();

        story.within(30, () -> story.leaderOrNull() != null);
        assertThat(node.core.stored.of("default").depth()).isEqualTo(21);
    }
}
