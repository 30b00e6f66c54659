package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.log.SegmentedLog;
import io.raftqueue.internal.engine.queue.DeadLetterMoves;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MessageCodec;
import io.raftqueue.internal.model.command.Rewritten;
import io.raftqueue.internal.model.command.StoredMessage;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Makes the leader move dead letters to their dead-letter queues, one command at a time. A move that is lost in a
 * failover is found again by the next leader. Owned by the Raft thread.
 */
final class DeadLetterMover {
    /** Dead letters within this interval share one entry. */
    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private static final int MAX_MESSAGES = 1_000;
    private static final long MAX_BYTES = 1 << 20;

    private final SegmentedLog log;
    private final CurrentState state;
    private final LeaderDiskSpace diskSpace;
    private final Capacity capacity;
    private final OwnCommand moving;
    private String lastQueue = "";
    private long checkedAt;

    DeadLetterMover(
            SegmentedLog log, CurrentState state, LeaderDiskSpace diskSpace, Capacity capacity, OwnCommand moving) {
        this.capacity = capacity;
        this.log = log;
        this.state = state;
        this.diskSpace = diskSpace;
        this.moving = moving;
    }

    /** Called on a leader that is ready. */
    void tick(long now) {
        if (!moving.isDone() || now - checkedAt < INTERVAL_NANOS) {
            return;
        }
        checkedAt = now;
        DeadLetterMoves.Candidates found = state.get().findMovableDeadLetters(lastQueue, MAX_MESSAGES);
        if (found != null && diskSpace.mayWriteBodies(now)) { // a move writes the bodies again
            lastQueue = found.queue();
            if (hasRoomFor(found)) {
                moving.prepareAndSubmit(() -> read(found));
            }
        }
    }

    /**
     * Moves bypass admission. Without this check the source would stay small and be admitted until the target had taken the room of
     * all other queues. Dead letters that stay count toward the share of their source.
     */
    private boolean hasRoomFor(DeadLetterMoves.Candidates found) {
        return !capacity.disk.refusesSends(found.target())
                && !(found.needHeap() && capacity.heap.refusesSends(found.target()));
    }

    private @Nullable Command read(DeadLetterMoves.Candidates found) {
        List<Rewritten> moved = new ArrayList<>();
        long bytes = 0;
        for (StoredMessage message : found.messages()) {
            byte[] body = log.body(message.bodyQueue(), message.body());
            byte[] error = message.errorQueue() == 0 ? null : log.body(message.errorQueue(), message.errorBody());
            if (body == null || (error == null && message.errorQueue() != 0) || bytes >= MAX_BYTES) {
                break; // if it changed meanwhile, the next round sees its new state
            }
            String text =
                    error == null ? null : new String(MessageCodec.decode(error).payload(), StandardCharsets.UTF_8);
            moved.add(found.prepare(message, MessageCodec.decode(body), text));
            bytes += body.length + (error == null ? 0 : error.length);
        }
        return moved.isEmpty() ? null : found.command(moved);
    }
}
