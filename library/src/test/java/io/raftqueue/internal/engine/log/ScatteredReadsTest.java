package io.raftqueue.internal.engine.log;

import static io.raftqueue.internal.engine.log.LogFixture.install;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MessageCodec;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts what is read from disk for messages of 1,000 bytes, in the entry format that nodes write. */
@Tag("gate")
class ScatteredReadsTest {
    private static final long LIMIT = 32_000;
    private static final int MESSAGES = 24_000;
    private static final LogOptions OPTIONS = LogOptions.defaults()
            .withSegmentBytes(2 << 20)
            .withTailCacheBytes(0)
            .withRetainedBytes(0)
            .withFsync(false);

    /** A log with one queue. */
    private static final class Node {
        final SimulatedDisk files = new SimulatedDisk();
        final SlowDisk disk = new SlowDisk(files);
        final LogOptions options;
        LogFixture fixture;

        Node(LogOptions options) {
            this.options = options;
            this.fixture = LogFixture.open(disk.directory, options, CommandCodec::locate);
        }

        static Node withBacklog(LogOptions options, int messages, int batch) {
            Node node = new Node(options);
            for (long id = 1; id <= messages; id += batch) {
                long index = node.append(1, id, batch);
                node.log().messages().stored(1, id, batch, index, 0);
            }
            node.snapshot();
            return node;
        }

        SegmentedLog log() {
            return fixture.log;
        }

        long append(long term, long firstId, int count) {
            List<MessageBody> messages = LongStream.range(firstId, firstId + count)
                    .mapToObj(ScatteredReadsTest::message)
                    .toList();
            long index = log().lastIndex() + 1;
            var batch = new CommandBatch(new UUID(1, 2), 1, index, List.of(new Command.SendAll("jobs", messages)));
            log().append(List.of(new Entry(index, term, false, 0, CommandCodec.encode(batch))));
            log().sync();
            return index;
        }

        void snapshot() {
            log().publish(log().draftSnapshot(new StoredSnapshot(
                    log().lastIndex(), 1, 0, EncodedState.of(new byte[] {1}), new byte[] {9})));
        }

        Node restart() {
            fixture.close();
            fixture = LogFixture.open(disk.directory, options, CommandCodec::locate);
            return this;
        }

        /** Returns a new node that has received this one's messages in compacted files. */
        Node transferred() {
            Node follower = new Node(options);
            install(log(), follower.log(), 1 << 20);
            return follower;
        }

        /** Reads and checks the messages, and returns the average bytes read from disk. */
        long bytesPerMessage(LongStream ids) {
            long before = disk.bytesRead();
            long[] all = ids.toArray();
            for (long id : all) {
                if (!Arrays.equals(log().body(1, id), MessageCodec.encode(message(id)))) {
                    throw new AssertionError("wrong body of message " + id);
                }
            }
            return (disk.bytesRead() - before) / all.length;
        }

        List<String> names(String suffix) {
            return files.list().stream().filter(name -> name.endsWith(suffix)).toList();
        }

        void corrupt(long id) {
            for (String name : names(".seg")) {
                int at = new String(files.bytes(name), StandardCharsets.ISO_8859_1).indexOf("q1 m" + id + "q");
                if (at >= 0) {
                    files.flip(name, at + 500, 1);
                }
            }
        }
    }

    private static MessageBody message(long id) {
        return new MessageBody(LogQueueModel.body(1, id, 1_000), "text/plain", Map.of(), 0, null);
    }

    private static LongStream random(int count) {
        return new Random(count).longs(count, 1, MESSAGES + 1);
    }

    @ParameterizedTest(name = "batches of {0}")
    @ValueSource(ints = {1, 15, 24, 100, 1_000, 12_000})
    void aScatteredReadOfTheLogIsSmall(int batch) {
        Node node = Node.withBacklog(OPTIONS, MESSAGES, batch);
        assertThat(node.bytesPerMessage(random(500))).as("random").isLessThan(LIMIT);
        assertThat(node.bytesPerMessage(LongStream.range(0, 79).map(i -> 1 + 301 * i)))
                .as("ascending, as the cleaner reads")
                .isLessThan(LIMIT);
        assertThat(node.bytesPerMessage(random(200).flatMap(id -> LongStream.rangeClosed(Math.max(1, id - 1), id))))
                .as("pairs")
                .isLessThan(LIMIT);
        assertThat(node.bytesPerMessage(LongStream.range(0, 2_400).map(i -> 1 + i % 24 * 1_000 + i / 24)))
                .as("groups in turn")
                .isLessThan(LIMIT);
        assertThat(node.restart().bytesPerMessage(random(2_000)))
                .as("after a restart, with the first read of each entry")
                .isLessThan(LIMIT);
    }

    @Test
    void aScatteredReadOfTheLargestEntryIsSmall() {
        Node node = Node.withBacklog(OPTIONS, 2 * 66_000, 66_000);
        assertThat(node.bytesPerMessage(new Random(1).longs(100, 1, 2 * 66_000)))
                .isLessThan(LIMIT);
    }

    @Test
    void aScatteredReadOfACompactedFileIsSmall() {
        Node node = Node.withBacklog(OPTIONS, MESSAGES, 1_000).transferred();
        assertThat(node.bytesPerMessage(random(500))).isLessThan(LIMIT);
        assertThat(node.restart().bytesPerMessage(random(3_000))).isLessThan(LIMIT);
    }

