package io.raftqueue.internal.node;

import io.raftqueue.RedriveStatus;
import io.raftqueue.internal.model.command.RedriveProgress;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.spi.QueueMetric;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The public view of a redrive. */
record ReportedRedrive(RedriveProgress progress) implements RedriveStatus {
    /** Returns those of a queue that have not ended. */
    static List<RedriveStatus> running(@Nullable ReplicatedQueueStats queue) {
        return queue == null
                ? List.of()
                : queue.redrives().stream()
                        .filter(redrive -> !redrive.state().hasEnded())
                        .<RedriveStatus>map(ReportedRedrive::new)
                        .toList();
    }

    @Override
    public long id() {
        return progress.id();
    }

    @Override
    public State state() {
        return switch (progress.state()) {
            case RUNNING -> State.RUNNING;
            case TARGET_FULL, DISK_FULL, HEAP_FULL -> State.WAITING;
            case COMPLETED -> State.COMPLETED;
            case CANCELLED -> State.CANCELLED;
            case TARGET_DELETED, ORIGIN_UNKNOWN -> State.FAILED;
        };
    }

    @Override
    public boolean hasEnded() {
        return progress.state().hasEnded();
    }

    @Override
    public @Nullable String reason() {
        return switch (progress.state()) {
            case TARGET_FULL -> "the target queue is full: consume its messages, or raise its limit";
            case DISK_FULL ->
                "the leader, or a voter that the majority needs, has a nearly full disk: free some space there";
            case HEAP_FULL -> "the target queue has used up its share of the heap: " + QueueMetric.HEAP_REMEDY;
            case TARGET_DELETED -> "the target queue was deleted: start another redrive for the remaining messages";
            case ORIGIN_UNKNOWN ->
                "some messages did not come from a source of this dead-letter queue: give them a destination";
            case RUNNING, COMPLETED, CANCELLED -> null;
        };
    }

    @Override
    public @Nullable String target() {
        return progress.target();
    }

    @Override
    public @Nullable String error() {
        return progress.error();
    }

    @Override
    public int rate() {
        return progress.rate();
    }

    @Override
    public Instant startedAt() {
        return Instant.ofEpochMilli(progress.startedAtMillis());
    }

    @Override
    public long total() {
        return Math.max(progress.total(), progress.examined());
    }

    @Override
    public long examined() {
        return progress.examined();
    }

    @Override
    public long redriven() {
        return progress.moved();
    }

    @Override
    public long skipped() {
        return progress.skipped();
    }

    @Override
    public String toString() {
        return "redrive " + id() + ": " + state() + ", " + redriven() + " redriven, " + skipped() + " skipped, "
                + examined() + " of " + total() + " examined" + (reason() == null ? "" : "; " + reason());
    }
}
