package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.base.wire.ByteSource;
import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.consensus.InternalEntryCodec;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;

/** A data directory and its log on a simulated disk, running on a single thread. */
final class LogFixture implements AutoCloseable {
    static final UUID INCARNATION = new UUID(0x1111, 0x2222);
    static final LogOptions SMALL = LogOptions.defaults()
            .withSegmentBytes(4096)
            .withTailCacheBytes(1 << 20)
            .withRetainedBytes(0)
            .withWatermark(0, 0);

    static final UUID CLUSTER = new UUID(7, 7);

    /** A log whose snapshot has this configuration expects that another member can supply bodies. */
    static final byte[] TWO_MEMBERS = InternalEntryCodec.encode(new Configuration(
            CLUSTER,
            List.of(
                    new Member("a", new UUID(1, 1), "127.0.0.1:1", "", true),
                    new Member("b", new UUID(2, 2), "127.0.0.1:2", "", true))));

    /** Reads test bodies: the payload is a sequence of (length, bytes). */
    static final BodyReader BODIES = bodiesFrom(0);

    final DiskDirectory disk;
    final DataDirectory directory;
    final SegmentedLog log;

    private LogFixture(DiskDirectory disk, LogOptions options, BodyReader bodies) {
        this.disk = disk;
        this.directory = DataDirectory.open(disk, "node01", () -> INCARNATION);
        this.log = directory.openLog(options, bodies, LogFixture::runAsBackgroundTask);
    }

    /** Reads a sequence of (length, bytes) that begins at this position of the payload. */
    static BodyReader bodiesFrom(int start) {
        return (payload, slot) -> {
            int at = start;
            for (int i = 0; i < slot; i++) {
                at += 4 + payload.intAt(at);
            }
            return new ByteSource.Range(at + 4, at + 4 + payload.intAt(at));
        };
    }

    /** Runs a task as a background thread would: an OutOfMemoryError ends only the task. */
    static void runAsBackgroundTask(Runnable task) {
        try {
            task.run();
        } catch (OutOfMemoryError e) {
            assertThat(e).hasMessageContaining("direct buffer memory");
        }
    }

    static LogFixture open(DiskDirectory disk) {
        return new LogFixture(disk, SMALL, BODIES);
    }

    static LogFixture open(DiskDirectory disk, LogOptions options) {
        return new LogFixture(disk, options, BODIES);
    }

    static LogFixture open(DiskDirectory disk, LogOptions options, BodyReader bodies) {
        return new LogFixture(disk, options, bodies);
    }

    static Entry entry(long index, long term, int bytes) {
        byte[] payload = new byte[bytes];
        Arrays.fill(payload, (byte) (index * 31 + term * 7 + 1));
        return new Entry(index, term, index % 5 == 0, 1000 + index, payload);
    }

    static List<Entry> entries(long from, long to, long term, int bytes) {
        List<Entry> entries = new ArrayList<>();
        for (long i = from; i <= to; i++) {
            entries.add(entry(i, term, bytes));
        }
        return entries;
    }

    /** Runs the reclamation, which does a bounded amount of work each time. */
    static void reclaim(SegmentedLog log, int times) {
        for (int i = 0; i < times; i++) {
            log.reclaim();
        }
    }

    /** Returns all entries of the log, read one by one. */
    List<Entry> all() {
        List<Entry> all = new ArrayList<>();
        for (long i = log.firstIndex(); i <= log.lastIndex(); i++) {
            all.add(log.entry(i));
        }
        return all;
    }

    /** Compares entries by content, which a record with an array component does not do. */
    static void assertSame(List<Entry> actual, List<Entry> expected) {
        assertThat(actual).usingElementComparator((a, b) -> same(a, b) ? 0 : 1).containsExactlyElementsOf(expected);
    }

    static void assertSame(Entry actual, Entry expected, String context) {
        assertThat(same(actual, expected))
                .as("%s: %s is %s", context, actual, expected)
                .isTrue();
    }

    /** Sends the newest snapshot in chunks of this size. Returns whether the receiver has reported a full disk. */
    static boolean transfer(SegmentedLog from, IncomingSnapshot to, int chunkBytes) {
        boolean full = false;
        try (OutgoingSnapshot source = from.openSnapshotSource(snapshot -> List.of())) {
            while (!to.complete()) {
                byte[] chunk = source.read(to.offset(), chunkBytes);
                assertThat(chunk).isNotEmpty();
                to.write(to.offset(), chunk);
                full |= to.isDiskFull();
            }
            assertThat(source.read(to.offset(), 10)).isEmpty();
        }
        return full;
    }

    /** Returns the first bytes of the transfer of the newest snapshot, with these taken messages. */
    static byte[] transferred(SegmentedLog log, List<MessageRange> taken, int maxBytes) {
        try (OutgoingSnapshot source = log.openSnapshotSource(snapshot -> taken)) {
            return source.read(0, maxBytes);
        }
    }

    /** Transfers the newest snapshot, and returns the result of its installation. */
    static StoredSnapshot install(SegmentedLog from, SegmentedLog to, int chunkBytes) {
        IncomingSnapshot receiver = to.receiveSnapshot();
        transfer(from, receiver, chunkBytes);
        return receiver.install();
    }

    static byte[] backup(SegmentedLog log, BackupOrigin origin) {
        var bytes = new ByteArrayOutputStream();
        try (OutgoingBackup backup = OutgoingBackup.begin(log, origin)) {
            for (byte[] chunk = backup.next(); chunk.length > 0; chunk = backup.next()) {
                bytes.writeBytes(chunk);
            }
        }
        return bytes.toByteArray();
    }

    /** Runs the work up to the power cut that the disk has at this operation. */
    static void runUntilPowerCut(long operation, Runnable work) {
        try {
            work.run();
        } catch (SimulatedDisk.PowerCut cut) {
            assertThat(cut).hasMessageContaining("operation " + operation);
        }
    }

    private static boolean same(Entry a, Entry b) {
        return a.index() == b.index()
                && a.term() == b.term()
                && a.internal() == b.internal()
                && a.time() == b.time()
                && Arrays.equals(a.payload(), b.payload());
    }

    @Override
    public void close() {
        log.close();
        directory.close();
    }
}
