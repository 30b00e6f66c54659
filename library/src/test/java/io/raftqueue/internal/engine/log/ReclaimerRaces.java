package io.raftqueue.internal.engine.log;

import static io.raftqueue.simulation.Racing.check;
import static io.raftqueue.simulation.Racing.together;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.simulation.Race;
import io.raftqueue.simulation.Racing;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;

/**
 * Threads read bodies while snapshots, compaction, deletion, an installation or a repair move them. Each read of a live
 * message must return its bytes, as must a start after a power cut at the end.
 */
class ReclaimerRaces {
    /** Its small messages are never taken, so compaction moves them. */
    private static final long KEPT = 1;
    /** Its large messages fill the segments, and are soon taken. */
    private static final long BULK = 2;
    /** Its messages are taken one by one, and some are read afterwards. */
    private static final long SLOW = 3;

    private static final Map<Long, Integer> BODY_BYTES = Map.of(KEPT, 20, BULK, 1_700, SLOW, 60);

    /** Has a compacted file, sealed segments that are about to be compacted, and entries after its snapshot. */
    private static final SimulatedDisk FOLLOWER = history(false);

    /** Has the same entries and more, all in its snapshot. */
    private static final SimulatedDisk LEADER = history(true);

    private static final byte[] TRANSFER =
            LogFixture.transferred(new Node(LEADER.killed(), 0).log, List.of(), Integer.MAX_VALUE);

    private static final class Node {
        final SimulatedDisk disk;
        final DataDirectory directory;
        final SegmentedLog log;
        final LogQueueModel model;

        Node(SimulatedDisk disk, long cacheBytes) {
            this.disk = disk;
            LogOptions options = LogFixture.SMALL.withTailCacheBytes(cacheBytes).withMetadataCacheBytes(cacheBytes);
            directory = DataDirectory.open(disk, "a", () -> LogFixture.INCARNATION);
            log = directory.openLog(options, LogQueueModel.BODIES, Runnable::run);
            directory.adoptCluster(LogFixture.CLUSTER);
            model = new LogQueueModel(log);
        }

        void send(long queue, int count) {
            model.send(queue, count, BODY_BYTES.get(queue));
        }

        void fillSegment() {
            send(KEPT, 2);
            send(SLOW, 2);
            send(BULK, 2);
            model.take(BULK, 2);
        }

        SnapshotDraft draft() {
            log.committed(model.applied);
            StoredSnapshot state = model.draft().snapshot();
            return log.draftSnapshot(new StoredSnapshot(
                    state.index(), state.term(), state.clusterTime(), state.state(), LogFixture.TWO_MEMBERS));
        }

        void checkBodies(String when) {
            check(log.failure() == null, "%s: the log failed with %s", when, log.failure());
            model.queues.forEach((queue, ids) -> {
                for (long id = ids[0]; id < ids[1]; id++) {
                    check(Arrays.equals(log.body(queue, id), body(queue, id)), "%s: %d of %d is lost", when, id, queue);
                }
            });
        }
    }

    private SplittableRandom random;
    private Node node;
    private SnapshotDraft draft;
    private long firstSlow = 1;
    private long lastKept;
    private Set<MessageRange> unread = Set.of();

    /** Whether bodies may be reported as missing. */
    private boolean damaged;

    private int activeWriters;

    @Race(schedules = 70)
    void compaction(SplittableRandom seeded) throws InterruptedException {
        open(seeded);
        if (random.nextBoolean()) {
            unread = Set.of(new MessageRange(SLOW, 1, 2));
        }
        race(this::publishAndReclaim, () -> {
            for (int i = 0; i < 3; i++) {
                stepOfRaftThread();
            }
        });
        checkEnd();
    }

