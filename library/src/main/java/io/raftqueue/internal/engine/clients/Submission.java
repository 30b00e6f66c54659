package io.raftqueue.internal.engine.clients;

import io.raftqueue.internal.model.command.Result;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The leases that a node has submitted for a long poll.
 *
 * @param end the result at the position after the leases. It is a lease only if another copy of the poll has had more
 * @param submittedAt a time from before they were submitted
 */
record Submission(List<CompletableFuture<Result>> results, CompletableFuture<Result> end, long submittedAt) {
    /** See {@link io.raftqueue.internal.model.protocol.ProtocolResponse#waitedMillis}. */
    long waitedMillis(long arrivedAt) {
        return Math.max(0, TimeUnit.NANOSECONDS.toMillis(submittedAt - arrivedAt));
    }
}
