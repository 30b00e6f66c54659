package io.raftqueue.internal.member;

import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.internal.engine.replica.runtime.Replica;
import io.raftqueue.internal.model.backend.OutcomeSource;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.OutcomeLookup;
import io.raftqueue.internal.model.command.StoredOutcome;
import io.raftqueue.internal.model.spi.JobState;
import io.raftqueue.internal.node.async.Calls;
import io.raftqueue.internal.node.fetch.FetchedMessage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Finds outcomes in a member's own state and log.
 *
 * @param readers threads that may block on the disk
 */
record MemberOutcomes(Replica replica, Executor readers) implements OutcomeSource {
    @Override
    public CompletableFuture<Report> findOutcome(OutcomeLookup lookup, long deadlineNanos) {
        return replica.readBarrier(deadlineNanos)
                .thenCompose(upToDate -> replica.outcomes(List.of(lookup)))
                .thenCompose(found -> withBody(lookup, found.get(0)));
    }

    @Override
    public CompletableFuture<Report> awaitOutcome(OutcomeLookup lookup, int epoch) {
        CompletableFuture<List<StoredOutcome>> ended = replica.awaitOutcomes(List.of(lookup));
        CompletableFuture<Report> report = ended.thenCompose(found -> withBody(lookup, found.get(0)));
        Calls.whenDone(report, (done, failure) -> ended.cancel(false));
        return report;
    }

    /** The body may have been rewritten or released since the lookup, which is then repeated. */
    private CompletableFuture<Report> withBody(OutcomeLookup lookup, StoredOutcome outcome) {
        if (!outcome.hasBody() && outcome.progressBody() == 0) {
            return CompletableFuture.completedFuture(new Report(outcome, null));
        }
        return CompletableFuture.supplyAsync(
                        () -> new Report(
                                outcome, read(outcome, outcome.body()), read(outcome, outcome.progressBody()), 0),
                        readers)
                .exceptionallyCompose(failure -> replica.outcomes(List.of(lookup))
                        .thenCompose(now -> now.get(0).equals(outcome)
                                ? CompletableFuture.failedFuture(failure)
                                : withBody(lookup, now.get(0))));
    }

    private @Nullable MessageBody read(StoredOutcome outcome, long body) {
        return body == 0 ? null : replica.body(outcome.bodyQueue(), body);
    }

    /** See {@link io.raftqueue.internal.model.spi.InternalNode#jobStates}. */
    Map<Long, JobState> jobStates(String queue, List<Long> ids) {
        Map<Long, JobState> jobs = new HashMap<>();
        List<OutcomeLookup> lookups =
                ids.stream().map(id -> new OutcomeLookup(queue, id)).toList();
        for (StoredOutcome outcome : Calls.await(replica.outcomes(lookups))) {
            MessageBody value = outcome.progressBody() == 0
                    ? null
                    : Calls.await(withBody(new OutcomeLookup(queue, outcome.id()), outcome))
                            .progress();
            if (value != null || outcome.hasCancelledLease()) {
                EncodedMessage progress = value == null ? null : FetchedMessage.encoded(outcome.id(), value);
                jobs.put(outcome.id(), new JobState(progress, outcome.hasCancelledLease()));
            }
        }
        return jobs;
    }
}