    /** The bodies of a snapshot stay readable for its transfer, even after they were taken. */
    @Race(schedules = 20)
    void transfer(SplittableRandom seeded) throws InterruptedException {
        open(seeded);
        node.model.take(SLOW, 6);
        firstSlow = 7;
        draft = node.draft();
        var receiver = new Node(new SimulatedDisk(), 0);
        List<byte[]> chunks = new ArrayList<>();
        race(this::publishAndReclaim, () -> {
            try (OutgoingSnapshot source = node.log.openSnapshotSource(snapshot -> List.of())) {
                long offset = 0;
                for (byte[] chunk = source.read(0, 300); chunk.length > 0; chunk = source.read(offset, 300)) {
                    chunks.add(chunk);
                    offset += chunk.length;
                }
            }
        });
        IncomingSnapshot incoming = receiver.log.receiveSnapshot();
        chunks.forEach(chunk -> incoming.write(incoming.offset(), chunk));
        check(incoming.complete(), "the transfer ended early");
        receiver.model.load(incoming.install());
        receiver.checkBodies("on the receiver");
        checkEnd();
    }

    @Race(schedules = 80)
    void installation(SplittableRandom seeded) throws InterruptedException {
        open(seeded);
        firstSlow = 4; // the leader has taken the others
        boolean makesRoom = random.nextInt(3) == 0;
        race(this::publishAndReclaim, () -> {
            if (makesRoom) {
                damaged = true;
                node.log.discardBodies();
            }
            node.model.load(receive().install());
            damaged = false;
            lastKept = node.model.queues.get(KEPT)[1] - 1;
            stepOfRaftThread();
        });
        checkEnd();
    }

    @Race(schedules = 60)
    void repair(SplittableRandom seeded) throws InterruptedException {
        open(seeded);
        var peer = new Node(FOLLOWER.killed(), 0);
        damaged = true;
        if (random.nextInt(3) == 0) {
            node.log.discardBodies();
        } else {
            flipBitOf(1 + random.nextInt(6));
        }
        race(this::publishAndReclaim, () -> {
            verify();
            repairFrom(peer);
        });
        repairFrom(peer); // compaction may have been the first to find the damage
        checkEnd();
    }

    /** A read that fails while the damage ends must not take the message for one that is no longer stored. */
    @Race(schedules = 120)
    void endOfDamage(SplittableRandom seeded) throws InterruptedException {
        open(seeded);
        long id = 1L + random.nextInt(4);
        damaged = true;
        Racing.Actor end;
        if (random.nextBoolean()) {
            node.log.discardBodies();
            IncomingSnapshot incoming = receive();
            end = incoming::install;
        } else {
            var peer = new Node(FOLLOWER.killed(), 0);
            flipBitOf(id);
            verify();
            end = () -> {
                repairFrom(peer);
                node.log.reclaim();
            };
        }
        Racing.Actor reader = () -> read(KEPT, id, () -> true);
        together(reader, reader, reader, reader, end);
    }

    private static SimulatedDisk history(boolean ofLeader) {
        var node = new Node(new SimulatedDisk(), 0);
        node.fillSegment();
        node.fillSegment();
        node.log.publish(node.draft());
        LogFixture.reclaim(node.log, 4);
        node.fillSegment();
        node.fillSegment();
        node.log.publish(node.draft());
        node.fillSegment();
        if (ofLeader) {
            for (int i = 0; i < 4; i++) {
                node.fillSegment();
            }
            node.model.take(SLOW, 3);
            node.log.publish(node.draft());
        }
        node.log.close();
        check(!node.disk.list("carried-", ".seg").isEmpty(), "nothing was compacted");
        return node.disk;
    }

    private static byte[] body(long queue, long id) {
        return LogQueueModel.body(queue, id, BODY_BYTES.get(queue));
    }

    private void open(SplittableRandom seeded) {
        random = seeded;
        node = new Node(FOLLOWER.killed(), random.nextBoolean() ? 0 : 1 << 20);
        lastKept = node.model.queues.get(KEPT)[1] - 1;
        draft = node.draft();
    }

    private void flipBitOf(long keptId) {
        String body = new String(body(KEPT, keptId), ISO_8859_1);
        for (String name : node.disk.list("", ".seg")) {
            int at = new String(node.disk.bytes(name), ISO_8859_1).indexOf(body);
            if (at >= 0) {
                node.disk.flip(name, at, 1);
            }
        }
    }

