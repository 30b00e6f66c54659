package io.raftqueue.internal.engine.log;

import static io.raftqueue.internal.model.command.Subscriptions.subscriber;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk.Fault;
import io.raftqueue.internal.engine.queue.QueueState;
import io.raftqueue.internal.engine.replica.LogReplay;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MessageCodec;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.model.command.Subscriber;
import io.raftqueue.internal.model.command.Subscriptions;
import io.raftqueue.simulation.Threads;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntPredicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The subscribers of a topic share the slots of its messages. The real state runs on the real log, on a simulated disk. */
@Tag("deterministic")
class SharedBodiesTest {
    private static final int SEGMENT = 64 << 10;
    private static final LogOptions OPTIONS = LogFixture.SMALL.withSegmentBytes(SEGMENT);
    private static final UUID NODE = new UUID(1, 1);

    /** A queue whose name starts with "rare" gets one message in this many, and any other gets all. */
    private static final int RARE = 20;

    private static final class Node {
        final SimulatedDisk disk;
        final SegmentedLog log;
        final QueueState state;
        private final LogReplay replay;

        Node(SimulatedDisk disk, LogOptions options) {
            this.disk = disk;
            log = LogFixture.open(disk, options, CommandCodec::locate).log;
            StoredSnapshot snapshot = log.snapshot();
            state = snapshot == null ? new QueueState() : snapshot.state().decode(QueueState::restore);
            replay = new LogReplay(log, state);
            while (state.appliedIndex() < log.lastIndex()) {
                replay.apply(log.entry(state.appliedIndex() + 1));
            }
        }

        Node() {
            this(new SimulatedDisk(), OPTIONS);
        }

        Node restarted() {
            log.sync();
            return new Node(disk.crash(n -> false), log.options());
        }

        void apply(Command... commands) {
            long index = log.lastIndex() + 1;
            byte[] batch = CommandCodec.encode(new CommandBatch(NODE, 1, index, List.of(commands)));
            var entry = new Entry(index, 1, false, index, batch);
            log.append(List.of(entry));
            replay.apply(entry);
            assertThat(state.time()).as("the time after a replayed entry").isEqualTo(entry.time());
        }

        Node subscribe(String prefix, int queues) {
            for (int i = 0; i < queues; i++) {
                apply(Subscriptions.subscribe(
                        "t", subscriber(prefix + i, false, prefix.equals("rare") ? "kind=rare" : "kind=*")));
            }
            return this;
        }

        Node publish(int batches, int bytes) {
            for (int i = 0; i < batches; i++) {
                long first = state.stats("t").nextId();
                apply(new Command.SendAll(
                        "t",
                        LongStream.range(first, first + 7)
                                .mapToObj(number -> message(number, bytes, number % RARE == 0 ? "rare" : "usual"))
                                .toList()));
            }
            return this;
        }

        void drain(String queue) {
            apply(new Command.Take(queue, Integer.MAX_VALUE));
        }

        void snapshot() {
            long index = state.appliedIndex();
            log.publish(log.draftSnapshot(
                    new StoredSnapshot(index, 1, index, EncodedState.of(state.snapshot()), new byte[] {9})));
        }

        /** Does what a node does every few seconds, and returns the size of its log. */
        long reclaim() {
            for (int i = 0; i < 6; i++) {
                if (log.snapshotWouldFreeSpace()) {
                    snapshot();
                }
                log.reclaim();
            }
            return log.sizeInBytes();
        }

        boolean hasCompacted() {
            return !disk.list("carried-", "").isEmpty();
        }

        void checkBodies(String context) {
            for (ReplicatedQueueStats queue : state.allStats()) {
                for (StoredMessage message :
                        state.messages(queue.name(), EnumSet.of(StoredState.READY), 0, Integer.MAX_VALUE)) {
                    byte[] body = log.body(message.bodyQueue(), message.body());
                    assertThat(body == null ? null : number(body))
                            .as("%s: message %d of %s", context, message.id(), queue.name())
                            .isEqualTo(message.id() * (queue.name().startsWith("rare") ? RARE : 1));
                }
            }
        }
    }

    private static MessageBody message(long number, int bytes, String kind) {
        return new MessageBody(ByteBuffer.allocate(bytes).putLong(number).array(), "", Map.of("kind", kind), 1, null);
    }

    private static Long number(byte[] body) {
        return ByteBuffer.wrap(MessageCodec.decode(body).payload()).getLong();
    }

    @Test
    void tenSubscribersKeepOneCopyUntilTheLastHasDrained() {
        long one = new Node().subscribe("all", 1).publish(20, 4_000).log.sizeInBytes();
        Node node = new Node().subscribe("all", 10).publish(20, 4_000);
        node.snapshot();
        for (int i = 0; i < 10; i++) {
            assertThat(node.reclaim()).as("with %d drained", i).isEqualTo(one);
            node = i % 4 == 1 ? node.restarted() : node;
            node.checkBodies(i + " drained");
            node.drain("all" + i);
        }
        assertThat(one).isGreaterThan(8 * SEGMENT);
        assertThat(node.reclaim()).isLessThanOrEqualTo(2 * SEGMENT);
    }

