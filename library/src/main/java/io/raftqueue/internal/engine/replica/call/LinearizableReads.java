package io.raftqueue.internal.engine.replica.call;

import io.raftqueue.internal.model.backend.OpenCall;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * Linearizable reads by read index (Raft thesis, 6.4): the leader returns a commit index, confirmed by a majority after
 * the read started, and the read waits until this member has applied it. Reads that arrive together share one request
 * to the leader. Owned by the Raft thread.
 */
public final class LinearizableReads {
    private static final int MAX_REQUESTS = 4;

    private static final class IndexRequest {
        final List<OpenCall<Void>> reads;
        long index = -1;

        IndexRequest(List<OpenCall<Void>> reads) {
            this.reads = reads;
        }
    }

    private final LongConsumer requestIndex;
    private final LongConsumer cancel;
    private final BooleanSupplier held;
    private final Executor completions;
    private final Map<Long, IndexRequest> requests = new LinkedHashMap<>();
    private List<OpenCall<Void>> waiting = new ArrayList<>();
    private long nextId = 1;

    /**
     * @param requestIndex requests the read index from the consensus module, by request id. That module contacts the
     *     leader, and retries after a failover
     * @param cancel cancels a request that is no longer needed
     * @param held whether reads must currently be held back
     */
    public LinearizableReads(
            LongConsumer requestIndex, LongConsumer cancel, BooleanSupplier held, Executor completions) {
        this.requestIndex = requestIndex;
        this.cancel = cancel;
        this.held = held;
        this.completions = completions;
    }

    public void add(OpenCall<Void> call) {
        call.enqueue();
        waiting.add(call); // even if it has already failed: then it never starts
    }

    public void pump() {
        if (waiting.isEmpty() || requests.size() >= MAX_REQUESTS) {
            return;
        }
        waiting.forEach(OpenCall::begin);
        IndexRequest request = new IndexRequest(waiting);
        waiting = new ArrayList<>();
        long id = nextId++;
        requests.put(id, request);
        requestIndex.accept(id);
    }

    /** Whether a read waits for {@link #pump}. */
    public boolean hasWaiting() {
        return !waiting.isEmpty();
    }

    /** Repeats the pending requests after a restart of the consensus module. */
    public void retryPending() {
        requests.forEach((id, request) -> {
            if (request.index < 0) {
                requestIndex.accept(id);
            }
        });
    }

    /** Records the leader's response: the reads now wait until {@code index} is applied. */
    public void onReadIndex(long readId, long index, long applied) {
        IndexRequest request = requests.get(readId);
        if (request != null && request.index < 0) {
            request.index = index;
            onApplied(applied);
        }
    }

    public void onApplied(long applied) {
        if (requests.isEmpty() || held.getAsBoolean()) {
            return;
        }
        requests.values().removeIf(q -> {
            if (q.index < 0 || q.index > applied) {
                return false;
            }
            completions.execute(() -> q.reads.forEach(call -> call.caller.complete(null)));
            return true;
        });
    }

    /** Forgets reads whose callers no longer wait. */
    public void tick() {
        waiting.removeIf(OpenCall::discardIfDone);
        requests.entrySet().removeIf(entry -> {
            List<OpenCall<Void>> reads = entry.getValue().reads;
            reads.removeIf(OpenCall::isDone);
            if (reads.isEmpty() && entry.getValue().index < 0) {
                cancel.accept(entry.getKey());
            }
            return reads.isEmpty();
        });
    }

    /** Fails the reads that wait for entries after {@code lastIndex}, for which the log has no space. */
    public void failBeyond(long lastIndex, Supplier<? extends RuntimeException> cause) {
        requests.values().stream()
                .filter(q -> q.index > lastIndex)
                .forEach(q -> q.reads.forEach(call -> call.fail(cause.get())));
    }

    /** Fails all reads: the node closes or was removed. */
    public void close(Supplier<? extends RuntimeException> cause) {
        waiting.forEach(call -> call.reject(cause.get()));
        waiting.clear();
        requests.values().forEach(q -> q.reads.forEach(call -> call.fail(cause.get())));
        requests.clear();
    }
}