    private IncomingSnapshot receive() {
        IncomingSnapshot incoming = node.log.receiveSnapshot();
        while (!incoming.complete()) {
            int from = (int) incoming.offset();
            incoming.write(from, Arrays.copyOfRange(TRANSFER, from, Math.min(TRANSFER.length, from + 600)));
        }
        return incoming;
    }

    private void verify() {
        for (LogVerifier pass = node.log.newVerifier(); !pass.isComplete(); ) {
            pass.verify(1 << 20);
        }
    }

    private void repairFrom(Node peer) {
        BodyRepair repair = node.log.repair();
        for (List<MessageRange> wanted = repair.missing(); !wanted.isEmpty(); ) {
            wanted = BodyCopies.after(wanted, repair.copyIntact(wanted));
        }
        for (List<MessageRange> wanted = repair.missing(); !wanted.isEmpty(); ) {
            BodyCopies copies = peer.log.repair().read(wanted);
            repair.store(wanted, copies);
            wanted = BodyCopies.after(wanted, copies.covered());
        }
    }

    /** Runs both beside a reader. It may begin a read at each fsync, or all its reads would often come before the first. */
    private void race(Runnable first, Runnable second) throws InterruptedException {
        var turns = new Semaphore(1);
        node.disk.fsyncLatency(() -> {
            turns.release();
            return 0;
        });
        activeWriters = 2;
        together(() -> write(first, turns), () -> write(second, turns), () -> {
            while (activeWriters > 0) {
                turns.acquire();
                read();
                read();
            }
        });
        node.disk.fsyncLatency(() -> 0);
    }

    private void write(Runnable work, Semaphore turns) {
        work.run();
        activeWriters--;
        turns.release();
    }

    private void publishAndReclaim() {
        for (int i = 0; i < 4; i++) {
            SnapshotDraft pending = draft;
            if (pending != null && random.nextInt(4) > 0) {
                draft = null;
                node.log.publish(pending);
            }
            node.log.reclaim(unread);
        }
    }

    private void stepOfRaftThread() {
        switch (random.nextInt(4)) {
            case 0 -> node.fillSegment();
            case 1 -> node.send(KEPT, 1);
            default -> {
                firstSlow += 2;
                node.model.take(SLOW, 2);
            }
        }
        lastKept = node.model.queues.get(KEPT)[1] - 1;
        if (random.nextBoolean()) {
            draft = node.draft();
        }
    }

    private void read() {
        if (random.nextInt(3) > 0) {
            read(KEPT, 1 + random.nextLong(lastKept), () -> true);
        } else {
            long id = 1L + random.nextInt(10);
            read(SLOW, id, () -> id >= firstSlow || (id <= 2 && !unread.isEmpty()));
        }
    }

    private void read(long queue, long id, BooleanSupplier isStillNeeded) {
        boolean mayBeMissing = damaged;
        boolean cached = random.nextInt(8) == 0;
        try {
            byte[] found = cached ? node.log.cachedBody(queue, id) : node.log.body(queue, id);
            if (found == null) {
                check(cached || !isStillNeeded.getAsBoolean(), "message %d of queue %d was not found", id, queue);
            } else {
                check(Arrays.equals(found, body(queue, id)), "message %d of queue %d has other bytes", id, queue);
            }
        } catch (MissingBodiesException e) {
            if (!mayBeMissing && !damaged) {
                throw e;
            }
        }
    }

    private void checkEnd() {
        node.checkBodies("after the race");
        node.log.publish(node.draft());
        LogFixture.reclaim(node.log, 3);
        node.checkBodies("after more compaction");
        check(
                !node.log.damage().status().exists(),
                "damage is recorded: %s",
                node.log.damage().status());
        node.log.close();
        node.directory.close();
        check(node.disk.open() == 0, "%d files are still open", node.disk.open());
        new Node(node.disk.crash(write -> false), 0).checkBodies("after a power cut");
    }
}
