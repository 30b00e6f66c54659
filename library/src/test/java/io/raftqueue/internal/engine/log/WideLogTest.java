package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.base.heap.JvmHeap;
import io.raftqueue.internal.base.wire.ByteSource;
import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import io.raftqueue.internal.engine.log.disk.NioDirectory;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk.Fault;
import io.raftqueue.simulation.Threads;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntPredicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The heap, the reads and the crash safety of a log whose entries each hold messages of many queues. */
class WideLogTest {
    private static final LogOptions OPTIONS =
            LogFixture.SMALL.withSegmentBytes(256 << 10).withTailCacheBytes(0).withMetadataCacheBytes(64 << 10);

    private static final LogOptions UNCACHED = OPTIONS.withSegmentBytes(4096).withMetadataCacheBytes(0);

    /** The queue whose messages are consumed at once. */
    private static final long BUSY = 1_000_000;

    /** An entry has the size of its bodies, the bodies, and padding. The padding stands for a message of the busy queue. */
    private static final BodyReader BODIES = (payload, slot) -> {
        int bytes = payload.intAt(0);
        return new ByteSource.Range(4 + slot * bytes, 4 + (slot + 1) * bytes);
    };

    /** Sends numbered messages to its queues in turn. */
    private static final class Node {
        final SlowDisk disk;
        private final DiskDirectory files;
        final SegmentedLog log;
        final int queues;
        long sent;

        Node(DiskDirectory files, LogOptions options, int queues) {
            this.files = files;
            this.disk = new SlowDisk(files);
            this.queues = queues;
            this.log = LogFixture.open(disk.directory, options, BODIES).log;
            this.sent = log.snapshot() == null
                    ? 0
                    : log.snapshot().state().toBuffer().getLong();
        }

        Node(int queues) {
            this(new SimulatedDisk(), OPTIONS, queues);
        }

        SimulatedDisk files() {
            return (SimulatedDisk) files;
        }

        /** Returns the node with the messages of its last snapshot. */
        Node restarted() {
            return new Node(files().restarted(), log.options(), queues);
        }

        long append(int count, int bytes, int padding) {
            ByteBuffer payload =
                    ByteBuffer.allocate(4 + count * bytes + padding).putInt(bytes);
            Arrays.fill(payload.array(), 4, payload.capacity(), (byte) 1);
            for (int slot = 0; slot < count; slot++) {
                payload.putLong(4 + slot * bytes, sent + slot);
            }
            log.append(List.of(new Entry(log.lastIndex() + 1, 1, false, 0, payload.array())));
            return log.lastIndex();
        }

        Node send(int entries, int count, int bytes, int padding) {
            for (int i = 0; i < entries; i++) {
                long index = append(count, bytes, padding);
                for (int slot = 0; slot < count; slot++, sent++) {
                    log.messages().stored(1 + sent % queues, 1 + sent / queues, 1, index, slot);
                }
                log.messages().stored(BUSY, index, 1, index, 0);
                log.messages().removed(BUSY, index, 1);
            }
            return this;
        }

        Node snapshot() {
            var state = EncodedState.of(ByteBuffer.allocate(8).putLong(sent).array());
            log.publish(log.draftSnapshot(new StoredSnapshot(log.lastIndex(), 1, 0, state, new byte[] {9})));
            return this;
        }

        Node reclaim() {
            LogFixture.reclaim(log, 3);
            return this;
        }

        void check(long queue, long id, long number) {
            byte[] body = log.body(queue, id);
            if (body == null || ByteBuffer.wrap(body).getLong() != number) {
                throw new AssertionError("message " + id + " of queue " + queue + " is " + Arrays.toString(body));
            }
        }

        /** Checks all messages queue by queue, and returns the bytes read for each. */
        long drain() {
            long before = disk.bytesRead();
            for (int queue = 0; queue < queues; queue++) {
                for (long number = queue; number < sent; number += queues) {
                    check(1 + queue, 1 + number / queues, number);
                }
            }
            return (disk.bytesRead() - before) / Math.max(1, sent);
        }

