package io.raftqueue.internal.model.deadletter;

import io.raftqueue.MessageState;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.model.command.Origin;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.spi.InternalNode;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the {@link OriginCounts} of one dead-letter queue current. New messages are read once, and all are read again after
 * some have left. Thread-safe, and no caller waits for the reads of another.
 */
final class OriginScan {
    /** Includes leased messages, because they return without a trace in the stats. */
    private static final Set<MessageState> LIVE = Set.of(MessageState.READY, MessageState.DELAYED, MessageState.LEASED);

    /** An import can store any origin, so their number needs a limit. */
    private static final int MAX_ORIGINS = ReplicatedQueueStats.MAX_QUEUES;

    /** @param latest may be incomplete. Imported messages would otherwise be missed until its scan ends */
    private record Progress(
            @Nullable OriginCounts complete, @Nullable OriginCounts latest) {}

    private final InternalNode node;
    private final String queue;
    private final Set<String> sources = ConcurrentHashMap.newKeySet();
    private final AtomicReference<Progress> progress = new AtomicReference<>(new Progress(null, null));

    OriginScan(InternalNode node, String queue) {
        this.node = node;
        this.queue = queue;
    }

    /** Makes {@link #advance} count for this queue, until it has another dead-letter queue. */
    void addSource(String source) {
        sources.add(source);
    }

    boolean hasSources() {
        return !sources.isEmpty();
    }

    private Progress progress() {
        return Objects.requireNonNull(progress.get());
    }

    long estimate(ReplicatedQueueStats source, ReplicatedQueueStats holder) {
        Progress now = progress();
        return Math.max(
                OriginCounts.estimate(now.complete(), source, holder),
                OriginCounts.estimate(now.latest(), source, holder));
    }

    /**
     * Reads what the counts lack, and returns how many dead letters of the source wait. Empty if the counts cannot tell,
     * because they include leased messages or omit origins. Blocks.
     */
    OptionalLong count(String source) {
        Map<Long, Long> departed = readSources();
        ReplicatedQueueStats holder = node.replicatedStats(queue);
        if (holder == null || holder.liveMessages() == holder.deliveries().leased()) {
            return OptionalLong.of(0);
        } else if (holder.deliveries().leased() > 0) {
            return OptionalLong.empty();
        }
        OriginCounts counts = read(OriginCounts.begin(progress().latest(), holder, departed), () -> true);
        progress.set(new Progress(counts, counts));
        return counts.bySource().size() < MAX_ORIGINS
                ? OptionalLong.of(counts.bySource().getOrDefault(source, 0L))
                : OptionalLong.empty();
    }

    /** Reads messages until the counts are current or the time is up. Reads none while the queue has no source. */
    void advance(BooleanSupplier hasTime) {
        Progress before = progress();
        Map<Long, Long> departed = readSources();
        ReplicatedQueueStats holder = node.replicatedStats(queue);
        if (departed.isEmpty() || holder == null) {
            return;
        }
        OriginCounts counts = before.latest();
        // A running scan continues despite removals, or it would never end in a queue that is being consumed.
        if (counts == null || counts.isComplete() || counts.holder().uid() != holder.uid()) {
            counts = OriginCounts.begin(counts, holder, departed);
        }
        counts = read(counts, hasTime);
        progress.compareAndSet(before, new Progress(counts.isComplete() ? counts : before.complete(), counts));
    }

    private OriginCounts read(OriginCounts from, BooleanSupplier hasTime) {
        if (from.isComplete()) {
            return from;
        }
        long endId = from.holder().nextId();
        Map<String, Long> bySource = new HashMap<>(from.bySource());
        long[] nextId = {from.nextId()};
        long[] seen = {from.seen()};
        boolean exhausted = node.scan(node.queue(queue, PayloadCodec.raw()), LIVE, from.nextId(), status -> {
            long id = status.message().id();
            if (id < endId) {
                seen[0]++;
                Origin origin = Origin.of(status.message().headers());
                if (origin != null && (bySource.size() < MAX_ORIGINS || sources.contains(origin.source()))) {
                    bySource.merge(origin.source(), 1L, Long::sum);
                }
            }
            nextId[0] = Math.min(endId, id + 1);
            return nextId[0] < endId && hasTime.getAsBoolean();
        });
        return new OriginCounts(
                from.holder(), from.departedBefore(), exhausted ? endId : nextId[0], seen[0], Map.copyOf(bySource));
    }

    /** Call it before reading the stats of the dead-letter queue, so that a concurrent move is not missed. */
    private Map<Long, Long> readSources() {
        Map<Long, Long> departed = new HashMap<>();
        for (String source : Set.copyOf(sources)) {
            ReplicatedQueueStats stats = node.replicatedStats(source);
            if (stats == null || !queue.equals(stats.settings().deadLetterQueue())) {
                sources.remove(source);
            } else {
                departed.put(stats.uid(), OriginCounts.departed(stats));
            }
        }
        return departed;
    }
}