    @ParameterizedTest(name = "batches of {0}")
    @ValueSource(ints = {1, 10, 1_000, 12_000})
    void aSequentialDrainReadsEachByteAboutOnceInLargeSteps(int batch) {
        Node node = Node.withBacklog(OPTIONS, MESSAGES, batch);
        for (Node each : List.of(node, node.transferred())) {
            long reads = each.disk.reads();
            assertThat(each.bytesPerMessage(LongStream.rangeClosed(1, MESSAGES)))
                    .isLessThan(1_300);
            assertThat(each.disk.reads() - reads).isLessThan(MESSAGES / 25);
        }
    }

    @ParameterizedTest(name = "batches of {0}")
    @ValueSource(ints = {1, 1_000, 12_000})
    void aCorruptBodyIsReportedWhetherOrNotItsChecksumsAreKnown(int batch) {
        for (boolean compacted : new boolean[] {false, true}) {
            for (boolean restarted : new boolean[] {false, true}) {
                Node sender = Node.withBacklog(OPTIONS, MESSAGES, batch);
                Node node = compacted ? sender.transferred() : sender;
                if (restarted) {
                    node.restart();
                }
                node.corrupt(777);

                assertThatThrownBy(() -> node.log().body(1, 777))
                        .isInstanceOf(CorruptLogException.class)
                        .hasMessageContaining("the checksum of the record does not match");
                assertThat(node.log().failure()).isNotNull();
            }
        }
    }

    @Test
    void anEntryThatReplacesATruncatedOneIsRead() {
        Node node = new Node(OPTIONS);
        node.append(1, 0, 1);
        node.log().truncateFrom(node.append(1, 5_000, 100));
        node.log().messages().stored(1, 1, 100, node.append(2, 1, 100), 0);

        assertThat(node.bytesPerMessage(LongStream.of(90, 50, 10))).isLessThan(LIMIT);
    }

    // Memory.

    private static LogComponents components(Node node) throws IOException {
        node.fixture.close();
        return new LogComponents(
                node.disk.directory, LogFixture.INCARNATION, node.options, CommandCodec::locate, Runnable::run);
    }

    /** The ratio is that of 3 million messages to the limit for a heap of 256 MB. */
    @ParameterizedTest(name = "batches of {0}")
    @ValueSource(ints = {1, 1_000})
    void aboutOneByteOfMemoryPerMessageIsEnough(int batch) {
        LogOptions options = OPTIONS.withSegmentBytes(17 << 20).withMetadataCacheBytes(MESSAGES * 14L / 10);
        Node node = Node.withBacklog(options, MESSAGES, batch).restart();
        node.bytesPerMessage(random(1_000));

        assertThat(node.bytesPerMessage(random(999))).isLessThan(LIMIT);
    }

    @Test
    void theOffsetsOfSealedSegmentsAreLoadedIntoABoundedCache() throws IOException {
        LogOptions options = OPTIONS.withMetadataCacheBytes(5_000);
        LogComponents parts = components(Node.withBacklog(options, MESSAGES, 1));
        try (SegmentedLog log = new SegmentedLog(parts, null)) {
            random(500).forEach(id -> assertThat(log.body(1, id)).isEqualTo(MessageCodec.encode(message(id))));

            assertThat(Arrays.stream(parts.segments.all()).filter(Segment::isSummarized))
                    .hasSizeGreaterThan(10)
                    .allMatch(segment -> segment.sparseIndex.memoryBytes() <= 256);
            assertThat(parts.metadata.bytes()).isBetween(1L, 5_000L);
        }
    }

    @Test
    void aScatteredReadIsSmallEvenIfNoOffsetsAreCached() {
        Node node = Node.withBacklog(OPTIONS.withMetadataCacheBytes(0), MESSAGES, 1);
        assertThat(node.bytesPerMessage(random(500))).isLessThan(LIMIT);
    }

    @Test
    void offsetsAreRebuiltIfTheirSummaryIsLost() {
        Node node = Node.withBacklog(OPTIONS, MESSAGES, 1);
        List<String> summaries = node.names(SegmentSummary.SUFFIX);
        node.files.remove(summaries.get(3));
        node.files.put(summaries.get(4), new byte[0]);
        node.files.flip(summaries.get(5), 100, 1);
        node.bytesPerMessage(random(500));

        assertThat(node.bytesPerMessage(random(499))).isLessThan(LIMIT);
    }

    @Test
    void deletedFilesLeaveTheCache() throws IOException {
        LogComponents parts = components(Node.withBacklog(OPTIONS, MESSAGES, 1_000));
        try (SegmentedLog log = new SegmentedLog(parts, null)) {
            random(500).forEach(id -> assertThat(log.body(1, id)).isNotNull());
            long full = parts.metadata.bytes();
            log.messages().removed(1, 1, MESSAGES);
            log.append(List.of(new Entry(log.lastIndex() + 1, 1, false, 0, new byte[1])));
            log.publish(log.draftSnapshot(
                    new StoredSnapshot(log.lastIndex(), 1, 0, EncodedState.of(new byte[] {1}), new byte[] {9})));
            LogFixture.reclaim(log, 3);

            assertThat(parts.metadata.bytes()).isLessThan(full / 5);
        }
    }
}