        /** Returns the bytes read for each message of a backup. */
        long backUp() {
            long before = disk.bytesRead();
            assertThat(LogFixture.transferred(log, List.of(), Integer.MAX_VALUE))
                    .hasSizeGreaterThan((int) sent);
            return (disk.bytesRead() - before) / sent;
        }

        List<String> names(String part) {
            return files().list().stream().filter(name -> name.contains(part)).toList();
        }
    }

    @ParameterizedTest(name = "{0} queues, {1} messages in an entry, {2} bytes of garbage")
    @CsvSource({"10, 200, 0", "100, 200, 0", "1000, 200, 0", "100, 1, 0", "1000, 20, 30000"})
    @Tag("gate")
    void aDrainAndABackupReadAboutTheMessages(int queues, int count, int padding) {
        Node node = new Node(queues).send(16_000 / count, count, 400, padding);
        node.append(0, 0, OPTIONS.segmentBytes()); // seals the last segment with messages
        node.snapshot().reclaim();
        assertThat(node.restarted().drain()).isLessThan(800);
        assertThat(node.restarted().backUp()).isLessThan(800);
    }

    @Test
    @Tag("gate")
    void aTransferResumesAtAnyEarlierOffset() {
        try (OutgoingSnapshot source =
                new Node(50).send(20, 200, 400, 0).snapshot().log.openSnapshotSource(snapshot -> List.of())) {
            byte[] all = source.read(0, Integer.MAX_VALUE);
            for (int offset : new int[] {1_500_000, 700_001, 10, 900_000, 300_000}) {
                assertThat(source.read(offset, 50_000)).isEqualTo(Arrays.copyOfRange(all, offset, offset + 50_000));
            }
        }
    }

    @Test
    @Tag("gate")
    void aReaderOfAnUnsealedSegmentSkipsTheBlocksOfOtherQueues() {
        Node node = new Node(new SimulatedDisk(), OPTIONS.withSegmentBytes(17 << 20), 100).send(15, 1_000, 500, 0);
        assertThat(node.snapshot().backUp()).isLessThan(8_000);
    }

    @ParameterizedTest(name = "{0} bytes of garbage")
    @ValueSource(ints = {0, 100_000})
    @Tag("slow")
    void aQueueTakesAFewBytesOfHeapInEachFileAndAllAreCounted(int padding) {
        Node node = new Node(10_000);
        for (int round = 0; round < 7; round++) {
            node.send(20, 1_000, 16, padding).snapshot().reclaim();
        }
        long before = JvmHeap.live();
        Node restarted = node.restarted();
        long used = JvmHeap.live() - before;

        assertThat(used).isLessThan(restarted.log.indexBytes() + (1 << 20));
        assertThat(restarted.log.indexBytes()).isLessThan(450L * node.queues + 3 * node.sent);
        restarted.drain();
    }

    /** A full segment stays between two compacted ones, so each queue's ids have a gap in the compacted file. */
    @Test
    @Tag("deterministic")
    void readingAheadStopsAtAGapInTheIdsOfAFile() {
        Node node = new Node(50).send(40, 50, 40, 30_000).send(4, 50, 2_000, 0).send(40, 50, 40, 30_000);
        node.append(0, 0, OPTIONS.segmentBytes());
        node.snapshot().reclaim().restarted().drain();
    }

    @Test
    void aSnapshotMovesTheLocationsOfSubscribersToDisk() {
        Node node = new Node(20);
        for (int entry = 0; entry < 10; entry++) {
            long index = node.append(1_000, 8, 0);
            for (int slot = 0; slot < 1_000; slot += 2, node.sent += 2) {
                for (int queue = 1; queue <= node.queues; queue++) {
                    node.log.messages().stored(queue, 1 + node.sent / 2, 1, index, slot);
                }
            }
            assertThat(node.snapshot().log.indexBytes()).isLessThan(20_000);
        }
        assertThat(node.files().bytes(node.names(".snap").get(0)))
                .as("a segment with a large index is sealed early")
                .hasSizeLessThan(OPTIONS.segmentBytes());
        Node restarted = node.restarted();
        assertThat(restarted.log.indexBytes()).isLessThan(20_000);
        for (long number = 0; number < node.sent; number += 2) {
            restarted.check(1 + number / 500, 1 + number / 2, number);
        }
    }

