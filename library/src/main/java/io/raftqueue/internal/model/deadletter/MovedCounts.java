package io.raftqueue.internal.model.deadletter;

import io.raftqueue.QueueStats;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueException;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.base.lifecycle.OptionalReads;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.spi.InternalNode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts the {@link MovedDeadLetters} of the queues of one node or client. All sources of a dead-letter queue share one
 * scan, and so do exact counts and estimates. Thread-safe.
 */
public final class MovedCounts {
    private static final Logger LOG = LoggerFactory.getLogger(MovedCounts.class);
    private static final long INTERVAL_MILLIS = 1_000;

    /** One slice in each interval gives the background a twentieth of one thread's time. */
    private static final Duration SLICE = Duration.ofMillis(50);

    private final InternalNode node;
    private final ScheduledExecutorService timer;
    private final ScanPacer pacer;
    private final AtomicBoolean scheduled = new AtomicBoolean();

    /** By the name of the dead-letter queue, which its sources keep while it is deleted and created again. */
    private final ConcurrentNavigableMap<String, OriginScan> scans = new ConcurrentSkipListMap<>();

    /** The queue that had the last turn. Only the running slice uses it. */
    private String lastQueue = "";

    public MovedCounts(InternalNode node, Clock clock, ScheduledExecutorService timer, Executor readers) {
        this.node = node;
        this.timer = timer;
        this.pacer = new ScanPacer(clock, readers, SLICE);
    }

    /** Returns their exact number. Blocks. */
    public long count(MovedDeadLetters moved, Duration timeout) {
        RaftQueue<EncodedMessage> holder =
                node.queue(moved.holder(), PayloadCodec.raw()).withTimeout(timeout);
        var unused = holder.size(); // a read barrier
        if (scans.size() > ReplicatedQueueStats.MAX_QUEUES) { // some are of deleted queues
            scans.keySet().forEach(this::forgetUnlessItHasSources);
        }
        return scans.computeIfAbsent(moved.holder(), name -> new OriginScan(node, name))
                .count(moved.source())
                .orElseGet(() -> {
                    long[] count = {0};
                    moved.scan(node, holder, dead -> {
                        count[0]++;
                        return true;
                    });
                    return count[0];
                });
    }

    /** Implements {@link InternalNode#countMoved}. From the first call, the dead-letter queue is scanned in the background. */
    public long estimate(QueueStats queue) {
        String holderName = queue.settings().deadLetterQueue();
        ReplicatedQueueStats source = holderName == null ? null : node.replicatedStats(queue.name());
        if (holderName == null || source == null) {
            return 0;
        }
        if (!scheduled.getAndSet(true)) {
            var unused = timer.scheduleWithFixedDelay(
                    DaemonThreads.repeatable(this::tick), INTERVAL_MILLIS, INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
        }
        OriginScan scan = scans.compute(holderName, (name, known) -> {
            OriginScan current = known == null ? new OriginScan(node, name) : known;
            current.addSource(source.name());
            return current;
        });
        ReplicatedQueueStats holder = node.replicatedStats(holderName);
        return holder == null ? 0 : scan.estimate(source, holder);
    }

    private void tick() {
        if (!scans.isEmpty()) {
            pacer.offer(hasTime -> OptionalReads.run(() -> advanceInTurn(hasTime)));
        }
    }

    private void advanceInTurn(BooleanSupplier hasTime) {
        try {
            for (var part : List.of(scans.tailMap(lastQueue, false), scans.headMap(lastQueue, true))) {
                for (var scan : part.entrySet()) {
                    lastQueue = scan.getKey();
                    scan.getValue().advance(hasTime);
                    if (node.replicatedStats(lastQueue) == null) {
                        forgetUnlessItHasSources(lastQueue);
                    }
                    if (!hasTime.getAsBoolean()) {
                        return;
                    }
                }
            }
        } catch (RaftQueueException e) {
            LOG.debug("cannot count dead letters; the node's own health shows why", e);
        }
    }

    private void forgetUnlessItHasSources(String holder) {
        scans.computeIfPresent(holder, (name, scan) -> scan.hasSources() ? scan : null);
    }
}
