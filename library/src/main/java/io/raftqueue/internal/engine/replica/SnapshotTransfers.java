package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.base.heap.MemoryLimits;
import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Consensus;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.consensus.RaftRole;
import io.raftqueue.internal.engine.log.IncomingSnapshot;
import io.raftqueue.internal.engine.log.MessageRange;
import io.raftqueue.internal.engine.log.MissingBodiesException;
import io.raftqueue.internal.engine.log.NoSpaceException;
import io.raftqueue.internal.engine.log.OutgoingSnapshot;
import io.raftqueue.internal.engine.log.SegmentedLog;
import io.raftqueue.internal.engine.log.StoredSnapshot;
import io.raftqueue.internal.engine.membership.Membership;
import io.raftqueue.internal.engine.net.PeerMessage.SnapshotChunk;
import io.raftqueue.internal.engine.net.PeerMessage.SnapshotProgress;
import io.raftqueue.internal.engine.net.PeerMessage.SpaceReport;
import io.raftqueue.internal.engine.queue.QueueState;
import io.raftqueue.internal.engine.replica.call.ClientSession;
import io.raftqueue.internal.model.command.Feature;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends snapshots, with the bodies of their messages, to members that need entries which the log no longer has (Raft,
 * section 7). The receiver responds to each chunk with the offset that it needs next. All transfers share one window of
 * chunks in flight, which {@link TransferThrottle} sizes; after a loss, a transfer continues from the last response.
 * Chunks are read and written off the Raft thread; the Raft thread installs the snapshot.
 */