    @Test
    @Tag("slow")
    void compactionOfTenThousandQueuesDoesNotWaitForTheNextRun() {
        Node node = new Node(new SimulatedDisk(), OPTIONS.withSegmentBytes(4 << 20), 10_000);
        node.send(1_500, 100, 400, 140_000).snapshot();
        long before = node.log.sizeInBytes();
        node.log.reclaim();
        node.log.reclaim();
        while (node.log.isReclaimingBehind()) {
            node.log.continueReclaiming();
        }
        long last = node.log.firstIndex() - 1;
        assertThat(last).isGreaterThan(1_450);
        node.log.reclaim();
        assertThat(node.names("log-"))
                .as("readers of entries have a whole interval")
                .hasSizeGreaterThan(10);
        node.log.reclaim();
        assertThat(node.log.sizeInBytes()).isLessThan(before / 3);
        node.drain();
    }

    @Test
    void theAccountReturnsToItsStartWhenTheQueuesAreDeleted() {
        Node node = new Node(50).send(1, 0, 8, 8).snapshot();
        long start = node.log.indexBytes();
        node.send(40, 20, 100, 20_000).snapshot().reclaim();
        assertThat(node.names(".offsets")).isNotEmpty();
        LongStream.rangeClosed(1, 50).forEach(node.log.messages()::dropQueue);
        node.send(1, 0, 8, 8).snapshot().reclaim().send(1, 0, 8, 8).snapshot();
        assertThat(node.log.indexBytes()).isBetween(start, start + 16);
        assertThat(node.names(".offsets")).isEmpty();
    }

    private static Node small() {
        return new Node(new SimulatedDisk(), OPTIONS.withSegmentBytes(4096), 30)
                .send(8, 30, 40, 0)
                .snapshot()
                .reclaim();
    }

    @Test
    @Tag("deterministic")
    void damagedOffsetsAreNeverTrustedAndAreRebuilt() {
        SimulatedDisk intact = small().files();
        String name = "log-000000000001.offsets";
        byte[] offsets = intact.bytes(name);
        List<byte[]> variants = new ArrayList<>(List.of(
                new byte[0],
                new byte[offsets.length],
                Arrays.copyOf(offsets, 9),
                intact.bytes("log-000000000002.offsets")));
        for (int at = 4; at < 28; at++) { // the counts and the first slot
            byte[] damaged = offsets.clone();
            damaged[at] ^= (byte) (at % 4 == 0 ? 0x80 : 1);
            variants.add(damaged);
        }
        for (byte[] damaged : variants) {
            SimulatedDisk files = intact.killed();
            files.put(name, damaged);
            Node node = new Node(files, OPTIONS.withSegmentBytes(4096), 30);
            node.drain();
            assertThat(node.reclaim().files().bytes(name)).isEqualTo(offsets);
        }
    }

    /** Returns a node whose first segment is recorded as damaged, with a flipped bit in each of these messages. */
    private static Node withDamagedBodies(int queues, boolean peers, long... numbers) {
        Node node = new Node(new SimulatedDisk(), OPTIONS.withSegmentBytes(4096), queues)
                .send(8, 30, 40, 0)
                .snapshot()
                .reclaim()
                .restarted();
        return damageBodies(node, peers, numbers);
    }

    private static Node damageBodies(Node node, boolean peers, long... numbers) {
        assertThat(node.names(".offsets")).contains("log-000000000001.offsets");
        String name = "log-000000000001.seg";
        for (long number : numbers) {
            byte[] start = ByteBuffer.allocate(9).putLong(number).put((byte) 1).array();
            int at = new String(node.files().bytes(name), StandardCharsets.ISO_8859_1)
                    .indexOf(new String(start, StandardCharsets.ISO_8859_1));
            node.files().flip(name, at + 20, 1);
        }
        node.log.damage().setRepairable(peers);
        assertThat(node.log.damage().report(name, new IOException("a flipped bit")))
                .isTrue();
        return node;
    }

