package io.raftqueue.internal.model.spi;

import io.raftqueue.Settlement;
import io.raftqueue.codec.EncodedMessage;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** What a {@link io.raftqueue.Delivery} offers to long jobs, by receipt. Thread-safe and non-blocking. Retries are safe. */
public interface JobReceipts {

    /** What a call has found its delivery to be. */
    enum Status {
        VALID,
        CANCELLED,
        STALE
    }

    /** Stores the value if the delivery is valid. */
    CompletableFuture<Status> storeProgress(String receipt, EncodedMessage value);

    /** Extends the lease unless the delivery is stale. */
    CompletableFuture<Status> extend(String receipt, Settlement extension);

    /** See {@link io.raftqueue.Delivery#release(Duration)}. */
    CompletableFuture<Status> postpone(String receipt, Duration delay);
}
