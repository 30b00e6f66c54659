package io.raftqueue.internal.replica;

import io.raftqueue.internal.consensus.Consensus;
import io.raftqueue.internal.consensus.Member;
import io.raftqueue.internal.log.IncomingSnapshot;
import io.raftqueue.internal.log.MessageRange;
import io.raftqueue.internal.log.NoSpaceException;
import io.raftqueue.internal.log.OutgoingSnapshot;
import io.raftqueue.internal.log.SegmentedLog;
import io.raftqueue.internal.log.StoredSnapshot;
import io.raftqueue.internal.membership.Membership;
import io.raftqueue.internal.net.PeerMessage.SnapshotChunk;
import io.raftqueue.internal.net.PeerMessage.SnapshotProgress;
import io.raftqueue.internal.queue.QueueState;
import io.raftqueue.internal.replica.call.ClientSession;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends snapshots, with the bodies of their messages, to members that need entries which the log no longer has (Raft,
 * section 7). The receiver requests one chunk at a time, so only a lost chunk is resent and the leader buffers nothing.
 * Chunks are read and written off the Raft thread; the Raft thread installs the snapshot.
 */
final class SnapshotTransfers {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotTransfers.class);
    private static final int CHUNK_BYTES = 512 << 10;
    private static final long RESEND_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(20);
    /**
     * The backoff after a transfer whose receiver responded but made no progress. Meanwhile the log reclaims space, see
     * {@link SnapshotSchedule}.
     */
    private static final long STALLED_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);
    /**
     * While the node is serving traffic, a transfer pauses after each chunk for this multiple of the chunk's duration.
     */
    private static final int PAUSE_FACTOR = 2;

    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private static final class Outgoing {
        final long id;
        final OutgoingSnapshot source;
        /** The leader's term when the transfer started. All chunks carry it. */
        final long term;

        long offset;
        /**
         * The highest offset that the receiver has requested. Requesting it again is not progress; otherwise a transfer
         * to a receiver with a full disk would never time out.
         */
        long reached;
        /** Whether the last response showed no progress. */
        boolean stalled;

        long sentAt;
        long progressAt;
        /** The last log index when the last chunk was sent. If the log has grown since, the node is serving traffic. */
        long logEnd;

        boolean paused;
        long pausedUntil;
        boolean reading;

        Outgoing(long id, OutgoingSnapshot source, long term, long now) {
            this.id = id;
            this.source = source;
            this.term = term;
            this.progressAt = now;
        }
    }

    private record Incoming(UUID leader, long transferId, IncomingSnapshot receiver) {}

    private final Environment env;
    private final SegmentedLog log;
    private final Consensus consensus;
    private final Membership membership;
    private final Consumer<StoredSnapshot> onInstalled;
    private final Map<UUID, Outgoing> outgoing = new HashMap<>();
    /** Until when a stalled receiver gets no new transfer. */
    private final Map<UUID, Long> backoffUntil = new HashMap<>();

    private final List<Member> requested = new ArrayList<>();
    private @Nullable Incoming incoming;
    private long receivedAt;
    private boolean writing;
    private long nextId;

    /** @param firstId higher than all that earlier starts of this node used */
    SnapshotTransfers(
            Environment env,
            Consensus consensus,
            Membership membership,
            Consumer<StoredSnapshot> onInstalled,
            long firstId) {
        this.env = env;
        this.log = env.log();
        this.consensus = consensus;
        this.membership = membership;
        this.onInstalled = onInstalled;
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
        readAndSend(follower.incarnation(), transfer, now);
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

    private void readAndSend(UUID follower, Outgoing transfer, long now) {
        if (transfer.reading) {
            return;
        }
        transfer.reading = true;
        transfer.paused = false;
        transfer.sentAt = now;
        transfer.logEnd = log.lastIndex();
        long offset = transfer.offset;
        env.background().execute(() -> {
            byte[] chunk = transfer.source.read(offset, CHUNK_BYTES);
            env.raftThread().accept(() -> {
                transfer.reading = false;
                if (outgoing.get(follower) == transfer && transfer.offset == offset) {
                    membership.send(
                            follower,
                            new SnapshotChunk(
                                    transfer.term,
                                    transfer.source.index(),
                                    transfer.id,
                                    offset,
                                    chunk.length < CHUNK_BYTES,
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
        transfer.stalled = progress.nextOffset() <= transfer.reached;
        if (!transfer.stalled) {
            transfer.reached = progress.nextOffset();
            transfer.progressAt = now;
        }
        if (progress.installed()) {
            consensus.snapshotSent(follower, transfer.source.index(), now);
            close(outgoing.remove(follower));
        } else if (progress.nextOffset() != transfer.offset && progress.nextOffset() >= 0) {
            // The offset may decrease: a receiver that restarted or ran out of disk space starts over.
            transfer.offset = progress.nextOffset();
            if (log.lastIndex() == transfer.logEnd) {
                readAndSend(follower, transfer, now);
            } else {
                transfer.paused = true;
                transfer.pausedUntil = now + Math.min(MAX_PAUSE_NANOS, PAUSE_FACTOR * (now - transfer.sentAt));
            }
        }
    }

    /** Handles a chunk from the leader. */
    void onChunk(UUID leader, SnapshotChunk chunk, long now) {
        if (writing) {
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
            if (current != null) {
                current.receiver().close();
            }
            current = new Incoming(leader, chunk.transferId(), log.receiveSnapshot());
            incoming = current;
        }
        Incoming into = current;
        receivedAt = now;
        writing = true;
        env.background().execute(() -> {
            long next = -1;
            try {
                next = into.receiver().write(chunk.offset(), chunk.bytes());
            } finally {
                long reached = next;
                env.raftThread().accept(() -> onChunkWritten(into, reached));
            }
        });
    }

    private void onChunkWritten(Incoming from, long next) {
        writing = false;
        if (!from.equals(incoming)) {
            return;
        }
        if (next < 0) {
            abort(from);
        } else if (from.receiver().complete()) {
            install(from, next);
        } else {
            membership.send(from.leader(), new SnapshotProgress(from.transferId(), next, false));
        }
    }

    private void install(Incoming from, long next) {
        try {
            StoredSnapshot snapshot = from.receiver().install();
            incoming = null;
            if (snapshot != null) {
                onInstalled.accept(snapshot);
            }
            membership.send(from.leader(), new SnapshotProgress(from.transferId(), next, true));
        } catch (NoSpaceException full) {
            LOG.warn("a received snapshot was not installed: {}", full.getMessage());
            abort(from);
        }
    }

    /** Aborts the transfer. The leader starts another when it gets no response. */
    private void abort(Incoming from) {
        incoming = null;
        from.receiver().close();
    }

    void tick(long now) {
        for (Map.Entry<UUID, Outgoing> e : List.copyOf(outgoing.entrySet())) {
            Outgoing transfer = e.getValue();
            if (now - transfer.progressAt >= TIMEOUT_NANOS) {
                outgoing.remove(e.getKey());
                close(transfer);
                if (transfer.stalled) {
                    backoffUntil.put(e.getKey(), now + STALLED_PAUSE_NANOS);
                }
                consensus.snapshotFailed(e.getKey(), now);
            } else if (transfer.paused ? now - transfer.pausedUntil >= 0 : now - transfer.sentAt >= RESEND_NANOS) {
                readAndSend(e.getKey(), transfer, now);
            }
        }
        Incoming abandoned = incoming;
        if (abandoned != null && !writing && now - receivedAt >= TIMEOUT_NANOS) {
            abort(abandoned); // its leader is gone, or sends log entries instead
        }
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