    /** A take does not wait for these queues, so it would remove a message that it cannot deliver. */
    @ParameterizedTest(name = "peers during the survey: {0}, afterwards: {1}")
    @CsvSource({"true, true", "false, false", "false, true"})
    @Tag("deterministic")
    void bodiesThatASurveyHasReadBesideADamagedOneStayReadable(boolean peers, boolean peersAfterwards) {
        Node node = withDamagedBodies(240, peers, 20); // one message in each queue, so none is read ahead
        assertThat(new DamageSurvey(node.log).step()).isTrue();
        node.log.damage().setRepairable(peersAfterwards);

        Set<Long> held = node.log.damage().status().queues();
        assertThat(held).contains(21L).doesNotContain(31L);
        LongStream.rangeClosed(1, 240)
                .filter(queue -> !held.contains(queue))
                .forEach(queue -> node.check(queue, 1, queue - 1));
    }

    /** Otherwise the result of a survey would not hold for a reader with another window. */
    @Test
    @Tag("deterministic")
    void aBodyOfADamagedRecordIsReadableEvenIfReadingAheadFails() {
        Node node = withDamagedBodies(30, true, 20, 35); // the second is message 2 of queue 6

        assertThat(node.log.damage().isFirstReadable(new MessageRange(6, 1, 1))).isTrue();
        assertThat(node.log.damage().isFirstReadable(new MessageRange(6, 2, 1))).isFalse();
        node.check(6, 1, 5);
    }

    /** Takes wait for the survey. Each queue has 240 bodies before its damaged one. */
    @Test
    @Tag("deterministic")
    void aSurveyDoesNotRereadADamagedFileForEachBody() {
        int segmentBytes = 256 << 10;
        Node node = new Node(new SimulatedDisk(), OPTIONS.withSegmentBytes(segmentBytes), 10)
                .send(100, 30, 100, 0)
                .snapshot()
                .reclaim()
                .restarted();
        long[] inEachQueue = LongStream.range(2_400, 2_410).toArray();
        damageBodies(node, true, inEachQueue);
        long before = node.disk.bytesRead();

        var survey = new DamageSurvey(node.log);
        while (!survey.step()) {}

        assertThat(node.log.damage().status().queues()).hasSize(10);
        assertThat(node.disk.bytesRead() - before).isLessThan(4L * node.queues * segmentBytes);
    }

    @Test
    @Tag("deterministic")
    void offsetsThatAnOlderReleaseLeftBehindAreDeleted() {
        Node node = small();
        node.files().put("carried-000000000009.offsets", new byte[20]);
        node.files().put("notes.offsets", new byte[20]);
        assertThat(node.restarted().names(".offsets"))
                .containsExactly("log-000000000001.offsets", "log-000000000002.offsets", "notes.offsets");
    }

    @ParameterizedTest
    @ValueSource(strings = {".seg", ".idx", ".snap"})
    @Tag("deterministic")
    void damageToABodyOrItsLocationAfterTheStartIsReported(String suffix) {
        Node node = new Node(small().files().restarted(), UNCACHED, 30);
        String name = node.names(suffix).get(0);
        // Two bits, because a single node corrects one in its locations.
        node.files().flip(name, suffix.equals(".seg") ? 200 : node.files().bytes(name).length - 50, 3);
        assertThatThrownBy(node::drain).isInstanceOf(CorruptLogException.class).hasMessageContaining(name);
        assertThat(node.log.failure()).isNotNull();
    }

    @ParameterizedTest
    @ValueSource(strings = {".idx", ".snap"})
    void aNodeWithASmallIndexCanBeBackedUpAndDrainedAfterItsFilesWereDamaged(String suffix) {
        Node node = small().restarted();
        for (int round = 0; round < 30; round++) { // replaced tables must give their room back
            node.send(1, 0, 8, 8).snapshot();
        }
        node.names(suffix).forEach(name -> node.files().put(name, new byte[0]));

        node.send(1, 30, 40, 0).snapshot().reclaim().backUp();
        node.drain();

        LongStream.rangeClosed(1, 30).forEach(queue -> node.log.messages().removed(queue, 1, 9));
        node.send(1, 30, 40, 0).snapshot().reclaim().restarted().check(1, 10, 270);
    }

