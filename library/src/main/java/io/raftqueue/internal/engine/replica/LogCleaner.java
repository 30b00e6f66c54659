package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.log.SegmentedLog;
import io.raftqueue.internal.engine.queue.QueueState.PinningBodies;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MessageCodec;
import io.raftqueue.internal.model.command.Rewrite;
import io.raftqueue.internal.model.command.Rewritten;
import io.raftqueue.internal.model.command.StoredMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Makes the leader rewrite old messages that prevent the log from deleting many settled ones, because the log frees the
 * bodies of a queue only in order. It continues for as long as there is enough garbage: half of the time, or all of it
 * when the disk is nearly full, as far as the {@link RewriteBudget} allows. Owned by the Raft thread.
 *
 * <p>Until a message is rewritten, a backup also contains the settled messages that it pins: up to 16 MiB, plus as much as the
 * waiting messages. Where subscribers keep the same old messages, the latter counts once for each.
 */
final class LogCleaner {
    /** The interval between searches that find nothing. */
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** How many bytes of settled messages, over all queues, older messages may pin on disk. At most one segment. */
    private static final long MAX_GARBAGE_BYTES = 16 << 20;

    /** The same limit when the disk is nearly full. */
    private static final long MAX_GARBAGE_BYTES_WHEN_FULL = 1 << 20;

    private static final int MAX_REWRITE_MESSAGES = 1_000;
    private static final long MAX_REWRITE_BYTES = 1 << 20;

    private final SegmentedLog log;
    private final CurrentState state;
    private final DiskWatch disk;
    private final RewriteBudget budget;
    private final OwnCommand rewriting;

    /** When the latest search was made or the latest rewrite ended. */
    private long since;

    private long pauseNanos = IDLE_NANOS;
    private boolean running;
    private boolean cleaning;

    /** The inputs of the last search that found nothing. A search visits every queue, so an idle leader does not repeat it. */
    private long searchedIndex = -1;

    private long searchedLimit;
    private long searchedGain;

    LogCleaner(SegmentedLog log, CurrentState state, DiskWatch disk, RewriteBudget budget, OwnCommand rewriting) {
        this.log = log;
        this.state = state;
        this.disk = disk;
        this.budget = budget;
        this.rewriting = rewriting;
    }

    /** Called on a leader that is ready. */
    void tick(long now) {
        if (!rewriting.isDone()) {
            return;
        }
        boolean nearlyFull = disk.stats().belowWatermark();
        if (running) {
            running = false;
            if (rewriting.hasFailed()) {
                budget.refund();
            }
            pauseNanos = rewriting.hasFailed() ? IDLE_NANOS : nearlyFull ? 0 : Math.min(IDLE_NANOS, now - since);
            since = now;
        }
        if (now - since < pauseNanos) {
            return;
        }
        since = now;
        pauseNanos = IDLE_NANOS;
        cleaning = false;
        long limit = nearlyFull ? MAX_GARBAGE_BYTES_WHEN_FULL : MAX_GARBAGE_BYTES;
        long available = budget.available();
        long minGain = available > 0 ? 1 : budget.gainOfCheapRewrite();
        long maxBytes = available > 0 ? Math.min(available, MAX_REWRITE_BYTES) : MAX_REWRITE_BYTES;
        long index = state.get().appliedIndex();
        if (index == searchedIndex && limit == searchedLimit && minGain == searchedGain) {
            return;
        }
        List<PinningBodies> old = state.get()
                .findPinningBodies(Math.min(limit, log.options().segmentBytes()), minGain, MAX_REWRITE_MESSAGES);
        if (old.isEmpty()) {
            searchedIndex = index;
            searchedLimit = limit;
            searchedGain = minGain;
        } else {
            running = true;
            cleaning = true;
            rewriting.prepareAndSubmitAll(() -> read(old, maxBytes));
        }
    }

    /** Whether the latest search found something, so that a rewrite or the pause after it is in progress. */
    boolean isCleaning() {
        return cleaning;
    }

    private List<Command> read(List<PinningBodies> queues, long maxBytes) {
        List<Command> commands = new ArrayList<>();
        long bytes = 0;
        for (int i = 0; i < queues.size() && bytes < maxBytes; i++) {
            PinningBodies old = queues.get(i);
            List<Rewritten> rewritten = new ArrayList<>();
            for (StoredMessage message : old.bodies()) {
                byte[] body = log.body(message.bodyQueue(), message.body());
                if (body != null) { // else it was removed meanwhile
                    rewritten.add(new Rewritten(
                            message.id(), message.bodyQueue(), message.body(), MessageCodec.decode(body)));
                    bytes += body.length;
                }
                if (bytes >= maxBytes) {
                    break;
                }
            }
            if (!rewritten.isEmpty()) {
                commands.add(new Rewrite(old.queue(), old.queueUid(), rewritten));
            }
        }
        budget.spend(bytes);
        return commands;
    }
}