final class SnapshotTransfers {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotTransfers.class);
    /** Below half of G1's smallest region, from which on each array takes a whole region. */
    static final int CHUNK_BYTES = (int) (MemoryLimits.SNAPSHOT_CHUNKS / TransferThrottle.MAX_WINDOW);
    /** Releases up to 0.6.0 drop a chunk that arrives while they write another, so they get one larger chunk at a time. */
    private static final int SINGLE_CHUNK_BYTES = 512 << 10;

    /**
     * Without a response, only this much is resent, because whole chunks would pile up on a slow link. The probe arrives after the
     * chunks in flight, so a receiver that accepts it has lost them.
     */
    static final int PROBE_BYTES = 1;

    private static final long RESEND_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(20);
    /**
     * The backoff after a transfer whose receiver responded but made no progress. Meanwhile the log reclaims space, see
     * {@link SnapshotSchedule}.
     */
    private static final long STALLED_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** How much of a snapshot one step of measuring its size reads. */
    private static final long MEASURED_BYTES = 8 << 20;

    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private static final class Outgoing {
        final long id;
        final OutgoingSnapshot source;
        /** The leader's term when the transfer started. All chunks carry it. */
        final long term;

        /** The offset that the receiver has requested last. */
        long offset;
        /** The end of the chunks that are being read or were sent. */
        long sentUpTo;
        /** Counts the changes of {@link #sentUpTo} that make the running reads useless. */
        long restarts;
        /** Limits the chunks in flight. It begins at one after each loss or probe, which keeps the queue of a slow link short. */
        int slowStart = 1;
        /**
         * The highest offset that the receiver has requested. Requesting it again is not progress; otherwise a transfer
         * to a receiver with a full disk would never time out.
         */
        long reached;
        /** Whether the last response showed no progress. */
        boolean stalled;

        /** When a chunk was last sent or acknowledged. */
        long activeAt;

        long progressAt;
        long pausedUntil;
        int reads;
        /** Whether the receiver has run out of space, and waits for {@link #diskBytes}. */
        boolean measuring;
        /**
         * Whether a step of the measurement is queued or runs. A step does not wait for {@link #reads}, because on a
         * slow disk a resend starts the next read as soon as one ends.
         */
        boolean stepRunning;
        /** The disk space that the snapshot takes, or 0 until it is measured. */
        long diskBytes;

        Outgoing(long id, OutgoingSnapshot source, long term, long now) {
            this.id = id;
            this.source = source;
            this.term = term;
            this.progressAt = now;
            this.pausedUntil = now;
        }

        long bytesInFlight() {
            return sentUpTo - offset;
        }

        /** Its part of the shared window. Overdue chunks do not count, or a silent receiver would block the other transfers. */
        long windowBytes() {
            return Math.min(bytesInFlight(), (long) slowStart * SINGLE_CHUNK_BYTES);
        }

        /** Gives up the chunks in flight. */
        void restartAt(long position) {
            offset = position;
            sentUpTo = position;
            restarts++;
            slowStart = 1;
        }
    }

    private record Incoming(UUID leader, long transferId, long index, IncomingSnapshot receiver) {}

    /** The receiver's state after a chunk. The Raft thread cannot ask for it, because it would wait for the next write. */
    private record Written(long nextOffset, boolean complete, boolean diskFull, long capacity) {
        static final Written FAILED = new Written(-1, false, false, 0);
    }

    private final Environment env;
    private final SegmentedLog log;
    private final Consensus consensus;
    private final Membership membership;
    private final TransferSpace space;
    private final Consumer<StoredSnapshot> onInstalled;
    private final LongSupplier sampledTime;
    private final Map<UUID, Outgoing> outgoing = new LinkedHashMap<>();
    private final TransferThrottle throttle = new TransferThrottle();
    /** Until when a stalled receiver gets no new transfer. */
    private final Map<UUID, Long> backoffUntil = new HashMap<>();

    private final List<Member> requested = new ArrayList<>();
    private @Nullable Incoming incoming;
    private long receivedAt;
    /** The number of received chunks that wait for the disk. */
    private int writes;

    private long nextId;

    /** @param firstId higher than all that earlier starts of this node used */
    SnapshotTransfers(
            Environment env,
            Consensus consensus,
            Membership membership,
            TransferSpace space,
            Consumer<StoredSnapshot> onInstalled,
            LongSupplier sampledTime,
            long firstId) {
        this.env = env;
        this.log = env.log();
        this.consensus = consensus;
        this.membership = membership;
        this.space = space;
        this.onInstalled = onInstalled;
        this.sampledTime = sampledTime;
        this.nextId = firstId;
    }

    /** Defers a transfer until {@link #beginRequested}, because the consensus module is not reentrant. */
    void request(Member follower) {
        requested.add(follower);
    }

    /** Starts the requested transfers, except to members that are down: a transfer pins the files that it may still read. */
    void beginRequested(long now) {
        if (requested.isEmpty()) {
            return;
        }
        List<Member> lagging = List.copyOf(requested);
        requested.clear();
        for (Member member : lagging) {
            if (membership.health().isUp(member.incarnation(), now)) {
                begin(member, now);
            } else {
                consensus.snapshotFailed(member.incarnation(), now);
            }
        }
    }

    /** Starts a transfer at the request of the leader's consensus module. */
    void begin(Member follower, long now) {
        close(outgoing.remove(follower.incarnation()));
        Long pause = backoffUntil.get(follower.incarnation());
        if (pause != null && now - pause < 0) {
            consensus.snapshotFailed(follower.incarnation(), now);
            return;
        }
        backoffUntil.remove(follower.incarnation());
        OutgoingSnapshot source = log.openSnapshotSource(snapshot -> takenBy(follower, snapshot));
        if (source == null) {
            consensus.snapshotFailed(follower.incarnation(), now);
            return;
        }
        Outgoing transfer = new Outgoing(nextId++, source, consensus.term(), now);
        outgoing.put(follower.incarnation(), transfer);
        fillWindow(follower.incarnation(), transfer, now);
    }

    /**
     * Returns the messages that the member took according to its retained results, which it may learn only from the
     * snapshot.
     */
    private static List<MessageRange> takenBy(Member member, StoredSnapshot snapshot) {
        return snapshot.state().decode(in -> QueueState.cachedTakes(in, member.incarnation())).stream()
                .map(ClientSession::messages)
                .toList();
    }

    /** Returns the part of the window that each transfer may use, in chunks. */
    private double windowPerTransfer() {
        return throttle.window() / outgoing.size();
    }

    private void fillWindow(UUID follower, Outgoing transfer, long now) {
        if (now - transfer.pausedUntil < 0) {
            return;
        }
        boolean windowed = membership.formatLevels().supports(follower, Feature.TRANSFER_WINDOW);
        int bytes = windowed ? CHUNK_BYTES : SINGLE_CHUNK_BYTES;
        long chunks = windowed ? Math.max(1, Math.min(transfer.slowStart, (int) windowPerTransfer())) : 1;
        // Other transfers may still use the larger parts that they had before this one began.
        long free = MemoryLimits.SNAPSHOT_CHUNKS
                - outgoing.values().stream().mapToLong(Outgoing::windowBytes).sum();
        for (long room = Math.min(free, chunks * bytes - transfer.bytesInFlight()); room >= bytes; room -= bytes) {
            readAndSend(follower, transfer, transfer.sentUpTo, bytes, now);
        }
    }

    private void readAndSend(UUID follower, Outgoing transfer, long offset, int bytes, long now) {
        long restarts = transfer.restarts;
        transfer.sentUpTo = Math.max(transfer.sentUpTo, offset + bytes);
        transfer.activeAt = now;
        transfer.reads++;
        env.background().execute(() -> {
            byte[] chunk;
            try {
                chunk = transfer.source.read(offset, bytes);
            } catch (MissingBodiesException missing) {
                env.raftThread().accept(() -> transfer.reads--);
                return; // the transfer continues after the repair, or times out
            }
            env.raftThread().accept(() -> {
                transfer.reads--;
                // An empty chunk at the end lets a receiver whose disk was full try again.
                boolean wanted = transfer.restarts == restarts && (chunk.length > 0 || offset == transfer.offset);
                if (wanted && outgoing.get(follower) == transfer) {
                    membership.send(
                            follower,
                            new SnapshotChunk(
                                    transfer.term,
                                    transfer.source.index(),
                                    transfer.id,
                                    offset,
                                    chunk.length < bytes,
                                    chunk));
                }
            });
        });
    }

    void onProgress(UUID follower, SnapshotProgress progress, long now) {
        Outgoing transfer = outgoing.get(follower);
        if (transfer == null || transfer.id != progress.transferId()) {
            return;
        }
        transfer.stalled = progress.nextOffset() <= transfer.reached + PROBE_BYTES;
        transfer.reached = Math.max(transfer.reached, progress.nextOffset());
        if (!transfer.stalled) {
            transfer.progressAt = now;
        }
        if (progress.installed()) {
            consensus.snapshotSent(follower, transfer.source.index(), now);
            close(outgoing.remove(follower));
        } else if (progress.nextOffset() != transfer.offset && progress.nextOffset() >= 0) {
            advance(transfer, progress.nextOffset(), now);
            fillWindow(follower, transfer, now);
        }
    }

    private void advance(Outgoing transfer, long offset, long now) {
        if (offset < transfer.offset || offset > transfer.sentUpTo || offset == transfer.offset + PROBE_BYTES) {
            // The receiver starts over after a restart or a lost write, and skips the messages that it has.
            transfer.restartAt(offset);
        } else {
            transfer.offset = offset;
            transfer.slowStart = Math.min(TransferThrottle.MAX_WINDOW, transfer.slowStart + 1);
        }
        double window = windowPerTransfer();
        if (window < 1 && transfer.bytesInFlight() == 0) {
            transfer.pausedUntil =
                    now + Math.min(MAX_PAUSE_NANOS, Math.round((1 / window - 1) * (now - transfer.activeAt)));
        }
        transfer.activeAt = now; // the chunks in flight were queued behind the acknowledged one
    }

    /**
     * Tells a follower that is out of disk space how large its snapshot is, and whether it may delete its old files. It may if no
     * other voter could need them for a repair, and the removal of its previous incarnation, if any, is committed. None needs them once
     * the measurement has read every body here. A rejoining node acts on the permission alone, without waiting for the size.
     */
    void onSpaceRequest(UUID follower) {
        Member member = consensus.member(follower);
        if (consensus.role() != RaftRole.LEADER || member == null) {
            return;
        }
        Outgoing transfer = outgoing.get(follower);
        boolean measured = transfer != null && transfer.diskBytes > 0;
        // A voter was added by an earlier, committed change, and the pending one may need its acknowledgment.
        boolean mayDelete = (member.voter() || consensus.configurationCommitted())
                && membership.damage().allSupportRepair()
                && !log.damage().status().exists()
                && (measured || !membership.damage().isVoterDamagedBesides(follower));
        if (transfer == null) {
            membership.send(follower, new SpaceReport(0, 0, 0, mayDelete));
            return;
        }
        transfer.measuring = transfer.diskBytes == 0;
        membership.send(
                follower,
                new SpaceReport(transfer.source.index(), transfer.source.term(), transfer.diskBytes, mayDelete));
    }

    /**
     * Reads the next part of the snapshot's messages to add up their sizes. The transfer does not time out while the sum grows. The
     * follower discards its bodies only after it has learned the total, so this also proves that the leader can read every one of them.
     */
    private void measure(Outgoing transfer, long now) {
        transfer.stepRunning = true;
        transfer.pausedUntil = windowPerTransfer() < 1 ? now + MAX_PAUSE_NANOS : now;
        env.background().execute(() -> {
            long before = transfer.source.measuredBytes();
            long bytes;
            try {
                bytes = transfer.source.measure(MEASURED_BYTES);
            } catch (MissingBodiesException missing) {
                env.raftThread().accept(() -> transfer.stepRunning = false);
                return; // it continues after the repair, or the transfer times out
            }
            boolean advanced = transfer.source.measuredBytes() > before;
            env.raftThread().accept(() -> {
                transfer.stepRunning = false;
                transfer.diskBytes = bytes;
                transfer.measuring = bytes == 0 && !transfer.source.isClosed();
                transfer.progressAt = advanced ? sampledTime.getAsLong() : transfer.progressAt;
            });
        });
    }

    /** Handles a chunk from the leader. */
    void onChunk(UUID leader, SnapshotChunk chunk, long now) {
        if (writes >= TransferThrottle.MAX_WINDOW) {
            return;
        }
        if (!consensus.snapshotOffered(leader, chunk.term(), chunk.index(), now)) {
            if (chunk.index() <= consensus.commitIndex()) {
                membership.send(leader, new SnapshotProgress(chunk.transferId(), chunk.offset(), true));
            }
            return;
        }
        Incoming current = incoming;
        if (current != null && current.leader().equals(leader) && chunk.transferId() < current.transferId()) {
            return; // belongs to a transfer that the leader has abandoned
        }
        if (current == null
                || current.transferId() != chunk.transferId()
                || !current.leader().equals(leader)) {
            if (writes > 0) {
                return; // closing the previous transfer would wait for the disk
            }
            if (current != null) {
                current.receiver().close();
            }
            current = new Incoming(leader, chunk.transferId(), chunk.index(), log.receiveSnapshot());
            incoming = current;
        }
        Incoming into = current;
        receivedAt = now;
        writes++;
        env.background().execute(() -> {
            Written result = Written.FAILED;
            try {
                long next = into.receiver().write(chunk.offset(), chunk.bytes());
                result = new Written(
                        next,
                        into.receiver().complete(),
                        into.receiver().isDiskFull(),
                        into.receiver().capacity());
            } finally {
                Written written = result;
                env.raftThread().accept(() -> onChunkWritten(into, written));
            }
        });
    }

    private void onChunkWritten(Incoming from, Written written) {
        writes--;
        long next = written.nextOffset();
        if (!from.equals(incoming)) {
            return;
        }
        if (next < 0) {
            abort(from);
            return;
        }
        space.onWritten(from.index(), next, written.diskFull(), written.capacity());
        if (written.complete() && !space.isDeleting()) { // otherwise the leader's next resend installs it
            install(from, written);
        } else {
            membership.send(from.leader(), new SnapshotProgress(from.transferId(), next, false));
        }
    }

    private void install(Incoming from, Written written) {
        try {
            StoredSnapshot snapshot = from.receiver().install();
            incoming = null;
            if (snapshot != null) {
                onInstalled.accept(snapshot);
            }
            membership.send(from.leader(), new SnapshotProgress(from.transferId(), written.nextOffset(), true));
        } catch (NoSpaceException full) {
            LOG.warn("a received snapshot was not installed: {}", full.getMessage());
            space.onWritten(from.index(), 0, true, written.capacity());
            abort(from);
        }
    }

    /** Aborts the transfer. The leader starts another when it gets no response. */
    private void abort(Incoming from) {
        incoming = null;
        from.receiver().close();
    }

    /** Lets the throttle time the commits. */
    void endOfBatch(long now) {
        if (consensus.role() == RaftRole.LEADER) {
            throttle.onBatch(log.lastIndex(), consensus.commitIndex(), now);
        }
    }

    void tick(long now) {
        space.tick(now);
        throttle.tick(!outgoing.isEmpty() && !commitsNeedAReceiver(now), now);
        for (Map.Entry<UUID, Outgoing> e : List.copyOf(outgoing.entrySet())) {
            Outgoing transfer = e.getValue();
            boolean removed = !membership.isPeer(e.getKey());
            if (removed || now - transfer.progressAt >= TIMEOUT_NANOS) {
                outgoing.remove(e.getKey());
                close(transfer);
                if (transfer.stalled && !removed) {
                    backoffUntil.put(e.getKey(), now + STALLED_PAUSE_NANOS);
                }
                consensus.snapshotFailed(e.getKey(), now);
            } else {
                if (transfer.bytesInFlight() > 0 && transfer.reads == 0 && now - transfer.activeAt >= RESEND_NANOS) {
                    transfer.slowStart = 1;
                    readAndSend(e.getKey(), transfer, transfer.offset, PROBE_BYTES, now);
                }
                fillWindow(e.getKey(), transfer, now);
                if (transfer.measuring && !transfer.stepRunning && now - transfer.pausedUntil >= 0) {
                    measure(transfer, now);
                }
            }
        }
        Incoming abandoned = incoming;
        if (abandoned != null && writes == 0 && now - receivedAt >= TIMEOUT_NANOS) {
            abort(abandoned); // its leader is gone, or sends log entries instead
        }
    }

    /**
     * Whether the voters that are up are no majority without a receiver. Throttling would then prolong the outage. A voter that
     * merely stores nothing still counts, because its entries may be queued behind the chunks.
     */
    private boolean commitsNeedAReceiver(long now) {
        Configuration members = consensus.configuration();
        if (members == null) {
            return false;
        }
        int receiving = 0;
        int others = 0;
        for (Member voter : members.voters()) {
            if (outgoing.containsKey(voter.incarnation())) {
                receiving++;
            } else if (membership.health().isUp(voter.incarnation(), now)) {
                others++;
            }
        }
        return receiving > 0 && others < members.majority();
    }

    /** Whether this member sends or receives a snapshot. */
    boolean isActive() {
        return !requested.isEmpty() || !outgoing.isEmpty() || incoming != null;
    }

    /** How many members are receiving a snapshot. */
    int sending() {
        return outgoing.size();
    }

    /** How many bytes they have received so far, together. */
    long sentBytes() {
        return outgoing.values().stream()
                .mapToLong(transfer -> transfer.reached)
                .sum();
    }

    /** Cancels all outgoing transfers, when this node loses leadership or closes. */
    void stopSending() {
        outgoing.values().forEach(this::close);
        outgoing.clear();
        backoffUntil.clear();
        requested.clear();
        throttle.onLeadershipLost();
    }

    void close() {
        stopSending();
        if (incoming != null) {
            incoming.receiver().close();
            incoming = null;
        }
    }

    /** Waits for a running read, because {@code background} runs one task at a time. */
    private void close(@Nullable Outgoing transfer) {
        if (transfer != null) {
            env.background().execute(transfer.source::close);
        }
    }
}
