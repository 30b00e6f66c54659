package io.raftqueue.internal.replica;

import io.raftqueue.internal.consensus.InternalEntryCodec;
import io.raftqueue.internal.consensus.SnapshotPoint;
import io.raftqueue.internal.log.EncodedState;
import io.raftqueue.internal.log.MessageRange;
import io.raftqueue.internal.log.NoSpaceException;
import io.raftqueue.internal.log.SegmentedLog;
import io.raftqueue.internal.log.SnapshotDraft;
import io.raftqueue.internal.log.StoredSnapshot;
import io.raftqueue.internal.queue.QueueState;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when to write a snapshot and when to reclaim log space. A snapshot holds ranges, not bodies, so its cost does
 * not grow with the backlog. It does grow with the tracked messages (leased, delayed, dead): a million take a third of
 * a second to encode, so another thread encodes the state. Nothing is applied meanwhile, which keeps the state stable
 * without a copy. The Raft thread continues to replicate, commit and send heartbeats; only this member's callers wait.
 */
final class SnapshotSchedule {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotSchedule.class);
    /** Limits how much a restart has to replay after the latest snapshot. */
    private static final long EVERY_ENTRIES = 50_000;

    private static final long EVERY_BYTES = 64L << 20;
    private static final long RECLAIM_NANOS = TimeUnit.SECONDS.toNanos(3);
    /** The interval when disk space is scarce. */
    private static final long RECLAIM_SOON_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final ReplicaCore core;
    private final SegmentedLog log;
    private final LaggingMembers lagging = new LaggingMembers();
    final UnreadTakes unread = new UnreadTakes();
    private boolean publishing;
    /** The snapshot whose state is being encoded, or null. */
    private @Nullable CompletableFuture<Void> encoding;
    /** How many other threads read the state now. */
    private int readers;
    /** Completes when the newest snapshot is written. */
    private volatile CompletableFuture<Void> latest = CompletableFuture.completedFuture(null);

    private volatile boolean reclaiming;
    /** Whether the lack of space for a snapshot has been logged. Confined to the thread that writes snapshots. */
    private boolean loggedNoSpace;

    private long checkedAt;
    private long reclaimedAt;
    private long lastIndex;
    private long bytes;

    SnapshotSchedule(ReplicaCore core) {
        this.core = core;
        this.log = core.log;
        this.lastIndex = log.snapshotIndex();
    }

    /** Called after entries of {@code addedBytes} were applied. */
    void applied(long addedBytes) {
        bytes += addedBytes;
        long index = core.state().appliedIndex();
        if (!publishing && (index - lastIndex >= EVERY_ENTRIES || bytes >= EVERY_BYTES)) {
            var unused = publish();
        }
    }

    /** Writes a snapshot of the applied state, unless the latest one is up to date. */
    CompletableFuture<Void> take() {
        CompletableFuture<Void> done = publish();
        return done == null ? CompletableFuture.completedFuture(null) : done;
    }

    /** Whether another thread reads the state, so that nothing may be applied. */
    boolean encoding() {
        return readers > 0;
    }

    /**
     * Runs {@code reader} on the current state on another thread, and passes its result to {@code callback} on the raft
     * thread.
     */
    <T> void read(Function<QueueState, T> reader, BiConsumer<T, Throwable> callback) {
        QueueState state = core.state();
        readers++;
        var unused = CompletableFuture.supplyAsync(() -> reader.apply(state), core.env.encodings())
                .whenComplete((result, failure) -> core.env.raftThread().accept(() -> {
                    readers--;
                    callback.accept(result, failure);
                }));
    }

    private @Nullable CompletableFuture<Void> publish() {
        if (encoding != null) {
            return encoding;
        }
        CompletableFuture<Void> done = new CompletableFuture<>();
        long index = core.state().appliedIndex();
        if (index == 0 || index <= log.snapshotIndex()) {
            return null;
        }
        SnapshotPoint point = core.consensus.snapshotPoint(index);
        QueueState state = core.state();
        publishing = true;
        encoding = done;
        latest = done;
        lastIndex = index;
        bytes = 0;
        read(QueueState::snapshot, (encoded, failure) -> {
            encoding = null;
            if (failure != null) {
                done.completeExceptionally(failure);
                throw new IllegalStateException("cannot encode the state at index " + index, failure);
            }
            if (core.state() == state) {
                write(point, encoded, done);
            } else { // a newer snapshot came from the leader and is on disk
                publishing = false;
                done.complete(null);
            }
        });
        return done;
    }

    /** Nothing was applied since the state was encoded, so the log's message index is consistent with it. */
    private void write(SnapshotPoint point, byte[] state, CompletableFuture<Void> done) {
        SnapshotDraft draft = log.draftSnapshot(new StoredSnapshot(
                point.index(),
                point.term(),
                point.time(),
                EncodedState.of(state),
                InternalEntryCodec.encode(point.configuration())));
        core.env.background().execute(() -> {
            try {
                log.publish(draft);
                core.env.raftThread().accept(() -> core.consensus.snapshotInstalled(point, core.now()));
                loggedNoSpace = false;
                done.complete(null);
            } catch (NoSpaceException full) { // retried soon
                if (!loggedNoSpace) {
                    loggedNoSpace = true;
                    LOG.warn("{}: {}", core.env.self().name(), full.getMessage());
                }
                done.completeExceptionally(full);
            } catch (RuntimeException | Error e) { // the log has failed, and so has the node; or memory ran out
                done.completeExceptionally(e);
                throw e;
            } finally {
                core.env.raftThread().accept(() -> publishing = false);
            }
        });
    }

    void tick(long now) {
        boolean scarce = log.isLowOnSpace(core.disk.stats());
        if (reclaiming || now - checkedAt < (scarce ? RECLAIM_SOON_NANOS : RECLAIM_NANOS)) {
            return;
        }
        checkedAt = now;
        long held = lagging.minReplicatedIndex(core, now);
        log.retainFrom(held);
        // A lagging member may still need the messages that it took, so space is freed sooner only if there is none.
        boolean soon = scarce && !publishing && held >= log.snapshotIndex();
        if (soon) {
            reclaim(now);
        }
        if (!publishing && log.snapshotWouldFreeSpace()) {
            var unused = publish(); // frees the space of a drained queue, though little was written
        }
        if (!soon && now - reclaimedAt >= RECLAIM_NANOS) {
            reclaim(now);
        }
    }

    /** Fails the snapshot that callers are waiting for, because the node is closing. */
    void close(Supplier<? extends RuntimeException> cause) {
        latest.completeExceptionally(cause.get());
    }

    private void reclaim(long now) {
        reclaimedAt = now;
        Set<MessageRange> wanted = unread.messages(now);
        reclaiming = true;
        core.env.background().execute(() -> {
            try {
                log.reclaim(wanted);
            } finally {
                reclaiming = false;
            }
        });
    }
}