    /** The lookup caches the old location just after the compaction has cleared that cache. */
    @Test
    @Tag("deterministic")
    void aMessageIsFoundIfItIsCompactedDuringItsLookup() {
        // The second entry pushes the first out of the read cache.
        Node node = new Node(new SimulatedDisk(), UNCACHED, 100)
                .send(1, 100, 8, 30_000)
                .send(1, 100, 8, 4 << 20);
        node.send(1, 0, 8, 8).snapshot();
        node.disk.before(operation -> operation.startsWith("read"), node::reclaim);

        node.check(1, 1, 0);

        assertThat(node.names("carried-")).isNotEmpty();
    }

    /** Runs the check before every operation of the disk. */
    private static void watch(Node node, Runnable check) {
        node.disk.before(operation -> true, () -> {
            check.run();
            watch(node, check);
        });
    }

    /** Readers that each hold a descriptor while they wait for another would wait forever. */
    @Test
    @Tag("deterministic")
    void aReaderNeedsOneFileDescriptor() {
        Node node = new Node(small().files().restarted(), UNCACHED, 30);
        int idle = node.files().open();
        watch(node, () -> assertThat(node.files().open()).isLessThanOrEqualTo(idle + 1));

        node.drain();
    }

    @Test
    void aMergeNeedsFewFileDescriptors() {
        Node node = new Node(new SimulatedDisk(), UNCACHED, 30);
        for (int round = 0; round < 12; round++) {
            int idle = node.send(1, 30, 8, 3_000).snapshot().files().open();
            watch(node, () -> assertThat(node.files().open()).isLessThanOrEqualTo(idle + 3));
            node.reclaim();
        }

        assertThat(node.names("carried-")).isNotEmpty().doesNotContain("carried-000000000001.seg");
        node.drain();
    }

    /** A node survives that a background task runs out of memory. */
    @Test
    void aSnapshotThatRanOutOfMemoryAtAnyReadDoesNotHarmTheNext() {
        for (int read = 1; ; read++) {
            Node node = new Node(new SimulatedDisk(), UNCACHED, 100).send(2, 100, 12, 0);
            node.log.messages().dropQueue(1);
            node.snapshot();
            node.append(0, 0, 2_000);
            node.send(1, 0, 8, 8);
            for (int queue = 200; queue < 230; queue++) {
                node.log.messages().stored(queue, 1, 1, node.log.lastIndex(), 0);
            }
            AtomicLong left = new AtomicLong(read);
            node.disk.before(operation -> operation.startsWith("open ") && left.decrementAndGet() == 0, () -> {
                throw new OutOfMemoryError("direct buffer memory");
            });
            LogFixture.runAsBackgroundTask(node::snapshot);
            if (left.get() > 0) {
                assertThat(read).isGreaterThan(4);
                return;
            }

            node.reclaim();
            node.disk.before("sync"::equals, () -> LongStream.range(1, 100).forEach(n -> node.check(1 + n, 1, n)));
            node.send(1, 0, 8, 8).snapshot();

            assertThat(node.names(".snap")).hasSize(1);
            node.restarted().check(100, 2, 199);
        }
    }

    /** A crash can leave a file of an abandoned transfer, whose messages the node has since received as entries. */
    @Test
    void aCopyOfAQueuesLastMessageDoesNotHideTheEarlierOnesFromTheNextSnapshot() throws IOException {
        Node node = new Node(new SimulatedDisk(), UNCACHED, 1);
        SimulatedDisk files = node.send(1, 1, 8, 3_000)
                .send(1, 2, 8, 3_000)
                .snapshot()
                .reclaim()
                .files()
                .restarted();
        var parts = new LogComponents(files, LogFixture.INCARNATION, UNCACHED, BODIES, Runnable::run);
        try (CompactedFileWriter leftover = parts.compacted.newWriter(2)) {
            leftover.add(CompactedFileWriter.payload(1, 1, List.of(node.log.body(1, 1))));
            leftover.add(CompactedFileWriter.payload(1, 3, List.of(node.log.body(1, 3))));
            leftover.add(CompactedFileWriter.payload(BUSY, 1, List.of(new byte[1_000])));
            leftover.publish();
        }

        new Node(files.killed(), UNCACHED, 1)
                .reclaim()
                .send(1, 0, 8, 8)
                .snapshot()
                .restarted()
                .drain();
    }

