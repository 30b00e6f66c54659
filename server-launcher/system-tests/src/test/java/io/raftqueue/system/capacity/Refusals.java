package io.raftqueue.system.capacity;

import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.OverloadedException;
import io.raftqueue.RaftQueueException;
import io.raftqueue.StorageFullException;
import io.raftqueue.internal.base.text.Causes;
import io.raftqueue.system.capacity.Violations.Invariant;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentSkipListMap;

/** Judges the failures of the workload's calls. A refusal for capacity is expected, if it names the real cause. Thread-safe. */
final class Refusals {
    private final Shape shape;
    private final Violations violations;
    private final Map<ErrorCode, Integer> counts = new ConcurrentSkipListMap<>();

    Refusals(Shape shape, Violations violations) {
        this.shape = shape;
        this.violations = violations;
    }

    /** Records a refusal, and throws any other failure. */
    void judge(Throwable failure) {
        if (!(Causes.unwrap(failure) instanceof RaftQueueException refusal)
                || !(refusal instanceof OverloadedException || refusal instanceof StorageFullException)) {
            throw new CompletionException(Causes.unwrap(failure));
        }
        ErrorCause cause = refusal.errorCause();
        if (counts.merge(cause.code(), 1, Integer::sum) == 1) {
            System.out.println("refused: " + refusal.getMessage());
        }
        if (!namesRealCause(refusal, cause)) {
            violations.add(
                    Invariant.NEIGHBORS, "the cause of " + cause.code().text(), cause + ": " + refusal.getMessage());
        }
    }

    private boolean namesRealCause(RaftQueueException refusal, ErrorCause cause) {
        if (cause.code() == ErrorCode.OVERLOADED || cause.code() == ErrorCode.HEAP_FULL) {
            return true; // these concern the calls in flight, garbage, or a queue that is not to blame
        }
        if (cause.code() == ErrorCode.STORAGE_FULL) { // among several queues, the refused one may not be to blame
            return shape.has(Setup.DISK_MB) && (Topology.targets(shape) > 1 || shape.get(Size.SUBSCRIBERS) > 1);
        }
        return (shape.has(Setup.DISK_MB) || !(refusal instanceof StorageFullException))
                && cause.queue() != null
                && cause.queue().startsWith(Topology.PREFIX)
                && !Neighbors.HEALTHY.equals(cause.tenant());
    }

    /** Whether a queue or tenant has been refused permanently. */
    boolean reachedLimit() {
        return !Set.of(ErrorCode.OVERLOADED, ErrorCode.HEAP_FULL).containsAll(counts.keySet());
    }

    @Override
    public String toString() {
        return counts.toString();
    }
}
