package io.raftqueue.internal.member;

import io.raftqueue.RaftQueueException;
import io.raftqueue.internal.command.ReplicatedQueueStats;
import io.raftqueue.internal.lifecycle.DaemonThreads;
import io.raftqueue.internal.spi.MovedDeadLetters;
import io.raftqueue.internal.time.Clock;
import java.util.Objects;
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
 * Counts the messages of dead-letter queues by their origin, in the background, because only their bodies name it. A queue
 * is scanned from the first request for its counts, while it has a source. All scans together take a twentieth of one
 * thread's time. Thread-safe.
 */
final class OriginScans {
    private static final Logger LOG = LoggerFactory.getLogger(OriginScans.class);
    private static final long INTERVAL_MILLIS = 1_000;
    private static final long ROUND_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final MemberNode node;
    private final Clock clock;
    private final ScheduledExecutorService timer;
    private final Executor readers;

    /** By the name of the queue, which its sources keep while it is deleted and created again. */
    private final ConcurrentNavigableMap<String, OriginScan> scans = new ConcurrentSkipListMap<>();

    private final AtomicBoolean scheduled = new AtomicBoolean();
    private final AtomicBoolean running = new AtomicBoolean();

    /** The queue that had the last turn. Only the running round uses it. */
    private String lastQueue = "";

    OriginScans(MemberNode node, Clock clock, ScheduledExecutorService timer, Executor readers) {
        this.node = node;
        this.clock = clock;
        this.timer = timer;
        this.readers = readers;
    }

    long count(MovedDeadLetters moved) {
        ReplicatedQueueStats source = node.replica.queueStats(moved.source());
        ReplicatedQueueStats holder = node.replica.queueStats(moved.holder());
        if (source == null) {
            return 0;
        }
        if (!scheduled.getAndSet(true)) {
            var unused = timer.scheduleWithFixedDelay(
                    DaemonThreads.repeatable(this::tick), INTERVAL_MILLIS, INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
        }
        OriginScan scan = scans.compute(moved.holder(), (name, known) -> {
            OriginScan current = known == null ? new OriginScan(node, name) : known.current();
            current.addSource(source.name());
            return current;
        });
        return holder == null ? 0 : scan.estimate(source, holder);
    }

    private void tick() {
        if (!scans.isEmpty() && !running.get()) {
            readers.execute(this::runRound);
        }
    }

    private void runRound() {
        if (running.getAndSet(true)) {
            return;
        }
        try {
            long end = clock.nanoTime() + ROUND_NANOS;
            advanceInTurn(() -> clock.nanoTime() - end < 0);
        } catch (RaftQueueException e) {
            LOG.debug("cannot count dead letters; the node's own health shows why", e);
        } finally {
            running.set(false);
        }
    }

    private void advanceInTurn(BooleanSupplier hasTime) {
        for (int left = scans.size(); left > 0 && hasTime.getAsBoolean(); left--) {
            lastQueue = Objects.requireNonNullElse(scans.higherKey(lastQueue), scans.firstKey());
            OriginScan scan =
                    scans.computeIfPresent(lastQueue, (name, known) -> known.isObsolete() ? null : known.current());
            if (scan != null) {
                scan.advance(hasTime);
            }
        }
    }
}
