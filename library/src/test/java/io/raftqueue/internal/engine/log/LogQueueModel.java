package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A minimal queue state machine on top of the log: entries send messages to a queue or take them from its head. Like
 * the real one it holds only counters, and the log holds the bodies.
 */
final class LogQueueModel implements AutoCloseable {
    /** Payload: u8 operation, i64 queue, i32 count; a send then has the bodies as length and bytes. */
    static final BodyReader BODIES = LogFixture.bodiesFrom(13);

    final SegmentedLog log;
    final TreeMap<Long, long[]> queues = new TreeMap<>();
    long applied;
    /** The uid of the third queue of the mixed workload. It changes after each drop, because uids are never reused. */
    long third;

    private final ArrayDeque<SnapshotDraft> pendingDrafts = new ArrayDeque<>();

    private @Nullable LogFixture owned;

    LogQueueModel(SegmentedLog log) {
        this(log, log.lastIndex());
    }

    /** Restores the snapshot and applies the entries up to the commit index. */
    LogQueueModel(SegmentedLog log, long committed) {
        this.log = log;
        StoredSnapshot snapshot = log.snapshot();
        if (snapshot != null) {
            load(snapshot);
        }
        applyTo(committed);
        third = queues.isEmpty() || queues.lastKey() < 3 ? 10 + applied : queues.lastKey();
    }

    void load(StoredSnapshot snapshot) {
        queues.clear();
        queues.putAll(decode(snapshot.state().decode(WireReader::getRest)));
        applied = snapshot.index();
    }

    /** Opens a log with small segments and this model's bodies. */
    static LogFixture openLog(DiskDirectory disk) {
        return LogFixture.open(disk, LogFixture.SMALL, BODIES);
    }

    static LogQueueModel open(DiskDirectory disk) {
        return open(disk, LogFixture.SMALL);
    }

    /** Returns a model on a log of its own, which {@link #close} closes. */
    static LogQueueModel open(DiskDirectory disk, LogOptions options) {
        LogFixture fixture = LogFixture.open(disk, options, BODIES);
        var model = new LogQueueModel(fixture.log);
        model.owned = fixture;
        return model;
    }

    @Override
    public void close() {
        if (owned != null) {
            owned.close();
        }
    }

    static byte[] body(long queue, long id, int bytes) {
        byte[] body = new byte[bytes];
        byte[] text = ("q" + queue + " m" + id).getBytes(StandardCharsets.US_ASCII);
        System.arraycopy(text, 0, body, 0, Math.min(text.length, bytes));
        for (int filled = text.length; filled < bytes; filled *= 2) {
            System.arraycopy(body, 0, body, filled, Math.min(filled, bytes - filled));
        }
        return body;
    }

    @SuppressWarnings("ByteBufferBackingArray") // command allocates the buffer
    void send(long queue, int count, int bytes) {
        ByteBuffer b = command(1, queue, count, count * (4 + bytes));
        long next = queues.containsKey(queue) ? queues.get(queue)[1] : 1;
        for (int i = 0; i < count; i++) {
            b.putInt(bytes).put(body(queue, next + i, bytes));
        }
        append(b.array());
    }

    /** Sends the same number and size of messages in each of several entries. */
    void sendEntries(int entries, long queue, int count, int bytes) {
        for (int i = 0; i < entries; i++) {
            send(queue, count, bytes);
        }
    }

    void take(long queue, int count) {
        append(command(2, queue, count, 0).array());
    }

    void dropThird() {
        drop(third);
        third = 10 + applied;
    }

    void drop(long queue) {
        append(command(3, queue, 0, 0).array());
    }

    private static ByteBuffer command(int operation, long queue, int count, int bodyBytes) {
        return ByteBuffer.allocate(13 + bodyBytes)
                .put((byte) operation)
                .putLong(queue)
                .putInt(count);
    }