    @Test
    @Tag("gate")
    void compactionHoldsFewLocationsEvenIfOneEntryHasThemAll() {
        Node node = new Node(new SimulatedDisk(), OPTIONS.withSegmentBytes(16 << 20), 1);
        long index = node.append(5_000, 40, 0);
        for (int queue = 1; queue <= 100; queue++) {
            for (int slot = 0; slot < 5_000; slot += 2) {
                node.log.messages().stored(queue, 1 + slot / 2, 1, index, slot);
            }
        }
        node.append(0, 0, 4 << 20);
        node.snapshot();
        long before = JvmHeap.live();
        AtomicLong used = new AtomicLong();
        node.disk.before("read log-000000000001.seg"::equals, () -> used.set(JvmHeap.live() - before));

        node.log.reclaim();

        assertThat(used.get()).isNotZero().isLessThan(6 << 20);
    }

    @Test
    @Tag("gate")
    void readersFindEveryBodyWhileItsLocationMoves(@TempDir Path directory) throws Exception {
        LogOptions options =
                OPTIONS.withSegmentBytes(16 << 10).withMetadataCacheBytes(0).withFsync(false);
        try (NioDirectory files = NioDirectory.open(directory)) {
            Node node = new Node(files, options, 30).send(1, 30, 16, 0);
            AtomicLong stored = new AtomicLong(node.sent);
            CompletableFuture<Void> reader = CompletableFuture.runAsync(
                    () -> {
                        Random random = new Random(1);
                        for (long sent = stored.get(); sent > 0; sent = stored.get()) {
                            long number = sent - 1 - random.nextLong(Math.min(sent, random.nextBoolean() ? 90 : 900));
                            node.check(1 + number % 30, 1 + number / 30, number);
                        }
                    },
                    Threads::startDaemon);
            try {
                for (int round = 0; round < 100; round++) {
                    stored.set(node.send(1, 30, 16, 4_000).sent);
                    node.snapshot().log.reclaim();
                }
            } finally {
                stored.set(0);
            }
            try {
                reader.get();
            } finally {
                node.log.close();
            }
        }
    }

    /** Stores locations in snapshots and summaries, compacts, and writes offsets. After a full disk it goes on. */
    private static void runWorkload(SimulatedDisk files, AtomicLong published) {
        Node node = new Node(files, UNCACHED, 30);
        for (int round = 0; round < 10; round++) {
            try {
                published.set((round < 4 ? node.send(1, 30, 40, 0) : node.send(1, 30, 8, 1_500)).snapshot().sent);
            } catch (NoSpaceException full) {
                node.drain();
            }
            node.reclaim().drain();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"POWER_CUT", "IO_ERROR", "NO_SPACE", "SHORT_WRITE"})
    @Tag("campaign")
    void everyQueueKeepsItsBodiesAfterAFaultAtAnyOperation(Fault fault) {
        var reference = new SimulatedDisk();
        runWorkload(reference, new AtomicLong());
        assertThat(reference.list()).contains("log-000000000001.offsets", "carried-000000000001.offsets");
        for (long n = 1; n <= reference.operations(); n++) {
            SimulatedDisk files = new SimulatedDisk().faultIn(n, fault);
            var published = new AtomicLong();
            try {
                runWorkload(files, published);
            } catch (SimulatedDisk.PowerCut | LogException stopped) {
                assertThat(stopped).isNotInstanceOf(CorruptLogException.class);
            }
            files.faultIn(0, fault);
            var random = new Random(n);
            for (IntPredicate survives : List.<IntPredicate>of(i -> false, i -> true, i -> random.nextBoolean())) {
                Node found = new Node(files.crash(survives), OPTIONS.withSegmentBytes(4096), 30);
                assertThat(found.sent).as("%s at operation %d", fault, n).isGreaterThanOrEqualTo(published.get());
                found.drain();
                found.reclaim().restarted().drain();
            }
        }
    }
}