    @ParameterizedTest
    @CsvSource({"1, true", "3, true", "10, false", "40, false"})
    void compactionCopiesForEachSubscriberOnlyIfThatSavesSpace(int stalled, boolean compacts) {
        Node node = new Node().subscribe("all", 1).subscribe("rare", stalled).publish(100, 1_000);
        long before = node.log.sizeInBytes();
        node.drain("all0");
        assertThat(node.reclaim()).isLessThanOrEqualTo(compacts ? before / 2 : before);
        assertThat(node.hasCompacted()).isEqualTo(compacts);
        node = node.restarted();
        node.checkBodies("restarted");
        for (int i = 0; i < stalled; i++) {
            node.drain("rare" + i);
        }
        assertThat(node.reclaim()).isLessThanOrEqualTo(2 * SEGMENT);
        assertThat(node.hasCompacted()).isFalse();
    }

    @Test
    void compactionWithoutRoomKeepsTheSegmentsAndSucceedsLater() {
        Node node = new Node().subscribe("all", 1).subscribe("rare", 3).publish(100, 1_000);
        node.drain("all0");
        node.snapshot();
        node.disk.rejectFilesWithPrefix("carried-");
        long before = node.reclaim();
        assertThat(node.hasCompacted()).isFalse();
        node.checkBodies("without room");
        node = node.restarted();
        assertThat(node.reclaim()).isLessThan(before / 2);
        node.checkBodies("compacted");
    }

    /** A backup is the stream that a lagging member gets. */
    @Test
    void backupHasTheMessagesOfEachSubscriber() throws IOException {
        Node node = new Node().subscribe("all", 2).subscribe("rare", 2).publish(30, 1_000);
        node.apply(new Command.Take("all0", 100), new Command.Take("rare1", 3));
        node.snapshot();
        var origin = new BackupOrigin(1_790_000_000_000L, new ClockCheckpoint(1, 700, 0, true));
        var empty = new Node();
        BackupReader.restore(new ByteArrayInputStream(LogFixture.backup(node.log, origin)), empty.log);
        Node restored = empty.restarted();
        assertThat(restored.state.allStats()).isEqualTo(node.state.allStats());
        restored.publish(3, 1_000).checkBodies("restored");
        List.of("all0", "all1", "rare0", "rare1").forEach(restored::drain);
        assertThat(restored.reclaim()).isLessThanOrEqualTo(SEGMENT);
    }

    /** Publishes messages of which {@code kind=a} selects half, at random. */
    private static void publishScattered(Node node, int batches) {
        var random = new Random(1);
        List<MessageBody> kinds = List.of(message(0, 8, "a"), message(0, 8, "b"));
        for (int i = 0; i < batches; i++) {
            node.apply(new Command.SendAll(
                    "t", random.ints(1_000, 0, 2).mapToObj(kinds::get).toList()));
        }
    }

    @Test
    @Tag("slow")
    @Tag("heavy")
    void aMillionScatteredMessagesTakeAFewMegabytes() {
        var node = new Node(new SimulatedDisk(), OPTIONS.withSegmentBytes(4 << 20));
        node.apply(Subscriptions.subscribe("t", subscriber("stalled", false, "kind=a")));
        publishScattered(node, 2_010);
        node.snapshot();
        for (Node each : List.of(node, node.restarted())) {
            assertThat(each.state.stats("stalled").depth()).isGreaterThan(1_000_000);
            assertThat(each.log.indexBytes() + each.state.heapUsage().total()).isLessThan(3 << 20);
        }
    }

    /** Their locations would take far more memory than the segment has bytes. */
    @Test
    @Tag("slow")
    @Tag("heavy")
    void segmentWithMoreCopiesThanCouldFitIsNotExamined() {
        var node = new Node();
        for (int i = 0; i < Subscriber.MAX_SUBSCRIBERS; i++) {
            node.apply(Subscriptions.subscribe("t", subscriber("s" + i, false, "kind=a")));
        }
        publishScattered(node, 8);
        node.log.reclaim();
        node.snapshot();
        assertThat(Threads.allocatedBy(node.log::reclaim)).isLessThan(1 << 20);
    }

    /** Leaves the rare messages behind, so that they are compacted, and then drains one of their queues. */
    private static void runWorkload(SimulatedDisk disk, AtomicLong durable) {
        var node = new Node(disk, LogFixture.SMALL).subscribe("all", 2).subscribe("rare", 2);
        for (String queue : List.of("all0", "all1", "rare0")) {
            node.publish(queue.equals("all0") ? 12 : 1, 100).drain(queue);
            node.log.sync();
            durable.set(node.log.durableIndex());
            node.reclaim();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"POWER_CUT", "IO_ERROR", "NO_SPACE"})
    @Tag("campaign")
    @Tag("heavy")
    void everySubscriberKeepsItsBodiesAfterAFaultAtAnyOperation(Fault fault) {
        var reference = new SimulatedDisk();
        runWorkload(reference, new AtomicLong());
        assertThat(reference.list()).anyMatch(name -> name.startsWith("carried-"));
        for (long n = 1; n <= reference.operations(); n++) {
            SimulatedDisk disk = new SimulatedDisk().faultIn(n, fault);
            var durable = new AtomicLong();
            try {
                runWorkload(disk, durable);
            } catch (SimulatedDisk.PowerCut | LogException stopped) {
                assertThat(stopped).isNotInstanceOf(CorruptLogException.class);
            }
            disk.faultIn(0, fault);
            var random = new Random(n);
            for (IntPredicate survives : List.<IntPredicate>of(i -> false, i -> random.nextBoolean())) {
                String context = fault + " at operation " + n;
                var found = new Node(disk.crash(survives), LogFixture.SMALL);
                assertThat(found.state.appliedIndex()).as(context).isGreaterThanOrEqualTo(durable.get());
                found.checkBodies(context);
                found.reclaim();
                found.checkBodies(context + ", reclaimed");
            }
        }
    }
}