    private void append(byte[] payload) {
        long index = log.lastIndex() + 1;
        log.append(List.of(new Entry(index, Math.max(1, log.term()), false, index * 10, payload)));
        applyTo(index);
    }

    void applyTo(long last) {
        while (applied < last) {
            Entry entry = log.entry(applied + 1);
            assertThat(entry).as("entry %s", applied + 1).isNotNull();
            ByteBuffer b = ByteBuffer.wrap(entry.payload());
            byte operation = b.get();
            long queue = b.getLong();
            int count = b.getInt();
            long[] counters = queues.computeIfAbsent(queue, q -> new long[] {1, 1});
            if (operation == 1) {
                log.messages().stored(queue, counters[1], count, entry.index(), 0);
                counters[1] += count;
            } else if (operation == 2) {
                long taken = Math.min(count, counters[1] - counters[0]);
                if (taken > 0) {
                    log.messages().removed(queue, counters[0], taken);
                    counters[0] += taken;
                }
            } else {
                log.messages().dropQueue(queue);
                queues.remove(queue);
            }
            applied++;
        }
    }

    void snapshot() {
        log.publish(draft());
    }

    /** Drafts a snapshot to be written later, as on a busy disk. */
    void draftForLater() {
        pendingDrafts.add(draft());
    }

    /** Publishes the oldest pending draft, or a fresh one if there is none. */
    void publishPending() {
        log.publish(pendingDrafts.isEmpty() ? draft() : pendingDrafts.remove());
    }

    SnapshotDraft draft() {
        return log.draftSnapshot(new StoredSnapshot(
                applied, log.termAt(applied), applied * 10, EncodedState.of(encode(queues)), new byte[] {9}));
    }

    static byte[] encode(Map<Long, long[]> queues) {
        ByteBuffer b = ByteBuffer.allocate(24 * queues.size());
        queues.forEach((uid, counters) -> b.putLong(uid).putLong(counters[0]).putLong(counters[1]));
        return b.array();
    }

    static TreeMap<Long, long[]> decode(byte[] state) {
        TreeMap<Long, long[]> queues = new TreeMap<>();
        for (ByteBuffer b = ByteBuffer.wrap(state); b.hasRemaining(); ) {
            queues.put(b.getLong(), new long[] {b.getLong(), b.getLong()});
        }
        return queues;
    }

    long waiting() {
        return queues.values().stream().mapToLong(q -> q[1] - q[0]).sum();
    }

    /** Asserts that every waiting message has the correct body. */
    void checkBodies(String context) {
        queues.forEach((uid, counters) -> {
            for (long id = counters[0]; id < counters[1]; id++) {
                byte[] body = log.body(uid, id);
                assertThat(body)
                        .as("%s: body of message %s in queue %s", context, id, uid)
                        .isNotNull();
                if (!Arrays.equals(body, body(uid, id, body.length))) {
                    throw new AssertionError(context + ": message " + id + " of queue " + uid + " has the wrong body: "
                            + new String(body, StandardCharsets.US_ASCII));
                }
            }
        });
    }

    /** Returns a random body size: usually small, sometimes zero, and sometimes larger than a test segment. */
    static int bytes(Random random) {
        int choice = random.nextInt(40);
        return choice == 0 ? 0 : choice == 1 ? 3_000 + random.nextInt(9_000) : 8 + random.nextInt(200);
    }

    /** Runs one step of the mixed workload. */
    void step(Random random) {
        long queue = random.nextInt(3) == 0 ? third : 1 + random.nextInt(2);
        int choice = random.nextInt(100);
        if (choice < 45) {
            send(queue, 1 + random.nextInt(5), bytes(random));
        } else if (choice < 75) {
            take(queue, 1 + random.nextInt(6));
        } else if (choice < 78) {
            dropThird();
        } else if (choice < 86) {
            log.sync();
        } else if (choice < 90) {
            draftForLater();
        } else if (choice < 95) {
            publishPending();
        } else {
            log.reclaim();
        }
    }
}
