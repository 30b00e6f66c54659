package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.consensus.Consensus;
import io.raftqueue.internal.engine.consensus.InternalEntryCodec;
import io.raftqueue.internal.engine.consensus.SnapshotPoint;
import io.raftqueue.internal.engine.log.EncodedState;
import io.raftqueue.internal.engine.log.MessageRange;
import io.raftqueue.internal.engine.log.MissingBodiesException;
import io.raftqueue.internal.engine.log.NoSpaceException;
import io.raftqueue.internal.engine.log.SegmentedLog;
import io.raftqueue.internal.engine.log.SnapshotDraft;
import io.raftqueue.internal.engine.log.StoredSnapshot;
import io.raftqueue.internal.engine.queue.StateImage;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when to write a snapshot and when to reclaim log space. A snapshot holds ranges, not bodies, so its cost does
 * not grow with a plain backlog. It does grow with the tracked messages (leased, delayed, dead) and keys. So another thread
 * writes it from an image while entries are applied, and a large one is written only when it pays: when it frees several
 * times its own size, or replaying the log would take longer than loading it.
 */
final class SnapshotSchedule {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotSchedule.class);
    /** Limits how much a restart has to replay after the latest snapshot. */
    private static final long EVERY_ENTRIES = 50_000;

    private static final long EVERY_BYTES = 64L << 20;

    /** Loading this many bytes of a snapshot takes about as long as replaying an entry. */
    private static final long BYTES_PER_REPLAYED_ENTRY = 200;

    /** How many times its own size of log a large snapshot must replace. */
    private static final long MIN_GAIN = 3;

    /** Limits the snapshots that only free the space of drained queues to 2 MB a second, unless space is scarce. */
    private static final long REST_NANOS_PER_BYTE = 500;

    /** The least interval before a snapshot that may free nothing. With the runs that follow, a file is freed within a minute. */
    private static final long SPECULATIVE_NANOS = TimeUnit.SECONDS.toNanos(20);

    private static final long RECLAIM_NANOS = TimeUnit.SECONDS.toNanos(3);
    /** The interval when disk space is scarce. */
    private static final long RECLAIM_SOON_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final Environment env;
    private final SegmentedLog log;
    private final Consensus consensus;
    private final CurrentState state;
    private final DiskWatch disk;
    private final StateImages images;
    private final LaggingMembers lagging;
    private final LongSupplier sampledTime;

    final UnreadTakes unread = new UnreadTakes();
    /** The number of snapshots that are being written. */
    private int publishing;
    /** Completes when the newest snapshot is written. */
    private volatile CompletableFuture<Void> latest = CompletableFuture.completedFuture(null);

    private volatile boolean reclaiming;
    /** Whether the lack of space for a snapshot has been logged. Confined to the thread that writes snapshots. */
    private boolean loggedNoSpace;

    private long checkedAt;
    private long reclaimedAt;
    private long publishedAt;
    private long lastIndex;
    private long bytes;

    SnapshotSchedule(
            Environment env,
            Consensus consensus,
            CurrentState state,
            DiskWatch disk,
            StateImages images,
            LaggingMembers lagging,
            LongSupplier sampledTime) {
        this.env = env;
        this.log = env.log();
        this.consensus = consensus;
        this.state = state;
        this.disk = disk;
        this.images = images;
        this.lagging = lagging;
        this.sampledTime = sampledTime;
        this.lastIndex = log.snapshotIndex();
        this.publishedAt = env.nanoTime().getAsLong();
    }

    /** Called after entries of {@code addedBytes} were applied. */
    void applied(long addedBytes) {
        bytes += addedBytes;
        long index = state.get().appliedIndex();
        long size = log.snapshotStateBytes();
        boolean due = index - lastIndex >= Math.max(EVERY_ENTRIES, size / BYTES_PER_REPLAYED_ENTRY)
                || bytes >= Math.max(EVERY_BYTES, size * MIN_GAIN)
                || isIndexDue();
        if (due && publishing == 0) {
            var unused = publish(false);
        }
    }

    /** A snapshot that failed has not shrunk the index, and must not be repeated after every entry. */
    private boolean isIndexDue() {
        return images.isIndexLarge() && lastIndex <= log.snapshotIndex();
    }

    /** Writes a snapshot of the applied state, unless the latest one is up to date. */
    CompletableFuture<Void> take() {
        CompletableFuture<Void> done = publish(true);
        return done == null ? CompletableFuture.completedFuture(null) : done;
    }

    /** Like {@link #take}, but also replaces a damaged snapshot of the same entry. Concurrent reads of that file may fail. */
    CompletableFuture<Void> rewrite() {
        return write(true);
    }

    private @Nullable CompletableFuture<Void> publish(boolean requested) {
        return state.get().appliedIndex() <= log.snapshotIndex() ? null : write(requested);
    }

    /** @param requested whether a caller asked for the snapshot, as a backup does */
    private CompletableFuture<Void> write(boolean requested) {
        long index = state.get().appliedIndex();
        if (publishing > 0 && index == lastIndex) {
            return latest;
        }
        CompletableFuture<Void> done = new CompletableFuture<>();
        SnapshotPoint point = consensus.snapshotPoint(index);
        StateImage image = images.open();
        // Drafted at the same index, so the log's message index is consistent with the image.
        SnapshotDraft draft = log.draftSnapshot(new StoredSnapshot(
                point.index(),
                point.term(),
                point.time(),
                EncodedState.producedBy(image::writeTo),
                InternalEntryCodec.encode(point.configuration())));
        publishing++;
        latest = done;
        lastIndex = index;
        publishedAt = sampledTime.getAsLong();
        bytes = 0;
        env.background().execute(() -> {
            try {
                log.publish(draft);
                env.raftThread().accept(() -> consensus.snapshotInstalled(point, sampledTime.getAsLong()));
                loggedNoSpace = false;
                if (requested) {
                    log.prepareForBackup();
                }
                done.complete(null);
            } catch (NoSpaceException full) { // retried soon
                if (!loggedNoSpace) {
                    loggedNoSpace = true;
                    LOG.warn("{}: {}", env.self().name(), full.getMessage());
                }
                done.completeExceptionally(full);
            } catch (MissingBodiesException missing) {
                // The previous snapshot is damaged, and the next attempt does not read it.
                done.completeExceptionally(missing);
            } catch (RuntimeException | Error e) { // the log has failed, and so has the node; or memory ran out
                done.completeExceptionally(e);
                throw e;
            } finally {
                env.raftThread().accept(() -> {
                    publishing--;
                    images.close();
                });
            }
        });
        return done;
    }

    void tick(long now) {
        boolean scarce = log.isLowOnSpace(disk.stats());
        if (reclaiming) {
            return;
        }
        if (now - checkedAt < (scarce ? RECLAIM_SOON_NANOS : RECLAIM_NANOS)) {
            if (log.isReclaimingBehind()) {
                runReclaimer(log::continueReclaiming);
            }
            return;
        }
        checkedAt = now;
        long held = lagging.minReplicatedIndex(now);
        log.retainFrom(held);
        // A lagging member may still need the messages that it took, so space is freed sooner only if there is none.
        boolean soon = scarce && publishing == 0 && held >= log.snapshotIndex();
        if (soon) {
            reclaim(now);
        }
        boolean rested = scarce || now - publishedAt >= log.snapshotStateBytes() * REST_NANOS_PER_BYTE;
        if (publishing == 0 && rested && (log.snapshotWouldFreeSpace() || mayFreeSpace(now))) {
            var unused = publish(false); // frees the space of a drained queue, though little was written
        }
        if (!soon && now - reclaimedAt >= RECLAIM_NANOS) {
            reclaim(now);
        }
    }

    /** A few removed messages may have been most of their files. A snapshot finds that out, if it is small beside those files. */
    private boolean mayFreeSpace(long now) {
        return now - publishedAt >= SPECULATIVE_NANOS
                && log.bytesAwaitingSnapshot() > log.snapshotStateBytes() * MIN_GAIN;
    }

    /** Fails the snapshot that callers are waiting for, because the node is closing. */
    void close(Supplier<? extends RuntimeException> cause) {
        latest.completeExceptionally(cause.get());
    }

    private void reclaim(long now) {
        reclaimedAt = now;
        Set<MessageRange> wanted = unread.messages(now);
        runReclaimer(() -> log.reclaim(wanted));
    }

    private void runReclaimer(Runnable work) {
        reclaiming = true;
        env.background().execute(() -> {
            try {
                work.run();
            } finally {
                reclaiming = false;
            }
        });
    }
}
