package io.raftqueue.internal.replica.call;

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
    private static final int MAX_QUESTIONS = 4;

    private static final class Question {
        final List<OpenCall<Void>> reads;
        long index = -1;

        Question(List<OpenCall<Void>> reads) {
            this.reads = reads;
        }
    }

    private final LongConsumer ask;
    private final LongConsumer cancel;
    private final BooleanSupplier held;
    private final Executor completions;
    private final Map<Long, Question> questions = new LinkedHashMap<>();
    private List<OpenCall<Void>> waiting = new ArrayList<>();
    private long nextId = 1;

    /**
     * @param requestIndex requests the read index from the consensus module, by request id. That module contacts the
     *     leader, and retries after a failover
     * @param cancel cancels a request that is no longer needed
     * @param held whether reads must currently be held back
     */
    public LinearizableReads(LongConsumer ask, LongConsumer cancel, BooleanSupplier held, Executor completions) {

        this.ask = ask;
        this.cancel = cancel;
        this.held = held;
        this.completions = completions;
    }

    public void add(OpenCall<Void> call) {
        call.enqueue();
        waiting.add(call); // even if it has already failed: then it never starts
    }

    public void pump() {
        if (waiting.isEmpty() || questions.size() >= MAX_QUESTIONS) {
            return;
        }
        waiting.forEach(OpenCall::begin);
        Question question = new Question(waiting);
        waiting = new ArrayList<>();
        long id = nextId++;
        questions.put(id, question);
        ask.accept(id);
    }

    /** Repeats the pending requests after a restart of the consensus module. */
    public void askAgain() {
        questions.forEach((id, question) -> {
            if (question.index < 0) {
                ask.accept(id);
            }
        });
    }

    /** Records the leader's response: the reads now wait until {@code index} is applied. */
    public void answered(long readId, long index, long applied) {
        Question question = questions.get(readId);
        if (question != null && question.index < 0) {
            question.index = index;
            applied(applied);
        }
    }

    public void applied(long applied) {
        if (questions.isEmpty() || held.getAsBoolean()) {
            return;
        }
        questions.values().removeIf(q -> {
            if (q.index < 0 || q.index > applied) {
                return false;
            }
            completions.execute(() -> q.reads.forEach(call -> call.caller.complete(null)));
            return true;
        });
    }

    /** Forgets reads whose callers no longer wait. */
    public void tick() {
        waiting.removeIf(OpenCall::discardIfOver);
        questions.entrySet().removeIf(entry -> {
            List<OpenCall<Void>> reads = entry.getValue().reads;
            reads.removeIf(OpenCall::isOver);
            if (reads.isEmpty() && entry.getValue().index < 0) {
                cancel.accept(entry.getKey());
            }
            return reads.isEmpty();
        });
    }

    /** Fails the reads that wait for entries after {@code lastIndex}, for which the log has no space. */
    public void refuseBehind(long lastIndex, Supplier<? extends RuntimeException> cause) {
        questions.values().stream()
                .filter(q -> q.index > lastIndex)
                .forEach(q -> q.reads.forEach(call -> call.fail(cause.get())));
    }

    /** Fails all reads: the node closes or was removed. */
    public void close(Supplier<? extends RuntimeException> cause) {
        waiting.forEach(call -> call.refuse(cause.get()));
        waiting.clear();
        questions.values().forEach(q -> q.reads.forEach(call -> call.fail(cause.get())));
        questions.clear();
    }
}
